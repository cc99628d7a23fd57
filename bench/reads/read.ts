/** What the benchmark times, and how it sends a read of the API. */
import assert from "node:assert/strict";
import { type Shop, token } from "../delay-shop.ts";
import type { Samples } from "./fill.ts";

export interface ReadContext {
  readonly shop: Shop;
  readonly samples: Samples;
}

/** Reads once, and resolves to the characters of the answer. */
export type Attempt = () => Promise<number>;

export interface Read {
  readonly name: string;
  /** Is not timed. */
  prepare(context: ReadContext): Promise<Attempt> | Attempt;
}

export const fillIn = (
  template: string,
  samples: Samples,
  encode: (text: string) => string = String,
): string =>
  template.replace(/\{(\w+)\}/g, (_, name: string) =>
    encode(`${samples[name] ?? assert.fail(`no sample ${name}`)}`),
  );

export async function get(url: URL): Promise<Response> {
  const response = await fetch(url, { headers: { authorization: `Bearer ${token}` } });
  if (!response.ok) assert.fail(`GET ${url}: ${response.status} ${await response.text()}`);
  return response;
}

const defaultPageRows = 100;

/**
 * Follows a list until it has the rows of one full page or has ended, because a page that is cut short only postpones the
 * cost. A search for text may scan, so only its first page counts. Of a stream, the first event counts.
 */
async function readAnswer(first: URL): Promise<number> {
  let rowsLeft = first.searchParams.has("q") ? 0 : Number(first.searchParams.get("limit") ?? defaultPageRows);
  let characters = 0;
  for (let url = first; ;) {
    const response = await get(url);
    const type = response.headers.get("content-type") ?? "";
    if (type.startsWith("text/event-stream"))
      for await (const chunk of response.body ?? []) return chunk.length;
    const text = await response.text();
    if (!/^application\/json(;|$)/.test(type)) return text.length;
    const { data, next } = JSON.parse(text) as { data?: unknown; next?: number | string };
    if (!Array.isArray(data)) return text.length;
    if (data.length > 0) characters += text.length;
    rowsLeft -= data.length;
    const link = /<(.+?)>; rel="next"/.exec(response.headers.get("link") ?? "")?.[1];
    // The feed has no end, and always links to a next page.
    if (link === undefined || rowsLeft <= 0 || `${next}` === url.searchParams.get("after")) return characters;
    url = new URL(link, url);
  }
}

/** In the template, a day in `since` or `until` stands for its beginning. */
export function apiRead(template: string): Read {
  const withTimes = template.replace(/(since|until)=\{\w+\}/g, "$&T00:00Z");
  return {
    name: `GET ${template}`,
    prepare({ shop, samples }) {
      const url = new URL(fillIn(withTimes, samples, encodeURIComponent), shop.market.url);
      return () => readAnswer(url);
    },
  };
}

/** The first list of purchases after a start reviews all old refunds. Only `GET /purchases` itself shall show that cost. */
export async function reviewPurchases({ shop }: ReadContext): Promise<void> {
  await readAnswer(new URL("/purchases", shop.market.url));
}
