/**
 * The rows of an import: locations to add, items to add, and edits of items. An import can have very many rows, so they
 * stay encoded until they are used.
 */

import { ByteReader } from "../../lib/bytes.ts";
import type { Codec, CodecValue } from "../../lib/codec.ts";
import {
  checked,
  constant,
  extendedMember,
  member,
  optional,
  record,
  signed,
  union,
  varint,
} from "../../lib/codec.ts";
import type { ItemId } from "../../lib/units.ts";
import { itemDefinition, locationFields } from "../../market/definition/definition-codec.ts";
import { hasRepeatedName } from "../../market/items/item-links.ts";
import { defaultLocation, perLocationListCodec } from "../../market/items/item-stock.ts";
import type { OneOf } from "../../market/state/reply.ts";
import { copiedBytes } from "../../market/values/field-codecs.ts";
import { journalSince, safeDefaultsSince } from "../../market/versions.ts";
import { editFields, type ItemEdit, linkFields, minRulesForItem } from "../items/edit-fields.ts";
import { stockChangeFields } from "../items/stock-changes.ts";
import { itemSource } from "./sources.ts";

const baseEditRow = member("kind", "edit-item", 17, {
  item: record("an item's id", { kind: constant("id"), id: varint<ItemId>() }),
  ...editFields,
  /**
   * The item's `supplied` counter at the default location when `delta` was computed. It is present only with `delta`.
   * If the counter has changed since, the units may already have been added, so the import is refused.
   */
  supplied: optional(1, signed(2)),
});

/**
 * Stock changes at locations other than `default`. Each includes the location's `supplied` counter at the time the
 * change was computed, to detect a stock edit in between.
 */
const otherLocationChanges = checked(
  perLocationListCodec(record("a change of stock", { ...stockChangeFields, supplied: signed(2) })),
  (all) =>
    hasRepeatedName([defaultLocation, ...all.map(({ location }) => location)])
      ? "an import row changes the same location twice"
      : undefined,
);

const rowKinds = [
  extendedMember(member("kind", "add-item", 2, { item: itemDefinition }), 170, {
    source: optional(1, itemSource),
  }),
  extendedMember(baseEditRow, 55, {
    ...linkFields,
    stocks: optional(4, otherLocationChanges),
    source: optional(16, itemSource),
    /**
     * The number of units that move from the location `default` to the locations in `stocks` (moved-units.ts). They are
     * included in `stocks`, but not in `delta`.
     */
    moved: optional(32, varint()),
    /** Identifies the values that the row was planned to overwrite (overwritten-values.ts). */
    overwrites: optional(64, varint()),
  }),
  member("kind", "add-location", 51, locationFields),
] as const;
export type ImportRow = OneOf<typeof rowKinds>;

export const importRow: Codec<ImportRow> = checked(
  union("a row of an import", ({ kind }) => kind, rowKinds),
  (row) =>
    row.kind === "edit-item" && (row.delta === undefined) !== (row.supplied === undefined)
      ? "an import row must have both delta and supplied, or neither"
      : row.kind === "edit-item" && row.moved !== undefined && (row.delta ?? 1) > 0
        ? "an import row moves units without lowering their stock"
        : undefined,
);

export function* decodeImportRows(rows: Uint8Array): Iterable<ImportRow> {
  for (const reader = new ByteReader(rows); reader.remaining > 0;) yield importRow.read(reader);
}

/** The concatenated encodings of the rows. Decoding validates each row. */
export const importRows = checked(copiedBytes, (rows) => {
  for (const _ of decodeImportRows(rows));
  return undefined;
});

/** Returns the name and the SKU that an import row sets, if any. */
export const nameAndSkuOf = (row: ImportRow): { readonly name?: string; readonly sku?: string } =>
  row.kind === "add-item" ? row.item : row.kind === "edit-item" ? (row.texts ?? {}) : {};

type EditRow = Extract<ImportRow, { readonly kind: "edit-item" }>;

/** Returns the row's stock changes, including the change at the default location. */
export function stockChangesOfRow({
  delta,
  supplied,
  stocks: others = [],
}: EditRow): CodecValue<typeof otherLocationChanges> {
  return delta === undefined || supplied === undefined
    ? others
    : [{ location: defaultLocation, delta, supplied }, ...others];
}

/**
 * Returns an import row's edit without its stock reductions. The `commit-import` command applies those separately,
 * before the other edits.
 */
export function editWithoutStockReductions({
  kind: _,
  item: __,
  supplied: ___,
  source: _source,
  moved: _moved,
  overwrites: _overwrites,
  delta = 0,
  stocks: all = [],
  ...edit
}: EditRow): ItemEdit {
  const added = all.filter((stock) => stock.delta > 0);
  return { ...edit, ...(delta > 0 && { delta }), ...(added.length > 0 && { stocks: added }) };
}

/** Returns the lowest rules version that supports the fields and terms of sale in the rows. */
export function minRulesForRows(rows: Uint8Array): number {
  let version = journalSince;
  for (const row of decodeImportRows(rows)) {
    if (row.kind === "add-location") continue;
    version = Math.max(version, minRulesForItem(row.kind === "add-item" ? row.item : row));
    if ("overwrites" in row) version = Math.max(version, safeDefaultsSince);
  }
  return version;
}
