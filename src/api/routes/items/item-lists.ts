/**
 * `GET /<resource>`: lists items, sorted by id, name, stock or sales. Filters select low-stock or retired items, among
 * others.
 */

import { itemId } from "../../../lib/units.ts";
import { type ItemRank, type ItemSortOrder, itemRankOf } from "../../../market/items/item-ranking.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { respondPage } from "../../http/pages/next-link.ts";
import { encodeItemCursor, renderItemPage } from "../../http/pages/render-item-page.ts";
import type { ItemRead } from "../../http/reads/item-read.ts";
import { callerAudience } from "../../http/request/caller.ts";
import { addPositionHeader, rejectRequest } from "../../http/request/http-context.ts";
import { describeValue, malformed, type Problem, problem } from "../../http/request/problem.ts";
import type { Call } from "../../http/route.ts";
import { anyText, oneOfWords, sku, text } from "../../http/schemas/fields.ts";
import type { ValuesOf } from "../../http/schemas/reader.ts";
import { limit, parameter, queryBoolean, queryInteger } from "../../http/schemas/url.ts";

export const itemFilters = {
  topic: parameter("Only items of this topic.", text),
  product: parameter("Only the variants of this product.", text),
  sku: parameter("The one item that has this sku, or none. Cannot be combined with other filters.", sku),
  q: parameter(
    "Only items with this text in their name or title. The search ignores upper and lower case.",
    text,
  ),
  searchSkus: parameter("If true, the search text `q` is also looked for in the items' skus.", queryBoolean),
  searchWords: parameter(
    "If true, the search text `q` is split into words, and an item matches if it has all of them, in any order.",
    queryBoolean,
  ),
  sort: parameter(
    "How the items are sorted; by default by `id`. `stock` puts the lowest stock first, and `sales` puts the most traded items first.",
    oneOfWords("id", "name", "stock", "sales"),
  ),
  maxQuantity: parameter(
    "Only items that have at most this many units for sale.",
    queryInteger(0, requestLimits.stockMax),
  ),
  retired: parameter(
    "If true, the list has only the retired items, which are otherwise left out.",
    oneOfWords("true", "false"),
  ),
  limit,
  after: parameter(
    "Where the page begins. The URL in the reply's `Link` header sets it for the next page.",
    anyText,
  ),
};

type ItemFilters = ValuesOf<typeof itemFilters> & { readonly isPublic?: true };
type ItemsQuery = Pick<ItemRead, "query" | "limit" | "cacheable">;

const figuresHiddenProblem = problem(
  "forbidden",
  "This market hides its sales figures, so sort=sales needs a key. Choose another sort order.",
);

export function listItems({
  context,
  http,
  query: filters,
  consistency,
}: Call<undefined, ItemFilters>): void {
  const audience = callerAudience(http.caller);
  if (filters.sort === "sales" && audience === "public-without-figures")
    return rejectRequest(http, figuresHiddenProblem);
  const list = buildItemsQuery(audience === "staff" ? filters : { ...filters, isPublic: true });
  if ("status" in list) return rejectRequest(http, list);
  const nextOf = list.query.kind === "ranked-items" ? sortCursorEncoder(list.query.sort) : undefined;
  return context.items.read({
    http,
    ...list,
    consistency,
    show: (content, headers) =>
      respondPage(
        http,
        renderItemPage(context.renderer.for(callerAudience(http.caller)), content, nextOf),
        addPositionHeader(headers, content.position),
      ),
  });
}

function buildItemsQuery(filters: ItemFilters): ItemsQuery | Problem {
  const { sku, sort, maxQuantity, retired } = filters;
  if (sku !== undefined) {
    const other = Object.keys(itemFilters).find((name) => name !== "sku" && name in filters);
    if (other !== undefined)
      return malformed(
        `sku selects a single item and cannot be combined with other filters; leave ${other} out`,
      );
    return { query: { kind: "sku", sku }, limit: 1, cacheable: undefined };
  }
  return (sort ?? maxQuantity ?? retired) === undefined ? itemsByIdQuery(filters) : sortedItemsQuery(filters);
}

const filterConditions = ({ topic, q, product, isPublic, searchSkus, searchWords }: ItemFilters) => ({
  ...(searchSkus && { searchSkus }),
  ...(searchWords && { searchWords }),
  ...(isPublic && { isPublic }),
  ...(product !== undefined && { product }),
  ...(topic !== undefined && { topic }),
  ...(q !== undefined && { q }),
});

function itemsByIdQuery(filters: ItemFilters): ItemsQuery | Problem {
  const { limit = requestLimits.pageDefault, after: cursor, topic, q, product } = filters;
  const after = cursor === undefined ? 0 : readIdCursor(cursor);
  if (typeof after !== "number") return after;
  const isCached =
    after === 0 &&
    q === undefined &&
    (topic === undefined || product === undefined) &&
    limit === requestLimits.pageDefault;
  return {
    query: { kind: "items", ...filterConditions(filters), after, limit: limit + 1 },
    limit,
    cacheable: isCached ? { kind: "page", topic, product, isPublic: filters.isPublic } : undefined,
  };
}

function sortedItemsQuery(filters: ItemFilters): ItemsQuery | Problem {
  const { limit = requestLimits.pageDefault, sort = "id", after: cursor, maxQuantity, retired } = filters;
  const after = cursor === undefined ? undefined : readSortCursor(cursor, sort);
  if (after !== undefined && "status" in after) return after;
  return {
    query: {
      kind: "ranked-items",
      sort,
      ...filterConditions(filters),
      ...(maxQuantity !== undefined && { maxQuantity }),
      retired: retired === "true",
      ...(after && { afterValue: String(after.value), afterId: after.id }),
      limit: limit + 1,
    },
    limit,
    cacheable: undefined,
  };
}

const invalidCursor = (cursor: string): Problem =>
  malformed(
    `after must be the unchanged next cursor from an earlier page of the same list; got ${describeValue(cursor)}`,
  );

export function readIdCursor(cursor: string): number | Problem {
  const [, id] = /^i([0-9]{1,9})$/.exec(Buffer.from(cursor, "base64url").toString("latin1")) ?? [];
  return id !== undefined && encodeItemCursor(Number(id)) === cursor ? Number(id) : invalidCursor(cursor);
}

/** Returns a function that makes the opaque `next` cursor from the last item on a page of a sorted list. */
function sortCursorEncoder(sort: ItemSortOrder): (last: ItemRow) => string {
  return (last) => {
    const { value, id } = itemRankOf(sort, last);
    return Buffer.from(JSON.stringify([sort, value, id])).toString("base64url");
  };
}

function readSortCursor(cursor: string, sort: ItemSortOrder): ItemRank | Problem {
  try {
    const [by, value, id] = JSON.parse(Buffer.from(cursor, "base64url").toString()) as readonly unknown[];
    const isValue = typeof value === (sort === "name" ? "string" : "number");
    if (by === sort && isValue && Number.isSafeInteger(id) && (id as number) > 0)
      return { value: value as string | number, id: itemId(id as number) };
  } catch {
    // This service did not issue the cursor.
  }
  return invalidCursor(cursor);
}
