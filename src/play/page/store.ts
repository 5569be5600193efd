/**
 * Holds the page's state. Each view watches one part of the state, and is notified when that part
 * changes.
 */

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

  /** Applies one of the transition functions in state.ts, then notifies the watchers. */
  dispatch<Args extends readonly unknown[]>(
    transition: (state: AppState, ...args: Args) => AppState,
    ...args: Args
  ): void {
    this.#state = transition(this.#state, ...args);
    for (const watcher of this.#watchers) watcher();
  }

  /**
   * Sets fields directly, without a transition function. Use this only for fields that can change
   * without affecting the rest of the state.
   */
  set(fields: Partial<AppState>): void {
    this.dispatch((state) => ({ ...state, ...fields }));
  }

  /**
   * Adds a watcher, which calls `render` now and whenever `select` returns a different value.
   * Values are compared by identity. Watchers run synchronously, in the order in which they were
   * added. It is safe for `render` to call `dispatch`.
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
