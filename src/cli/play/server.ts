/**
 * Serves the page of somebody's own node. It starts programs of theirs, so it is for their browser only:
 * on this machine, under a path that is new at each start, and for no page of another origin.
 */

import { messageOf } from "../../node/errors.ts";
import { type OwnNews } from "../../play/own.ts";

/** Sends a text to a page; nothing once that has gone. */
export type Send = (text: string) => void;

interface PageOptions {
  readonly port: number;
  readonly html: string;
  /** What a page may ask for, by name. */
  readonly jobs: Readonly<Record<string, Job>>;
}

/** Does something with the experiment of an address, and tells of it in lines. */
type Job = (address: string, send: Send, signal: AbortSignal) => Promise<void>;

export function servePage({ port, html, jobs }: PageOptions) {
  const secret = crypto.randomUUID();
  const pages = new Set<Send>();
  const closing = new AbortController();
  /** Two runs at once would make each other late. */
  let lastJob = Promise.resolve();

  async function answer(request: Request): Promise<Response> {
    const path = pathFor(request, secret);
    const job = request.method === "POST" && path ? jobs[path] : undefined;
    if (job !== undefined) {
      const address = await request.text();
      const signal = AbortSignal.any([closing.signal, request.signal]);
      return stream("text/plain", request.signal, (send) => {
        lastJob = lastJob
          .then(() => (signal.aborted ? undefined : job(address, send, signal)))
          .catch((error: unknown) => tell(error, send));
        return lastJob;
      });
    }
    switch (`${request.method} ${path}`) {
      case "GET ":
        return new Response(html, { headers: { "content-type": "text/html; charset=utf-8" } });
      case "GET saves":
        return stream("text/event-stream", request.signal, async (send) => {
          pages.add(send);
          send(": hello\n\n");
          await new Promise((gone) => request.signal.addEventListener("abort", gone));
          pages.delete(send);
        });
      default:
        return new Response(REFUSAL, { status: 403 });
    }
  }

  const server = Bun.serve({ hostname: "127.0.0.1", port, idleTimeout: 0, fetch: answer });
  return {
    url: `${server.url.href}${secret}/`,
    /** Tells all pages to run their experiments again. With that they end what they wait for. */
    saved(): void {
      for (const send of pages) send("data: saved\n\n");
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
function tell(error: unknown, send: Send): void {
  const news: OwnNews = { problem: messageOf(error) };
  send(`${JSON.stringify(news)}\n`);
}

const REFUSAL = "Open the URL that eddy play printed most recently; it changes on every start.\n";

/** What stands behind the secret; undefined for a request that is not from the page of this process. */
function pathFor({ url, headers }: Request, secret: string): string | undefined {
  const host = headers.get("host") ?? "";
  const origin = headers.get("origin") ?? `http://${host}`;
  const isHere = /^(?:127\.0\.0\.1|localhost)(?::\d+)?$/u.test(host);
  const [, first, path, ...more] = new URL(url).pathname.split("/");
  const isPage = isHere && origin === `http://${host}` && first === secret;
  return isPage && more.length === 0 ? path : undefined;
}

/** An answer that goes on until `write` is done, or the page has gone. */
function stream(type: string, gone: AbortSignal, write: (send: Send) => Promise<void>): Response {
  const body = new ReadableStream({
    async start(controller) {
      await write((text) => void (gone.aborted || controller.enqueue(text)));
      if (!gone.aborted) controller.close();
    },
  });
  return new Response(body, { headers: { "content-type": type } });
}
