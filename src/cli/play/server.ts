/**
 * HTTP server for running a user's node from the playground. Requests start local programs, so
 * access is restricted: loopback only, under a random path that changes on every start, and
 * same-origin only.
 */

import { getErrorMessage } from "../../node/errors.ts";
import { type ClockKind, type ServerUpdate } from "../../play/own-node.ts";

/** Streams text to the browser. Does nothing once the client has disconnected. */
export type Send = (text: string) => void;

interface ServerOptions {
  readonly port: number;
  readonly html: string;
  /** Handlers for POST requests, by path. */
  readonly jobs: ReadonlyMap<string, Job>;
}

export interface JobRequest {
  /** The experiment, as a link fragment. */
  readonly fragment: string;
  readonly clock: ClockKind;
  readonly signal: AbortSignal;
}

/** Streams its results as lines of JSON. */
type Job = (request: JobRequest, send: Send) => Promise<void>;

export interface PlayServer {
  /** Includes the secret path. */
  readonly url: string;
  /**
   * Notifies every open tab of a change such as "main.go saved". Each cancels its current request and reruns.
   */
  notifySaved(change: string): void;
  /** Aborts the running job and resolves once everything has stopped. */
  close(): Promise<void>;
}

/** Browsers ignore `frame-ancestors` in the page's own meta element, so it has to be a header. */
const PAGE_HEADERS = {
  "content-type": "text/html; charset=utf-8",
  "content-security-policy": "frame-ancestors 'none'",
  "x-frame-options": "DENY",
};

export function startServer({ port, html, jobs }: ServerOptions): PlayServer {
  const secret = crypto.randomUUID();
  const subscribers = new Set<Send>();
  const closing = new AbortController();
  /** Jobs are queued, because concurrent real-time runs would distort each other's timing. */
  let lastJob = Promise.resolve();

  async function handle(request: Request): Promise<Response> {
    const path = authorisedPath(request, secret);
    const job = request.method === "POST" && path ? jobs.get(path) : undefined;
    if (job !== undefined) {
      const fragment = await request.text();
      const clock = new URL(request.url).searchParams.get("clock") === "real" ? "real" : "virtual";
      const signal = AbortSignal.any([closing.signal, request.signal]);
      return streamResponse("text/plain", request.signal, (send) => {
        lastJob = lastJob
          .then(() => (signal.aborted ? undefined : job({ fragment, clock, signal }, send)))
          .catch((error: unknown) => sendError(error, send));
        return lastJob;
      });
    }
    switch (`${request.method} ${path}`) {
      case "GET ":
        return new Response(html, { headers: PAGE_HEADERS });
      case "GET saves":
        return streamResponse("text/event-stream", request.signal, async (send) => {
          subscribers.add(send);
          send(": hello\n\n");
          await new Promise((resolve) => request.signal.addEventListener("abort", resolve));
          subscribers.delete(send);
        });
      default:
        return new Response(FORBIDDEN_MESSAGE, { status: 403 });
    }
  }

  const server = Bun.serve({ hostname: "127.0.0.1", port, idleTimeout: 0, fetch: handle });
  return {
    url: `${server.url.href}${secret}/`,
    notifySaved(change) {
      for (const send of subscribers) send(`data: ${JSON.stringify(change)}\n\n`);
    },
    async close() {
      closing.abort();
      await lastJob;
      await server.stop(true);
    },
  };
}

/**
 * Reports a failed job, for example because the executable is missing in the middle of a rebuild.
 */
function sendError(error: unknown, send: Send): void {
  const update: ServerUpdate = { problem: getErrorMessage(error) };
  send(`${JSON.stringify(update)}\n`);
}

const FORBIDDEN_MESSAGE =
  "Open the URL that eddy play printed most recently; it changes on every start.\n";

/** Returns the path after the secret, or undefined if the host, origin or secret is wrong. */
function authorisedPath({ url, headers }: Request, secret: string): string | undefined {
  const host = headers.get("host") ?? "";
  const origin = headers.get("origin") ?? `http://${host}`;
  const isLoopback = /^(?:127\.0\.0\.1|localhost)(?::\d+)?$/u.test(host);
  const [, first, path, ...extra] = new URL(url).pathname.split("/");
  const isAuthorised = isLoopback && origin === `http://${host}` && first === secret;
  return isAuthorised && extra.length === 0 ? path : undefined;
}

/** A streaming response that stays open until `write` resolves or the client disconnects. */
function streamResponse(
  type: string,
  disconnected: AbortSignal,
  write: (send: Send) => Promise<void>,
): Response {
  const body = new ReadableStream({
    async start(controller) {
      await write((text) => {
        if (!disconnected.aborted) controller.enqueue(text);
      });
      if (!disconnected.aborted) controller.close();
    },
  });
  return new Response(body, { headers: { "content-type": type } });
}
