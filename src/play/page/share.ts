/** The Share panel: offers a link to the run, and the command that reproduces it in a terminal. */

import { shellQuote } from "../../tester/tester.ts";
import { button, copyText, element } from "../../view/page/dom.ts";
import { type Run } from "../../view/run/run.ts";
import { commandArgs, type Experiment } from "../experiment.ts";

const VIRTUAL_RUN_NOTE =
  "eddy test --virtual runs the same nodes, network and checker in virtual time, so it finishes within " +
  "a second. Your steps are passed in --scenario. The run is deterministic: it gives the same verdict, " +
  "and its journal contains the same messages, byte for byte.";

const OWN_NODE_NOTE =
  "The first command reopens this page. The second runs the same test without the browser.";

interface Share {
  readonly parts: readonly HTMLElement[];
  show(contenders: readonly Experiment[], runs: readonly Run[]): void;
}

/**
 * `currentLink` returns the URL of the current view. `eddy` is the command that the user runs eddy with, and is
 * set only when the page runs their own node. No link is offered then, since it would not work for others.
 */
export function share(
  currentLink: () => string,
  eddy: string | undefined,
  onStatus: (text: string) => void,
): Share {
  const commands = element("div", { class: "commands" });
  const link = element("code", { tabindex: 0 });
  const copy = button("Copy link", { title: "Opens this run at the current position" }, () => {
    link.textContent = currentLink();
    void copyText(
      link,
      "Link copied. It includes the lesson, your steps and the playback position.",
      onStatus,
    );
  });

  function copyableCommand(labelSuffix: string, args: readonly string[]): readonly HTMLElement[] {
    // One span per argument, so that lines wrap between arguments and not at their hyphens.
    const spans = args.flatMap((text) => [element("span", { text }), new Text(" ")]);
    const command = element("code", { tabindex: 0 }, spans);
    const copy = button(`Copy command${labelSuffix}`, {}, () => {
      void copyText(command, "Command copied. Paste it into a terminal.", onStatus);
    });
    return [copy, command];
  }

  return {
    parts: [
      ...(eddy ? [] : [element("h3", { text: "Link to this run" }), copy, link]),
      element("h3", { text: "Run in a terminal" }),
      element("p", { class: "note", text: eddy ? OWN_NODE_NOTE : VIRTUAL_RUN_NOTE }),
      commands,
    ],
    show: (contenders, runs) => {
      link.textContent = "";
      const parts = contenders.flatMap((contender, index) => {
        const repeat = runs[index]?.record.repeat;
        if (repeat !== undefined) {
          const options = repeat.slice(`${eddy} test `.length).split(/ (?=-)/u);
          return [
            ...copyableCommand(" for this page", [`${eddy} play --open`, ...options]),
            ...copyableCommand("", [`${eddy} test`, ...options]),
          ];
        }
        const suffix = contenders.length > 1 ? ` for ${contender.strategy}` : "";
        return copyableCommand(suffix, ["eddy", ...commandArgs(contender)].map(shellQuote));
      });
      commands.replaceChildren(...parts);
    },
  };
}
