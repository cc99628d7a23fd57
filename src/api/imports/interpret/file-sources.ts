/**
 * Collects the *source* of every row in a file exported from a shop platform. A source is an item's identity in that
 * platform. All sources are collected before any row is interpreted, because a row's meaning may depend on later rows.
 */
import type { ItemSource } from "../../../features/imports/sources.ts";
import { formatHash, hash128 } from "../../../lib/hash128.ts";
import { stripIdDecimals } from "../cells/spoiled-codes.ts";
import { nameKey } from "./columns/exported-item.ts";
import type { ColumnCells } from "./columns/item-columns.ts";
import type { RowSource } from "./columns/item-row.ts";
import type { ShopFormat, ShopItem } from "./shops/shop-format.ts";

/**
 * Hashes the texts that identify an item in the shop platform that it was imported from. Markets store these digests,
 * so the algorithm must never change.
 */
export const sourceDigest = (texts: readonly string[]): string =>
  texts.length === 0 ? "" : formatHash(hash128(Buffer.from(JSON.stringify(texts.map(nameKey)))));

export const sourceKey = ({ handle, variant }: ItemSource): string => handle + variant;

type SourceIdentity = Omit<RowSource, "plain" | "coded">;

export class FileSources {
  readonly #sourceKeys = new Set<string>();
  /**
   * Maps each sku to the identity of its item in the shop platform (see `sourceKey`), or to `null` if several items
   * share the sku.
   */
  readonly #sourceKeyBySku = new Map<string, string | null>();
  readonly #hasUniqueIds: boolean;
  readonly #system: string;

  constructor(format: ShopFormat) {
    this.#system = format.name.replace(/-.*/, "");
    this.#hasUniqueIds = format.hasTokens === true;
  }

  /**
   * Returns the item's identity in the shop platform that exported the file, or `undefined` if only its sku or name
   * identifies it.
   */
  identify(item: ShopItem, cells: ColumnCells): SourceIdentity | undefined {
    const written = this.#identityFromRawIds(item, cells);
    const { variant } = item;
    const [id, productId] = [stripIdDecimals(item.id), stripIdDecimals(variant?.productId ?? "")];
    if (written === undefined || (id === item.id && productId === (variant?.productId ?? ""))) return written;
    const source =
      this.#identityFromRawIds({ id, ...(variant && { variant: { ...variant, productId } }) }, cells) ??
      written;
    // Also match items that version 0.4 imported. It stored an id such as `10.0` without removing the decimals, and so
    // imported that product's variants as independent items.
    const detached = this.#identityFromRawIds({ id: item.id }, cells) ?? written;
    return { ...source, former: [...source.former, written.stored, detached.stored] };
  }

  #identityFromRawIds(
    { id, variant }: ShopItem,
    { name = "", sku }: ColumnCells,
  ): SourceIdentity | undefined {
    const system = this.#system;
    const [key, title] = variant ? [variant.productId, variant.product] : [id.replace(/\n.*/s, ""), name];
    const isToken = this.#hasUniqueIds && /\D/.test(id);
    const isTitle = !(this.#hasUniqueIds && id) && key === title && /[\s\p{Lu}]/u.test(key);
    if (system === "table" || key === "" || isTitle || (!variant && id === sku)) return undefined;
    // Two merchants' files can use the same numeric id, so such an id identifies a product only together with its
    // title. Shopify's keys are handles, even if they consist of digits.
    const isNumber = system !== "shopify" && /^(?:id:)?\d+$/.test(key);
    const hasOwnId = (isNumber || variant !== undefined) && /^.+$/.test(id);
    const values = variant?.options.map(({ value }) => value) ?? id.split("\n").slice(1);
    const stored = {
      system,
      handle: sourceDigest([system, key, ...(isNumber ? [title] : [])]),
      variant: sourceDigest(hasOwnId ? [id] : values.filter((value) => !/^default title$/i.test(value))),
    };
    const handle = !hasOwnId && { handle: key };
    if (id === "" || !(isNumber || this.#hasUniqueIds)) return { stored, former: [], ...handle };
    const own = { variant: sourceDigest([id]), isUnique: isToken };
    if (!isToken)
      return { stored: { ...stored, variant: own.variant }, former: [stored], id: own, ...handle };
    return {
      stored,
      former: [{ system, handle: sourceDigest([system, id]), variant: "" }],
      id: own,
      ...handle,
    };
  }

  add(item: ShopItem, cells: ColumnCells): void {
    const source = this.identify(item, cells);
    if (source === undefined) return;
    const [key, { sku }] = [sourceKey(source.stored), cells];
    this.#sourceKeys.add(key);
    for (const former of source.former) this.#sourceKeys.add(sourceKey(former));
    if (sku)
      this.#sourceKeyBySku.set(
        sku,
        this.#sourceKeyBySku.has(sku) && this.#sourceKeyBySku.get(sku) !== key ? null : key,
      );
  }

  has(source: ItemSource): boolean {
    return this.#sourceKeys.has(sourceKey(source));
  }

  isSkuShared(sku: string): boolean {
    return this.#sourceKeyBySku.get(sku) === null;
  }
}
