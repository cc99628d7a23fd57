/**
 * A transaction collects the changes of one log entry while the entry is applied. The functions in this file also add
 * each change to the state hash. No other code updates the hash, so that no change is missed.
 */

import { assert, present } from "../../lib/assert.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { type OrderNumber, orderNumber, type Position, type SessionId } from "../../lib/units.ts";
import type { Actor } from "../changes/actor.ts";
import type { AnyChange, ChangeKind, JournalRow } from "../changes/change.ts";
import { withErasedEvents } from "../changes/erased-rows.ts";
import { unitsReturned, withLaterChanges } from "../changes/order-changes.ts";
import type { MarketDefinition } from "../definition/definition.ts";
import type { StockMovement } from "../items/item-stock.ts";
import { ChangeSet, type KeyPrefix } from "../tables/keyed-rows.ts";
import type { OrderEvent, RecordedEvent } from "../tables/order-events.ts";
import type { CancellationRow, ItemRow, Mutable, OrderRow, OrderState, ReturnRow } from "../tables/rows.ts";
import { cancellationHash, itemsTable, orderHash, sessionsTable } from "../tables/rows.ts";
import type { Table } from "../tables/table.ts";
import type { Item, Market, Session } from "./market.ts";
import { counters, itemRow, loadedHashOf, memoryTable, sessionRow } from "./market.ts";
import { findOrder, hasOrder } from "./order-numbers.ts";
import { RepliesByKey } from "./replies-by-key.ts";
import type { StoredReply } from "./reply.ts";
import { addSessionReply, allSessionReplies, removeSessionReply } from "./session-replies.ts";
import type { RowChanges } from "./state.ts";
import type { StoredRows } from "./stored-rows.ts";

export interface Transaction {
  readonly market: Market;
  readonly at: number;
  readonly stored: StoredRows;
  /** The market's position before the transaction. Everything with a higher position was created by this transaction. */
  readonly positionBefore: Position;
  /** Set only by the transaction that bootstraps the market. */
  definition: MarketDefinition | undefined;
  /**
   * The sender of the current command. Some commands complete an earlier one, for example by applying an import. They
   * may set this field to the earlier command's sender.
   */
  actor: Actor | undefined;
  readonly items: Item[];
  readonly unhashed: Item[];
  readonly orders: OrderRow[];
  /** The cancellations that this transaction has recorded, in order of position. */
  readonly cancellations: Map<OrderNumber, CancellationRow>;
  /** The returns of goods that this transaction has recorded, by order number. */
  readonly returns: Map<OrderNumber, ReturnRow[]>;
  readonly events: Map<OrderNumber, readonly OrderEvent[]>;
  /** The journal rows added by this transaction, in order of position. The change feed is read from the journal. */
  readonly journal: (JournalRow & { readonly entries: AnyChange[] })[];
  /** How many of the rows in `journal` have been added to the state hash. */
  journalHashed: number;
  /** Earlier orders and rows of the journal from which this transaction erased a customer. */
  readonly erasedOrders: Map<OrderNumber, OrderRow>;
  readonly erasedChanges: Map<Position, JournalRow>;
  /** The changed rows of all tables except the item table, whose changes are tracked separately. */
  readonly tables: ChangeSet;
  /** The changes of stock levels that this transaction has made. ledger.ts records them. */
  readonly stockMovements: StockMovement[];
  readonly answers: StoredReply[];
  /** The replies that this transaction has stored under idempotency keys. The store does not have them yet. */
  keyAnswers: RepliesByKey | undefined;
  readonly forgotten: { readonly session: SessionId; readonly sequence: number }[];
  /** The stored replies that this transaction both created and deleted. They are left out of its row changes. */
  readonly shortLived: Set<StoredReply>;
  readonly sessions: Session[];
}

export function beginTransaction(market: Market, at: number, stored: StoredRows): Transaction {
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
    events: new Map(),
    journal: [],
    journalHashed: 0,
    erasedOrders: new Map(),
    erasedChanges: new Map(),
    tables: new ChangeSet(),
    stockMovements: [],
    answers: [],
    keyAnswers: undefined,
    forgotten: [],
    shortLived: new Set(),
    sessions: [],
  };
}

/** Record that the current command changed `item`. */
export function recordItemChange(transaction: Transaction, item: Item): void {
  item.changed = transaction.market.position;
  item.hash ??= [...itemsTable.hash(present(item.row, "the row of an unchanged item"))];
  item.row = undefined;
  if (!item.hashStale) {
    item.hashStale = true;
    transaction.unhashed.push(item);
  }
  if (!item.inTransaction) {
    item.inTransaction = true;
    transaction.items.push(item);
  }
}

/** Adds the hash of a row that only the store keeps. */
function addHistory({ stateHash, historyHash }: Market, hash: Hash128): void {
  stateHash.add(hash);
  historyHash.add(hash);
}

function subtractHistory({ stateHash, historyHash }: Market, hash: Hash128): void {
  stateHash.subtract(hash);
  historyHash.subtract(hash);
}

/** Adds a new order to the transaction and to the state hash. It must have the market's next order number. */
export function recordOrder(transaction: Transaction, order: OrderRow): void {
  transaction.market.nextOrder = orderNumber(order.number + 1);
  transaction.orders.push(order);
  addHistory(transaction.market, orderHash(order));
}

/** The order's current state, including changes by this transaction. `undefined` if there is no such order. */
export function loadOrderState(transaction: Transaction, number: OrderNumber): OrderState | undefined {
  const { market, orders, cancellations, stored } = transaction;
  if (!hasOrder(market, number)) return undefined;
  const own = findOrder(orders, number);
  const before: OrderState =
    own === undefined
      ? present(stored.order(number), `order ${number}, which is older than the entry`)
      : { order: own, cancellation: undefined };
  const later = {
    cancellation: cancellations.get(number),
    returns: transaction.returns.get(number) ?? [],
    events: transaction.events.get(number) ?? [],
  };
  const erased = transaction.erasedOrders.get(number);
  const state = withLaterChanges(erased === undefined ? before : { ...before, order: erased }, later);
  return withErasedEvents(state, transaction.erasedChanges);
}

/** Returns a journal row from before the transaction, with any erasures by this transaction applied. */
export function loadJournalRow(
  { stored, erasedChanges }: Transaction,
  position: Position,
): JournalRow | undefined {
  return erasedChanges.get(position) ?? stored.journalRow(position);
}

export function eraseFromOrder(
  { market, erasedOrders }: Transaction,
  before: OrderRow,
  after: OrderRow,
): void {
  subtractHistory(market, orderHash(before));
  addHistory(market, orderHash(after));
  erasedOrders.set(before.number, after);
}

export function eraseFromJournal(
  { market, erasedChanges }: Transaction,
  before: JournalRow,
  after: JournalRow,
): void {
  subtractHistory(market, market.schema.journalHash(before));
  addHistory(market, market.schema.journalHash(after));
  erasedChanges.set(before.position, after);
}

export function recordReturn(transaction: Transaction, row: ReturnRow): void {
  const { position: _, at: __, ...returned } = row;
  const { order } = row;
  const returns = transaction.returns.get(order);
  if (returns === undefined) transaction.returns.set(order, [row]);
  else returns.push(row);
  recordChange(transaction, unitsReturned, returned);
}

/**
 * Records an event of an order, such as a refund, and returns the order's new state. A command may record only one
 * event for each order.
 */
export function recordEvent(
  transaction: Transaction,
  state: OrderState,
  recorded: RecordedEvent,
): OrderState {
  const { market, at, events } = transaction;
  const event = { ...recorded, position: market.position, at };
  events.set(event.order, [...(events.get(event.order) ?? []), event]);
  recordChange(transaction, market.schema.kindOfChange(recorded), recorded);
  return withLaterChanges(state, { events: [event] });
}

export function recordCancellation(transaction: Transaction, order: OrderNumber): void {
  const { market, at, cancellations } = transaction;
  const row = { order, position: market.position, at };
  cancellations.set(order, row);
  addHistory(market, cancellationHash(row));
}

/** Records a change for the change feed, by adding it to the current command's journal row. */
export function recordChange<T extends AnyChange>(
  transaction: Transaction,
  { name }: ChangeKind<T>,
  fields: Omit<T, "kind">,
): void {
  const { market, at, journal } = transaction;
  if (!market.rules.keepsJournal) return;
  const change = { kind: name, ...fields };
  const last = journal.at(-1);
  if (last?.position !== market.position) journal.push({ position: market.position, at, entries: [change] });
  else if (last.entries !== journal.at(-2)?.entries) last.entries.push(change);
  // Copy the row's list of changes, because rows that record only an actor share one list (apply.ts).
  else journal[journal.length - 1] = { ...last, entries: [...last.entries, change] };
}

/** Adds a row to a feature's table, or replaces the row that has the same key. */
export function putRow<Row>({ market, tables }: Transaction, table: Table<Row>, row: NoInfer<Row>): void {
  memoryTable(market, table).put(row, market.stateHash);
  tables.put(table, row);
}

export function removeRows({ market, tables }: Transaction, table: Table, ...key: KeyPrefix): void {
  memoryTable(market, table).remove(key, market.stateHash);
  tables.remove(table, key);
}

export function recordSessionChange(transaction: Transaction, session: Session): void {
  if (session.inTransaction) return;
  session.inTransaction = true;
  transaction.sessions.push(session);
}

export function storeSessionReply(
  transaction: Transaction,
  session: Session,
  sequence: number,
  answer: StoredReply,
): void {
  const hash = transaction.market.schema.answerHash(answer);
  addSessionReply(session.answers, { sequence, answer, hash });
  transaction.answers.push(answer);
  transaction.market.stateHash.add(hash);
}

/** Deletes the stored reply for a sequence number, if there is one, from the session and from the state hash. */
export function deleteSessionReply(transaction: Transaction, session: Session, sequence: number): void {
  const held = removeSessionReply(session.answers, sequence);
  if (held === undefined) return;
  transaction.market.stateHash.subtract(held.hash);
  if (held.answer.position > transaction.positionBefore) transaction.shortLived.add(held.answer);
  else transaction.forgotten.push({ session: session.id, sequence });
}

/** Stores the reply to a request that has an idempotency key. */
export function storeKeyedReply(transaction: Transaction, answer: StoredReply): void {
  const { id } = answer;
  assert(id.kind === "key", "a reply that is stored by idempotency key must have a key");
  transaction.answers.push(answer);
  addHistory(transaction.market, transaction.market.schema.answerHash(answer));
  transaction.keyAnswers ??= new RepliesByKey();
  transaction.keyAnswers.add(answer);
}

/** Returns the newest reply for an idempotency key: from this transaction if it has one, otherwise from the store. */
export function findKeyedReply(transaction: Transaction, key: Hash128): StoredReply | undefined {
  return transaction.keyAnswers?.get(key) ?? transaction.stored.answer(key);
}

/** Removes a session and all its stored replies. */
export function closeSession(transaction: Transaction, session: Session): void {
  for (const { sequence } of allSessionReplies(session.answers))
    deleteSessionReply(transaction, session, sequence);
  transaction.market.sessions.delete(session.id);
  transaction.tables.remove(sessionsTable, [session.id]);
}

/**
 * Adds the changed items and the new journal rows to the state hash. An item that changed several times is hashed once.
 * Call it only between commands, because a command may add several changes to its journal row.
 */
function updateStateHash(transaction: Transaction): void {
  const { market } = transaction;
  const { stateHash, schema } = market;
  for (; transaction.journalHashed < transaction.journal.length; transaction.journalHashed++)
    addHistory(market, schema.journalHash(transaction.journal[transaction.journalHashed] as JournalRow));
  for (const item of transaction.unhashed) {
    const kept = present(item.hash, "the hash of a changed item");
    const hash = itemsTable.hash(itemRow(item));
    stateHash.subtract(kept);
    stateHash.add(hash);
    // A new array for each change would live long enough to burden the garbage collector.
    for (let word = 0; word < hash.length; word++) kept[word] = hash[word] as number;
    item.hashStale = false;
  }
  transaction.unhashed.length = 0;
}

/** Records the state hash at the current position in `market.hashes`, where replicas can compare it. */
export function publishHash(transaction: Transaction): void {
  updateStateHash(transaction);
  const { market } = transaction;
  const published = { position: market.position, hash: market.stateHash.value() };
  market.hashes = [...market.hashes.slice(1 - market.rules.hashesKept), published];
}

/** Finishes the transaction. Returns the rows that it added, changed or removed, and separately the changed items. */
export function endTransaction(transaction: Transaction): {
  readonly rows: RowChanges;
  readonly items: readonly ItemRow[];
} {
  updateStateHash(transaction);
  const { market, shortLived, answers } = transaction;
  for (const session of transaction.sessions) {
    session.inTransaction = false;
    if (market.sessions.has(session.id)) transaction.tables.put(sessionsTable, sessionRow(session));
  }
  const items = transaction.items.map(finishItem);
  const tables = transaction.tables.list();
  if (items.length > 0) tables.push({ table: itemsTable.name, removed: [], rows: items });
  const rows: Mutable<RowChanges> = {
    tables,
    orders: transaction.orders,
    cancellations: [...transaction.cancellations.values()],
    journal: transaction.journal,
    answers: shortLived.size === 0 ? answers : answers.filter((answer) => !shortLived.has(answer)),
    forgotten: transaction.forgotten,
    counters: counters(market),
    loadedHash: loadedHashOf(market),
  };
  if (transaction.definition !== undefined) rows.definition = transaction.definition;
  return { rows, items };
}

function finishItem(item: Item): ItemRow {
  assert(
    item.inTransaction && !item.hashStale && item.requested === 0,
    () => `item ${item.id} has unfinished changes`,
  );
  item.inTransaction = false;
  return itemRow(item);
}
