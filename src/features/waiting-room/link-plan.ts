/**
 * Checks that editing an item's product or components does not remove a restriction from the item. The restrictions are
 * its sale, its product's purchase limits, and its quotas (components that several items share).
 *
 * The check compares the state before the edits with the state after, and refuses only edits that make things worse.
 * That is because earlier rules versions may already have left an item in an invalid state, such as in two sales.
 */
import { choice, type ValueOf } from "../../lib/codec.ts";
import type { ItemId } from "../../lib/units.ts";
import type { ProductRequest } from "../../market/items/item-links.ts";
import { referenceText } from "../../market/items/item-reference.ts";
import { unitsSold } from "../../market/items/item-stock.ts";
import { variantsOf } from "../../market/items/item-table.ts";
import { applyTermsChange, type ItemTerms, stricterTerms } from "../../market/items/item-terms.ts";
import { itemWithId, type Market, resolveItem, rowsOf, tableIndexOf } from "../../market/state/market.ts";
import { refusal } from "../../market/state/reply.ts";
import { itemName } from "../../market/values/field-codecs.ts";
import { foldName } from "../../market/values/names.ts";
import { productLimitCountsTable } from "../customers/limit-counts.ts";
import { holdsTable } from "../holds/tables.ts";
import { type LinkEdit, linkRules } from "../items/link-edit.ts";
import { type SaleRow, salesTable } from "./tables.ts";

const protectionFields = {
  name: itemName,
  why: choice(["leaves-sale", "two-sales", "loses-terms", "held", "too-large", "sold"]),
  /** The name of the sale, product or bundle component that prevents the edit. */
  by: itemName,
};
export const itemProtected = refusal(
  "item-protected",
  130,
  protectionFields,
  ({ name, why }) => `${name}, ${why}`,
);
type Refusal = ValueOf<typeof itemProtected>;

/** The new names of products, keyed by their case-folded old names. */
export type Renames = ReadonlyMap<string, string>;
type ItemKey = LinkEdit["item"];

/** A view of the market's products and components as they will be after `edits`. */
interface LinkPlan {
  readonly market: Market;
  readonly edits: ReadonlyMap<ItemKey, LinkEdit>;
  readonly renames: Map<string, string>;
  /** Maps the new name of each renamed product to its old name. Both names are case-folded. */
  readonly formerNames: Map<string, string>;
}

/**
 * `renamedRowsMax` limits how many rows the product renames of one command may rewrite. Each rename counts as this many
 * extra rows, because it also adds a change to the change feed.
 */
const rowsPerRename = 100;

function newPlan(market: Market, all: readonly LinkEdit[]): LinkPlan {
  const edits = new Map<ItemKey, LinkEdit>();
  for (const edit of all) edits.set(edit.item, { ...edits.get(edit.item), ...edit });
  return { market, edits, renames: new Map(), formerNames: new Map() };
}

const itemNameOf = (market: Market, key: ItemKey): string =>
  typeof key === "string" ? key : itemWithId(market, key).name;
const linksOf = (market: Market, key: ItemKey) =>
  typeof key === "string" ? undefined : itemWithId(market, key).links;
const limitCountRowsOfProduct = (market: Market, product: string): number =>
  rowsOf(market, productLimitCountsTable).groups.get(product)?.size ?? 0;
const protectionRefusal = (market: Market, key: ItemKey, why: Refusal["why"], by: string): Refusal => ({
  reason: "item-protected",
  name: itemNameOf(market, key),
  why,
  by,
});

/** Returns the case-folded name of the item's product after the plan's edits. */
function plannedProductOf({ market, edits }: LinkPlan, key: ItemKey): string | undefined {
  const { product = linksOf(market, key)?.product } = edits.get(key) ?? {};
  return product ? foldName(product.name) : undefined;
}

function plannedComponentsOf(
  { market, edits }: LinkPlan,
  key: ItemKey,
): readonly { readonly id: ItemKey; readonly units: number }[] {
  const edited = edits.get(key)?.uses?.map(({ item, units }) => ({
    id: resolveItem(market, item)?.id ?? referenceText(item),
    units,
  }));
  return edited ?? linksOf(market, key)?.uses ?? [];
}

/**
 * Returns the sales that list this item or its product. A sale that lists only one of the item's bundle components is
 * not included.
 */
function directSalesOf(plan: LinkPlan, key: ItemKey): readonly SaleRow[] {
  const { byGoods } = tableIndexOf(plan.market, salesTable);
  const product = plannedProductOf(plan, key);
  const names =
    product === undefined || plan.renames.has(product)
      ? []
      : [product, plan.formerNames.get(product) ?? product];
  return [...(typeof key === "string" ? [] : [key]), ...names].flatMap((goods) => byGoods.get(goods) ?? []);
}

const salesIncludingComponents = (plan: LinkPlan, key: ItemKey): readonly SaleRow[] => [
  ...new Set(
    [key, ...plannedComponentsOf(plan, key).map(({ id }) => id)].flatMap((each) => directSalesOf(plan, each)),
  ),
];

const firstSaleMissingFrom = (sales: readonly SaleRow[], from: readonly SaleRow[]) =>
  sales.find((sale) => !from.includes(sale));

/**
 * Detects which products the edits rename, and records them in `after`. A product counts as renamed if all its variants
 * move to the same unused name. Only products that have terms of sale or are in a sale are considered, because others
 * have no state to preserve. Returns a refusal if the renames would rewrite too many rows.
 */
function recordProductRenames(before: LinkPlan, after: LinkPlan): Refusal | undefined {
  const { market, edits, renames, formerNames } = after;
  const seen = new Set<string>();
  let rows = 0;
  for (const { item, product } of edits.values()) {
    const from = plannedProductOf(before, item);
    if (!product || from === undefined || seen.has(from)) continue;
    seen.add(from);
    const [to, variants, link] = [
      foldName(product.name),
      variantsOf(market, from),
      linksOf(market, item)?.product,
    ];
    if (link?.terms === undefined && !tableIndexOf(market, salesTable).byGoods.has(from)) continue;
    if (
      market.variants.has(to) ||
      formerNames.has(to) ||
      variants.some(({ id }) => plannedProductOf(after, id) !== to)
    )
      continue;
    renames.set(from, product.name);
    formerNames.set(to, from);
    rows += rowsPerRename + variants.length + limitCountRowsOfProduct(market, from);
    if (rows > linkRules.of(market).renamedRowsMax)
      return protectionRefusal(market, item, "too-large", link?.name ?? from);
  }
  return undefined;
}

function checkSaleMembership(before: LinkPlan, after: LinkPlan, key: ItemKey): Refusal | undefined {
  const [had, has] = [salesIncludingComponents(before, key), salesIncludingComponents(after, key)];
  const own = directSalesOf(after, key);
  // A bundle belongs to the sales of its components, and must not drop out of a sale even temporarily. An import may
  // apply the bundle's row first, and only then the row that adds its new component to the sale. `meanwhile` lists the
  // bundle's sales between those two rows.
  const meanwhile = plannedComponentsOf(after, key).flatMap(({ id }) =>
    directSalesOf(typeof id === "string" ? after : before, id),
  );
  const left =
    firstSaleMissingFrom(directSalesOf(before, key), own) ??
    firstSaleMissingFrom(had, has) ??
    firstSaleMissingFrom(had, [...own, ...meanwhile]);
  if (left !== undefined) return protectionRefusal(after.market, key, "leaves-sale", left.name);
  const second = has.length > 1 ? firstSaleMissingFrom(has, had) : undefined;
  return second && protectionRefusal(after.market, key, "two-sales", second.name);
}

/** Yields the edited items. If an edit adds an item to a sale, also yields the bundles that contain that item. */
function* affectedItems(before: LinkPlan, after: LinkPlan): Iterable<ItemKey> {
  for (const key of after.edits.keys()) {
    yield key;
    if (
      typeof key !== "string" &&
      firstSaleMissingFrom(directSalesOf(after, key), directSalesOf(before, key))
    )
      yield* [...(after.market.users.get(key) ?? [])].sort((a, b) => a - b);
  }
}

/**
 * Returns the terms of sale that an item is certain to inherit when it joins a product. Returns `undefined` if the same
 * edits remove all current variants, because the product may then be deleted before the item joins.
 */
function inheritedProductTerms(after: LinkPlan, { name }: ProductRequest): ItemTerms | undefined {
  const product = foldName(name);
  const variants = variantsOf(after.market, after.formerNames.get(product) ?? product);
  return variants.find(({ id }) => plannedProductOf(after, id) === product)?.links?.product?.terms;
}

/**
 * Refuses to take an item out of its product if the item's limits or sale dates would become looser, or if purchase
 * counts would be lost.
 */
function checkLeavingProduct(after: LinkPlan, { item, product, terms = {} }: LinkEdit): Refusal | undefined {
  const { market } = after;
  const link = linksOf(market, item)?.product;
  if (typeof item === "string" || link?.terms === undefined) return undefined;
  const from = foldName(link.name);
  if (plannedProductOf(after, item) === from || after.renames.has(from)) return undefined;
  const { countedSince: _, unit: __, ...limits } = link.terms;
  const own = applyTermsChange(itemWithId(market, item).terms, terms, market.position);
  const next = stricterTerms(own, (product && inheritedProductTerms(after, product)) ?? {});
  const isLooser = Object.entries(stricterTerms(next, limits)).some(
    ([name, value]) => next[name as keyof ItemTerms] !== value,
  );
  const losesCounts = limits.maxPerCustomer !== undefined && limitCountRowsOfProduct(market, from) > 0;
  return isLooser || losesCounts ? protectionRefusal(market, item, "loses-terms", link.name) : undefined;
}

/**
 * Refuses to add an item to a product if the product has terms of sale and the same edits remove all its existing
 * variants. Whether the item inherited those terms would then depend on the order of the import's rows.
 */
function checkJoiningProduct(after: LinkPlan, { item, product }: LinkEdit): Refusal | undefined {
  const link = product && variantsOf(after.market, product.name)[0]?.links?.product;
  if (!link?.terms || after.renames.has(foldName(link.name))) return undefined;
  return inheritedProductTerms(after, link)
    ? undefined
    : protectionRefusal(after.market, item, "loses-terms", link.name);
}

/**
 * Refuses to add a bundle component to an item that is in an active hold. The hold would not reserve any units of the
 * new component, so that component's stock would be overstated.
 */
function checkNewComponentsAgainstHolds(before: LinkPlan, after: LinkPlan): Refusal | undefined {
  const { market } = after;
  const quotas = new Map<ItemId, ItemKey>();
  for (const { item, uses } of after.edits.values()) {
    if (typeof item === "string" || uses === undefined) continue;
    const had = plannedComponentsOf(before, item);
    const added = plannedComponentsOf(after, item).find(
      ({ id, units }) => !had.some((use) => use.id === id && use.units >= units),
    );
    if (added !== undefined) quotas.set(item, added.id);
  }
  if (quotas.size === 0) return undefined;
  const held = new Set<ItemId>();
  for (const { lines } of tableIndexOf(market, holdsTable).active.byPosition.values())
    for (const { id } of lines) held.add(id);
  for (const [item, quota] of quotas)
    if (held.has(item)) return protectionRefusal(market, item, "held", itemNameOf(market, quota));
  return undefined;
}

/**
 * Refuses to give an item a new component, if its earlier buyers may need that component's units too, as tickets need a
 * hall's seats. Only the caller knows whether the stock allows for them. What has been shipped needs nothing from a shelf.
 */
function checkEarlierOrders(
  before: LinkPlan,
  after: LinkPlan,
  { item, force }: LinkEdit,
): Refusal | undefined {
  const { market } = after;
  if (typeof item === "string" || force || !linkRules.of(market).asksAboutEarlierSales) return undefined;
  const [sold, had] = [itemWithId(market, item), plannedComponentsOf(before, item)];
  const quota = plannedComponentsOf(after, item).find(({ id }) => {
    const isOnShelf = typeof id !== "string" && itemWithId(market, id).terms?.requiresShipping;
    return !had.some((use) => use.id === id) && (isOnShelf ? (sold.committed ?? 0) : unitsSold(sold)) > 0;
  });
  return quota && protectionRefusal(market, item, "sold", itemNameOf(market, quota.id));
}

/**
 * Checks edits of products and components, without changing anything. Returns a refusal, or the products that must be
 * renamed before the edits are applied.
 */
export function checkLinkEdits(market: Market, edits: readonly LinkEdit[]): Refusal | Renames {
  if (!linkRules.of(market).protectsLinks) return new Map();
  const hasSales = tableIndexOf(market, salesTable).byName.size > 0;
  // A new item (identified by its name) can conflict with a sale only if some edit sets bundle components. Otherwise
  // new items are skipped, which keeps a large first import cheap.
  const checksAdditions = hasSales && edits.some(({ uses }) => uses !== undefined);
  const before = newPlan(market, []);
  const after = newPlan(
    market,
    checksAdditions ? edits : edits.filter(({ item }) => typeof item !== "string"),
  );
  let refused = recordProductRenames(before, after);
  if (hasSales)
    for (const key of affectedItems(before, after)) refused ??= checkSaleMembership(before, after, key);
  for (const edit of after.edits.values()) refused ??= checkLeavingProduct(after, edit);
  for (const edit of edits) refused ??= checkJoiningProduct(after, edit);
  refused ??= checkNewComponentsAgainstHolds(before, after);
  for (const edit of after.edits.values()) refused ??= checkEarlierOrders(before, after, edit);
  return refused ?? after.renames;
}
