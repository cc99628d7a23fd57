/**
 * Starts worker threads with plain JavaScript. In a source checkout, the calling thread strips the TypeScript types
 * first, so that the worker does not have to.
 *
 * Node strips types with WebAssembly, separately in each thread, which is slow and takes memory. A thread that loads no
 * TypeScript starts in about 0.6 of the time. Also, all threads run the same code, even if the files were replaced since
 * the first start.
 */

import { readFileSync } from "node:fs";
import { setFlagsFromString } from "node:v8";
import { type ResourceLimits, Worker } from "node:worker_threads";
import { stripTypes } from "./strip-types.ts";

/** The `workerData` of a thread. */
export interface ThreadData<Data> {
  readonly entry: string;
  /** The JavaScript source of the entry module and of the Bazaar modules that it imports, keyed by URL. */
  readonly sources: ReadonlyMap<string, string>;
  readonly data: Data;
}

/** The first code that a thread runs. It is plain JavaScript, because no module can be loaded from `sources` yet. */
const threadBootstrapCode = `
  const { registerHooks } = require("node:module");
  const { entry, sources } = require("node:worker_threads").workerData;
  registerHooks({
    // Node would look for each imported file on the disk, which takes a fifth of a thread's start.
    resolve(specifier, context, next) {
      const url = specifier.startsWith(".") ? new URL(specifier, context.parentURL).href : specifier;
      return sources.has(url) ? { url, format: "module", shortCircuit: true } : next(specifier, context);
    },
    load(url, context, next) {
      const source = sources.get(url);
      if (source === undefined && url.endsWith(".ts")) throw new Error(url + " was not converted to JavaScript");
      return source === undefined ? next(url, context) : { format: "module", source, shortCircuit: true };
    },
  });
  import(entry);
`;

/** The JavaScript of each module, keyed by URL. Each file is read only once, so all threads run the same code. */
const sourcesByUrl = new Map<string, string>();

/**
 * Preloads the source files of a thread that may start much later, because an upgrade may replace the files in the
 * meantime.
 */
export function preloadThreadSources(entry: URL): void {
  cacheModuleSources(entry.href);
}

/** Run the module at `entry` in a new thread. The module reads `data` from its `workerData` (`ThreadData`). */
export function startThread<Data>(entry: URL, data: Data, resourceLimits: ResourceLimits): Worker {
  const { href } = entry;
  cacheModuleSources(href);
  const workerData: ThreadData<Data> = { entry: href, sources: sourcesByUrl, data };
  // This flag has already sized the main thread's heap. If it stayed set, it would override `resourceLimits`.
  setFlagsFromString("--max-semi-space-size=0");
  return new Worker(threadBootstrapCode, { eval: true, workerData, resourceLimits });
}

/**
 * Reads the module at `url` into `sourcesByUrl`, and then its relative imports, recursively. Type-only imports are not
 * followed, because stripping the types removes them.
 */
function cacheModuleSources(url: string): void {
  if (sourcesByUrl.has(url)) return;
  const text = readFileSync(new URL(url), "utf8");
  // Append the same `sourceURL` comment as Node does when it strips types. If the texts differed, worker threads and
  // main threads would evict each other's entries from the compile cache.
  const source = url.endsWith(".ts") ? `${stripTypes(text)}\n\n//# sourceURL=${url}` : text;
  sourcesByUrl.set(url, source);
  for (const [, path = ""] of source.matchAll(/^\s*(?:import|export)\b[^"]*"(\.[^"]+\.[jt]s)";/gm)) {
    cacheModuleSources(new URL(path, url).href);
  }
}
