/** The thread that renders lists, one at a time and with low priority. */
import { parentPort, workerData } from "node:worker_threads";
import { type ListPage, renderPage } from "../../../api/http/pages/render-page.ts";
import { present } from "../../../lib/assert.ts";
import { DecodeError } from "../../../lib/bytes.ts";
import type { ThreadData } from "../../../lib/threads/start-thread.ts";
import { lowerThreadPriority } from "../../../lib/threads/thread-priority.ts";
import { createRenderer } from "../../../market/changes/renderer.ts";

/** What the thread is started with. */
export interface CurrencyFormat {
  readonly currency: string;
  readonly digits: number;
}

/**
 * In UTF-8; `undefined` if the rows cannot be decoded. Pages come back in the order in which they were sent.
 */
export type RenderedPage = Uint8Array<ArrayBuffer> | undefined;

const port = present(parentPort, "the thread that started this one");
const { data } = workerData as ThreadData<CurrencyFormat>;
const renderer = createRenderer(data.currency, data.digits);
const encoder = new TextEncoder();

function render(page: ListPage): RenderedPage {
  try {
    return encoder.encode(renderPage(renderer, page));
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

lowerThreadPriority();
port.on("message", (page: ListPage) => {
  const rendered = render(page);
  port.postMessage(rendered, rendered === undefined ? [] : [rendered.buffer]);
});
