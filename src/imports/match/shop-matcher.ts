/**
 * Matches the rows of a shop platform's export, such as Shopify's. Normally a row has the source that is stored with
 * its item. In a first import, or after an edit in the shop, it finds its item by the shop's id, its sku or its name.
 * None of these finds an item whose stored source belongs to another row of the file.
 *
 * A *pool* is an item that holds the stock which all variants of a product share.
 */

import type { ItemRow } from "../../market/tables/rows.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import type { ShopExportIdentity } from "../interpret/columns/row-identity.ts";
import { sourceKey } from "../interpret/file-sources.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import { genericTableSystem } from "../interpret/table-variant.ts";
import type { CandidateItems } from "./candidate-items.ts";
import { findBySku } from "./key-match.ts";
import { hasOtherSku, isSameName, type MatchOutcome, productNameOf, type RowMatch } from "./row-match.ts";
import type { RowQuestions } from "./row-questions.ts";
import { ShopNames, type ShopRow } from "./shop-names.ts";

type Found = ItemRow | undefined | Finding | "waits";

const hasNameOf = (item: ItemRow, { plainNames, namesWithId }: ShopExportIdentity): boolean =>
  [plainNames, namesWithId].some(
    ({ name, product = name }) => isSameName(item.name, name) || isSameName(productNameOf(item), product),
  );

/** Matches the rows of one file. */
export class ShopMatcher {
  readonly #file: ItemFile;
  readonly #questions: RowQuestions;
  readonly #names = new ShopNames();
  readonly #linesBySource = new Map<string, number>();
  /** The ids of the items that rows have matched, and whether only the plain name spoke for that. */
  readonly #isMatchedByName = new Map<number, boolean>();
  readonly #poolNamesByHandle = new Map<string, string>();
  /** The variants that come before their pool's row. It is undefined once they have been taken. */
  #deferred: ItemFileRow[] | undefined = [];

  constructor(file: ItemFile, questions: RowQuestions) {
    this.#file = file;
    this.#questions = questions;
  }

  match(row: ItemFileRow, identity: ShopExportIdentity, items: CandidateItems): MatchOutcome {
    const { source, namesWithId } = identity;
    if (row.usesPool && this.#deferred && !this.#poolNamesByHandle.has(source.handle)) {
      this.#deferred.push(row);
      return "waits";
    }
    const first = this.#linesBySource.get(sourceKey(source));
    if (first !== undefined)
      return finding.repeatedItem`Line ${{ first }} is about the same item. Merge them into one row, with all of the item's units.`;
    this.#linesBySource.set(sourceKey(source), row.line);

    const search = { row, identity, items };
    const bySource = items.withSource(source);
    const byFormerSource = bySource
      ? undefined
      : (identity.alternativeSources.map((one) => items.withSource(one)).find(Boolean) ??
        this.#findById(search));
    const byKey =
      bySource ?? byFormerSource ?? this.#findBySku(search) ?? this.#findByName(search, namesWithId.name);
    const item =
      byKey ??
      this.#findByPlainName(search) ??
      this.#findByName(search, row.possibleFormerName) ??
      this.#omittedVariantProblem(search);
    if (item instanceof Finding || item === "waits") return item;
    if (item !== undefined) this.#isMatchedByName.set(item.id, byKey === undefined);
    return this.#complete(search, item, byFormerSource !== undefined);
  }

  /** Call it after the file's last row, and pass each returned row to `match` again. */
  takeDeferred(): ItemFileRow[] {
    const rows = this.#deferred ?? [];
    this.#deferred = undefined;
    return rows;
  }

  /** A product's new name applies to all of its variants. Returns the edits of the variants that the file omits. */
  editsOfOmittedVariants(): readonly RowMatch[] {
    return [...this.#names.movedVariants].flatMap(([id, edit]) =>
      this.#isMatchedByName.has(id) ? [] : edit,
    );
  }

  #hasRow(item: ItemRow, { items, identity }: ShopRow): boolean {
    const stored = items.sourceOf(item, identity.source.system);
    return stored !== undefined && this.#file.sources?.has(stored) === true;
  }

  /** Renaming a product changes its source, but not its id. Another shop may use a numeric id for other goods. */
  #findById(search: ShopRow): Found {
    const { row, identity, items } = search;
    const { permanentId, source } = identity;
    if (permanentId === undefined) return undefined;
    const withId = items
      .withVariantDigest(permanentId.digest)
      .filter((item) => items.sourceOf(item, source.system) && !this.#hasRow(item, search));
    if (permanentId.isGloballyUnique) return withId[0];
    if (items.withSku(row.sku)) return withId.find(({ sku }) => sku === row.sku);
    const possible = withId.filter((item) => !hasOtherSku(item, row));
    const [named, alsoNamed] = possible.filter((item) => hasNameOf(item, identity));
    const [item] = possible;
    if (item === undefined || (named && !alsoNamed)) return named;
    const other = { other: "It is from another shop" };
    const labels = possible.length > 1 ? other : { same: "It is that item, with a new title", ...other };
    const answer = this.#questions.ask<string>("ids", row.line, labels, () => {
      return finding.ambiguousItem`The row has the id of ${{ item: item.name }}, but the title ${{ name: identity.plainNames.name }}. Is it that item?`;
    });
    if (answer === undefined) return "waits";
    return answer === "same" ? item : undefined;
  }

  #findBySku(search: ShopRow): Found {
    const { row, identity, items } = search;
    const item = findBySku(row, items);
    if (!item || this.#file.sources?.isSkuShared(row.sku ?? "") || this.#hasRow(item, search))
      return undefined;
    const stored = items.sourceOf(item, identity.source.system);
    // Such a shop lets two products share a sku, and the file may leave the other one out.
    const isOtherProduct =
      identity.knownBy === "options" && stored && stored.handle !== identity.source.handle;
    if (!isOtherProduct || hasNameOf(item, identity)) return item;
    return finding.ambiguousItem`The sku ${{ sku: row.sku }} belongs to ${{ item: item.name }}, which has another handle and another title. If the row is about that item, rename the item to ${{ name: identity.plainNames.name }} first. Otherwise change or empty the row's sku.`;
  }

  #findByName(search: ShopRow, name: string | undefined): Found {
    const { identity, items } = search;
    const { knownBy, source } = identity;
    const item = items.withName(name);
    if (item === undefined || this.#hasRow(item, search)) return undefined;
    if (this.#isMatchedByName.get(item.id))
      return finding.ambiguousItem`Several products of the file have the title of ${{ item: item.name }}. Give the item the sku of its row, or rename it to ${{ name: identity.namesWithId.name }} if this is its row. If it has no row, give it any other name.`;
    if (this.#isMatchedByName.has(item.id)) return undefined;
    const stored = items.sourceOf(item, source.system);
    if (stored === undefined) return item;
    const isSameProduct = stored.handle === source.handle;
    // The item was entered again within its product, or has moved to another product.
    if (knownBy === "id") return isSameProduct || stored.variant === source.variant ? item : undefined;
    // A shop without keys has renamed the item, and so has the user. With keys, a shop may have two products `Mug`.
    return knownBy === "name" && !isSameProduct ? item : undefined;
  }

  /** The handle `mug-2` or `mug-copy` shows that the shop has another `Mug`, which may be the market's. */
  #findByPlainName(search: ShopRow): Found {
    const { knownBy, productKey: handle, plainNames } = search.identity;
    const item = this.#findByName(search, plainNames.name);
    const [, suffix] = (knownBy !== "id" && /-(\d{1,2}|copy)$/.exec(handle)) || [];
    const isSecondProduct = suffix && !plainNames.name.toLowerCase().includes(suffix);
    if (!isSecondProduct || typeof item !== "object" || item instanceof Finding) return item;
    const labels = { same: "It is that item", other: "It is another product" };
    const answer = this.#questions.ask("handles", search.row.line, labels, () => {
      return finding.ambiguousItem`The row ${{ handle }} may be about ${{ item: item.name }}, or about another product with that title. Which is it?`;
    });
    if (answer === undefined) return "waits";
    return answer === "same" ? item : undefined;
  }

  #omittedVariantProblem(search: ShopRow): Finding | undefined {
    const { row, identity, items } = search;
    if (row.product !== undefined || row.priceMinor === undefined || row.isPool) return undefined;
    const variant = items
      .withHandleOf(identity.source)
      .find((item) => productNameOf(item) && !item.terms?.retired && !this.#hasRow(item, search));
    return (
      variant &&
      finding.ambiguousItem`The row is a product, and the file lacks its variant ${{ item: variant.name }}, so units may count twice. Add the rows of its variants, or delete this row. If it no longer has variants, retire them.`
    );
  }

  /** Chooses the row's final names and sku, and whether to store its source. */
  #complete(search: ShopRow, item: ItemRow | undefined, hasFormerSource: boolean): RowMatch {
    const { row, identity, items } = search;
    const { source, plainNames, namesWithId } = identity;
    const warn = (warning: Finding): void => this.#file.rowWarnings.add(row.line, warning);
    const product = row.product && this.#names.nameProduct(search, item, hasFormerSource);
    const name = item?.name ?? (row.name && this.#names.nameNewItem(search, product));
    const usualNames = [plainNames, namesWithId, row.fallbackNames];
    if (item && row.name && !usualNames.some((one) => isSameName(one?.name, name)))
      warn(
        finding.uncertainMatch`The row matches an existing item that has a different name. That item is updated, but not renamed.`,
      );
    if (!item && name !== plainNames.name && name !== row.name)
      warn(finding.adjustedValue`Another item has this name, so a code is added to it.`);
    if (row.isPool && name) this.#poolNamesByHandle.set(source.handle, name);
    const pool = row.usesPool && this.#poolNamesByHandle.get(source.handle);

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
    return {
      row: {
        ...(isSkuTaken ? withoutSku : row),
        ...names,
        ...(pool && { uses: [{ name: pool, value: "1" }] }),
      },
      item,
      source: keepsSource ? undefined : source,
    };
  }
}
