/** The Share panel: offers a link to the run, and the command that reproduces it in a terminal. */

import { shellQuote } from "../../harness/history/text.ts";
import { button, copyText, element } from "../../view/page/dom.ts";
import { toArgs } from "../../harness/args.ts";
import { splitContenders, toSpec } from "../experiment.ts";
import { shownRuns } from "../state.ts";
import { currentLink } from "./location.ts";
import { type Store } from "./store.ts";

const VIRTUAL_RUN_NOTE =
  "eddy test --virtual runs the same nodes, network and checker in virtual time. " +
  "Your steps are passed in --scenario. The run is deterministic: it gives the same verdict " +
  "as this page, and its journal contains the same messages, byte for byte.";

const OWN_NODE_NOTE =
  "The first command reopens this page. The second runs the same test without the browser.";

/**
 * Builds the panel's contents. When the page runs a node that the user wrote, the link is omitted.
 * That node runs on the user's machine, so nobody else could open the link.
 */
export function sharePanel(store: Store): readonly HTMLElement[] {
  const isOwnNode = store.state.own !== undefined;
  const onStatus = (status: string): void => store.set({ status });
  const commands = element("div", { class: "commands" });
  const link = element("code", { tabindex: 0 });
  const copy = button("Copy link", { title: "Opens this run at the current position" }, () => {
    link.textContent = currentLink(store);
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

  store.watch(shownRuns, (runs) => {
    if (runs === undefined) return;
    link.textContent = "";
    const contenders = splitContenders(store.state.request.experiment);
    const parts = contenders.flatMap((contender, index) => {
      // Only a run of the user's own node has `details`.
      const details = runs[index]?.details;
      if (details !== undefined) {
        return [
          ...copyableCommand(" for this page", details.playCommand),
          ...copyableCommand("", details.testCommand),
        ];
      }
      const suffix = contenders.length > 1 ? ` for ${contender.strategy}` : "";
      return copyableCommand(
        suffix,
        ["eddy", "test", ...toArgs(toSpec(contender))].map(shellQuote),
      );
    });
    commands.replaceChildren(...parts);
  });

  return [
    ...(isOwnNode ? [] : [element("h3", { text: "Link to this run" }), copy, link]),
    element("h3", { text: "Run in a terminal" }),
    element("p", { class: "note", text: isOwnNode ? OWN_NODE_NOTE : VIRTUAL_RUN_NOTE }),
    commands,
  ];
}
