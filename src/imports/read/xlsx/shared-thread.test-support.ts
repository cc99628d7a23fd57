/**
 * Speeds up tests that import many small workbooks. Starting a thread takes far longer than reading such a workbook, so
 * one thread reads them all. It has no limits of memory: workbook.test.ts and `npm run prove` use the real threads.
 */
import { syncBuiltinESMExports } from "node:module";
import { after, before } from "node:test";
import threads, { type Worker } from "node:worker_threads";
import { byDepth } from "../../../lib/depth.test-support.ts";

/**
 * It keeps the last result, because a test sends one file several times. It copies each sheet's text, because a message
 * would carry the whole buffer that the sheets share.
 */
const readerCode = `
  const { parentPort, workerData } = require("node:worker_threads");
  let last;
  parentPort.on("message", async ({ bytes, port }) => {
    const { readSheetTexts } = await import(workerData);
    if (!last?.file.equals(bytes)) last = { file: Buffer.from(bytes), result: readSheetTexts(bytes) };
    const read = await last.result;
    port.postMessage("problem" in read ? read : read.map((one) => ({ ...one, bytes: new Uint8Array(one.bytes) })));
  });`;

/** Lets all tests of the calling file share one thread for their workbooks. Call it once, at the top level. */
export function shareWorkbookThread(): void {
  if (byDepth(false, false, true)) return;
  const OwnWorker = threads.Worker;
  let reader: Worker | undefined;
  const read = (bytes: Uint8Array): object => {
    const workerData = new URL("workbook-sheets.ts", import.meta.url).href;
    reader ??= new OwnWorker(readerCode, { eval: true, workerData });
    const { port1, port2: port } = new threads.MessageChannel();
    reader.postMessage({ bytes, port }, [port]);
    return Object.assign(port1, { terminate: () => port1.close() });
  };
  before(() => {
    threads.Worker = new Proxy(OwnWorker, {
      construct: (_, [code, options]) =>
        options?.workerData?.entry?.endsWith("/workbook-thread.ts")
          ? read(options.workerData.data)
          : new OwnWorker(code, options),
    });
    syncBuiltinESMExports();
  });
  after(async () => {
    threads.Worker = OwnWorker;
    syncBuiltinESMExports();
    await reader?.terminate();
  });
}
