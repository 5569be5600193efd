/** Draws one frame of the cluster map: nodes, links, partitions and messages in flight. */

import { cross } from "../pictures/space-time.ts";
import { hearingAt, isPair, type Counts, type Parents } from "../run/cluster.ts";
import { itemAt } from "../run/lists.ts";
import { type Message } from "../run/messages.ts";
import { messagesNear } from "../run/selection.ts";
import { holdersOf, spreadOf } from "../run/way.ts";
import { short } from "../run/words.ts";
import { type Point } from "./map-layout.ts";
import { type State } from "./state.ts";

interface MapScene {
  readonly context: CanvasRenderingContext2D;
  /** Centre of each node, in pixels. */
  readonly points: readonly Point[];
  readonly radius: number;
  readonly parents: Parents;
  readonly counts: Counts;
  /** How long a delivery or drop takes to fade out, in run time. */
  readonly afterglowMs: number;
}

/** The position of a message in flight. */
export interface Dot extends Point {
  readonly message: Message;
}

/** Dots on the same link that are closer than this are merged. */
const CROWD = 18;

/** More dots than this are unreadable. */
const DOTS_AT_MOST = 1500;

/** Beyond this many links, they are drawn progressively fainter. */
const LINKS_TO_FOLLOW = 60;

/** Beyond this many links, only those of the hovered node are drawn. */
const LINKS_AT_MOST = 400;

/** Client requests fade this many times more slowly than other messages, to leave time to read their labels. */
const CLIENT_AFTERGLOWS = 8;

/** Returns the messages that are under way. */
export function drawMap(
  { run, view, links, colours }: State,
  { context, points, radius, parents, counts, afterglowMs }: MapScene,
): readonly Dot[] {
  const { cursorMs, selection, pointed, hovered, selected } = view;
  const names = [...run.nodes, ...run.services];
  const pointOf = new Map(names.map((name, index) => [name, itemAt(points, index)]));
  const { cuts, killed, paused, groups } = hearingAt(run, cursorMs);
  const holders = holdersOf(run, view.followed, cursorMs);
  const marked = hovered ?? selected;

  drawLinks();
  // The way of the message that is pointed at, be it under way or not.
  context.strokeStyle = colours.text;
  context.lineWidth = 2;
  drawLine(marked?.src, marked?.dest);
  const dots = drawMessages();
  for (const [index, group] of groups.entries()) {
    // Nodes that can talk to each other have one colour.
    const colour = index === 0 ? colours.good : index % 2 === 1 ? colours.cut : colours.bad;
    for (const node of group) drawNode(node, colour);
  }
  for (const service of run.services) drawNode(service, colours.muted);
  for (const crowd of crowdsOf(dots)) drawDots(crowd);
  drawClients();
  return dots;

  /** A tree has its links of this moment; any other map has a link where two nodes ever talk. Cut links are red. */
  function drawLinks(): void {
    const isTree = view.layout === "tree";
    const isNet = !isTree && links.length > LINKS_TO_FOLLOW;
    context.lineWidth = 1.5;
    for (const [one, other = ""] of isTree ? parents : links) {
      const isPointed = one === pointed || other === pointed;
      if (isNet && !isPointed && links.length > LINKS_AT_MOST) continue;
      context.globalAlpha = isNet && !isPointed ? LINKS_TO_FOLLOW / links.length : 1;
      const isCut = isPair(cuts, one, other);
      context.strokeStyle = isCut ? colours.bad : colours.line;
      context.setLineDash(isCut ? [4, 4] : []);
      drawLine(one, other);
    }
    context.setLineDash([]);
    context.globalAlpha = 1;
  }

  function drawLine(one = "", other = ""): void {
    const [from, to] = [pointOf.get(one), pointOf.get(other)];
    if (from === undefined || to === undefined) return;
    context.beginPath();
    context.moveTo(from.x, from.y);
    context.lineTo(to.x, to.y);
    context.stroke();
  }

  /**
   * Draws how messages ended a moment ago, and returns those that are under way. Of the way that is followed all
   * stay that brought the value to a node, or would have brought it to one that still lacks it.
   */
  function drawMessages(): readonly Dot[] {
    const found: Dot[] = [];
    const gains = new Set(spreadOf(run, view.followed).moments.map(({ at }) => at));
    const keptMs = view.followed === undefined ? afterglowMs : Infinity;
    const near = messagesNear(run, selection, [cursorMs - keptMs, cursorMs]);
    for (const message of near.slice(-DOTS_AT_MOST)) {
      const { src, dest, kind, sendMs, endMs, endAt, end } = message;
      const since = cursorMs - endMs;
      const [from, to] = [pointOf.get(src), pointOf.get(dest)];
      if (from === undefined || to === undefined) continue;
      if (since < 0) {
        // What never arrives stays on its way.
        const fraction = endMs === Infinity ? 0.3 : (cursorMs - sendMs) / (endMs - sendMs);
        found.push({ ...outside(from, to, fraction), message });
        continue;
      }
      // The way that it took, fading; with a cross where it was dropped.
      const isKept = end === "drop" ? !holders.has(dest) : gains.has(endAt);
      const fraction = view.followed !== undefined && isKept ? 0 : since / afterglowMs;
      if (fraction >= 1) continue;
      context.globalAlpha = 0.7 * (1 - fraction);
      context.strokeStyle = end === "drop" ? colours.bad : colours[kind.colour];
      context.lineWidth = 2;
      drawLine(src, dest);
      if (end !== "drop") continue;
      const { x, y } = between(from, to, 0.8);
      context.beginPath();
      cross(context, x, y, 5);
      context.stroke();
    }
    context.globalAlpha = 1;
    return found;
  }

  /** From the edge of one node to that of the other, so that no dot hides a name. */
  function outside(one: Point, other: Point, fraction: number): Point {
    const distance = Math.hypot(other.x - one.x, other.y - one.y);
    const covered = Math.min(0.4, (radius + 2) / distance);
    return between(one, other, covered + fraction * (1 - 2 * covered));
  }

  /** A crowd is one dot, with their number. */
  function drawDots(crowd: readonly Dot[]): void {
    const { x, y, message } = itemAt(crowd, 0);
    const isMarked = crowd.some((dot) => dot.message === selected || dot.message === hovered);
    const isCounted = crowd.length > 1 && radius >= 9;
    const size = Math.max(2.5, radius / 3.4, isCounted ? 7 + Math.log2(crowd.length) : 0);
    context.fillStyle = colours[message.kind.colour];
    context.beginPath();
    context.arc(x, y, size + (isMarked ? 2.5 : 0), 0, 2 * Math.PI);
    context.fill();
    context.lineWidth = isMarked ? 2.5 : 1;
    context.strokeStyle = isMarked ? colours.text : colours.surface;
    context.stroke();
    if (!isCounted) return;
    context.fillStyle = colours.surface;
    context.font = `600 10px ${colours.font}`;
    context.fillText(`${crowd.length}`, x, y);
  }

  /** Clients whose requests reached a node a moment ago. */
  function drawClients(): void {
    const shownMs = afterglowMs * CLIENT_AFTERGLOWS;
    for (const message of messagesNear(run, selection, [cursorMs - shownMs, cursorMs])) {
      const since = cursorMs - message.endMs;
      const node = pointOf.get(message.dest);
      const isFromNode = pointOf.has(message.src);
      if (node === undefined || isFromNode || since < 0 || since > shownMs) continue;
      drawClient(message, node, since / shownMs);
    }
  }

  /** A client beside a node, with the value that it brings. */
  function drawClient({ kind, values }: Message, node: Point, fraction: number): void {
    const text = values.length > 0 ? `client: ${short(`${values[0]}`)}` : "client";
    // Towards the middle of the map there is room, and links are rarely diagonal.
    const middle = between(itemAt(points, 0), itemAt(points, points.length - 1), 0.5);
    // One pixel decides for the node in the very middle, whose place is rounded.
    const [right, down] = [node.x > middle.x + 1 ? -1 : 1, node.y > middle.y + 1 ? -1 : 1];
    const [x, y] = [node.x + right * (radius + 8), node.y + down * (radius + 8)];
    context.globalAlpha = Math.min(1, 3 * (1 - fraction));
    context.strokeStyle = colours[kind.colour];
    context.lineWidth = 3;
    context.beginPath();
    context.moveTo(x, y);
    context.lineTo(node.x + right * radius * 0.72, node.y + down * radius * 0.72);
    context.stroke();
    context.fillStyle = colours[kind.colour];
    context.fillRect(x - 4, y - 4, 8, 8);
    if (radius >= 9) {
      context.font = `600 11px ${colours.font}`;
      context.textAlign = right > 0 ? "left" : "right";
      context.textBaseline = "middle";
      context.strokeStyle = colours.surface;
      context.strokeText(text, x + right * 8, y);
      context.fillText(text, x + right * 8, y);
    }
    context.globalAlpha = 1;
  }

  function drawNode(node: string, colour: string): void {
    const { x, y } = pointOf.get(node) ?? { x: 0, y: 0 };
    const isDown = killed.has(node);
    const hasValue = holders.has(node);
    const { broadcast, onNode } = counts;
    const fraction = Math.min(1, (onNode.get(node) ?? 0) / Math.max(1, broadcast));
    context.beginPath();
    context.arc(x, y, radius, 0, 2 * Math.PI);
    const plain = run.services.includes(node) ? colours.line : colours.surface;
    context.fillStyle = hasValue ? colours.good : plain;
    context.fill();
    context.lineWidth = 1.5;
    context.strokeStyle = isDown ? colours.bad : colours.line;
    if (isDown) context.setLineDash([3, 3]);
    context.stroke();
    context.setLineDash([]);
    // Where one value is followed, only that one counts.
    if (fraction > 0 && !isDown && view.followed === undefined) {
      context.strokeStyle = colour;
      context.lineWidth = Math.max(2, radius / 5);
      context.beginPath();
      context.arc(x, y, radius, -Math.PI / 2, -Math.PI / 2 + fraction * 2 * Math.PI);
      context.stroke();
    }
    if (node === pointed) {
      context.strokeStyle = colours.text;
      context.lineWidth = 2.5;
      context.beginPath();
      context.arc(x, y, radius + 4, 0, 2 * Math.PI);
      context.stroke();
    }
    if (radius < 9) return;
    context.fillStyle = hasValue ? colours.surface : isDown ? colours.bad : colours.text;
    context.font = `600 ${Math.round(Math.min(12, radius * 0.72))}px ${colours.font}`;
    context.textAlign = "center";
    context.textBaseline = "middle";
    context.fillText(node, x, y, radius * 1.7);
    context.fillStyle = isDown ? colours.bad : colours.text;
    context.fillText(isDown ? "✕" : paused.has(node) ? "‖" : "", x + radius, y - radius);
  }
}

function between(one: Point, other: Point, fraction: number): Point {
  return { x: one.x + (other.x - one.x) * fraction, y: one.y + (other.y - one.y) * fraction };
}

/** Groups the dots of each link that are near each other. */
function crowdsOf(dots: readonly Dot[]): readonly (readonly Dot[])[] {
  const crowds: Dot[][] = [];
  for (const dot of dots) {
    const { src, dest } = dot.message;
    const crowd = crowds.findLast(([first]) => {
      const isSameLink = first?.message.src === src && first.message.dest === dest;
      return isSameLink && Math.hypot(dot.x - first.x, dot.y - first.y) < CROWD;
    });
    if (crowd === undefined) crowds.push([dot]);
    else crowd.push(dot);
  }
  return crowds;
}
