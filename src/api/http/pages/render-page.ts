/** Renders a page of orders or of changes as the JSON body of a reply. */

import type { Renderer } from "../../../market/changes/renderer.ts";
import { tryDecode } from "../reads/decoding.ts";
import { type ChangePage, renderChangePage } from "./render-change-page.ts";
import { type OrderPage, renderOrderPage } from "./render-order-page.ts";

export type ListPage = OrderPage | ChangePage;

/** The page in UTF-8, or `undefined` if the rows cannot be decoded. */
export type RenderedPage = Uint8Array<ArrayBuffer> | undefined;

const encoder = new TextEncoder();

export function renderPage(renderer: Renderer, page: ListPage): RenderedPage {
  return tryDecode(() =>
    encoder.encode("limit" in page ? renderOrderPage(renderer, page) : renderChangePage(renderer, page)),
  );
}
