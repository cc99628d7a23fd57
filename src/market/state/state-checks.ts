/** Checks that a loaded or copied state is consistent, and recomputes the hash of its rows. */

import { type Hash128, HashSum } from "../../lib/hash128.ts";
import { stockAt, stockByLocation } from "../items/item-stock.ts";
import type { Rules } from "../rules.ts";
import { KeyedRows } from "../tables/keyed-rows.ts";
import { type ItemRow, itemsTable } from "../tables/rows.ts";
import { countOrdersBelow, skippedOrdersTable } from "../tables/skipped-orders.ts";
import { rowsIn, type Table } from "../tables/table.ts";
import { UnitSums } from "../tables/unit-sums.ts";
import type { Counters } from "../values/counters.ts";
import { foldName } from "../values/names.ts";
import type { MarketState } from "./state.ts";
import type { StateSchema } from "./state-schema.ts";

/** Runs all consistency checks on a state that came from another process. Returns the first problem, if any. */
export function stateProblem(schema: StateSchema, state: MarketState): string | undefined {
  const { counters } = state;
  const rules = schema.rulesOf(counters.rules);
  const hasRepeatedKey = (table: Table): boolean =>
    table !== itemsTable && new KeyedRows(table, rowsIn(state, table)).size < rowsIn(state, table).length;
  const repeated = schema.tables.find(hasRepeatedKey);
  return (
    counterProblem(state, rules) ??
    itemProblem(state.items, counters) ??
    (repeated && `a row of ${repeated.name} occurs twice`) ??
    schema.tables.map((table) => table.problem?.(rowsIn(state, table), counters, rules)).find(Boolean) ??
    heldUnitsProblem(schema, state) ??
    storedRepliesProblem(state)
  );
}

/** Checks that each item's held units match its active holds, both in total and at each location. */
export function heldUnitsProblem(schema: StateSchema, state: MarketState): string | undefined {
  const reserved = reservedUnits(schema, state);
  for (const item of state.items) {
    const { id, held = 0 } = item;
    if (held !== reserved.total(id))
      return `item ${id} has ${held} held units, but ${reserved.total(id)} are reserved`;
    const wrong =
      item.places &&
      stockByLocation(item).find((place) => place.held !== reserved.atLocation(id, place.location));
    if (wrong)
      return `the held units of item ${id} at ${wrong.location} differ from what its holds reserve there`;
  }
  return reserved.ids.every((id) => id <= state.items.length)
    ? undefined
    : "units of an item that does not exist are reserved";
}

export function reservedUnits({ featureTables }: StateSchema, state: object): UnitSums {
  const units = new UnitSums();
  for (const table of featureTables)
    for (const row of table.reserves === undefined ? [] : rowsIn(state, table))
      units.add(table.reserves?.(row) ?? []);
  return units;
}

/**
 * Sums the hashes of all rows that are kept in memory. This is only part of the full state hash, which also covers rows
 * that exist only on disk, such as orders.
 */
export function hashOfRows(schema: StateSchema, state: Pick<MarketState, "sessionAnswers">): Hash128 {
  const sum = new HashSum();
  for (const table of schema.tables) for (const row of rowsIn(state, table)) sum.add(table.hash(row));
  for (const answer of state.sessionAnswers) sum.add(schema.answerHash(answer));
  return sum.value();
}

export const countOrdersInState = (state: MarketState): number =>
  countOrdersBelow(rowsIn(state, skippedOrdersTable), state.counters.nextOrder);

function counterProblem(state: MarketState, rules: Rules): string | undefined {
  const { position, ticks, hashes } = state.counters;
  if (ticks > position || countOrdersInState(state) > position)
    return "the state counts more ticks or orders than commands";
  if (hashes.length > rules.hashesKept)
    return `the state has ${hashes.length} published hashes, which exceeds the limit`;
  const ascend = hashes.every((each, i) => each.position > (hashes[i - 1]?.position ?? 0));
  return ascend && (hashes.at(-1)?.position ?? 0) <= position
    ? undefined
    : "the positions of the published hashes do not ascend up to the state's position";
}

/**
 * Checks a state's items: ids must run from 1 without gaps or duplicates, and case-folded names and SKUs must be
 * unique.
 */
function itemProblem(items: readonly ItemRow[], { nextItem, position }: Counters): string | undefined {
  const count = items.length;
  if (count + 1 !== nextItem) return `the state has ${count} items, but the next item's id is ${nextItem}`;
  const seen = new Uint8Array(count + 1);
  const names = new Set<string>();
  const skus = new Set<string>();
  for (const item of items) {
    const { id, name, sku, changed } = item;
    if (item.links?.uses?.some((use) => use.id > count)) return `item ${id} uses an item that does not exist`;
    if (item.places && stockAt(item).quantity < 0)
      return `the stocks at the locations of item ${id} add up to more than its total stock`;
    if (id > count || seen[id] === 1) return `item ${id} occurs twice or is out of range`;
    if (changed > position) return `the last change of item ${id} is newer than the state`;
    if (sku !== undefined && skus.has(sku)) return "two items have the same sku";
    seen[id] = 1;
    names.add(foldName(name));
    if (sku !== undefined) skus.add(sku);
  }
  return names.size === count ? undefined : "two items have the same name";
}

/**
 * Checks the replies that the market stores for front-end sessions: each must belong to an existing session, and no
 * request may have two.
 */
function storedRepliesProblem({ sessions, sessionAnswers, counters }: MarketState): string | undefined {
  const answered = new Map(sessions.map(({ session }) => [session, new Set<number>()] as const));
  for (const { id, position } of sessionAnswers) {
    if (id.kind !== "session")
      return "the state lists a reply with an idempotency key among the replies of sessions";
    const sequences = answered.get(id.session);
    if (sequences === undefined)
      return `a stored reply belongs to session ${id.session}, which does not exist`;
    if (sequences.has(id.sequence)) return `request ${id.session}/${id.sequence} has two stored replies`;
    if (position > counters.position) return "a stored reply is newer than the state";
    sequences.add(id.sequence);
  }
  return undefined;
}
