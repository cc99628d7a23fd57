/**
 * Erases a customer's personal data on request. The customer's name and references are removed from their orders, and
 * from their rows in tables marked `isPersonal`. The rows themselves and all amounts stay. The state hash changes, in
 * the same way on all replicas.
 *
 * The market keeps neither orders nor the journal (its history of changes) in memory, so the command itself lists which
 * of them to erase. The erasure is then recorded in the journal, so that every replica's database can find the affected
 * rows, even rows copied from another replica.
 */

import type { ValueOf } from "../../lib/codec.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import { actorRecorded } from "../../market/changes/actor.ts";
import type { JournalRow, PersonalRow } from "../../market/changes/change.ts";
import {
  customerErased,
  eraseFromJournalRow,
  erasureFields,
  hasPersonalTexts,
  personalRowOf,
  withoutCustomer,
} from "../../market/changes/erased-rows.ts";
import { hasUnpaidRefund } from "../../market/money/legacy/inferred-balance.ts";
import { referenceDigest } from "../../market/money/order-payment.ts";
import { rowsOf } from "../../market/state/market.ts";
import type { Transaction } from "../../market/state/transaction.ts";
import {
  eraseFromJournal,
  eraseFromOrder,
  loadJournalRow,
  loadOrderState,
  putRow,
  recordChange,
  recordEvent,
} from "../../market/state/transaction.ts";
import type { Table } from "../../market/tables/table.ts";
import { recordedFactsSince } from "../../market/versions.ts";
import { customerId, customerRules, resetLimitCounts } from "./limit-counts.ts";
import {
  findRefusedHolds,
  findUnfinishedOrders,
  openMoneyOf,
  type ordersUnfinished,
} from "./unfinished-orders.ts";

/**
 * The command says how to erase, and not the rules, so that it does the same when a restore repeats it in a market with
 * other rules.
 */
interface ErasureRequest {
  readonly customer: string;
  readonly orders: readonly OrderNumber[];
  readonly changes: readonly Position[];
  /** A note is erased if its command concerned the customer, whomever the note names. */
  readonly sharedNotes?: true;
  /** The rows that were created at these positions are erased instead, unless they name a customer. */
  readonly ownerless?: readonly Position[];
  /** Nothing is erased if an order is unfinished, or a payment was refused. An order of a purchase that is not listed leaves its refunds in doubt. */
  readonly ifFinished?: { readonly linkedOrders: readonly OrderNumber[] };
}

export function forgetCustomer(
  transaction: Transaction,
  {
    customer,
    orders: listedOrders,
    changes: listedChanges,
    sharedNotes,
    ownerless,
    ifFinished,
  }: ErasureRequest,
): ValueOf<typeof ordersUnfinished> | undefined {
  const { market, positionBefore } = transaction;
  const { schema } = market;
  const id = customerId(market, customer);
  const listed = ownerless && new Set(ownerless);
  const isTheirs = (row: PersonalRow | undefined): row is PersonalRow =>
    // Match the customer's rows, except those that the current log entry has created: they did not exist when the
    // erasure was requested.
    row !== undefined &&
    (row.customer === undefined
      ? listed?.has(row.position) === true
      : !listed && customerId(market, row.customer) === id) &&
    (row.rank ?? row.position) <= positionBefore;
  const loadEarlierRow = (position: Position): JournalRow | undefined =>
    position > positionBefore ? undefined : loadJournalRow(transaction, position);
  if (ifFinished !== undefined) {
    const loaded = new Set([...listedOrders, ...ifFinished.linkedOrders]);
    const read = (number: OrderNumber) =>
      loaded.has(number) ? loadOrderState(transaction, number) : undefined;
    const states = listedOrders
      .flatMap((number) => read(number) ?? [])
      .filter(({ order }) => isTheirs(order));
    const unfinished = findUnfinishedOrders(states, read, (purchase) =>
      market.rules.version >= recordedFactsSince
        ? openMoneyOf(purchase)
        : { unpaidRefund: hasUnpaidRefund(purchase), unpaid: false },
    );
    const holds = findRefusedHolds(
      schema,
      listedChanges
        .flatMap((position) => loadEarlierRow(position)?.entries ?? [])
        .filter((change) => isTheirs(personalRowOf(schema, change))),
    );
    if (unfinished.length + holds.length > 0)
      return { reason: "orders-unfinished", orders: unfinished, holds };
  }
  const orders: OrderNumber[] = [];
  const placedAt = new Set<Position>();
  for (const number of listedOrders) {
    const state = loadOrderState(transaction, number);
    if (state === undefined || !isTheirs(state.order)) continue;
    const { order } = state;
    // Every erasure is recorded, because an erased order can receive new texts. Only the first finds a reference.
    if (customerRules.of(market).keepsPaymentDigests) {
      const digest = order.reference !== undefined && { digest: referenceDigest(order.reference) };
      recordEvent(transaction, state, { kind: "payment-erased", order: number, ...digest });
    }
    eraseFromOrder(transaction, order, withoutCustomer(order));
    orders.push(number);
    placedAt.add(order.position);
  }
  const rows = new Set<Position>();
  for (const personal of schema.featureTables.filter(
    ({ isPersonal }) => isPersonal,
  ) as Table<PersonalRow>[]) {
    const table = rowsOf(market, personal);
    for (const row of ownerless?.map((at) => table.get(at)).filter(isTheirs) ??
      table.all(isTheirs, customer)) {
      putRow(transaction, personal, withoutCustomer(row));
      rows.add(row.position);
    }
  }
  // A note names at most one customer, but an exchange may have two, and a release of holds many. What merely followed
  // from the freed stock, such as an offer, is not what the note was about.
  const concernsThem = ({ position, entries }: JournalRow): boolean =>
    placedAt.has(position) ||
    entries.some(
      (each) => isTheirs(personalRowOf(schema, each)) && !schema.kindOfChange(each).followsStockRelease,
    );
  const changes: Position[] = [];
  for (const position of listedChanges) {
    const row = loadEarlierRow(position);
    if (row === undefined) continue;
    const theirs = row.entries.map((change) => personalRowOf(schema, change)).filter(isTheirs);
    const acted = row.entries.find(({ kind }) => kind === actorRecorded.name);
    const note = acted && personalRowOf(schema, acted);
    if (sharedNotes && note && hasPersonalTexts(note) && concernsThem(row)) theirs.push(note);
    if (theirs.length === 0) continue;
    const found = new Set(theirs.map((each) => each.position));
    for (const each of found) rows.add(each);
    eraseFromJournal(transaction, row, eraseFromJournalRow(schema, row, found));
    changes.push(position);
  }
  if (!listed) resetLimitCounts(transaction, id);
  if (orders.length + rows.size > 0)
    recordChange(transaction, customerErased, erasureFields({ orders, rows, changes }));
  return undefined;
}
