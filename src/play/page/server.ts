/**
 * Connects the page to the server of `eddy play --bin`: reruns the user's node when a file is
 * saved, and asks the server to shrink failing runs.
 */

import { streamUpdates } from "../own-node.ts";
import { rerunAfterSave, shownRuns, showShrunk } from "../state.ts";
import { type Store } from "./store.ts";

export function listenForSaves(store: Store): void {
  const events = new EventSource("saves");
  events.addEventListener("message", ({ data }) =>
    store.dispatch(rerunAfterSave, JSON.parse(data)),
  );
  events.addEventListener("error", () => store.set({ isDisconnected: true }));
  // The browser reconnects automatically, for example after a forwarded port was briefly down.
  events.addEventListener("open", () => store.set({ isDisconnected: false }));
}

/**
 * Asks the server to search for a minimal failing run whenever `isShrinkRequested` becomes true.
 * Starting another run resets that flag, and so cancels the search.
 */
export function shrinkOnRequest(store: Store): void {
  let search: AbortController | undefined;
  store.watch(
    ({ isShrinkRequested }) => isShrinkRequested,
    (isRequested) => {
      search?.abort();
      search = new AbortController();
      if (isRequested) void shrink(store, search.signal);
    },
  );
}

async function shrink(store: Store, signal: AbortSignal): Promise<void> {
  // The URL fragment encodes the settings of the run to shrink.
  const fragment = shownRuns(store.state)?.[0]?.details?.fragment ?? "";
  const updates = streamUpdates(`shrink?clock=${store.state.clock.kind}`, fragment, signal);
  store.set({ status: "Shrinking…" });
  for await (const { status, shrunk, problem } of updates) {
    if (signal.aborted) return;
    if (shrunk !== undefined) {
      store.dispatch(showShrunk, shrunk);
    } else if (problem !== undefined) {
      store.set({ status: "", problems: [problem] });
    } else {
      store.set({ status: status ?? "" });
    }
  }
}
