/** Maps URLs under /files/ to the files of a store, and to nothing outside it. */

import { readdirSync, realpathSync, statSync, type Stats } from "node:fs";
import { basename, extname, join, sep } from "node:path";
import { type FileListing, type ListedFile } from "../../view/page/listing.ts";
import { PAGE_HEADERS } from "../http.ts";

export const FILES_PREFIX = "/files/";

/** A regular file or a directory inside the store. */
interface Entry {
  readonly realPath: string;
  readonly stats: Stats;
}

const TEXT = "text/plain; charset=utf-8";

/** The files that a browser can display. Any other file is downloaded. */
const CONTENT_TYPES: ReadonlyMap<string, string> = new Map([
  [".html", PAGE_HEADERS["content-type"]],
  [".svg", "image/svg+xml"],
  [".png", "image/png"],
  ...[".log", ".txt", ".edn", ".json", ".jsonl"].map((extension) => [extension, TEXT] as const),
]);

const NAME_ORDER = new Intl.Collator("en", { numeric: true });

export function fileUrl(segments: readonly string[]): string {
  return FILES_PREFIX + segments.map(encodeURIComponent).join("/");
}

/** Returns a file's response or a directory's listing, or undefined if the store has neither. */
export function openPath(store: string, pathname: string): Response | FileListing | undefined {
  const segments = parsePath(pathname.slice(FILES_PREFIX.length));
  const entry = segments && locate(store, segments);
  if (segments === undefined || entry === undefined) return undefined;
  if (entry.stats.isFile()) return fileResponse(entry.realPath);
  const files = readdirSync(entry.realPath)
    .toSorted(NAME_ORDER.compare)
    .flatMap((name) => listFile(store, segments, name) ?? []);
  return { kind: "files", name: join(store, ...segments), files };
}

/** Returns undefined unless every segment decodes to a plain file name. */
function parsePath(path: string): readonly string[] | undefined {
  try {
    const segments = path.split("/").filter(Boolean).map(decodeURIComponent);
    return segments.every((name) => name !== ".." && name === basename(name))
      ? segments
      : undefined;
  } catch {
    // The percent-encoding is malformed.
    return undefined;
  }
}

/** Follows symbolic links, such as `latest`, but only to a target inside the store. */
function locate(store: string, segments: readonly string[]): Entry | undefined {
  try {
    const root = realpathSync(store);
    const stats = statSync(join(root, ...segments));
    if (!stats.isFile() && !stats.isDirectory()) return undefined;
    const realPath = realpathSync(join(root, ...segments));
    return join(realPath, sep).startsWith(join(root, sep)) ? { realPath, stats } : undefined;
  } catch {
    // The path is missing, inaccessible or invalid.
    return undefined;
  }
}

function listFile(store: string, parent: readonly string[], name: string): ListedFile | undefined {
  const segments = [...parent, name];
  const stats = locate(store, segments)?.stats;
  return stats && { name, url: fileUrl(segments), bytes: stats.isFile() ? stats.size : undefined };
}

function fileResponse(path: string): Response {
  const headers = new Headers(PAGE_HEADERS);
  headers.set("content-type", CONTENT_TYPES.get(extname(path)) ?? "application/octet-stream");
  headers.set("x-content-type-options", "nosniff");
  // Only a report needs scripts, and it has a policy of its own.
  if (basename(path) !== "report.html") headers.append("content-security-policy", "sandbox");
  return new Response(Bun.file(path), { headers });
}
