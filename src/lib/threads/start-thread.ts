/**
 * Starts worker threads from JavaScript. In a source checkout, the calling thread strips the types first.
 *
 * Node strips types with WebAssembly, separately in each thread. V8 24 and earlier can crash when such threads start
 * and end at the same time, because of a bug in the process-wide cache of WebAssembly wrappers. A replica that had
 * quarantined a damaged database crashed this way once in some hundred starts. A thread that loads no TypeScript does
 * not use WebAssembly. Also, all threads run the same code, even if the files were replaced since the first start.
 */
import { readFileSync } from "node:fs";
import { type ResourceLimits, Worker } from "node:worker_threads";
import { stripTypes } from "./strip-types.ts";

/** The `workerData` of a thread. */
export interface ThreadData<Data> {
  readonly entry: string;
  /** The entry module and all of its own imports, keyed by URL. */
  readonly sources: ReadonlyMap<string, string>;
  readonly data: Data;
}

/** The first code that a thread runs. It is plain JavaScript, because no module can be loaded from `sources` yet. */
const bootstrap = `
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

/** JavaScript keyed by URL, as the files were when they were first read. All threads run the same code. */
const sources = new Map<string, string>();

/**
 * Preloads the source files of a thread that may start much later, because an upgrade may replace the files in the
 * meantime.
 */
export function preloadThreadSources(entry: URL): void {
  addSources(entry.href);
}

/** Run the module at `entry` in a new thread. The module reads `data` from its `workerData` (`ThreadData`). */
export function startThread<Data>(entry: URL, data: Data, resourceLimits: ResourceLimits): Worker {
  const { href } = entry;
  addSources(href);
  const workerData: ThreadData<Data> = { entry: href, sources, data };
  return new Worker(bootstrap, { eval: true, workerData, resourceLimits });
}

/** Only relative imports are the program's own modules. Type imports disappear when types are stripped. */
function addSources(url: string): void {
  if (sources.has(url)) return;
  const text = readFileSync(new URL(url), "utf8");
  // Node appends this comment too. If the two texts differed, threads and processes would evict each other from the
  // compile cache.
  const source = url.endsWith(".ts") ? `${stripTypes(text)}\n\n//# sourceURL=${url}` : text;
  sources.set(url, source);
  for (const [, path = ""] of source.matchAll(/^\s*(?:import|export)\b[^"]*"(\.[^"]+\.[jt]s)";/gm)) {
    addSources(new URL(path, url).href);
  }
}
