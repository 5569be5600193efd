/**
 * The HTTP server through which the playground runs a user's node. A request to the server can
 * start programs on this machine, so access is restricted in three ways. The server listens only on
 * the loopback interface, it serves only under a secret path that is chosen at random on every
 * start, and it rejects cross-origin requests.
 */

import { getErrorMessage } from "../../node/errors.ts";
import { type ServerUpdate } from "../../play/own-node.ts";
import { type ClockKind } from "../../harness/spec.ts";
import { isTrustedRequest, PAGE_HEADERS } from "../http.ts";

/** Streams text to the browser. Does nothing once the browser has disconnected. */
export type Send = (text: string) => void;

interface ServerOptions {
  readonly port: number;
  readonly html: string;
  /** Handlers for POST requests, by path. */
  readonly jobs: ReadonlyMap<string, Job>;
}

export interface JobRequest {
  /** The settings of the run, encoded as in the fragment of a playground link. */
  readonly fragment: string;
  readonly clock: ClockKind;
  /** Aborts when the browser disconnects or the server closes. */
  readonly signal: AbortSignal;
}

/** Handles a POST request, and streams the results to the browser as lines of JSON. */
type Job = (request: JobRequest, send: Send) => Promise<void>;

export interface PlayServer {
  /** The URL of the playground page, including the secret path. */
  readonly url: string;
  /**
   * Notifies every open tab of a change such as "main.go saved". Each tab then cancels its current
   * request and runs the node again.
   */
  notifySaved(change: string): void;
  /** Aborts the running job and resolves once everything has stopped. */
  close(): Promise<void>;
}

export function startServer({ port, html, jobs }: ServerOptions): PlayServer {
  const secret = crypto.randomUUID();
  const subscribers = new Set<Send>();
  const closing = new AbortController();
  /**
   * The end of the job queue. Jobs run one at a time, because concurrent real-time runs would
   * distort each other's timing.
   */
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
 * Tells the page that a job has failed. A job can fail, for example, because the executable is
 * missing in the middle of a rebuild.
 */
function sendError(error: unknown, send: Send): void {
  const update: ServerUpdate = { problem: getErrorMessage(error) };
  send(`${JSON.stringify(update)}\n`);
}

const FORBIDDEN_MESSAGE =
  "Open the URL that eddy play printed most recently; it changes on every start.\n";

/** Returns the path after the secret, or undefined if the host, origin or secret is wrong. */
function authorisedPath(request: Request, secret: string): string | undefined {
  const [, first, path, ...extra] = new URL(request.url).pathname.split("/");
  const isAuthorised = isTrustedRequest(request) && first === secret;
  return isAuthorised && extra.length === 0 ? path : undefined;
}

/** A streaming response that stays open until `write` resolves or the browser disconnects. */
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
