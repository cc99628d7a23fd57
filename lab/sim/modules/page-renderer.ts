/**
 * Replaces processes/frontend/pages/page-renderer.ts: a simulated front-end has no threads, so it renders lists
 * itself.
 */

import { type ListPage, renderPage } from "../../../src/api/http/pages/render-page.ts";
import { DecodeError } from "../../../src/lib/bytes.ts";
import { createRenderer, type Renderer } from "../../../src/market/changes/renderer.ts";
import type {
  CurrencyFormat,
  RenderedPage,
} from "../../../src/processes/frontend/pages/page-renderer-thread.ts";

export class PageRenderer {
  readonly #renderer: Renderer;

  constructor({ currency, digits }: CurrencyFormat) {
    this.#renderer = createRenderer(currency, digits);
  }

  async render(page: ListPage): Promise<RenderedPage> {
    try {
      return new TextEncoder().encode(renderPage(this.#renderer, page));
    } catch (error) {
      if (error instanceof DecodeError) return undefined;
      throw error;
    }
  }

  async close(): Promise<void> {}
}
