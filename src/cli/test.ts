/** `eddy test`: a Maelstrom test of any node, or of eddy's own in virtual time. */

import { CHALLENGES } from "../tester/tester.ts";
import { fail, type Command } from "./command.ts";
import { dieOfInterrupt, ExitCode, listenToSignals } from "./exit.ts";
import { helpOn } from "./options.ts";
import { note, say } from "./terminal.ts";
import { parseTestArgs } from "./test/command.ts";
import { oneTest } from "./test/one-test.ts";
import { FIRST, TOPICS } from "./test/options.ts";
import { runOne } from "./test/run-one.ts";
import { makeRunner } from "./test/runner.ts";
import { table } from "./text.ts";

const CHALLENGE_ROWS = CHALLENGES.map(({ name, title, args, limits }) => {
  const set = `${title}: ${args.join(" ")}`;
  if (limits === undefined) return [name, set] as const;
  const { serverMessagesPerOperation, medianLatencyMs, maxLatencyMs } = limits;
  const below = `< ${serverMessagesPerOperation} msgs/op, p50 < ${medianLatencyMs} ms, max < ${maxLatencyMs} ms`;
  return [name, `${set} (${below})`] as const;
});

const HELP = `usage: eddy test [options] [-- node arguments]

  eddy test --challenge 3b --bin ./my-node
  eddy test --command 'python3 node.py' --node-count 5 --nemesis partition
  eddy test --virtual --time-limit 20 --seed 7 -- --strategy relay

Runs a Maelstrom test: drives a cluster of nodes with a workload over a faulty
network, checks the history, prints the verdict and saves the results in store/.
Nodes run as processes in real time, or deterministically with --virtual.

${helpOn(FIRST)}

${TOPICS.map(([title, options]) => `${title}:\n${helpOn(options)}\n`).join("\n")}
--challenge presets (explicit options override them):
${table(CHALLENGE_ROWS, 7)}

Maelstrom options that do not apply to eddy, such as --no-ssh, are ignored.

exit codes: 0 valid, 1 invalid, 2 unknown, 3 the test or a node failed,
            64 usage error, 129, 130 or 143 interrupted by a signal
`;

/** Runs one test after the other, and stops at the first that is not valid. */
export const testCommand: Command = async (args) => {
  try {
    const command = parseTestArgs(args);
    if (command === undefined) {
      say(HELP);
      return ExitCode.valid;
    }
    const runner = await makeRunner(command);
    for (const text of command.notes) note(`eddy test: ${text}`);
    const signal = listenToSignals();
    dieOfInterrupt();
    let exitCode: number = ExitCode.valid;
    for (let count = 1; count <= command.testCount && exitCode === ExitCode.valid; count++) {
      exitCode = await runOne(oneTest(command, count), runner, signal);
    }
    return exitCode;
  } catch (error) {
    return fail("test", error);
  }
};
