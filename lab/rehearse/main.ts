/**
 * `bazaar rehearse`: runs a sale with simulated buyers on a temporary copy of a market, and then accounts for every
 * unit and payment.
 */
import { randomBytes } from "node:crypto";
import { BazaarClient } from "../../src/client/client.ts";
import { ClientFailure } from "../../src/client/failure.ts";
import type { SaleState } from "../../src/client/sale-types.ts";
import type { Order } from "../../src/client/types.ts";
import { seededRandom } from "../../src/lib/random.ts";
import { highestPurchaseLimit } from "../../src/market/items/highest-purchase-limit.ts";
import { openFilesMax } from "../../src/processes/supervisor/children/open-files.ts";
import type { Market } from "../harness/market.ts";
import { formatCount } from "../shopper/report-text.ts";
import { auditRehearsal } from "./audit.ts";
import { createBuyerApi, rehearsalFailure, requestDeadlineMs } from "./buyer-api.ts";
import { startMarketCopy } from "./market-copy.ts";
import { addShopKey, fetchItemsWithComponents } from "./operator.ts";
import { type RehearsalOptions, wantedUnitsMax } from "./options.ts";
import { computeFileBudget, type FileBudget, watchSaturation } from "./own-limits.ts";
import { playSale } from "./play.ts";
import { buildRehearsalReport, type RehearsalReport } from "./report.ts";
import { drawRole } from "./roles.ts";
import { measureWaitingRoomLogCost } from "./room-cost.ts";
import { createSale, prepareGoods } from "./set-up-sale.ts";
import { createShop } from "./shop.ts";

/** Lists the orders after the given one, oldest first. */
async function fetchOrdersAfter(client: BazaarClient, number: number): Promise<Order[]> {
  const orders: Order[] = [];
  for await (const order of client.eachOrder()) {
    if (order.number <= number) break;
    orders.push(order);
  }
  return orders.reverse();
}

async function fetchSale(client: BazaarClient, name: string): Promise<SaleState> {
  const result = await client.sale(name);
  if (result.kind === "missing")
    throw rehearsalFailure("the sale has disappeared from the rehearsal's temporary market");
  return result.sale;
}

/** Runs the rehearsal on `market`, a running copy of the user's market. Aborting `ended` closes all connections. */
async function rehearseOnCopy(
  market: Market,
  token: string,
  budget: FileBudget,
  options: RehearsalOptions,
  say: (line: string) => void,
  ended: AbortSignal,
): Promise<RehearsalReport> {
  const connect = (secret: string): BazaarClient => {
    ended.throwIfAborted();
    const opened = new BazaarClient({ url: market.url, token: secret, deadlineMs: requestDeadlineMs });
    ended.addEventListener("abort", () => opened.close());
    return opened;
  };
  const client = connect(token);
  const api = createBuyerApi(await market.frontendUrls(), budget.connections, ended);
  const goods = await prepareGoods(client, options);
  const key = await addShopKey(client);
  const lastOrder = (await client.orders({ limit: 1 })).orders[0]?.number ?? -1;
  const random = seededRandom(options.seed);
  const roles = Array.from({ length: options.buyers }, (_, number) =>
    drawRole(number, options.shares, random),
  );
  const { commitIndex = 0 } = await market.process(await market.leader());
  const before = await fetchItemsWithComponents(client, goods.names);
  const shop = createShop(connect(key), api.sleep, client.position);
  const created = await createSale(client, goods, options);
  const units = (await fetchSale(client, created.name)).available;
  say(
    `${formatCount(options.buyers, "buyer")} for ${formatCount(units, "unit")}; the sale opens at ${created.opensAt}`,
  );
  const readOrders = (): Promise<Order[]> => fetchOrdersAfter(client, lastOrder);
  const limit = created.unitsPerBuyer ?? highestPurchaseLimit(before) ?? 1;
  const saturatedSeconds = watchSaturation(ended);
  const played = await playSale({
    wantsMax: options.wantsMax ?? Math.min(limit, wantedUnitsMax),
    market,
    client,
    api,
    key,
    shop,
    options,
    roles,
    sale: created,
    items: goods.names,
    units,
    readOrders,
    say,
  });
  const ownLimits = { saturatedSeconds: saturatedSeconds(), copyFilesMax: budget.copyFilesMax ?? null };
  say("comparing orders, feed and replicas");
  const after = await fetchItemsWithComponents(client, goods.names);
  const orders = await readOrders();
  await shop.readFeed();
  return buildRehearsalReport({
    options,
    items: goods.names,
    units,
    sale: await fetchSale(client, created.name),
    seedHash: created.seedHash,
    played,
    orders,
    audit: auditRehearsal({ before, after, orders, changes: shop.changes, payments: shop.payments }),
    requests: api.counts,
    connections: api.connections,
    ownLimits,
    cost: await measureWaitingRoomLogCost(market, commitIndex),
    marketProblems: [await market.findReplicaDifferences(), ...(await market.findUnexpectedExits())].filter(
      (text) => text !== "",
    ),
  });
}

/**
 * Copies the market, rehearses a sale on the copy, and always deletes the copy afterwards. `say` receives progress
 * lines. Rejects with a `CommandFailure` if the options do not fit the market. Aborting `signal` makes it reject at
 * once.
 */
export async function rehearse(
  options: RehearsalOptions,
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<RehearsalReport> {
  const token = randomBytes(24).toString("base64url");
  const { source } = options;
  say("data" in source ? `copying the market in ${source.data}` : `starting the market ${source.market}`);
  const budget = computeFileBudget(options, openFilesMax());
  const market = await startMarketCopy(options, token, budget.copyFilesMax, signal);
  const ended = new AbortController();
  try {
    return await rehearseOnCopy(market, token, budget, options, say, AbortSignal.any([signal, ended.signal]));
  } catch (error) {
    throw error instanceof ClientFailure ? rehearsalFailure(error.message) : error;
  } finally {
    ended.abort();
    await market.close();
  }
}
