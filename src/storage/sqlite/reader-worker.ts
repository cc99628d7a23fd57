/** The reader's thread. It answers queries from committed rows and never blocks the writer. */
import { parentPort, workerData } from "node:worker_threads";
import { present } from "../../lib/assert.ts";
import type { ThreadData } from "../../lib/threads/start-thread.ts";
import { lowerThreadPriority } from "../../lib/threads/thread-priority.ts";
import { openForReading } from "./file/database.ts";
import { failedReport, readFailure } from "./file/file-failure.ts";
import type { Call, ThreadReport } from "./file/thread-messages.ts";
import { prepareQueries } from "./queries.ts";

export interface ReaderOptions {
  readonly file: string;
  /** Run at a lower priority, because no call to this thread is urgent. */
  readonly inBackground?: boolean;
}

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
      fail(error, false);
    }
  });
} catch (error) {
  fail(error, true);
}

function fail(error: unknown, opening: boolean): void {
  port.postMessage(failedReport(readFailure(file, error, opening)));
  port.close();
}
