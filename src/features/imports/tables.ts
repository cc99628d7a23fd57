/**
 * The tables for the import in progress. An import is uploaded in parts, which every replica stores ("stages") until
 * the whole import is accepted or dropped. The parts of an accepted import are applied one at a time, so that no
 * command blocks the replicas for long.
 */

import type { CodecValue } from "../../lib/codec.ts";
import { constant, extendedRecord, integer, optional, record, varint } from "../../lib/codec.ts";
import { formatHash } from "../../lib/hash128.ts";
import type { Ticks } from "../../lib/units.ts";
import { actor } from "../../market/changes/actor.ts";
import { type Market, rowsOf } from "../../market/state/market.ts";
import { type TableIndex, table } from "../../market/tables/table.ts";
import { commandPosition, hash } from "../../market/values/field-codecs.ts";
import { accessSince, journalSince } from "../../market/versions.ts";
import { changesLinks, type LinkEdit, linkEditForNewItem } from "../items/link-edit.ts";
import { decodeImportRows, importRows } from "./import-rows.ts";
import { ImportReservations } from "./reserved.ts";

const basePartRow = record("a part of an import", {
  /** The log position of the command that uploaded this part of the import. */
  position: commandPosition,
  import: hash,
  tick: varint<Ticks>(),
  /**
   * The import's encoded rows in this part. When the import is accepted, one more part without rows is added as a
   * marker.
   */
  rows: importRows,
});
const partRow = extendedRecord(basePartRow, 1, { isDryRun: optional(1, constant(true)) });
export type StagedPart = CodecValue<typeof partRow>;

interface PartLinks {
  readonly edits: readonly LinkEdit[];
  /** The items that this part makes into bundles, by giving them components. */
  readonly users: ReadonlySet<LinkEdit["item"]>;
}

function linksOfRows(rows: Uint8Array): PartLinks {
  const edits: LinkEdit[] = [];
  for (const row of decodeImportRows(rows)) {
    if (row.kind === "add-item" && changesLinks(row.item)) edits.push(linkEditForNewItem(row.item));
    if (row.kind === "edit-item" && changesLinks(row)) edits.push({ ...row, item: row.item.id });
  }
  return { edits, users: new Set(edits.flatMap(({ item, uses = [] }) => (uses.length > 0 ? [item] : []))) };
}

class ImportIndex implements TableIndex<StagedPart> {
  /** The parts that are not applied yet, in order. */
  readonly parts: StagedPart[] = [];
  /** Each part's edits of product membership and bundle components, in the same order as `parts`. */
  readonly links: PartLinks[] = [];
  /** The total size of the rows of `parts`. */
  bytes = 0;
  /**
   * The names, product and bundle memberships, and units that the uploaded rows reserve until the import is accepted.
   */
  reserved = new ImportReservations();

  constructor(parts: readonly StagedPart[]) {
    for (const part of parts) this.replace(undefined, part);
    if (this.isAccepted) return;
    for (const { rows } of parts) for (const row of decodeImportRows(rows)) this.reserved.add(row);
  }

  get isAccepted(): boolean {
    return this.parts.at(-1)?.rows.length === 0;
  }

  replace(before: StagedPart | undefined, after: StagedPart | undefined): void {
    const index = before === undefined ? this.parts.length : this.parts.indexOf(before);
    this.parts.splice(index, 1, ...(after === undefined ? [] : [after]));
    this.links.splice(index, 1, ...(after === undefined ? [] : [linksOfRows(after.rows)]));
    this.bytes += (after?.rows.length ?? 0) - (before?.rows.length ?? 0);
  }
}

/** Converts an import part's size into a storage cost: this many bytes count as one short table row. */
const bytesPerRow = 100;

export const stagedPartsTable = table({
  name: "staged_parts",
  since: journalSince,
  code: 7,
  row: partRow,
  key: ["position"],
  index: (parts) => new ImportIndex(parts),
  weight: ({ rows }) => 1 + rows.length / bytesPerRow,
  problem(rows, counters) {
    const parts = rows.toSorted((a, b) => a.position - b.position);
    if (parts.some(({ position, tick }) => position > counters.position || tick > counters.ticks))
      return "a part of an import is newer than the state";
    if (new Set(parts.map((part) => formatHash(part.import))).size > 1)
      return "the staged parts belong to different imports";
    return parts.slice(0, -1).some((part) => part.rows.length === 0)
      ? "an import part has no rows"
      : undefined;
  },
});

/**
 * Stores who started the accepted import, so that its changes can be attributed to that caller. The row is kept until
 * all parts are applied.
 */
export const importerTable = table({
  name: "importer",
  since: accessSince,
  code: 15,
  row: record("who imports", { id: integer(1, 1, "the row's id"), by: actor }),
  key: ["id"],
});

export const isImporting = (market: Market): boolean => rowsOf(market, stagedPartsTable).size > 0;
