/** The reader's thread. It answers queries from committed rows and never blocks the writer. */
import { parentPort, workerData } from "node:worker_threads";
import { present } from "../../lib/assert.ts";
import type { OperatingFailure } from "../../lib/failure.ts";
import type { ThreadData } from "../../lib/threads/start-thread.ts";
import { lowerThreadPriority } from "../../lib/threads/thread-priority.ts";
import { StoreDamage } from "./file/damage.ts";
import { openForReading } from "./file/database.ts";
import { failedReport, readFailure } from "./file/file-failure.ts";
import type { Call, ThreadReport } from "./file/thread-messages.ts";
import { prepareQueries, type Queries } from "./queries.ts";

export interface ReaderOptions {
  readonly file: string;
  /** Run at a lower priority, because no call to this thread is urgent. */
  readonly inBackground?: boolean;
}

/**
 * List queries may run in the thread that the replica depends on (list-reader.ts). So their errors end the thread only
 * if the file is damaged.
 */
const listQueries: readonly string[] = ["orders", "changes", "revenue"] satisfies (keyof Queries)[];

const port = present(parentPort, "the thread that started the reader");
const { file, inBackground = false } = (workerData as ThreadData<ReaderOptions>).data;

try {
  if (inBackground) lowerThreadPriority();
  const database = openForReading(file);
  const queries: Readonly<Record<string, (...args: never[]) => unknown>> = { ...prepareQueries(database) };
  port.on("message", (call: Call | "close") => {
    if (call === "close") {
      database.close();
      port.close();
      return;
    }
    try {
      const result = queries[call.name]?.(...(call.args as never[]));
      port.postMessage({ kind: "result", id: call.id, result } satisfies ThreadReport);
    } catch (error) {
      const failure = readFailure(file, error, false);
      const { code, message } = failure;
      if (failure instanceof StoreDamage || !listQueries.includes(call.name)) fail(failure);
      else port.postMessage({ kind: "rejected", id: call.id, code, message } satisfies ThreadReport);
    }
  });
} catch (error) {
  fail(readFailure(file, error, true));
}

function fail(failure: OperatingFailure): void {
  port.postMessage(failedReport(failure));
  port.close();
}
