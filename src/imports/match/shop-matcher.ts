/**
 * Matches the rows of a shop platform's export, such as Shopify's. Normally a row has the source that is stored with
 * its item. In a first import, or after an edit in the shop, it finds its item by the shop's id, its sku or its name.
 * None of these finds an item whose stored source belongs to another row of the file.
 *
 * A *pool* is an item that holds the stock which all variants of a product share.
 */

import type { ItemRow } from "../../market/tables/rows.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { RowQuestions } from "../findings/row-questions.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow, ShopExportIdentity } from "../interpret/columns/item-row.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import { genericTableSystem, sourceKey } from "../interpret/item-source.ts";
import { type CandidateItems, findBySku, type MatchBy } from "./candidate-items.ts";
import { hasOtherSku, isSameName, type MatchOutcome, productNameOf, type RowMatch } from "./row-match.ts";

type Found = ItemRow | undefined | Finding | "waits";

const otherNameWarning = finding.adjustedValue`The row has the shop's id of an item with another name. That item keeps its name.`;

const hasNameOf = (item: ItemRow, { plainNames, namesWithId }: ShopExportIdentity): boolean =>
  [plainNames, namesWithId].some(
    ({ name, product = name }) => isSameName(item.name, name) || isSameName(productNameOf(item), product),
  );

export interface ShopMatcher {
  readonly match: MatchBy<ShopExportIdentity>;
  /** Call it after the file's last row, and pass each returned row to `match` again. */
  takeDeferred(): ItemFileRow[];
  /** A product's new name applies to all of its variants. Returns the edits of the variants that the file omits. */
  editsOfOmittedVariants(): readonly RowMatch[];
}

/** Returns the matcher for the rows of one file. */
export function createShopMatcher(file: ItemFile, questions: RowQuestions): ShopMatcher {
  const shopNames = new ShopNames();
  const linesBySource = new Map<string, number>();
  /** The ids of the items that rows have matched, and whether only the plain name spoke for that. */
  const isMatchedByName = new Map<number, boolean>();
  const poolNamesByHandle = new Map<string, string>();
  /** The variants that come before their pool's row. It is undefined once they have been taken. */
  let deferred: ItemFileRow[] | undefined = [];

  function match(row: ItemFileRow, identity: ShopExportIdentity, items: CandidateItems): MatchOutcome {
    const { source } = identity;
    if (row.usesPool && deferred && !poolNamesByHandle.has(source.handle)) {
      deferred.push(row);
      return "waits";
    }
    const first = linesBySource.get(sourceKey(source));
    if (first !== undefined)
      return finding.repeatedItem`Line ${{ first }} is about the same item. Merge them into one row, with all of the item's units.`;
    linesBySource.set(sourceKey(source), row.line);

    const { item, hasFormerSource } = find(row, identity, items);
    if (item instanceof Finding || item === "waits") return item;
    return complete({ row, identity, items }, item, hasFormerSource);
  }

  function find(row: ItemFileRow, identity: ShopExportIdentity, items: CandidateItems) {
    const { source, permanentId, knownBy, productKey: handle, plainNames, namesWithId } = identity;
    function hasRow(item: ItemRow): boolean {
      const stored = items.sourceOf(item, source.system);
      return stored !== undefined && file.sources?.has(stored) === true;
    }

    /** Renaming a product changes its source, but not its id. Another shop may use a numeric id for other goods. */
    function findById(): Found {
      if (permanentId === undefined) return undefined;
      const withId = items
        .withVariantDigest(permanentId.digest)
        .filter((item) => items.sourceOf(item, source.system) && !hasRow(item));
      if (permanentId.isGloballyUnique) return withId[0];
      if (items.withSku(row.sku)) return withId.find(({ sku }) => sku === row.sku);
      const possible = withId.filter((item) => !hasOtherSku(item, row));
      const [named, alsoNamed] = possible.filter((item) => hasNameOf(item, identity));
      const [item] = possible;
      if (item === undefined || (named && !alsoNamed)) return named;
      const other = { other: "It is from another shop" };
      const labels = possible.length > 1 ? other : { same: "It is that item, with a new title", ...other };
      const answer = questions.ask<string>("ids", row, labels, () => {
        return finding.ambiguousItem`The row has the id of ${{ item: item.name }}, but the title ${{ name: plainNames.name }}. Is it that item?`;
      });
      if (answer === undefined) return "waits";
      return answer === "same" ? item : undefined;
    }

    function findByOwnSku(): Found {
      const item = findBySku(row, items);
      if (!item || file.sources?.isSkuShared(row.sku ?? "") || hasRow(item)) return undefined;
      const stored = items.sourceOf(item, source.system);
      // Such a shop lets two products share a sku, and the file may leave the other one out.
      const isOtherProduct = knownBy === "options" && stored && stored.handle !== source.handle;
      if (!isOtherProduct || hasNameOf(item, identity)) return item;
      return finding.ambiguousItem`The sku ${{ sku: row.sku }} belongs to ${{ item: item.name }}, which has another handle and another title. If the row is about that item, rename the item to ${{ name: plainNames.name }} first. Otherwise change or empty the row's sku.`;
    }

    function findByName(name: string | undefined): Found {
      const item = items.withName(name);
      if (item === undefined || hasRow(item)) return undefined;
      if (isMatchedByName.get(item.id))
        return finding.ambiguousItem`Several products of the file have the title of ${{ item: item.name }}. Give the item the sku of its row, or rename it to ${{ name: namesWithId.name }} if this is its row. If it has no row, give it any other name.`;
      if (isMatchedByName.has(item.id)) return undefined;
      const stored = items.sourceOf(item, source.system);
      if (stored === undefined) return item;
      const isSameProduct = stored.handle === source.handle;
      // The item was entered again within its product, or has moved to another product.
      if (knownBy === "id") return isSameProduct || stored.variant === source.variant ? item : undefined;
      // A shop without keys has renamed the item, and so has the user. With keys, a shop may have two products `Mug`.
      return knownBy === "name" && !isSameProduct ? item : undefined;
    }

    /** The handle `mug-2` or `mug-copy` shows that the shop has another `Mug`, which may be the market's. */
    function findByPlainName(): Found {
      const item = findByName(plainNames.name);
      const [, suffix] = (knownBy !== "id" && /-(\d{1,2}|copy)$/.exec(handle)) || [];
      const isSecondProduct = suffix && !plainNames.name.toLowerCase().includes(suffix);
      if (!isSecondProduct || typeof item !== "object" || item instanceof Finding) return item;
      const labels = { same: "It is that item", other: "It is another product" };
      const answer = questions.ask("handles", row, labels, () => {
        return finding.ambiguousItem`The row ${{ handle }} may be about ${{ item: item.name }}, or about another product with that title. Which is it?`;
      });
      if (answer === undefined) return "waits";
      return answer === "same" ? item : undefined;
    }

    function omittedVariantProblem(): Finding | undefined {
      if (row.product !== undefined || row.priceMinor === undefined || row.isPool) return undefined;
      const variant = items
        .withHandleOf(source)
        .find((item) => productNameOf(item) && !item.terms?.retired && !hasRow(item));
      if (variant === undefined) return undefined;
      return finding.ambiguousItem`The row is a product, and the file lacks its variant ${{ item: variant.name }}, so units may count twice. Add the rows of its variants, or delete this row. If it no longer has variants, retire them.`;
    }

    const bySource = items.withSource(source);
    const formerSources = identity.alternativeSources.map(items.withSource);
    const byFormerSource = bySource ? undefined : (formerSources.find(Boolean) ?? findById());
    const byKey = bySource ?? byFormerSource ?? findByOwnSku() ?? findByName(namesWithId.name);
    const item = byKey ?? findByPlainName() ?? findByName(row.possibleFormerName) ?? omittedVariantProblem();
    if (typeof item === "object" && !(item instanceof Finding)) isMatchedByName.set(item.id, !byKey);
    return { item, hasFormerSource: byFormerSource !== undefined };
  }

  /** Chooses the row's final names and sku, and whether to store its source. */
  function complete(search: ShopRow, item: ItemRow | undefined, hasFormerSource: boolean): RowMatch {
    const { row, identity, items } = search;
    const { source, plainNames, namesWithId } = identity;
    const warn = (warning: Finding): void => file.rowWarnings.add(row.line, warning);
    const product = row.product && shopNames.nameProduct(search, item, hasFormerSource);
    const usualNames = [plainNames, namesWithId, row.fallbackNames];
    const hasOtherName = item && row.name && !usualNames.some((one) => isSameName(one?.name, item.name));
    const isFoundById = hasFormerSource || items.withSource(source) === item;
    if (hasOtherName && isFoundById) warn(otherNameWarning);
    // A row that only its sku has matched keeps its own name, about which the plan asks.
    const isDoubted = hasOtherName && !isFoundById && item.sku === row.sku && !hasNameOf(item, identity);
    const name = isDoubted ? row.name : (item?.name ?? (row.name && shopNames.nameNewItem(search, product)));
    if (!item && name !== plainNames.name && name !== row.name)
      warn(finding.adjustedValue`Another item has this name, so a code is added to it.`);
    if (row.isPool && name) poolNamesByHandle.set(source.handle, item?.name ?? name);
    const pool = row.usesPool && poolNamesByHandle.get(source.handle);

    // Shops let items share a sku, but a market does not.
    const { sku, ...withoutSku } = row;
    const isSkuTaken = item?.sku === undefined && items.withSku(sku) !== undefined;
    if (isSkuTaken) warn(finding.adjustedValue`Another item has this sku, so this item gets none.`);
    // An item stays linked to its first shop. A variant that is listed without its product's row has a poorer source.
    const system = item && items.sourceOf(item)?.system;
    const keepsSource =
      (item !== undefined && items.withSource(source) === item) ||
      (system !== undefined && system !== genericTableSystem && system !== source.system) ||
      (hasFormerSource && !row.product && productNameOf(item) !== undefined);
    const names = { ...(name && { name }), ...(product && { product }) };
    const uses = pool && { uses: [{ name: pool, value: "1" }] };
    const completed = { ...(isSkuTaken ? withoutSku : row), ...names, ...uses };
    return { row: completed, item, source: keepsSource ? undefined : source };
  }

  return {
    match,
    takeDeferred() {
      const rows = deferred ?? [];
      deferred = undefined;
      return rows;
    },
    editsOfOmittedVariants: () =>
      [...shopNames.movedVariants].flatMap(([id, edit]) => (isMatchedByName.has(id) ? [] : edit)),
  };
}

interface ShopRow {
  readonly row: ItemFileRow;
  readonly identity: ShopExportIdentity;
  readonly items: CandidateItems;
}

/**
 * Names the items and products of a shop platform's export. A shop allows several that are called `Mug`, but a market
 * does not. So each gets the first of these names that is free, where `mug-2` is the shop's id for the product:
 *
 *     an item        a product      its variant
 *     Mug            Mug            Mug - Large
 *     Mug (SKU-7)    Mug (mug-2)    Mug (mug-2) - Large
 *     Mug (mug-2)
 */
class ShopNames {
  /** By item id, an edit for each existing variant whose product the file renames. */
  readonly movedVariants = new Map<number, RowMatch>();
  readonly #productsByHandle = new Map<string, string>();
  readonly #takenProducts = new Set<string>();
  readonly #addedNames = new Set<string>();

  /** `product` is the result of `nameProduct`. */
  nameNewItem({ row, identity, items }: ShopRow, product: string | undefined): string {
    const { plainNames, namesWithId } = identity;
    // `row.name` is the plain name only in the file's first row that has it.
    const mayBePlain =
      product && row.isNamedAfterProduct
        ? product === plainNames.product
        : isSameName(row.name, plainNames.name);
    const plainName = mayBePlain ? plainNames.name : undefined;
    const isFree = (one: string | undefined) =>
      one && !items.withName(one) && !this.#addedNames.has(nameKey(one));
    const name = [plainName, row.fallbackNames?.name].find(isFree) ?? namesWithId.name;
    this.#addedNames.add(nameKey(name));
    return name;
  }

  /** The name is chosen once for all rows of a product. `item` is the row's item, if it has one. */
  nameProduct(search: ShopRow, item: ItemRow | undefined, hasFormerSource: boolean): string {
    const { row, identity, items } = search;
    const { source, plainNames, namesWithId } = identity;
    const chosen = this.#productsByHandle.get(source.handle);
    if (chosen !== undefined) return chosen;
    // Renaming a product in the shop may change its handle. The market then has the variants under the former one.
    const former = item && hasFormerSource ? items.sourceOf(item, source.system) : undefined;
    const variants = [item ?? [], ...[source, former ?? []].flat().map(items.withHandleOf)].flat();
    const current = variants.map(productNameOf).find(Boolean);
    const [plainName = "", nameWithId = ""] = [plainNames.product, namesWithId.product];
    // Two products of a shop must not share a name, because their items would then share purchase limits.
    const isOfOtherProduct = (one: ItemRow) => !variants.includes(one) && items.sourceOf(one, source.system);
    const isTaken =
      this.#takenProducts.has(nameKey(plainName)) ||
      (!isSameName(current, plainName) && items.variantsOf(plainName).some(isOfOtherProduct));
    const product = isTaken || items.variantsOf(nameWithId).length > 0 ? nameWithId : plainName;
    this.#productsByHandle.set(source.handle, product);
    this.#takenProducts.add(nameKey(product));
    if (current === undefined || isSameName(current, product)) return product;
    for (const variant of variants.filter((one) => productNameOf(one) === current)) {
      const stored = items.sourceOf(variant, source.system);
      const moved = stored && { ...stored, handle: source.handle };
      const free = moved && !items.withSource(moved) ? moved : undefined;
      this.movedVariants.set(variant.id, { row: { line: row.line, product }, item: variant, source: free });
    }
    return product;
  }
}
