/**
 * Collects the changes of one log entry while it is applied. Only the functions in this file update the state hash,
 * so that every change is part of it.
 */

import { assert, present } from "../base/assert.ts";
import type { Hash128 } from "../base/hash128.ts";
import type { OrderNumber, Position, SessionId } from "../base/units.ts";
import { orderNumber } from "../base/units.ts";
import type { Actor } from "./actor.ts";
import type { AnyChange, ChangeKind, JournalRow } from "./change.ts";
import type { MarketDefinition } from "./definition.ts";
import type { StockMovement } from "./item-stock.ts";
import { KeyAnswers } from "./key-answers.ts";
import type { KeyPrefix } from "./keyed-rows.ts";
import { ChangeSet } from "./keyed-rows.ts";
import type { Item, Market, Session } from "./market.ts";
import { counters, itemRow, memoryTable, sessionRow } from "./market.ts";
import { unitsReturned, withLaterChanges } from "./order-changes.ts";
import { findOrder, hasOrder } from "./order-numbers.ts";
import type { Answer } from "./reply.ts";
import type { CancellationRow, ItemRow, Mutable, OrderRow, OrderState, ReturnRow } from "./rows.ts";
import { cancellationHash, itemsTable, orderHash, sessionsTable } from "./rows.ts";
import { addAnswer, allAnswers, removeAnswer } from "./session-answers.ts";
import type { RowChanges } from "./state.ts";
import type { StoredRows } from "./stored-rows.ts";
import type { Table } from "./table.ts";

export interface Entry {
  readonly market: Market;
  readonly at: number;
  readonly stored: StoredRows;
  /** The market's position before the entry. Everything with a higher position was created by this entry. */
  readonly positionBefore: Position;
  /** Set only by the entry that founds the market. */
  definition: MarketDefinition | undefined;
  /** Of the current command. One that continues the work of another may set it. */
  actor: Actor | undefined;
  readonly items: Item[];
  readonly unhashed: Item[];
  readonly orders: OrderRow[];
  /** Ascending by position. */
  readonly cancellations: Map<OrderNumber, CancellationRow>;
  /** Returns of units by this entry. */
  readonly returns: Map<OrderNumber, ReturnRow[]>;
  /** Ascending by position. */
  readonly journal: (JournalRow & { readonly entries: AnyChange[] })[];
  /** How many rows of the journal the state hash includes. */
  journalHashed: number;
  /** Earlier orders and rows of the journal from which this entry erased a customer. */
  readonly erasedOrders: Map<OrderNumber, OrderRow>;
  readonly erasedChanges: Map<Position, JournalRow>;
  /** Changes of the described tables, except that of items. */
  readonly tables: ChangeSet;
  /** See ledger.ts. */
  readonly movements: StockMovement[];
  readonly answers: Answer[];
  /** The answers to idempotency keys that this entry created. The store does not have them yet. */
  keyAnswers: KeyAnswers | undefined;
  readonly forgotten: { readonly session: SessionId; readonly sequence: number }[];
  /** Answers that this entry both created and forgot. They are in none of the lists. */
  readonly shortLived: Set<Answer>;
  readonly sessions: Session[];
}

export function beginEntry(market: Market, at: number, stored: StoredRows): Entry {
  const { keepsJournal, clockStepMsMax } = market.rules;
  if (keepsJournal && (at > market.time || market.time - at >= clockStepMsMax)) market.time = at;
  return {
    market,
    at,
    stored,
    positionBefore: market.position,
    definition: undefined,
    actor: undefined,
    items: [],
    unhashed: [],
    orders: [],
    cancellations: new Map(),
    returns: new Map(),
    journal: [],
    journalHashed: 0,
    erasedOrders: new Map(),
    erasedChanges: new Map(),
    tables: new ChangeSet(),
    movements: [],
    answers: [],
    keyAnswers: undefined,
    forgotten: [],
    shortLived: new Set(),
    sessions: [],
  };
}

/** Record that the current command changed `item`. */
export function recordItemChange(entry: Entry, item: Item): void {
  item.changed = entry.market.position;
  item.hash ??= itemsTable.hash(present(item.row, "the row of an unchanged item"));
  item.row = undefined;
  if (!item.hashStale) {
    item.hashStale = true;
    entry.unhashed.push(item);
  }
  if (!item.inEntry) {
    item.inEntry = true;
    entry.items.push(item);
  }
}

/** The order must have the market's next number. */
export function recordOrder(entry: Entry, order: OrderRow): void {
  entry.market.nextOrder = orderNumber(order.number + 1);
  entry.orders.push(order);
  entry.market.stateHash.add(orderHash(order));
}

/** The order's current state, including changes by this entry. `undefined` if there is no such order. */
export function orderState(entry: Entry, number: OrderNumber): OrderState | undefined {
  const { market, orders, cancellations, stored } = entry;
  if (!hasOrder(market, number)) return undefined;
  const own = findOrder(orders, number);
  const before: OrderState =
    own === undefined
      ? present(stored.order(number), `order ${number}, which is older than the entry`)
      : { order: own, cancellation: undefined };
  const later = { cancellation: cancellations.get(number), returns: entry.returns.get(number) ?? [] };
  const erased = entry.erasedOrders.get(number);
  return withLaterChanges(erased === undefined ? before : { ...before, order: erased }, later);
}

/** A row of the journal from before the entry, without what the entry erased. */
export function journalRow({ stored, erasedChanges }: Entry, position: Position): JournalRow | undefined {
  return erasedChanges.get(position) ?? stored.journalRow(position);
}

export function eraseFromOrder({ market, erasedOrders }: Entry, before: OrderRow, after: OrderRow): void {
  market.stateHash.subtract(orderHash(before));
  market.stateHash.add(orderHash(after));
  erasedOrders.set(before.number, after);
}

export function eraseFromJournal(
  { market, erasedChanges }: Entry,
  before: JournalRow,
  after: JournalRow,
): void {
  market.stateHash.subtract(market.schema.journalHash(before));
  market.stateHash.add(market.schema.journalHash(after));
  erasedChanges.set(before.position, after);
}

export function recordReturn(entry: Entry, row: ReturnRow): void {
  const { order, lines, restocked } = row;
  const returns = entry.returns.get(order);
  if (returns === undefined) entry.returns.set(order, [row]);
  else returns.push(row);
  recordChange(entry, unitsReturned, { order, lines, restocked });
}

export function recordCancellation(entry: Entry, order: OrderNumber): void {
  const { market, at, cancellations } = entry;
  const row = { order, position: market.position, at };
  cancellations.set(order, row);
  market.stateHash.add(cancellationHash(row));
}

/** Record in the journal what the current command did. */
export function recordChange<T extends AnyChange>(
  entry: Entry,
  { name }: ChangeKind<T>,
  fields: Omit<T, "kind">,
): void {
  const { market, at, journal } = entry;
  if (!market.rules.keepsJournal) return;
  const change = { kind: name, ...fields };
  const last = journal.at(-1);
  if (last?.position !== market.position) journal.push({ position: market.position, at, entries: [change] });
  else if (last.entries !== journal.at(-2)?.entries) last.entries.push(change);
  // Rows that say only who has acted share their entries (apply.ts).
  else journal[journal.length - 1] = { ...last, entries: [...last.entries, change] };
}

/** Add a row to a feature's table, or replace the one with its key. */
export function putRow<Row>({ market, tables }: Entry, table: Table<Row>, row: NoInfer<Row>): void {
  memoryTable(market, table).put(row, market.stateHash);
  tables.put(table, row);
}

export function removeRows({ market, tables }: Entry, table: Table, ...key: KeyPrefix): void {
  memoryTable(market, table).remove(key, market.stateHash);
  tables.remove(table, key);
}

export function recordSessionChange(entry: Entry, session: Session): void {
  if (session.inEntry) return;
  session.inEntry = true;
  entry.sessions.push(session);
}

export function rememberInSession(entry: Entry, session: Session, sequence: number, answer: Answer): void {
  const hash = entry.market.schema.answerHash(answer);
  addAnswer(session.answers, { sequence, answer, hash });
  entry.answers.push(answer);
  entry.market.stateHash.add(hash);
}

/** Remove the answer for `sequence`, if there is one, from the session and from the state hash. */
export function forgetInSession(entry: Entry, session: Session, sequence: number): void {
  const held = removeAnswer(session.answers, sequence);
  if (held === undefined) return;
  entry.market.stateHash.subtract(held.hash);
  if (held.answer.position > entry.positionBefore) entry.shortLived.add(held.answer);
  else entry.forgotten.push({ session: session.id, sequence });
}

/** Store the answer to a request with an idempotency key. */
export function rememberKey(entry: Entry, answer: Answer): void {
  const { id } = answer;
  assert(id.kind === "key", "the answer to a client's key has one");
  entry.answers.push(answer);
  entry.market.stateHash.add(entry.market.schema.answerHash(answer));
  entry.keyAnswers ??= new KeyAnswers();
  entry.keyAnswers.add(answer);
}

/** The newest answer for the idempotency key: from this entry if it has one, otherwise from the store. */
export function findKeyAnswer(entry: Entry, key: Hash128): Answer | undefined {
  return entry.keyAnswers?.get(key) ?? entry.stored.answer(key);
}

/** Remove the session and all of its answers. */
export function closeSession(entry: Entry, session: Session): void {
  for (const { sequence } of allAnswers(session.answers)) forgetInSession(entry, session, sequence);
  entry.market.sessions.delete(session.id);
  entry.tables.remove(sessionsTable, [session.id]);
}

/**
 * Include the changed items and the journal in the state hash. An item that changed several times is hashed once. To be
 * called between commands, because a command may add several entries to its row of the journal.
 */
function updateStateHash(entry: Entry): void {
  const { stateHash, schema } = entry.market;
  for (; entry.journalHashed < entry.journal.length; entry.journalHashed++)
    stateHash.add(schema.journalHash(entry.journal[entry.journalHashed] as JournalRow));
  for (const item of entry.unhashed) {
    stateHash.subtract(present(item.hash, "the hash of a changed item"));
    item.hash = itemsTable.hash(itemRow(item));
    stateHash.add(item.hash);
    item.hashStale = false;
  }
  entry.unhashed.length = 0;
}

/** Publish the state hash at the market's current position. */
export function publishHash(entry: Entry): void {
  updateStateHash(entry);
  const { market } = entry;
  const published = { position: market.position, hash: market.stateHash.value() };
  market.hashes = [...market.hashes.slice(1 - market.rules.hashesKept), published];
}

/** Finish the entry. Returns its net effect, and the items that it changed. */
export function endEntry(entry: Entry): { readonly rows: RowChanges; readonly items: readonly ItemRow[] } {
  updateStateHash(entry);
  const { market, shortLived, answers } = entry;
  for (const session of entry.sessions) {
    session.inEntry = false;
    if (market.sessions.has(session.id)) entry.tables.put(sessionsTable, sessionRow(session));
  }
  const items = entry.items.map(finishItem);
  const tables = entry.tables.list();
  if (items.length > 0) tables.push({ table: itemsTable.name, removed: [], rows: items });
  const rows: Mutable<RowChanges> = {
    tables,
    orders: entry.orders,
    cancellations: [...entry.cancellations.values()],
    journal: entry.journal,
    answers: shortLived.size === 0 ? answers : answers.filter((answer) => !shortLived.has(answer)),
    forgotten: entry.forgotten,
    counters: counters(market),
  };
  if (entry.definition !== undefined) rows.definition = entry.definition;
  return { rows, items };
}

function finishItem(item: Item): ItemRow {
  assert(
    item.inEntry && !item.hashStale && item.requested === 0,
    () => `item ${item.id} has unfinished changes`,
  );
  item.inEntry = false;
  return itemRow(item);
}
