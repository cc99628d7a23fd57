/**
 * A view of a market on which one command can be decided without any effect. Making it copies no rows, so it costs the
 * same in every market: an item is copied when it is first read, and writes to the features' tables are dropped.
 *
 * So it suits only a command that adds or renames no item, and whose reply depends on no row that it has just written.
 */
import { HashSum } from "../../lib/hash128.ts";
import type { MemoryTable } from "../tables/memory-table.ts";
import { Item, itemRow, type Market } from "./market.ts";

const dropWrite = (): void => {};

const withoutWrites = ({ rows, index }: MemoryTable<unknown, unknown>) =>
  ({ rows, index, put: dropWrite, remove: dropWrite }) as unknown as MemoryTable<unknown, unknown>;

export function scratchMarket(market: Market): Market {
  const copies = new Map<Item, Item>();
  const own = (value: unknown): unknown => {
    if (!(value instanceof Item)) return Array.isArray(value) ? value.map(own) : value;
    if (!copies.has(value)) copies.set(value, new Item(itemRow(value)));
    return copies.get(value);
  };
  /** The view has only the look-ups of an index, so any other use fails instead of changing the market. */
  const lookUps = <Index extends Pick<Map<string, unknown>, "get" | "has">>(index: Index): Index =>
    ({ get: (key: string) => own(index.get(key)), has: (key: string) => index.has(key) }) as Index;
  return {
    ...market,
    items: new Proxy(market.items, { get: (items, key) => own(Reflect.get(items, key)), set: () => false }),
    itemsByName: lookUps(market.itemsByName),
    itemsBySku: lookUps(market.itemsBySku),
    variants: lookUps(market.variants),
    tables: new Map(Array.from(market.tables, ([table, rows]) => [table, withoutWrites(rows)])),
    stateHash: new HashSum(),
    historyHash: new HashSum(),
  };
}
