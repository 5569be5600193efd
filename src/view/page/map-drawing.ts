/** Draws one frame of the cluster map: nodes, network links, partitions and messages in flight. */

import { addCross } from "../pictures/space-time.ts";
import {
  clusterStatusAt,
  isRelated,
  type ValueCounts,
  type ClusterStatus,
  type Parents,
} from "../run/cluster.ts";
import { itemAt } from "../run/arrays.ts";
import { type Message } from "../run/messages.ts";
import { messagesNear } from "../run/selection.ts";
import { holdersAt, getPropagation } from "../run/trace.ts";
import { truncate } from "../run/format.ts";
import { type Point } from "./map-layout.ts";
import { type ViewerState } from "./state.ts";

interface MapScene {
  readonly context: CanvasRenderingContext2D;
  /** Centre of each node, in pixels. */
  readonly points: readonly Point[];
  /** Radius of every node, in pixels. */
  readonly radius: number;
  /** Each node's parent in the broadcast tree. */
  readonly parents: Parents;
  /** How many values have been broadcast, and how many of those each node holds. */
  readonly counts: ValueCounts;
  /** How long the trail of a delivered or dropped message takes to fade, on the run's clock. */
  readonly fadeMs: number;
}

/** The position of a message in flight. */
export interface Dot extends Point {
  readonly message: Message;
}

/** Dots on the same link that are closer than this are merged. */
const MERGE_DISTANCE_PX = 18;

/** At most this many messages are drawn, because more would be unreadable. */
const MAX_DOTS = 1500;

/** If the run has more links than this, the links become fainter as their number grows. */
const MAX_OPAQUE_LINKS = 60;

/** If the run has more links than this, only the links of the hovered node are drawn. */
const MAX_LINKS = 400;

/**
 * A client's request stays visible this many times longer than other messages, so that the user has
 * time to read the client's label.
 */
const CLIENT_FADE_FACTOR = 8;

/** Nodes with a smaller radius than this are drawn without text. */
const MIN_LABELLED_RADIUS = 9;

/** Paints a single frame. Create a new painter for each frame. */
export class MapPainter {
  readonly #state: ViewerState;
  readonly #scene: MapScene;
  readonly #positions: ReadonlyMap<string, Point>;
  readonly #status: ClusterStatus;
  /** The nodes that hold the traced value, which is the one value that the user chose to follow. */
  readonly #holders: ReadonlySet<string>;

  constructor(state: ViewerState, scene: MapScene) {
    const { run, view } = state;
    const names = [...run.nodes, ...run.services];
    this.#state = state;
    this.#scene = scene;
    this.#positions = new Map(names.map((name, index) => [name, itemAt(scene.points, index)]));
    this.#status = clusterStatusAt(run, view.cursorMs);
    this.#holders = holdersAt(run, view.tracedValue, view.cursorMs);
  }

  /** Paints the map and returns the messages in flight, for hit testing. */
  paint(): readonly Dot[] {
    const { run, view, colours } = this.#state;
    const { context } = this.#scene;
    this.#drawLinks();
    // Highlight the hovered or selected message's link, even if that message is not in flight.
    const highlighted = view.hovered ?? view.selected;
    context.strokeStyle = colours.text;
    context.lineWidth = 2;
    if (highlighted !== undefined) this.#drawLine(highlighted.src, highlighted.dest);
    const dots = this.#drawTrails();
    for (const [index, group] of this.#status.groups.entries()) {
      // Nodes on the same side of a partition share a colour.
      const colour = index === 0 ? colours.good : index % 2 === 1 ? colours.cut : colours.bad;
      for (const node of group) this.#drawNode(node, colour);
    }
    for (const service of run.services) this.#drawNode(service, colours.muted);
    for (const group of groupNearbyDots(dots)) this.#drawDotGroup(group);
    this.#drawClients();
    return dots;
  }

  /**
   * Draws the links. The tree layout shows only the link from each node to its current parent.
   * Other layouts show every link that the run uses. Links cut by a partition are red.
   */
  #drawLinks(): void {
    const { view, links, colours } = this.#state;
    const { context, parents } = this.#scene;
    const isTree = view.layout === "tree";
    const isDense = !isTree && links.length > MAX_OPAQUE_LINKS;
    context.lineWidth = 1.5;
    for (const [a, b] of isTree ? parents : links) {
      if (b === undefined) continue;
      const isFaded = isDense && a !== view.hoveredNode && b !== view.hoveredNode;
      if (isFaded && links.length > MAX_LINKS) continue;
      context.globalAlpha = isFaded ? MAX_OPAQUE_LINKS / links.length : 1;
      const isCut = isRelated(this.#status.cuts, a, b);
      context.strokeStyle = isCut ? colours.bad : colours.line;
      context.setLineDash(isCut ? [4, 4] : []);
      this.#drawLine(a, b);
    }
    context.setLineDash([]);
    context.globalAlpha = 1;
  }

  #drawLine(src: string, dest: string): void {
    const { context } = this.#scene;
    const from = this.#positions.get(src);
    const to = this.#positions.get(dest);
    if (from === undefined || to === undefined) return;
    context.beginPath();
    context.moveTo(from.x, from.y);
    context.lineTo(to.x, to.y);
    context.stroke();
  }

  /**
   * Draws a fading trail for each message that was just delivered or dropped. Returns the positions
   * of the messages that are still in flight.
   *
   * While a value is being traced, two kinds of message keep their trail. One is a message that
   * first brought the value to a node. The other is a dropped message whose destination still lacks
   * the value.
   */
  #drawTrails(): readonly Dot[] {
    const { run, view, colours } = this.#state;
    const { context, fadeMs } = this.#scene;
    const { cursorMs } = view;
    const isTracing = view.tracedValue !== undefined;
    const inFlight: Dot[] = [];
    const gains = new Set(
      getPropagation(run, view.tracedValue).changes.map(({ eventIndex }) => eventIndex),
    );
    const lookbackMs = isTracing ? Infinity : fadeMs;
    const recent = messagesNear(run, view.selection, [cursorMs - lookbackMs, cursorMs]);
    for (const message of recent.slice(-MAX_DOTS)) {
      const { src, dest, kind, sendMs, endMs, endIndex, end } = message;
      const from = this.#positions.get(src);
      const to = this.#positions.get(dest);
      if (from === undefined || to === undefined) continue;
      const ageMs = cursorMs - endMs;
      if (ageMs < 0) {
        // A message that is never delivered or dropped has no end time, so it stays at a fixed
        // point along its link.
        const progress = endMs === Infinity ? 0.3 : (cursorMs - sendMs) / (endMs - sendMs);
        inFlight.push({ ...this.#pointAlongLink(from, to, progress), message });
        continue;
      }
      const isDecisive = end === "drop" ? !this.#holders.has(dest) : gains.has(endIndex);
      const fade = isTracing && isDecisive ? 0 : ageMs / fadeMs;
      if (fade >= 1) continue;
      context.globalAlpha = 0.7 * (1 - fade);
      context.strokeStyle = end === "drop" ? colours.bad : colours[kind.colour];
      context.lineWidth = 2;
      this.#drawLine(src, dest);
      if (end !== "drop") continue;
      const { x, y } = interpolate(from, to, 0.8);
      context.beginPath();
      addCross(context, x, y, 5);
      context.stroke();
    }
    context.globalAlpha = 1;
    return inFlight;
  }

  /** Interpolates between the rims of two nodes, so that a dot never covers a node's label. */
  #pointAlongLink(from: Point, to: Point, progress: number): Point {
    const distance = Math.hypot(to.x - from.x, to.y - from.y);
    const inset = Math.min(0.4, (this.#scene.radius + 2) / distance);
    return interpolate(from, to, inset + progress * (1 - 2 * inset));
  }

  /** Draws overlapping dots as a single dot with a count. */
  #drawDotGroup(group: readonly Dot[]): void {
    const { view, colours } = this.#state;
    const { context, radius } = this.#scene;
    const { x, y, message } = itemAt(group, 0);
    const isHighlighted = group.some(
      (dot) => dot.message === view.selected || dot.message === view.hovered,
    );
    const showsCount = group.length > 1 && radius >= MIN_LABELLED_RADIUS;
    const size = Math.max(2.5, radius / 3.4, showsCount ? 7 + Math.log2(group.length) : 0);
    context.fillStyle = colours[message.kind.colour];
    context.beginPath();
    context.arc(x, y, size + (isHighlighted ? 2.5 : 0), 0, 2 * Math.PI);
    context.fill();
    context.lineWidth = isHighlighted ? 2.5 : 1;
    context.strokeStyle = isHighlighted ? colours.text : colours.surface;
    context.stroke();
    if (!showsCount) return;
    context.fillStyle = colours.surface;
    context.font = `600 10px ${colours.font}`;
    context.fillText(`${group.length}`, x, y);
  }

  /** Draws the clients whose requests have just reached a node. */
  #drawClients(): void {
    const { run, view } = this.#state;
    const { cursorMs, selection } = view;
    const visibleMs = this.#scene.fadeMs * CLIENT_FADE_FACTOR;
    for (const message of messagesNear(run, selection, [cursorMs - visibleMs, cursorMs])) {
      const ageMs = cursorMs - message.endMs;
      const node = this.#positions.get(message.dest);
      const isFromNode = this.#positions.has(message.src);
      if (node === undefined || isFromNode || ageMs < 0 || ageMs > visibleMs) continue;
      this.#drawClient(message, node, ageMs / visibleMs);
    }
  }

  /**
   * Draws a client next to a node. The label shows the value that the client broadcast, if any.
   * `fade` goes from 0 (opaque) to 1 (invisible).
   */
  #drawClient({ kind, values }: Message, node: Point, fade: number): void {
    const { colours } = this.#state;
    const { context, points, radius } = this.#scene;
    const text = values.length > 0 ? `client: ${truncate(`${values[0]}`)}` : "client";
    // Place the client diagonally from the node, towards the centre of the map. There is free space
    // in that direction, and few links run diagonally.
    const centre = interpolate(itemAt(points, 0), itemAt(points, points.length - 1), 0.5);
    // The 1 px tolerance stops rounding errors from flipping the direction for a node at the
    // centre.
    const directionX = node.x > centre.x + 1 ? -1 : 1;
    const directionY = node.y > centre.y + 1 ? -1 : 1;
    const x = node.x + directionX * (radius + 8);
    const y = node.y + directionY * (radius + 8);
    context.globalAlpha = Math.min(1, 3 * (1 - fade));
    context.strokeStyle = colours[kind.colour];
    context.lineWidth = 3;
    context.beginPath();
    context.moveTo(x, y);
    context.lineTo(node.x + directionX * radius * 0.72, node.y + directionY * radius * 0.72);
    context.stroke();
    context.fillStyle = colours[kind.colour];
    context.fillRect(x - 4, y - 4, 8, 8);
    if (radius >= MIN_LABELLED_RADIUS) {
      context.font = `600 11px ${colours.font}`;
      context.textAlign = directionX > 0 ? "left" : "right";
      context.textBaseline = "middle";
      context.strokeStyle = colours.surface;
      context.strokeText(text, x + directionX * 8, y);
      context.fillText(text, x + directionX * 8, y);
    }
    context.globalAlpha = 1;
  }

  #drawNode(node: string, ringColour: string): void {
    const { run, view, colours } = this.#state;
    const { context, radius, counts } = this.#scene;
    const { x, y } = this.#positions.get(node) ?? { x: 0, y: 0 };
    const isDown = this.#status.killed.has(node);
    const isPaused = this.#status.paused.has(node);
    const hasValue = this.#holders.has(node);
    const fraction = Math.min(1, (counts.onNode.get(node) ?? 0) / Math.max(1, counts.broadcast));
    context.beginPath();
    context.arc(x, y, radius, 0, 2 * Math.PI);
    const background = run.services.includes(node) ? colours.line : colours.surface;
    context.fillStyle = hasValue ? colours.good : background;
    context.fill();
    context.lineWidth = 1.5;
    context.strokeStyle = isDown ? colours.bad : colours.line;
    if (isDown) context.setLineDash([3, 3]);
    context.stroke();
    context.setLineDash([]);
    // A progress ring shows what fraction of the broadcast values the node holds. The ring is
    // hidden while a value is being traced.
    if (fraction > 0 && !isDown && view.tracedValue === undefined) {
      context.strokeStyle = ringColour;
      context.lineWidth = Math.max(2, radius / 5);
      context.beginPath();
      context.arc(x, y, radius, -Math.PI / 2, -Math.PI / 2 + fraction * 2 * Math.PI);
      context.stroke();
    }
    if (node === view.hoveredNode) {
      context.strokeStyle = colours.text;
      context.lineWidth = 2.5;
      context.beginPath();
      context.arc(x, y, radius + 4, 0, 2 * Math.PI);
      context.stroke();
    }
    if (radius < MIN_LABELLED_RADIUS) return;
    context.fillStyle = hasValue ? colours.surface : isDown ? colours.bad : colours.text;
    context.font = `600 ${Math.round(Math.min(12, radius * 0.72))}px ${colours.font}`;
    context.textAlign = "center";
    context.textBaseline = "middle";
    context.fillText(node, x, y, radius * 1.7);
    context.fillStyle = isDown ? colours.bad : colours.text;
    context.fillText(isDown ? "✕" : isPaused ? "‖" : "", x + radius, y - radius);
  }
}

function interpolate(from: Point, to: Point, fraction: number): Point {
  return { x: from.x + (to.x - from.x) * fraction, y: from.y + (to.y - from.y) * fraction };
}

/** Groups the dots that overlap on the same link. */
function groupNearbyDots(dots: readonly Dot[]): readonly (readonly Dot[])[] {
  const groups: Dot[][] = [];
  for (const dot of dots) {
    const { src, dest } = dot.message;
    const group = groups.findLast(([first]) => {
      const isSameLink = first?.message.src === src && first.message.dest === dest;
      return isSameLink && Math.hypot(dot.x - first.x, dot.y - first.y) < MERGE_DISTANCE_PX;
    });
    if (group === undefined) groups.push([dot]);
    else group.push(dot);
  }
  return groups;
}
