/**
 * Lets the user edit the scenario on the cluster map, by choosing an action for a node or a
 * message, or by dragging a line to partition the network.
 */

import {
  type Scenario,
  type ScenarioAction,
  type ScenarioValue,
} from "../../harness/run/faults/scenario.ts";
import { getErrorMessage } from "../../node/errors.ts";
import { clusterStatusAt } from "../../view/run/cluster.ts";
import { button, element, svgElement } from "../../view/page/dom.ts";
import { type Point } from "../../view/page/map-layout.ts";
import { pointerPosition, type ClusterMap } from "../../view/page/map.ts";
import { type PanelActions } from "../../view/page/panel.ts";
import { type ViewerState } from "../../view/page/state.ts";
import { MAX_TIME_LIMIT_SECONDS } from "../experiment.ts";
import {
  availableActions,
  partitionByLine,
  dropSteps,
  hasNetworkFaultAt,
  toStepTime,
} from "../steps.ts";

export interface EditorOptions {
  /** The scenario's existing steps. */
  readonly steps: Scenario;
  /**
   * The run's time limit. Unless `canExtend` is true, a new step that would take effect after the
   * limit is moved to just before the limit.
   */
  readonly endMs: number;
  /**
   * True if the time limit is extended automatically to fit new steps. That happens only when the
   * playground runs the user's own node. This flag also enables the form that sends a custom
   * request to a node.
   */
  readonly canExtend: boolean;
  /** The suggested value to broadcast, or undefined if the workload has no broadcast operation. */
  readonly value: number | undefined;
  /**
   * Called with the new steps and the time at which they take effect. `node` is set if the user
   * chose the steps in that node's panel.
   */
  readonly onAdd: (steps: Scenario, atMs: number, node?: string) => void;
  /** Called with the reason when an edit is rejected. */
  readonly onReject: (text: string) => void;
}

/** A drag shorter than this is treated as a click. */
const MIN_DRAG_PX = 12;

/** Returns the time for a step added at the current playback position. */
function stepMs({ view }: ViewerState, { endMs, canExtend }: EditorOptions): number {
  return Math.min(
    toStepTime(view.cursorMs),
    (canExtend ? MAX_TIME_LIMIT_SECONDS * 1000 : endMs) - 1,
  );
}

/** Builds the action controls for the details panel of the selected node or message. */
export function panelActions(options: EditorOptions): PanelActions {
  const { steps, endMs, canExtend, value, onAdd, onReject } = options;
  return (state) => {
    const { run, view } = state;
    const { openNode: node, selected } = view;
    if (selected !== undefined) {
      const drop = dropSteps(run, selected, canExtend ? Infinity : endMs);
      const onDrop = (): void => onAdd(drop, selected.sendMs);
      return drop.length === 0 ? [] : [button("Drop this message", {}, onDrop)];
    }
    // Faults can be injected only into nodes, and not into services such as lin-kv.
    if (node === undefined || !run.nodes.includes(node)) return [];
    const atMs = stepMs(state, options);
    const { killed, paused } = clusterStatusAt(run, atMs);
    const condition = {
      isKilled: killed.has(node),
      isPaused: paused.has(node),
      hasNetworkFault: atMs < endMs && hasNetworkFaultAt(steps, atMs),
    };
    const choose = (action: ScenarioAction): void => onAdd([{ atMs, ...action }], atMs, node);
    const actions = availableActions(node, condition).map(([text, action]) =>
      button(text, {}, () => choose(action)),
    );
    const actionForm = (
      label: string,
      initial: string | number,
      submitText: string,
      parseAction: (text: string) => ScenarioAction,
    ): HTMLElement => {
      const input = element("input", { type: "text", value: initial, "aria-label": label });
      const submit = element("button", { type: "submit", text: submitText });
      const form = element("form", { class: "group" }, [input, submit]);
      form.addEventListener("submit", (event) => {
        event.preventDefault();
        try {
          choose(parseAction(input.value));
        } catch (error) {
          onReject(getErrorMessage(error));
        }
      });
      return form;
    };
    return [
      element("div", { class: "group" }, actions),
      ...(value === undefined
        ? []
        : [
            actionForm("Value to broadcast", value, "Broadcast here", (text) => {
              return { action: "broadcast", value: parseValue(text), node };
            }),
          ]),
      ...(canExtend
        ? [
            actionForm("Request body", '{"type":"read"}', "Send", (text) => {
              return { action: "ask", node, body: JSON.parse(text) };
            }),
          ]
        : []),
    ];
  };
}

/** Lets the user partition the network by dragging a line across the map. */
export function enableDragToPartition(
  state: ViewerState,
  map: ClusterMap,
  options: EditorOptions,
): void {
  const { nodes } = state.run;
  const { frame } = map;
  const line = svgElement("line");
  /** The start of the current drag. */
  let dragStart: Point | undefined;
  /**
   * True if the last press became a drag. The click event that follows a drag is suppressed, so
   * that it does not select anything on the map.
   */
  let wasDrag = false;

  frame.classList.add("is-editable");
  frame.append(svgElement("svg", { class: "cut-line", "aria-hidden": "true" }, [line]));
  frame.addEventListener("pointerdown", (event) => {
    if (event.button !== 0) return;
    wasDrag = false;
    dragStart = pointerPosition(frame, event);
  });
  frame.addEventListener("pointermove", (event) => {
    if (dragStart !== undefined) drawLine(event, dragStart);
  });
  frame.addEventListener("pointerup", (event) => {
    const from = dragStart;
    endLine();
    if (from === undefined || !wasDrag) return;
    const action = partitionByLine(from, pointerPosition(frame, event), nodes, map.points);
    const atMs = stepMs(state, options);
    if (action !== undefined) options.onAdd([{ atMs, ...action }], atMs);
    else options.onReject("All nodes are on the same side of that line. Draw it between nodes.");
  });
  frame.addEventListener("pointercancel", endLine);
  // A click made with the keyboard has a `detail` of 0, and is never suppressed.
  const isDragClick = (event: MouseEvent): boolean => wasDrag && event.detail > 0;
  frame.addEventListener("click", (event) => isDragClick(event) && event.stopPropagation(), true);

  /** Draws the line, and highlights the nodes that the line would cut off. */
  function drawLine(event: PointerEvent, from: Point): void {
    const to = pointerPosition(frame, event);
    if (!wasDrag) {
      if (Math.hypot(to.x - from.x, to.y - from.y) < MIN_DRAG_PX) return;
      wasDrag = true;
      frame.setPointerCapture(event.pointerId);
      frame.classList.add("is-cutting");
      state.change({ isPlaying: false });
    }
    const ends = { x1: from.x, y1: from.y, x2: to.x, y2: to.y };
    for (const [name, value] of Object.entries(ends)) line.setAttribute(name, `${value}`);
    markCutOff(partitionByLine(from, to, nodes, map.points)?.nodes ?? []);
  }

  function endLine(): void {
    dragStart = undefined;
    frame.classList.remove("is-cutting");
    markCutOff([]);
  }

  function markCutOff(names: readonly string[]): void {
    for (const [index, name] of nodes.entries()) {
      map.buttons[index]?.classList.toggle("is-cut-off", names.includes(name));
    }
  }
}

/** Parses the text as an integer if it is one, and otherwise keeps it as a string. */
function parseValue(text: string): ScenarioValue {
  const number = Number(text);
  return /^-?\d+$/u.test(text) && Number.isSafeInteger(number) ? number || 0 : text;
}
