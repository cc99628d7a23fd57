/** Renders a list as a reply's body. */
import type { Renderer } from "../../../market/changes/renderer.ts";
import { type ChangePage, renderChangePage } from "./render-change-page.ts";
import { type OrderPage, renderOrderPage } from "./render-order-page.ts";

export type ListPage = OrderPage | ChangePage;

/** Throws `DecodeError` if the rows cannot be decoded. */
export function renderPage(renderer: Renderer, page: ListPage): string {
  return "limit" in page ? renderOrderPage(renderer, page) : renderChangePage(renderer, page);
}
