/** The Share panel: offers a link to the run, and the command that reproduces it in a terminal. */

import { quoted } from "../../tester/tester.ts";
import { button, copyFrom, element } from "../../view/page/dom.ts";
import { type Run } from "../../view/run/run.ts";
import { argsOf, type Experiment } from "../experiment.ts";

const IN_A_TERMINAL =
  "eddy test --virtual runs the same nodes, network and checker in virtual time, so it finishes within " +
  "a second. Your steps are passed in --scenario. The run is deterministic: it gives the same verdict, " +
  "and its journal contains the same messages, byte for byte.";

const IN_PROCESSES =
  "The first command reopens this page. The second runs the same test without the browser.";

interface Share {
  readonly parts: readonly HTMLElement[];
  show(contenders: readonly Experiment[], runs: readonly Run[]): void;
}

/**
 * `linkOf` returns the URL of the current view. `eddy` is the command that the user runs eddy with, and is
 * set only when the page runs their own node. No link is offered then, since it would not work for others.
 */
export function share(
  linkOf: () => string,
  eddy: string | undefined,
  told: (text: string) => void,
): Share {
  const commands = element("div", { class: "commands" });
  const link = element("code", { tabindex: 0 });
  const copy = button("Copy link", { title: "Opens this run at the current position" }, () => {
    link.textContent = linkOf();
    void copyFrom(
      link,
      "Link copied. It includes the lesson, your steps and the playback position.",
      told,
    );
  });

  function commandOf(labelSuffix: string, args: readonly string[]): readonly HTMLElement[] {
    // One span per argument, so that lines wrap between arguments and not at their hyphens.
    const spans = args.flatMap((text) => [element("span", { text }), new Text(" ")]);
    const command = element("code", { tabindex: 0 }, spans);
    const copy = button(`Copy command${labelSuffix}`, {}, () => {
      void copyFrom(command, "Command copied. Paste it into a terminal.", told);
    });
    return [copy, command];
  }

  return {
    parts: [
      ...(eddy ? [] : [element("h3", { text: "Link to this run" }), copy, link]),
      element("h3", { text: "Run in a terminal" }),
      element("p", { class: "note", text: eddy ? IN_PROCESSES : IN_A_TERMINAL }),
      commands,
    ],
    show: (contenders, runs) => {
      link.textContent = "";
      const parts = contenders.flatMap((contender, index) => {
        const repeat = runs[index]?.record.repeat;
        if (repeat !== undefined) {
          const options = repeat.slice(`${eddy} test `.length).split(/ (?=-)/u);
          return [
            ...commandOf(" for this page", [`${eddy} play --open`, ...options]),
            ...commandOf("", [`${eddy} test`, ...options]),
          ];
        }
        const suffix = contenders.length > 1 ? ` for ${contender.strategy}` : "";
        return commandOf(suffix, ["eddy", ...argsOf(contender)].map(quoted));
      });
      commands.replaceChildren(...parts);
    },
  };
}
