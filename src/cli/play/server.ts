/**
 * Serves the page of somebody's own node. It starts programs of theirs, so it is for their browser only:
 * on this machine, under a path that is new at each start, and for no page of another origin.
 */

import { messageOf } from "../../node/errors.ts";
import { type OwnNews } from "../../play/own.ts";

/** Sends a text to a page; nothing once that has gone. */
export type Send = (text: string) => void;

interface ServerOptions {
  readonly port: number;
  readonly html: string;
  /** What a page may ask for, by name. */
  readonly jobs: Readonly<Record<string, Job>>;
}

/** Does something with the experiment of an address, and tells of it in lines. */
type Job = (address: string, send: Send, signal: AbortSignal) => Promise<void>;

export function startServer({ port, html, jobs }: ServerOptions) {
  const secret = crypto.randomUUID();
  const subscribers = new Set<Send>();
  const closing = new AbortController();
  /** Two runs at once would make each other late. */
  let lastJob = Promise.resolve();

  async function handle(request: Request): Promise<Response> {
    const path = authorisedPath(request, secret);
    const job = request.method === "POST" && path ? jobs[path] : undefined;
    if (job !== undefined) {
      const address = await request.text();
      const signal = AbortSignal.any([closing.signal, request.signal]);
      return streamResponse("text/plain", request.signal, (send) => {
        lastJob = lastJob
          .then(() => (signal.aborted ? undefined : job(address, send, signal)))
          .catch((error: unknown) => sendError(error, send));
        return lastJob;
      });
    }
    switch (`${request.method} ${path}`) {
      case "GET ":
        return new Response(html, { headers: { "content-type": "text/html; charset=utf-8" } });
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
    /** Tells all pages to run their experiments again. With that they end what they wait for. */
    saved(): void {
      for (const send of subscribers) send("data: saved\n\n");
    },
    /** Done when nothing runs any more. */
    async close(): Promise<void> {
      closing.abort();
      await lastJob;
      await server.stop(true);
    },
  };
}

/** A job fails where a program is missing, as while somebody builds it anew. */
function sendError(error: unknown, send: Send): void {
  const update: OwnNews = { problem: messageOf(error) };
  send(`${JSON.stringify(update)}\n`);
}

const FORBIDDEN_MESSAGE =
  "Open the URL that eddy play printed most recently; it changes on every start.\n";

/** What stands behind the secret; undefined for a request that is not from the page of this process. */
function authorisedPath({ url, headers }: Request, secret: string): string | undefined {
  const host = headers.get("host") ?? "";
  const origin = headers.get("origin") ?? `http://${host}`;
  const isLoopback = /^(?:127\.0\.0\.1|localhost)(?::\d+)?$/u.test(host);
  const [, first, path, ...extra] = new URL(url).pathname.split("/");
  const isAuthorised = isLoopback && origin === `http://${host}` && first === secret;
  return isAuthorised && extra.length === 0 ? path : undefined;
}

/** An answer that goes on until `write` is done, or the page has gone. */
function streamResponse(
  type: string,
  disconnected: AbortSignal,
  write: (send: Send) => Promise<void>,
): Response {
  const body = new ReadableStream({
    async start(controller) {
      await write((text) => void (disconnected.aborted || controller.enqueue(text)));
      if (!disconnected.aborted) controller.close();
    },
  });
  return new Response(body, { headers: { "content-type": type } });
}
