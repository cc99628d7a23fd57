/**
 * The commands that add, edit, count and restock items. The items table itself is declared in src/market, because the
 * stock accounting there changes it.
 */

import type { RecordOf } from "../../lib/codec.ts";
import { boolean, constant, integer, optional, record, signed, varint } from "../../lib/codec.ts";
import { command, loadsNothing } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import type { WriteSet } from "../../market/core/write-set.ts";
import { itemDefinition } from "../../market/definition/definition-codec.ts";
import { type ProductRequest, variantOptions } from "../../market/items/item-links.ts";
import type { ItemReference } from "../../market/items/item-reference.ts";
import { describeReference, itemReference, referenceText } from "../../market/items/item-reference.ts";
import { defaultLocation, locationName, stockAt } from "../../market/items/item-stock.ts";
import { isHidden, requiresShipping } from "../../market/items/item-table.ts";
import { optionalColumnTerms, type TermName } from "../../market/items/term-declarations.ts";
import { type Item, resolveItem } from "../../market/state/market.ts";
import { refusal } from "../../market/state/reply.ts";
import type { Transaction } from "../../market/state/transaction.ts";
import { findLocation } from "../../market/stock/locations.ts";
import { itemName, itemText, price } from "../../market/values/field-codecs.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { singleItemWork } from "../../market/values/work.ts";
import { integritySince, journalSince, safeDefaultsSince } from "../../market/versions.ts";
import {
  additionRefusals,
  editRefusals,
  itemAdded,
  itemAddedReply,
  itemChanged,
  itemChangedReply,
  itemRestocked,
  stockChanged,
} from "./changes.ts";
import { editFields, type ItemEdit, linkFields, minRulesForItem } from "./edit-fields.ts";
import { linkEditForNewItem } from "./link-edit.ts";
import {
  addItem,
  addRestocksToWriteSet,
  applyEdit,
  checkItemEdit,
  checkNewItem,
  restockItems,
} from "./rules.ts";
import { checkSalePeriod, periodReversed } from "./sale-period.ts";
import { skipItems } from "./skip-items.ts";
import { checkVariantOptions, optionsTaken } from "./variant-options.ts";

const commandDefaults = { from: "client", loads: loadsNothing, work: singleItemWork } as const;

const addCommand = command({
  ...commandDefaults,
  kind: "add-item",
  code: 2,
  since: ({ item }) => minRulesForItem(item),
  body: { item: itemDefinition },
  work: ({ item }) => singleItemWork + 3 * (item.stocks?.length ?? 0),
  affects(_, writeSet) {
    writeSet.lists = true;
    writeSet.forecast.additions++;
  },
  replies: [itemAddedReply],
  refusals: [...additionRefusals, optionsTaken],
  changes: [itemAdded],
  decide: (transaction, { item }) =>
    checkNewItem(transaction.market, item) ??
    checkVariantOptions(transaction.market, [linkEditForNewItem(item)]) ??
    ({ kind: "item-added", item: addItem(transaction, item) } as const),
  describe: ({ item }) => `add item ${item.name}`,
});

export interface EditRequest extends ItemEdit {
  /**
   * Called just before the edit is applied, after all checks have passed. It lets another feature's policy act only on
   * edits that succeed.
   */
  readonly beforeEdit?: () => void;
  readonly item: ItemReference;
  /** New options for a variant that stays in its product. */
  readonly options?: ProductRequest["options"];
  /** The location to which `delta` or `count` applies. */
  readonly location?: string;
  readonly count?: { readonly onHand: number; readonly expected: number };
}

function addEditedItemToWriteSet(
  { item, texts = {}, terms, product, uses }: EditRequest,
  writeSet: WriteSet,
): void {
  writeSet.addItem(item);
  // Cached lists depend on an item's topic, product and visibility. A new name may also invalidate a cached "not found".
  if ([texts.topic, texts.name, terms?.retired, terms?.hidden, product].some((field) => field !== undefined))
    writeSet.lists = true;
  if (texts.sku !== undefined) writeSet.forecast.additions++;
  if (texts.name !== undefined) writeSet.forecast.renames++;
  if (uses !== undefined) writeSet.forecast.relinks++;
}

function decideEdit(transaction: Transaction, request: EditRequest) {
  const { market } = transaction;
  const item = resolveItem(market, request.item);
  if (item === undefined) return { reason: "item-not-found", item: referenceText(request.item) } as const;
  const { count, location: named = defaultLocation, delta: given, beforeEdit, ...others } = request;
  const location = findLocation(market, named)?.name;
  if (location === undefined) return { reason: "location-not-found", location: named } as const;
  const { quantity, held, committed = 0, displaced = 0 } = stockAt(item, location);
  const onHand = quantity + held + committed + displaced;
  if (count !== undefined && count.expected !== onHand)
    return {
      reason: "stock-changed",
      id: item.id,
      name: item.name,
      onHand,
      ...(item.places && { location }),
    } as const;
  const delta = count === undefined ? (given ?? 0) : count.onHand - onHand;
  const edit = {
    ...others,
    ...(location === defaultLocation ? { delta } : { stocks: [{ location, delta }] }),
  };
  const refused =
    checkItemEdit(market, item, edit) ??
    checkSalePeriod(market, item.terms, request.terms) ??
    checkVariantOptions(market, [{ ...others, item: item.id }]);
  if (refused !== undefined) return refused;
  beforeEdit?.();
  const isCount = count !== undefined && market.rules.version >= integritySince;
  return { kind: "item-changed", item: applyEdit(transaction, item, edit, isCount) } as const;
}

function describeEdit({
  item,
  priceMinor,
  delta,
  count,
  texts,
  terms,
  location,
  product,
  options,
  uses,
}: EditRequest): string {
  const stock = delta && (delta < 0 ? delta : `+${delta}`);
  const links = {
    product: product === null ? null : product?.name,
    options: options?.map(({ value }) => value).join(" / "),
    uses: uses?.map((use) => describeReference(use.item)).join(" and "),
  };
  const changes = Object.entries({ price: priceMinor, stock, location, ...texts, ...terms, ...links })
    .filter(([, value]) => value !== undefined)
    .map(([field, value]) => `${field} ${value ?? "removed"}`);
  if (count !== undefined) changes.push(`count ${count.onHand} instead of ${count.expected}`);
  return `change ${describeReference(item)}: ${changes.join(", ")}`;
}

const editCommandDefaults = {
  ...commandDefaults,
  replies: [itemChangedReply],
  refusals: [...editRefusals, stockChanged, periodReversed, optionsTaken],
  changes: [itemChanged],
} as const;

const editCommand = command({
  ...editCommandDefaults,
  kind: "edit-item",
  code: 17,
  since: (request) => Math.max(request.force ? safeDefaultsSince : journalSince, minRulesForItem(request)),
  later: {
    code: 55,
    body: {
      ...linkFields,
      location: optional(4, locationName),
      options: optional(8, variantOptions),
      force: optional(16, constant(true)),
    },
  },
  body: {
    item: itemReference(1, 2),
    ...editFields,
    /** A stocktake, which sets an absolute quantity. It is an alternative to `delta`. */
    count: optional(
      32,
      record("a count", {
        /** The units that were counted on the shelf, including held and committed units. */
        onHand: integer(0, requestLimits.stockMax, "a stock"),
        /** The units on hand when counting began. If that number has changed since, the stocktake is refused. */
        expected: varint(),
      }),
    ),
  },
  problem: ({ delta, count }) =>
    delta !== undefined && count !== undefined
      ? "an item edit cannot have both a count and a delta"
      : undefined,
  affects: addEditedItemToWriteSet,
  refusals: [
    ...editCommandDefaults.refusals,
    refusal("not-a-variant", 229, { name: itemName }, ({ name }) => name),
  ],
  decide(transaction, request) {
    const { options } = request;
    const item = options && resolveItem(transaction.market, request.item);
    if (options === undefined || item === undefined) return decideEdit(transaction, request);
    const name = item.links?.product?.name;
    if (name === undefined) return { reason: "not-a-variant", name: item.name } as const;
    return decideEdit(transaction, { product: { name, options }, ...request });
  },
  describe: describeEdit,
});

const changeItemBody = {
  item: itemReference(1, 128),
  priceMinor: optional(2, price),
  delta: optional(4, signed(8)),
  title: optional(16, itemText("a title")),
  topic: optional(32, itemText("a topic")),
  sku: optional(64, itemText("a sku")),
};

function toEditRequest({ title, topic, sku, ...others }: RecordOf<typeof changeItemBody>): EditRequest {
  return { ...others, texts: { ...(title && { title }), ...(topic && { topic }), ...(sku && { sku }) } };
}

/** The older form of `edit-item`. It has fewer fields, but every rules version supports it. */
const changeItemCommand = command({
  ...editCommandDefaults,
  kind: "change-item",
  code: 7,
  since: 1,
  body: changeItemBody,
  affects: (request, writeSet) => addEditedItemToWriteSet(toEditRequest(request), writeSet),
  decide: (transaction, request) => decideEdit(transaction, toEditRequest(request)),
  describe: (request) => describeEdit(toEditRequest(request)),
});

function needsColumn(item: Item, term: TermName): boolean {
  if (term === "requiresShipping") return requiresShipping(item) || Boolean(item.committed);
  return term === "hidden" ? isHidden(item) : item.terms?.[term] !== undefined;
}

/** Tells an export which optional columns it needs. Returns a boolean for each of `optionalColumnTerms`. */
const exportColumnsQuery = query({
  kind: "export-columns",
  code: 140,
  fields: {},
  row: boolean,
  run: (market) => optionalColumnTerms.map((term) => market.items.some((item) => needsColumn(item, term))),
});

export const items = {
  name: "items",
  tables: [],
  commands: [addCommand, editCommand, changeItemCommand, skipItems],
  queries: [exportColumnsQuery],
  tick: {
    changes: [itemRestocked],
    affects: addRestocksToWriteSet,
    run: restockItems,
  },
} as const satisfies Feature;
