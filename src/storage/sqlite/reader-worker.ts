/**
 * The SQLite store's reader thread. It answers queries from committed transactions, and never blocks the writer thread.
 */

import { parentPort, workerData } from "node:worker_threads";
import { present } from "../../lib/assert.ts";
import type { OperatingFailure } from "../../lib/failure.ts";
import { collectWhenIdle } from "../../lib/threads/idle-collection.ts";
import type { ThreadData } from "../../lib/threads/start-thread.ts";
import { lowerThreadPriority } from "../../lib/threads/thread-priority.ts";
import { StoreDamage } from "./file/damage.ts";
import { openForReading } from "./file/database.ts";
import { threadFailureReport, toReadFailure } from "./file/file-failure.ts";
import type { ThreadCall, ThreadReport } from "./file/thread-messages.ts";
import { prepareQueries, type ReaderQueries } from "./queries.ts";

export interface ReaderOptions {
  readonly file: string;
  /** Whether the thread runs at a lower priority, because none of its queries is urgent. */
  readonly inBackground?: boolean;
}

/**
 * An error in one of these queries only rejects that call, unless the database is damaged. It must not end the thread,
 * because these queries may share the reader thread that the replica depends on (list-reader.ts).
 */
const nonFatalQueries: readonly string[] = ["orders", "changes", "revenue"] satisfies (keyof ReaderQueries)[];

/** These queries are part of opening the file, where a missing table or column means damage. */
const startupQueries: readonly string[] = [
  "loadWithoutItems",
  "itemsAfter",
] satisfies (keyof ReaderQueries)[];

const storePort = present(parentPort, "the thread that started the reader");
const { file, inBackground = false } = (workerData as ThreadData<ReaderOptions>).data;

storePort.once("close", collectWhenIdle());
try {
  if (inBackground) lowerThreadPriority();
  const database = openForReading(file);
  const queries: Readonly<Record<string, (...args: never[]) => unknown>> = { ...prepareQueries(database) };
  storePort.on("message", (call: ThreadCall | "close") => {
    if (call === "close") {
      database.close();
      storePort.close();
      return;
    }
    try {
      const result = queries[call.name]?.(...(call.args as never[]));
      storePort.postMessage({ kind: "result", id: call.id, result } satisfies ThreadReport);
    } catch (error) {
      const failure = toReadFailure(file, error, startupQueries.includes(call.name));
      const { code, message } = failure;
      if (failure instanceof StoreDamage || !nonFatalQueries.includes(call.name))
        reportFailureAndExit(failure);
      else storePort.postMessage({ kind: "rejected", id: call.id, code, message } satisfies ThreadReport);
    }
  });
} catch (error) {
  reportFailureAndExit(toReadFailure(file, error, true));
}

function reportFailureAndExit(failure: OperatingFailure): void {
  storePort.postMessage(threadFailureReport(failure));
  storePort.close();
}
