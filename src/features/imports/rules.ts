/**
 * The rules for imports, which add and change many items atomically.
 *
 * A front-end compares the file with the current items, and submits the differences in chunks (`parts`). Each chunk is
 * validated and stored. Meanwhile, no other command may edit items, so the chunks stay valid. Orders continue, however,
 * and can sell units that the import wants to remove. So `commitImport` makes all stock reductions at once. The
 * remaining changes are then certain to succeed.
 */

import { assert } from "../../lib/assert.ts";
import { ByteReader } from "../../lib/bytes.ts";
import { type ValueOf, varint } from "../../lib/codec.ts";
import { equalHash, type Hash128 } from "../../lib/hash128.ts";
import { defaultLocation } from "../../market/items/item-stock.ts";
import { defineRuleSet } from "../../market/rules.ts";
import { type Item, itemWithId, type Market, rowsOf, tableIndexOf } from "../../market/state/market.ts";
import { type OneOf, refusal, reply } from "../../market/state/reply.ts";
import { putRow, removeRows, type Transaction } from "../../market/state/transaction.ts";
import { journalSince } from "../../market/versions.ts";
import { addLocation } from "../items/add-location.ts";
import { addItem, applyEdit, checkItemEdit, checkNewItem } from "../items/rules.ts";
import { checkVariantOptions, optionsTaken } from "../items/variant-options.ts";
import {
  deliveriesTable,
  type deliveryNameTaken,
  findDelivery,
  nameTakenBy,
  recordDelivery,
  type StockDelivery,
} from "./deliveries.ts";
import { dropDryRun, dropImport } from "./drop-import.ts";
import { decodeImportRows, editWithoutStockReductions, type ImportRow, importRow } from "./import-rows.ts";
import { withMovedUnits } from "./moved-units.ts";
import { sourcesTable } from "./sources.ts";
import { checkImportRow, rowRefusals } from "./staging-refusal.ts";
import { importerTable, isImporting, stagedPartsTable } from "./tables.ts";

export const importRules = defineRuleSet(
  {
    importBytesMax: 0,
    /**
     * The maximum number of stock counts that an import may lower, with one count per item and location. It is limited
     * because a single command lowers them all.
     */
    importRemovalsMax: 5_000,
    /**
     * An import is uploaded in chunks. It is discarded if the next chunk does not arrive within this many ticks (about
     * a second each).
     */
    importIdleTicks: 10,
    /**
     * Limits on the total size, in characters, of the locations and components of the items that one command changes.
     * The first applies to `commit-import`, and the second to `apply-import`. They are needed because the change feed
     * shows each changed item in full, and a command's changes must fit on one page.
     */
    importRemovalCharactersMax: 2_000_000,
    importCharactersPerCommand: 100_000,
    /** The maximum number of named deliveries. Further ones are refused. */
    deliveriesMax: 250_000,
  },
  { [journalSince]: { importBytesMax: 64 * 1024 * 1024 } },
);

/**
 * The reply to the import commands. `parts` is the number of the import's chunks that are stored and not yet applied.
 */
export const importReply = reply({
  kind: "import",
  code: 30,
  fields: { parts: varint() },
  remembered: "reply",
  describe: ({ parts }) => `${parts} parts to carry out`,
});

/** The refusals of import commands. If the import in progress is itself refused, it is also discarded. */
export const importRefusals = [
  ...rowRefusals,
  optionsTaken,
  /** The import was discarded while it was being uploaded, because a chunk came too late or was refused. */
  refusal("import-dropped", 31, {}),
] as const;

type Refusal = OneOf<typeof importRefusals>;
type DeliveryRefusal = Refusal | ValueOf<typeof deliveryNameTaken>;
type Result = Omit<ValueOf<typeof importReply>, "position"> | Refusal;

const tooManyRemovals = {
  reason: "out-of-range",
  what: "the number of items whose stock one import lowers",
} as const;

/** Estimates how many characters the item's locations and components add to its stored record. */
function locationAndComponentCharacters(market: Market, { places = [], links }: Item): number {
  const used = (links?.uses ?? []).map(({ id }) => itemWithId(market, id).name);
  return [...places.map(({ location }) => location), ...used].reduce(
    (sum, name) => sum + name.length + 12,
    0,
  );
}

function stageImportPart(transaction: Transaction, id: Hash128, rows: Uint8Array, isDryRun = false): void {
  const { position, ticks: tick } = transaction.market;
  putRow(transaction, stagedPartsTable, { position, import: id, tick, rows, ...(isDryRun && { isDryRun }) });
}

export function stageImport(
  transaction: Transaction,
  id: Hash128,
  part: number,
  rows: Uint8Array,
  isDryRun = false,
): Result {
  const { market } = transaction;
  if (part === 0) {
    if (!isDryRun) dropDryRun(transaction);
    if (isImporting(market) || importRules.of(market).importBytesMax === 0)
      return { reason: "import-in-progress" };
  } else if (!isStagedWithParts(market, id, part)) return { reason: "import-dropped" };
  const refused = checkAndReserveRows(market, rows);
  if (refused !== undefined) {
    dropImport(transaction);
    return refused;
  }
  stageImportPart(transaction, id, rows, isDryRun);
  return { kind: "import", parts: part + 1 };
}

/** Whether the import that is being uploaded has this id, and exactly `count` stored chunks. */
export function isStagedWithParts(market: Market, id: Hash128, count: number): boolean {
  const { parts, isAccepted } = tableIndexOf(market, stagedPartsTable);
  return parts[0] !== undefined && equalHash(parts[0].import, id) && parts.length === count && !isAccepted;
}

function checkAndReserveRows(market: Market, rows: Uint8Array): Refusal | undefined {
  const [importing, rules] = [tableIndexOf(market, stagedPartsTable), importRules.of(market)];
  if (importing.bytes + rows.length > rules.importBytesMax)
    return { reason: "out-of-range", what: "the size of the import" };
  for (const row of decodeImportRows(rows)) {
    const refused = checkImportRow(market, row);
    if (refused !== undefined) return refused;
    importing.reserved.add(row);
  }
  return importing.reserved.removalCount > rules.importRemovalsMax ? tooManyRemovals : undefined;
}

function checkDelivery(market: Market, { foldedName }: StockDelivery): DeliveryRefusal | undefined {
  const earlier = findDelivery(market, foldedName);
  if (earlier !== undefined) return nameTakenBy(earlier);
  const isFull = rowsOf(market, deliveriesTable).size >= importRules.of(market).deliveriesMax;
  return isFull ? { reason: "out-of-range", what: "deliveries" } : undefined;
}

/**
 * Accepts an import whose chunks are all stored, and makes all its stock reductions. A dry run makes the same checks,
 * and then discards the import.
 */
export function commitImport(
  transaction: Transaction,
  id: Hash128,
  parts: number,
  isDryRun = false,
  delivery?: StockDelivery,
): Result | DeliveryRefusal {
  const { market } = transaction;
  if (!isStagedWithParts(market, id, parts)) return { reason: "import-dropped" };
  const removals = Array.from(tableIndexOf(market, stagedPartsTable).reserved.removals, ([item, units]) => {
    const stocks = Array.from(units, ([location, removed]) => ({ location, delta: -removed }));
    const first = stocks.find(({ location }) => location === defaultLocation);
    const others = stocks.filter((stock) => stock !== first);
    return [
      itemWithId(market, item),
      { delta: first?.delta ?? 0, ...(others.length > 0 && { stocks: others }) },
    ] as const;
  });
  let refused = delivery && checkDelivery(market, delivery);
  refused ??= checkVariantOptions(
    market,
    tableIndexOf(market, stagedPartsTable).links.flatMap(({ edits }) => edits),
  );
  let characters = 0;
  for (const [item, edit] of removals) {
    characters += locationAndComponentCharacters(market, item);
    const isTooLarge = characters > importRules.of(market).importRemovalCharactersMax;
    refused ??= isTooLarge ? tooManyRemovals : checkItemEdit(market, item, edit);
  }
  if (refused !== undefined || isDryRun) {
    dropImport(transaction);
    return refused ?? { kind: "import", parts: 0 };
  }
  if (delivery !== undefined) recordDelivery(transaction, delivery);
  for (const [item, edit] of removals) applyEdit(transaction, item, edit);
  stageImportPart(transaction, id, new Uint8Array());
  if (transaction.actor !== undefined) putRow(transaction, importerTable, { id: 1, by: transaction.actor });
  return { kind: "import", parts };
}

/**
 * Applies the next rows of the accepted import. An import is stored in chunks (`parts`); returns how many of them
 * remain.
 */
export function applyImport(transaction: Transaction): number {
  const { market } = transaction;
  const { parts, isAccepted } = tableIndexOf(market, stagedPartsTable);
  const [part] = parts;
  if (part === undefined || !isAccepted) return 0;
  transaction.actor = rowsOf(market, importerTable).get(1)?.by;
  const reader = new ByteReader(part.rows);
  for (let left = importRules.of(market).importCharactersPerCommand; reader.remaining > 0 && left > 0;) {
    const row = importRow.read(reader);
    const item = applyRow(transaction, row);
    if (item !== undefined && "source" in row)
      putRow(transaction, sourcesTable, { item: item.id, source: row.source });
    if (item !== undefined) left -= locationAndComponentCharacters(market, item);
  }
  if (reader.remaining > 0) {
    putRow(transaction, stagedPartsTable, { ...part, rows: part.rows.slice(-reader.remaining) });
    return parts.length;
  }
  removeRows(transaction, stagedPartsTable, part.position);
  // If only one stored chunk remains, the import is complete: the last chunk has no rows, and only marks the import as
  // accepted.
  if (parts.length === 1) dropImport(transaction);
  return parts.length;
}

/** Applies one row, and returns the added or changed item. */
function applyRow(transaction: Transaction, row: ImportRow): Item | undefined {
  const { market } = transaction;
  if (row.kind === "add-location") return void addLocation(transaction, row);
  if (row.kind === "add-item") {
    assert(
      checkNewItem(market, row.item) === undefined,
      () => `an accepted import cannot add ${row.item.name}`,
    );
    return itemWithId(market, addItem(transaction, row.item).id);
  }
  // Apply the row's edit without its stock reductions, because `commitImport` has already applied those.
  const item = itemWithId(market, row.item.id);
  const edit = withMovedUnits(item, editWithoutStockReductions(row), row.moved);
  if (Object.keys(edit).length > 0) applyEdit(transaction, item, edit);
  return item;
}

/**
 * Discards an import whose upload has stalled. Otherwise an import whose front-end has died would block item edits for
 * ever.
 */
export function dropIdleImport(transaction: Transaction): void {
  const { market } = transaction;
  const { parts, isAccepted } = tableIndexOf(market, stagedPartsTable);
  const last = parts.at(-1);
  if (last !== undefined && !isAccepted && market.ticks - last.tick >= importRules.of(market).importIdleTicks)
    dropImport(transaction);
}
