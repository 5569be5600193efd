/** The read-only HTTP server of `eddy serve`. It reads the store afresh for every request. */

import { isIP } from "node:net";
import { join } from "node:path";
import { getErrorMessage } from "../../node/errors.ts";
import { listRuns, readRunOverview, type StoreEntry } from "../../harness/store/run-list.ts";
import { listingHtml } from "../../view/listing-page.ts";
import { type ListedRun, type Listing, type RunListing } from "../../view/page/listing.ts";
import { isLoopbackName, isTrustedRequest, PAGE_HEADERS } from "../http.ts";
import { FILES_PREFIX, fileUrl, openPath } from "./files.ts";

export interface StoreServerOptions {
  /** The store's absolute path. It need not exist yet. */
  readonly store: string;
  readonly host: string;
  readonly port: number;
}

/** Only the runs on the requested page are read, which keeps a large store quick to list. */
export const RUNS_PER_PAGE = 100;

export function startStoreServer({ store, host, port }: StoreServerOptions): Bun.Server<undefined> {
  return Bun.serve({
    hostname: host,
    port,
    fetch(request) {
      const isTrusted = isTrustedRequest(request, (name) => isOwnName(name, host));
      const response = isTrusted ? respond(store, request) : textResponse(403, FORBIDDEN_MESSAGE);
      // `latest` moves, and the files of a running test grow.
      response.headers.set("cache-control", "no-cache");
      return response;
    },
    error: (error) => textResponse(500, getErrorMessage(error)),
  });
}

const FORBIDDEN_MESSAGE = "Unexpected Host or Origin. Open the URL that eddy serve printed.";

/**
 * A server that is bound to a non-default host also answers to that name, and to any
 * IP address. DNS rebinding needs a name, so it cannot use an address.
 */
export function isOwnName(name: string, boundHost: string): boolean {
  if (isLoopbackName(name)) return true;
  if (boundHost === "127.0.0.1") return false;
  return name === boundHost.toLowerCase() || isIP(name.replace(/^\[(.*)\]$/u, "$1")) !== 0;
}

function respond(store: string, { method, url }: Request): Response {
  if (method !== "GET" && method !== "HEAD") {
    return textResponse(405, "The store is read-only.", { allow: "GET, HEAD" });
  }
  const { pathname, searchParams } = new URL(url);
  if (pathname === "/") {
    return pageResponse(listPage(store, Math.trunc(Number(searchParams.get("page"))) || 1));
  }
  const found = pathname.startsWith(FILES_PREFIX) ? openPath(store, pathname) : undefined;
  if (found === undefined) return textResponse(404, "No such file in the store.");
  return found instanceof Response ? found : pageResponse(found);
}

function listPage(store: string, requestedPage: number): RunListing {
  const all = listRuns(store);
  const pageCount = Math.max(1, Math.ceil(all.length / RUNS_PER_PAGE));
  const page = Math.min(Math.max(1, requestedPage), pageCount);
  const runs = all
    .slice((page - 1) * RUNS_PER_PAGE, page * RUNS_PER_PAGE)
    .map((run) => toListedRun(store, run));
  return { kind: "runs", store, runs, total: all.length, page, pageCount };
}

function toListedRun(store: string, { segments, startMs, hasReport }: StoreEntry): ListedRun {
  const overview = readRunOverview(join(store, ...segments));
  return {
    ...overview,
    status: `${overview.status}`,
    name: segments.join("/"),
    startMs,
    filesUrl: fileUrl(segments),
    reportUrl: hasReport ? fileUrl([...segments, "report.html"]) : undefined,
  };
}

function pageResponse(listing: Listing): Response {
  return new Response(listingHtml(listing), { headers: PAGE_HEADERS });
}

function textResponse(
  status: number,
  text: string,
  headers: Record<string, string> = {},
): Response {
  return new Response(`${text}\n`, { status, headers });
}
