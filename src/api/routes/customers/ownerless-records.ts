/**
 * Finds the personal texts of a purchase that names no customer. A guest's purchase has such texts, and so has one that
 * received an address, a tracking text or a note after its customer was erased. The market keeps nothing from which the
 * erased name could be recognized, so the caller names an order or a hold instead.
 */
import { type JournalChange, schema } from "../../../app/schema.ts";
import { findRefusedHolds } from "../../../features/customers/unfinished-orders.ts";
import { holdFromJournalChange } from "../../../features/holds/replies.ts";
import { type HoldRow, holdRow } from "../../../features/holds/tables.ts";
import type { Hash128 } from "../../../lib/hash128.ts";
import type { OrderNumber, Position } from "../../../lib/units.ts";
import type { ChangeRow } from "../../../market/changes/change.ts";
import { hasPersonalTexts, personalRowOf } from "../../../market/changes/erased-rows.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { type ChangeSelection, type TableReads, TableRefused } from "../../http/exports/table-reads.ts";
import { listLimits } from "../../http/request/limits.ts";
import { malformed, orderNotFound } from "../../http/request/problem.ts";
import type { RouteContext } from "../../http/route-context.ts";
import { refusalToProblem } from "../../http/writes/change-result.ts";
import type { CustomerRecords } from "./customer-records.ts";

export type NamedPurchase = { readonly order: OrderNumber } | { readonly hold: Hash128 };
type Row = ChangeRow<JournalChange>;

const holdsIn = (rows: readonly Row[]): HoldRow[] =>
  rows.flatMap(({ changes }) => changes.flatMap((change) => holdFromJournalChange(change) ?? []));

/** The positions of the row's own records that have personal texts, but no customer. */
const ownerlessIn = ({ changes }: Row): Position[] =>
  changes.flatMap((change) => {
    const row = personalRowOf(schema, change);
    const isOwn = !schema.kindOfChange(change).followsStockRelease;
    return isOwn && row && row.customer === undefined && hasPersonalTexts(row) ? row.position : [];
  });

async function readAll(reads: TableReads, selection: ChangeSelection): Promise<Row[]> {
  const rows: Row[] = [];
  for (let after: number | undefined = 0; after !== undefined;) {
    const page = await reads.readSelectedChanges(selection, after, requestLimits.erasedRows);
    rows.push(...page.rows);
    after = page.next;
  }
  return rows;
}

/** Throws `TableRefused` unless the named order or hold exists, and has no customer. */
async function findNamed(
  context: RouteContext,
  reads: TableReads,
  named: NamedPurchase,
): Promise<{ readonly order: OrderNumber | undefined; readonly hold?: HoldRow }> {
  const requireOwnerless = ({ customer }: { readonly customer?: string }, what: string): void => {
    if (customer === undefined) return;
    const advice = "erase that customer instead, which also covers their other orders and holds";
    throw new TableRefused(malformed(`this ${what} belongs to ${JSON.stringify(customer)}; ${advice}`));
  };
  if ("order" in named) {
    const state = await reads.order(named.order);
    if (state === undefined) throw new TableRefused(orderNotFound(named.order));
    requireOwnerless(state.order, "order");
    return named;
  }
  const [remembered] = await reads.readFeatureRows({ kind: "hold", ...named }, holdRow);
  const hold = remembered ?? holdsIn(await readAll(reads, { key: named.hold })).at(-1);
  if (hold === undefined) throw new TableRefused(refusalToProblem(context, { reason: "hold-not-found" }));
  requireOwnerless(hold, "hold");
  return { order: hold.end?.order, hold };
}

/** Exchanges copy texts, so this follows them in both directions, but not into an order that has a customer. */
async function* linkedOrders(reads: TableReads, first: OrderNumber | undefined): AsyncGenerator<OrderState> {
  const linked = new Set([first]);
  for (const number of linked) {
    const state = number === undefined ? undefined : await reads.order(number);
    if (state === undefined || state.order.customer !== undefined) continue;
    linked.add(state.order.details?.exchange?.of);
    for (const { exchangedFor } of state.returns ?? []) linked.add(exchangedFor);
    yield state;
  }
}

/**
 * Returns the records of at most `rowsMax` changes. The indexes find all records but those of a hold before its end.
 * For these the feed is scanned, and `after` says how far earlier requests have come.
 */
export async function findOwnerlessRecords(
  context: RouteContext,
  reads: TableReads,
  named: NamedPurchase,
  after: number,
  rowsMax: number,
): Promise<CustomerRecords> {
  const start = await findNamed(context, reads, named);
  const orders: OrderState[] = [];
  const [changes, ownerless] = [new Set<Position>(), new Set<Position>()];
  const found: JournalChange[] = [];
  const isFull = (): boolean => Math.max(orders.length, changes.size) >= rowsMax;
  /** Returns whether it has added any. */
  const addRecords = (rows: readonly Row[]): boolean => {
    const added = rows
      .filter((row) => ownerlessIn(row).length > 0)
      .slice(0, isFull() ? 0 : rowsMax - changes.size);
    for (const row of added) changes.add(row.position);
    found.push(...added.flatMap((row) => row.changes));
    for (const position of added.flatMap(ownerlessIn)) ownerless.add(position);
    return added.length > 0;
  };

  const holds = new Map(start.hold && [[start.hold.position, start.hold]]);
  for await (const state of linkedOrders(reads, start.order)) {
    const { number, position } = state.order;
    const rows = await readAll(reads, { order: number });
    for (const hold of holdsIn(rows)) if (hold.end?.order === number) holds.set(hold.position, hold);
    if (!addRecords(rows)) continue;
    orders.push(state);
    ownerless.add(position);
  }

  const subjects = [...holds.keys()];
  let scanEnd = 0;
  for (const { hold: key, end } of holds.values()) {
    const rows = await readAll(reads, { key });
    addRecords(rows);
    const ended = rows.find((row) => row.changes.some(({ kind }) => kind === "hold-ended"));
    scanEnd = Math.max(scanEnd, (ended ?? end ?? reads).position);
  }
  let scanned = Math.max(after, Math.min(reads.position, ...subjects) - 1);
  const untilMs = context.now() + listLimits.continueMs;
  while (scanned < scanEnd && !isFull() && context.now() < untilMs) {
    const page = await reads.readSelectedChanges({ subjects }, scanned, requestLimits.erasedRows);
    addRecords(page.rows);
    if (!isFull()) scanned = page.next ?? reads.position;
  }
  // After a find the caller must search again, because a change may copy a text before the command erases it.
  const next = changes.size > 0 || scanned < scanEnd ? scanned : undefined;
  return { orders, changes, refusedHolds: findRefusedHolds(schema, found), ownerless: [...ownerless], next };
}
