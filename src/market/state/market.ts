/**
 * The market's state in memory: items, the tables of the features, sessions with their unacknowledged replies, and
 * counters. Orders and the replies stored under idempotency keys are not here: `apply` returns them as rows, and the
 * store keeps them. So memory does not grow with history.
 *
 * Only `apply` changes the state, in place. All other code reads it through the functions here, which return immutable
 * rows. Many orders of one log entry may change the same item, but its row is needed only once, at the end of the
 * entry. So an item's row is built on demand and cached until the next change.
 */

import { assert, present } from "../../lib/assert.ts";
import { type Hash128, HashSum } from "../../lib/hash128.ts";
import type { ItemId, OrderNumber, Position, SessionId, Ticks } from "../../lib/units.ts";
import { itemId, orderNumber, position, ticks } from "../../lib/units.ts";
import type { MarketDefinition } from "../definition/definition.ts";
import type { ItemReference } from "../items/item-reference.ts";
import { type LocationStock, withComponentStock } from "../items/item-stock.ts";
import type { ItemTable, NamedItem } from "../items/item-table.ts";
import {
  addToItemTable,
  clearItemTable,
  emptyItemTable,
  lookUpByCleanName,
  lookUpItem,
} from "../items/item-table.ts";
import type { Rules } from "../rules.ts";
import { MemoryTable, type ReadableRows } from "../tables/memory-table.ts";
import type { ItemRow, Mutable, SessionRow } from "../tables/rows.ts";
import { rowsByTableName, rowsIn, type Table } from "../tables/table.ts";
import type { Counters, PublishedHash } from "../values/counters.ts";
import type { StoredReply } from "./reply.ts";
import type { SessionReplies } from "./session-replies.ts";
import { addSessionReply, allSessionReplies, emptySessionReplies } from "./session-replies.ts";
import type { MarketState } from "./state.ts";
import { hashOfRows, heldUnitsProblem } from "./state-checks.ts";
import type { StateSchema } from "./state-schema.ts";

/** Finds the item that a command refers to. From rules version 2 on, superfluous white space in a name is ignored. */
export function resolveItem(market: Market, reference: ItemReference): Item | undefined {
  return market.rules.cleansReferencedNames
    ? lookUpByCleanName(market, reference)
    : lookUpItem(market, reference);
}

/**
 * The mutable state of an item. Only code that decides commands sees it; other code gets an immutable row. Only
 * ledger.ts changes its units.
 *
 * It is a class because declared fields begin as `undefined`, so V8 lets them take any number. With an object literal,
 * the first number that is not a small integer would change the layout of all items. The next pass over them would then
 * block the replica for half a second per 100,000 items.
 */
export class Item implements NamedItem {
  readonly id: ItemId;
  name: string;
  title: string | undefined;
  topic: string | undefined;
  sku: string | undefined;
  terms: NamedItem["terms"];
  links: NamedItem["links"];
  priceMinor: number;
  readonly quantity: number;
  readonly held: number;
  readonly volume: number;
  readonly sellVolume: number | undefined;
  readonly supplied: number;
  readonly writtenOff: number | undefined;
  readonly committed: number | undefined;
  readonly places: readonly LocationStock[] | undefined;
  changed: Position;
  /** The item's immutable row, cached if it has been built since the last change. */
  row: ItemRow | undefined;
  /**
   * The hash that this item contributes to the market's state hash. It is left undefined until it is needed, and is
   * then computed from `row`. That saves work, because most items never change. The array is overwritten in place, so
   * it must not be shared.
   */
  hash: Mutable<Hash128> | undefined;
  /** Whether the item has changed since `hash` was computed. */
  hashStale: boolean;
  /** Whether the current transaction already lists this item as changed. */
  inTransaction: boolean;
  /** Scratch space: the total quantity of this item in the current order. It is 0 between orders. */
  requested: number;

  constructor(row: ItemRow) {
    this.id = row.id;
    this.name = row.name;
    this.title = row.title;
    this.topic = row.topic;
    this.sku = row.sku;
    this.terms = row.terms;
    this.links = row.links;
    this.places = row.places;
    this.priceMinor = row.priceMinor;
    this.quantity = row.quantity;
    this.held = row.held ?? 0;
    this.volume = row.volume;
    this.sellVolume = row.sellVolume;
    this.supplied = row.supplied;
    this.writtenOff = row.writtenOff;
    this.committed = row.committed;
    this.changed = row.changed;
    this.row = row;
    this.hashStale = false;
    this.inTransaction = false;
    this.requested = 0;
  }
}

export interface Session {
  readonly id: SessionId;
  below: number;
  open: readonly number[];
  tick: Ticks;
  readonly answers: SessionReplies;
  /** Whether the current transaction already lists this session as changed. */
  inTransaction: boolean;
}

export interface Market extends ItemTable<Item> {
  readonly schema: StateSchema;
  /** The market's definition. It is undefined until the first command in the log has created the market. */
  definition: MarketDefinition | undefined;
  /**
   * The limits and other settings that the market's current rules version defines. Only commands in the log change
   * them.
   */
  rules: Rules;
  /**
   * Rules version 1 hashed idempotency keys differently. Until this tick, replies that were stored under those older
   * hashes may still exist (see `Counters`).
   */
  earlierKeysUntil: Ticks;
  /** The market's wall-clock time, in Unix milliseconds. Items' sale dates are compared with it (see `Counters`). */
  time: number;
  position: Position;
  ticks: Ticks;
  nextOrder: OrderNumber;
  /**
   * The open sessions. The map is in ascending order of id, because an id is the position at which the session was
   * opened.
   */
  readonly sessions: Map<SessionId, Session>;
  /** The features' tables. Read them with `rowsOf`. */
  readonly tables: Map<Table, MemoryTable<unknown, unknown>>;
  /** The sum of the hashes of all rows. It does not yet include the latest changes of items with `hashStale`. */
  readonly stateHash: HashSum;
  /** The part of `stateHash` for the rows that only the store keeps, such as orders. */
  historyHash: HashSum;
  /**
   * The latest hashes of the market's state, by which replicas are compared. Replace this array instead of modifying
   * it, because the results of earlier log entries still refer to it.
   */
  hashes: readonly PublishedHash[];
  /** Data that only this replica has, and that is not part of the replicated state. Access it with `localDataOf`. */
  readonly hints: Map<object, unknown>;
}

/** Creates the state that a market has before its first command. */
export function createMarket(schema: StateSchema): Market {
  return {
    schema,
    definition: undefined,
    rules: schema.rulesOf(1),
    earlierKeysUntil: ticks(0),
    time: 0,
    position: position(0),
    ticks: ticks(0),
    nextOrder: orderNumber(0),
    ...emptyItemTable<Item>(),
    sessions: new Map(),
    tables: new Map(schema.featureTables.map((table) => [table, new MemoryTable(table, [])])),
    stateHash: new HashSum(),
    historyHash: new HashSum(),
    hashes: [],
    hints: new Map(),
  };
}

/**
 * Returns data that only this replica has, such as the front-ends' reports of waiting buyers. Queries write the data,
 * and the leader reads it to decide which commands to propose. Commands must not read it, because it is not replicated.
 *
 * `create` builds the initial value. The function itself is also the key under which the data is stored.
 */
export function localDataOf<T>({ hints }: Market, create: () => T): T {
  if (!hints.has(create)) hints.set(create, create());
  return hints.get(create) as T;
}

export function memoryTable<Row, Index>(
  { tables }: Market,
  table: Table<Row, Index>,
): MemoryTable<Row, Index> {
  return present(tables.get(table), "a table of a listed feature") as MemoryTable<Row, Index>;
}

export const rowsOf = <Row>(market: Market, table: Table<Row>): ReadableRows<Row> =>
  memoryTable(market, table).rows;
export const tableIndexOf = <Row, Index>(market: Market, table: Table<Row, Index>): Index =>
  memoryTable(market, table).index;

/** Returns the item with this id, which must exist because a stored row refers to it. */
export function itemWithId({ items }: Market, id: ItemId): Item {
  const item = items[id - 1];
  assert(item !== undefined, () => `item ${id} does not exist`);
  return item;
}

/**
 * The fields that show how many of a new market's initial items have been added so far. Both `Market` and `MarketState`
 * have them.
 */
interface BootstrapProgress {
  readonly definition: MarketDefinition | undefined;
  readonly items: readonly unknown[];
}

/** Whether the market has all of its initial items. Until then it accepts only the commands that add those items. */
export function isBootstrapped({ definition, items }: BootstrapProgress): boolean {
  return definition !== undefined && items.length >= (definition.itemCount ?? 0);
}

/**
 * Adds an item with the next id. The caller must ensure that the name is unused and that the market has room for
 * another item. The caller must also either set the returned item's `hash`, or have included `row` in the market's
 * state hash already.
 */
export function insertItem(market: Market, row: ItemRow): Item {
  const item = new Item(row);
  addToItemTable(market, item);
  return item;
}

/** The item's current row. Returns the same object until the item changes. */
export function itemRow(item: Item): ItemRow {
  if (item.row !== undefined) return item.row;
  const row: Mutable<ItemRow> = {
    id: item.id,
    name: item.name,
    priceMinor: item.priceMinor,
    quantity: item.quantity,
    volume: item.volume,
    supplied: item.supplied,
    changed: item.changed,
  };
  if (item.title !== undefined) row.title = item.title;
  if (item.topic !== undefined) row.topic = item.topic;
  if (item.sku !== undefined) row.sku = item.sku;
  if (item.terms !== undefined) row.terms = item.terms;
  if (item.held > 0) row.held = item.held;
  if (item.links !== undefined) row.links = item.links;
  if (item.places !== undefined) row.places = item.places;
  if (item.writtenOff !== undefined) row.writtenOff = item.writtenOff;
  if (item.committed !== undefined) row.committed = item.committed;
  if (item.sellVolume !== undefined) row.sellVolume = item.sellVolume;
  item.row = row;
  return row;
}

/** Returns the item's current row as the API shows it, with a bundle's stock computed from its components. */
export const itemRowForApi = ({ items, rules }: Market, item: Item): ItemRow =>
  withComponentStock(items, itemRow(item), rules.showsSharedLimits);

export function sessionRow(session: Session): SessionRow {
  return { session: session.id, below: session.below, open: session.open, tick: session.tick };
}

/**
 * Returns the market's counters and state hash. While a log entry is being applied, the hash may be outdated, except at
 * the moments when it is recorded for comparison with other replicas.
 */
export function counters(market: Market): Counters {
  return {
    position: market.position,
    ticks: market.ticks,
    nextOrder: market.nextOrder,
    nextItem: itemId(market.items.length + 1),
    rules: market.rules.version,
    earlierKeysUntil: market.earlierKeysUntil,
    time: market.time,
    hash: market.stateHash.value(),
    hashes: market.hashes,
  };
}

/** Returns `hashOfRows` of the market's state, without hashing any row. Call it between log entries. */
export function loadedHashOf({ stateHash, historyHash }: Market): Hash128 {
  const sum = new HashSum(stateHash.value());
  sum.subtract(historyHash.value());
  return sum.value();
}

/**
 * Returns the market's whole in-memory state as rows, which `replaceMarketState` can load. The market must be bootstrapped.
 */
export function marketState(market: Market): MarketState {
  const sessions = [...market.sessions.values()];
  return {
    definition: present(market.definition, "a bootstrapped market's definition"),
    items: allItems(market),
    sessions: sessions.map(sessionRow),
    sessionAnswers: sessions.flatMap((session) =>
      allSessionReplies(session.answers).map((held) => held.answer),
    ),
    ...rowsByTableName(market.schema.featureTables, (table) => rowsOf(market, table).all()),
    counters: counters(market),
  };
}

/**
 * Replaces the state of `market` in place, so that existing references to it see the new state. It then behaves exactly
 * like the market that `state` came from. Rows may be in any order.
 */
export function replaceMarketState(market: Market, state: MarketState): Market {
  const { schema } = market;
  const problem = heldUnitsProblem(schema, state);
  assert(problem === undefined, () => `${problem}`);
  clearItemTable(market, state.items.length);
  market.sessions.clear();
  market.stateHash.subtract(market.stateHash.value());
  market.definition = state.definition;
  market.rules = schema.rulesOf(state.counters.rules);
  market.earlierKeysUntil = state.counters.earlierKeysUntil;
  market.time = state.counters.time;
  market.position = state.counters.position;
  market.ticks = state.counters.ticks;
  market.nextOrder = state.counters.nextOrder;
  market.hashes = state.counters.hashes;
  market.stateHash.add(state.counters.hash);
  market.historyHash = new HashSum(state.counters.hash);
  market.historyHash.subtract(hashOfRows(schema, state));
  const ascend = state.items.every(({ id }, i) => id === i + 1);
  for (const row of ascend ? state.items : state.items.toSorted((a, b) => a.id - b.id))
    insertItem(market, row);
  assert(market.items.length + 1 === state.counters.nextItem, "a restored market has all of its items");
  for (const row of [...state.sessions].sort((a, b) => a.session - b.session)) {
    const { session: id, below, open, tick } = row;
    market.sessions.set(id, { id, below, open, tick, answers: emptySessionReplies(), inTransaction: false });
  }
  for (const answer of state.sessionAnswers) restoreSessionReply(market, answer);
  for (const table of schema.featureTables)
    market.tables.set(table, new MemoryTable(table, rowsIn(state, table)));
  return market;
}

function restoreSessionReply(market: Market, answer: StoredReply): void {
  const { id } = answer;
  assert(id.kind === "session", "a session's answer has a session's id");
  const session = present(market.sessions.get(id.session), `session ${id.session} of an answer`);
  addSessionReply(session.answers, { sequence: id.sequence, answer, hash: market.schema.answerHash(answer) });
}

/** Every item, retired ones included, ascending by id. */
export function allItems({ items }: Market): ItemRow[] {
  return items.map(itemRow);
}
