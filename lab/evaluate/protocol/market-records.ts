/** Reads the order logs and the stock of an experiment's market, after its clients have finished. */
import { createCodecs } from "../../../published/wires/all.ts";
import { present } from "../../../src/lib/assert.ts";
import type { MarketDefinition } from "../../../src/market/definition/definition.ts";
import { readCourseClusterFile } from "../../../src/processes/supervisor/data-directory/data-directory.ts";
import type { DialectName } from "../../../src/protocol/dialects.ts";
import type { Market, ProcessRow } from "../../harness/market.ts";
import { readServerFile, readStoredLines } from "../../harness/stored-orders.ts";
import { defaultShopOptions } from "../../shopper/options.ts";
import { prepareShopRun } from "../../shopper/setup.ts";
import { ampleStock } from "../experiment-market.ts";
import { sumField } from "../report.ts";
import type { MarketRecords } from "./reconcile.ts";
import { clientOptions, itemNameOf, itemNames } from "./systems.ts";

const initial: MarketRecords["initial"] = new Map(itemNames.map((name) => [name, ampleStock]));

const stockOf = (
  items: readonly { readonly name: string; readonly quantity: number }[],
): Map<string, number> => new Map(items.map(({ name, quantity }) => [itemNameOf(name), quantity]));

/** Reads each server's file, because the front-end shows only one server's data, or its own cache. */
export async function readPublishedRecords(market: Market, protocol: DialectName): Promise<MarketRecords> {
  const definition = present(readCourseClusterFile(market.data), "cluster.json").market as MarketDefinition;
  const logs = (await market.processes("order")).map(({ name, id, port }) => {
    const { orderFile } = createCodecs(protocol, definition, { id, port });
    const { rows, unreadable } = orderFile.read(readServerFile(market, name, orderFile.name));
    return { name, orders: rows, unreadable };
  });
  const catalogs = (await market.processes("catalog")).map(({ name, id, port }) => {
    const { catalogFile } = createCodecs(protocol, definition, { id, port });
    const text = readServerFile(market, name, catalogFile.name);
    // Pygmy's catalogs may have no file before their first change.
    return { name, stock: text === "" ? initial : stockOf(catalogFile.read(text).rows) };
  });
  if (protocol !== "pygmy") return { initial, logs, catalogs };
  // Each of Pygmy's order servers logs only the orders that it took.
  const joined = {
    name: logs.map(({ name }) => name).join(" + "),
    orders: logs.flatMap(({ orders }) => orders),
    unreadable: sumField(logs, "unreadable"),
  };
  return { initial, logs: [joined], catalogs };
}

/** Reads each replica's database, and looks the stock up as a client does. */
export async function readBazaarRecords(market: Market, protocol: DialectName): Promise<MarketRecords> {
  const read = async ({ name }: ProcessRow) => ({
    name,
    orders: await readStoredLines(market, name),
    unreadable: 0,
  });
  const logs = await Promise.all((await market.processes("order")).map(read));
  const { items } = await prepareShopRun({ ...defaultShopOptions, ...clientOptions(market, protocol) });
  return { initial, logs, catalogs: [{ name: "look-ups", stock: stockOf(items) }] };
}
