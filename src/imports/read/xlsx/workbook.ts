/** Reads each workbook (`.xlsx`) in its own short-lived thread. Only that thread loads the zip and XML libraries. */
import { moduleUrl } from "../../../lib/module-url.ts";
import { startThread } from "../../../lib/threads/start-thread.ts";
import { saveAsCsvAdvice } from "../../findings/remedies.ts";
import { workbookLimits } from "./workbook-limits.ts";
import type { SheetText } from "./workbook-sheets.ts";

/** Whether the file is a zip archive, as every .xlsx workbook is. */
export const isWorkbook = (bytes: Uint8Array): boolean =>
  String.fromCharCode(...bytes.subarray(0, 4)) === "PK\u0003\u0004";

/** Returns every sheet as CSV text, or a sentence that tells the user why the workbook cannot be read. */
export async function readWorkbook(bytes: Uint8Array): Promise<readonly SheetText[] | { problem: string }> {
  const limits = { maxOldGenerationSizeMb: workbookLimits.heapMiB, maxYoungGenerationSizeMb: 16 };
  const thread = startThread(moduleUrl("./workbook-thread.ts", import.meta.url), bytes, limits);
  const tooLarge = { problem: `The workbook is too large or too complex to be read. ${saveAsCsvAdvice}` };
  const { promise, resolve, reject } = Promise.withResolvers<readonly SheetText[] | { problem: string }>();
  const timer = setTimeout(() => resolve(tooLarge), workbookLimits.readMs);
  thread.on("message", resolve);
  thread.on("error", (error: NodeJS.ErrnoException) =>
    error.code === "ERR_WORKER_OUT_OF_MEMORY" ? resolve(tooLarge) : reject(error),
  );
  try {
    return await promise;
  } finally {
    clearTimeout(timer);
    await thread.terminate();
  }
}
