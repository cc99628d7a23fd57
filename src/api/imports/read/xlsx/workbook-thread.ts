/** The entry point of the worker thread that converts one workbook to CSV. */
import { parentPort, workerData } from "node:worker_threads";
import type { ThreadData } from "../../../../lib/threads/start-thread.ts";
import { lowerThreadPriority } from "../../../../lib/threads/thread-priority.ts";
import { readSheetTexts } from "./workbook-sheets.ts";

lowerThreadPriority();
const sheetsOrProblem = await readSheetTexts((workerData as ThreadData<Uint8Array>).data);
parentPort?.postMessage(
  sheetsOrProblem,
  "problem" in sheetsOrProblem ? [] : sheetsOrProblem.slice(0, 1).map(({ bytes }) => bytes.buffer),
);
