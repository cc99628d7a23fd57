/**
 * Speeds up tests by letting the SQLite stores in one test process reuse their worker threads. Tests open hundreds of
 * stores, and loading a new thread's modules takes several times as long as a typical store test.
 *
 * A reused thread evaluates its entry module again, with a new message port. A thread that has failed is terminated
 * instead, because only that closes its database. Real markets never reuse threads. Single test files and
 * `npm run prove` do so only if the test file calls `reuseStoreThreads` itself.
 */
import { EventEmitter } from "node:events";
import { syncBuiltinESMExports } from "node:module";
import threads, { type Worker, type WorkerOptions } from "node:worker_threads";
import type { ThreadData } from "../src/lib/threads/start-thread.ts";
import type { ThreadReport } from "../src/storage/sqlite/file/thread-messages.ts";

/**
 * The maximum number of stores that one thread serves. Each evaluation of the entry module stays in memory, and a few
 * hundred would exceed the heap limit.
 */
const storesPerThreadMax = 100;
const useCountByThread = new WeakMap<object, number>();

const RealWorker = threads.Worker;

/**
 * Code that makes a thread import its entry module anew for each store. It replaces the last statement of the bootstrap
 * code in src/lib/threads/start-thread.ts.
 */
const importOnRequestCode = `
  const threads = require("node:worker_threads");
  // A thread could not raise its priority again for the next store.
  require("node:os").setPriority = () => {};
  threads.parentPort.on("message", ({ parentPort, data }) => {
    Object.assign(threads, { parentPort, workerData: { data } });
    require("node:module").syncBuiltinESMExports();
    const url = entry + "?" + sources.size;
    sources.set(url, sources.get(entry));
    import(url);
  });`;

/** Idle threads, by their entry module and memory limits. */
const idleThreads = new Map<string, Worker[]>();

/** Takes an idle thread, or starts one, and returns a proxy with the `Worker` methods that the store uses. */
function borrowThread(bootstrap: string, options: WorkerOptions): EventEmitter {
  const { entry, data }: ThreadData<unknown> = options.workerData;
  const key = JSON.stringify([entry, options.resourceLimits]);
  const worker =
    idleThreads.get(key)?.pop() ??
    new RealWorker(bootstrap.replace("import(entry);", importOnRequestCode), options);
  const { port1: port, port2: parentPort } = new threads.MessageChannel();
  const thread = new EventEmitter();
  let isClosing = false;
  let hasFailed = false;
  const onError = (error: unknown): boolean => thread.emit("error", error);
  worker.on("error", onError).postMessage({ parentPort, data }, [parentPort]);
  worker.unref();
  port.on("message", (report: ThreadReport) => {
    hasFailed ||= report.kind === "failed";
    thread.emit("message", report);
  });
  port.on("close", () => {
    const used = (useCountByThread.get(worker) ?? 0) + 1;
    useCountByThread.set(worker, used);
    if (hasFailed || !isClosing || used === storesPerThreadMax)
      return void worker.terminate().then(() => thread.emit("exit"));
    idleThreads.set(key, [...(idleThreads.get(key) ?? []), worker.off("error", onError)]);
    thread.emit("exit");
  });
  return Object.assign(thread, {
    postMessage(message: unknown): void {
      isClosing ||= message === "close";
      port.postMessage(message);
    },
  });
}

export function reuseStoreThreads(): void {
  threads.Worker = new Proxy(RealWorker, {
    construct: (_, [code, options]) =>
      /\/(reader|writer)-worker\.ts$/.test(options?.workerData?.entry)
        ? borrowThread(code, options)
        : new RealWorker(code, options),
  });
  syncBuiltinESMExports();
}
