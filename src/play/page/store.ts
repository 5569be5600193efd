/** Holds the current state, and notifies each view when the part that it displays changes. */

import { type AppState } from "../state.ts";

export class Store {
  #state: AppState;
  readonly #watchers: (() => void)[] = [];

  constructor(initial: AppState) {
    this.#state = initial;
  }

  get state(): AppState {
    return this.#state;
  }

  /** Applies a transition from state.ts. */
  dispatch<Args extends readonly unknown[]>(
    transition: (state: AppState, ...args: Args) => AppState,
    ...args: Args
  ): void {
    this.#state = transition(this.#state, ...args);
    for (const watcher of this.#watchers) watcher();
  }

  /**
   * Sets fields directly. Use this only for fields that can change without affecting the rest of
   * the state.
   */
  set(fields: Partial<AppState>): void {
    this.dispatch((state) => ({ ...state, ...fields }));
  }

  /**
   * Calls `render` now, and again whenever `select` returns a different value, compared by
   * identity. Watchers run synchronously, in the order in which they were added. A watcher may
   * itself call `dispatch`.
   */
  watch<Value>(select: (state: AppState) => Value, render: (value: Value) => void): void {
    let rendered = select(this.#state);
    this.#watchers.push(() => {
      const value = select(this.#state);
      if (Object.is(value, rendered)) return;
      rendered = value;
      render(value);
    });
    render(rendered);
  }
}
