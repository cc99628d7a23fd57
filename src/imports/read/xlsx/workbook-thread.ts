/** The worker thread that converts one workbook. It posts one message: the sheets, or why they cannot be read. */

import { parentPort, workerData } from "node:worker_threads";
import type { ThreadData } from "../../../lib/threads/start-thread.ts";
import { lowerThreadPriority } from "../../../lib/threads/thread-priority.ts";
import { readSheetTexts } from "./workbook-sheets.ts";

lowerThreadPriority();
const sheetsOrProblem = await readSheetTexts((workerData as ThreadData<Uint8Array>).data);
// All sheets share one buffer, so transferring the first sheet's buffer moves them all without a copy.
parentPort?.postMessage(
  sheetsOrProblem,
  "problem" in sheetsOrProblem ? [] : sheetsOrProblem.slice(0, 1).map(({ bytes }) => bytes.buffer),
);
