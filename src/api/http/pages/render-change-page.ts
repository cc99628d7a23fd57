/** Renders a page of the change feed as the JSON body of a reply. */

import { isCarried } from "../../../app/carried-changes.ts";
import { type JournalChange, readChangeRow, schema } from "../../../app/schema.ts";
import { ByteReader } from "../../../lib/bytes.ts";
import type { Position } from "../../../lib/units.ts";
import { describedMovement, findActor, type RecordedActor } from "../../../market/changes/actor.ts";
import type { ChangeRow } from "../../../market/changes/change.ts";
import { personalRowOf } from "../../../market/changes/erased-rows.ts";
import type { Renderer } from "../../../market/changes/renderer.ts";
import type { StockMovement } from "../../../market/items/item-stock.ts";

/** A page of the change feed as a replica returned it, with the rows still encoded. */
export interface ChangePage {
  readonly rows: Uint8Array;
  /** The feed continues after this position. */
  readonly next: Position;
  /** If the page is filtered by a bundle, the names of its components. */
  readonly stockDependsOn?: readonly string[] | undefined;
}

export interface RenderedChange {
  readonly id: string;
  /** The kind of change, as the change feed shows it. */
  readonly kind: string;
  /** The number in the id. For a change of an order, it is the order's number. */
  readonly number: number;
  readonly row: ChangeRow<JournalChange>;
  readonly actor: RecordedActor | undefined;
  readonly change: JournalChange;
  readonly json: string;
}

/** Throws `DecodeError` if the rows cannot be decoded. */
export function renderChangePage(renderer: Renderer, { rows, next, stockDependsOn }: ChangePage): string {
  const texts = Array.from(renderChanges(renderer, rows), ({ json }) => json);
  // This field comes first, because `nextLink` expects a page to end with its rows and `next`.
  const components =
    stockDependsOn === undefined ? "" : `"stockDependsOn":${JSON.stringify(stockDependsOn)},`;
  return `{${components}"data":[${texts.join(",")}],"next":"${next}"}`;
}

/**
 * Yields the changes in these rows as JSON, rendering each one lazily. Throws `DecodeError` if a row cannot be decoded.
 * `isShownAsRecorded` selects changes that the feed omits or replaces.
 */
export function* renderChanges(
  renderer: Renderer,
  rows: Uint8Array,
  isShownAsRecorded?: (change: JournalChange) => boolean,
): Generator<RenderedChange, void> {
  const reader = new ByteReader(rows);
  for (let left = reader.varint(); left > 0; left--) {
    const row = readChangeRow(reader);
    const actor = findActor(row);
    for (const change of row.changes) {
      if (change.kind === "acted") continue;
      const inFeed = isShownAsRecorded?.(change) ? undefined : schema.kindOfChange(change).shownAs?.(change);
      const shown = (inFeed ?? [change]) as readonly JournalChange[];
      for (const [part, each] of shown.entries()) yield renderChange(renderer, row, actor, each, part);
    }
  }
  reader.end();
}

export interface Attribution {
  readonly by?: { readonly key: string; readonly keyId?: number; readonly buyer?: string };
  readonly note?: string;
}

/**
 * Returns who made this change (API key and buyer), and the note recorded with it. Returns undefined if neither is
 * known.
 */
export function attributionOf(
  actor: RecordedActor | undefined,
  change: JournalChange,
): Attribution | undefined {
  const { key, isBuyer, note } = actor ?? {};
  if ((key ?? note?.reference) === undefined) return undefined;
  const { followsStockRelease, keepsActor } = schema.kindOfChange(change);
  if (followsStockRelease && !keepsActor) return undefined;
  const buyer = isBuyer ? personalRowOf(schema, change)?.customer : undefined;
  const by = key && {
    key: key.name,
    ...(key.id !== 0 && { keyId: key.id }),
    ...(buyer !== undefined && { buyer }),
  };
  return { ...(by && { by }), ...(note?.reference !== undefined && { note: note.reference }) };
}

export function stockMovementForApi({
  id,
  quantity,
  held,
  committed,
  location,
  aside,
  displaced,
}: StockMovement) {
  return {
    id,
    quantity,
    held: held || undefined,
    committed,
    ...((location ?? displaced) !== undefined && { location, aside, displaced }),
  };
}

/** The actor describes the money that the command has added, and not what it has taken back. */
function movementOf(change: JournalChange, row: ChangeRow<JournalChange>, actor: RecordedActor | undefined) {
  if (change.kind === "money-moved" && change.correction && !row.changes.includes(change))
    return change.method && { method: change.method };
  const isAbout = change.kind !== "book-changed" && !schema.kindOfChange(change).followsStockRelease;
  return isAbout ? describedMovement(actor) : undefined;
}

/** `part` counts the feed's changes that stand for one recorded change. */
function renderChange(
  renderer: Renderer,
  row: ChangeRow<JournalChange>,
  actor: RecordedActor | undefined,
  change: JournalChange,
  part: number,
): RenderedChange {
  const { position, at } = row;
  const confirmedHold =
    change.kind === "order-placed"
      ? row.changes.map((other) => schema.kindOfChange(other).confirmedHold?.(other)).find(Boolean)
      : undefined;
  const { number, details } = schema
    .kindOfChange(change)
    .show(change, renderer, { position, at, confirmedHold });
  const stock = schema.stockMovements(change).map(stockMovementForApi);
  const attribution = attributionOf(actor, change);
  // A restore re-applies some changes, such as refunds, that the change feed has already shown. Show these copies with
  // the kind "change-carried", so that shops do not pay out a refund twice.
  const origin = isCarried(change) ? actor?.carriedFrom : undefined;
  const kind = origin === undefined ? change.kind : "change-carried";
  const fields =
    origin === undefined
      ? details
      : { original: { position: origin, kind: change.kind, number, ...details } };
  const id = `${position}-${kind}-${number}${part === 0 ? "" : `-${part}`}`;
  const movement = movementOf(change, row, actor);
  const json = JSON.stringify({
    id,
    position,
    at: renderer.isoTime(at),
    kind,
    stock,
    ...fields,
    ...attribution,
    movement,
  });
  return { id, kind, number, row, actor, change, json };
}
