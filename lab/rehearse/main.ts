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
import { greatestLimit } from "../../src/market/items/greatest-limit.ts";
import { openFilesMax } from "../../src/processes/supervisor/children/open-files.ts";
import type { Market } from "../harness/market.ts";
import { formatCount } from "../shopper/report-text.ts";
import { audit } from "./audit.ts";
import { BuyerApi, deadlineMs, rehearsalFailure } from "./buyer-api.ts";
import { startCopy } from "./market-copy.ts";
import { addShopKey, stockOf } from "./operator.ts";
import { type RehearsalOptions, wantedUnitsMax } from "./options.ts";
import { type FileBudget, fileBudget, watchSaturation } from "./own-limits.ts";
import { Play } from "./play.ts";
import { type RehearsalReport, reportOf } from "./report.ts";
import { drawRole } from "./roles.ts";
import { roomCost } from "./room-cost.ts";
import { createSale, prepareGoods } from "./set-up-sale.ts";
import { Shop } from "./shop.ts";

/** Lists the orders after the given one, oldest first. */
async function ordersAfter(client: BazaarClient, number: number): Promise<Order[]> {
  const orders: Order[] = [];
  for await (const order of client.eachOrder()) {
    if (order.number <= number) break;
    orders.push(order);
  }
  return orders.reverse();
}

async function saleNamed(client: BazaarClient, name: string): Promise<SaleState> {
  const result = await client.sale(name);
  if (result.kind === "missing") throw rehearsalFailure("its sale is gone");
  return result.sale;
}

/** Runs the rehearsal on `market`, a running copy of the user's market. Aborting `ended` closes all connections. */
async function rehearseOn(
  market: Market,
  token: string,
  budget: FileBudget,
  options: RehearsalOptions,
  say: (line: string) => void,
  ended: AbortSignal,
): Promise<RehearsalReport> {
  const connect = (secret: string): BazaarClient => {
    ended.throwIfAborted();
    const opened = new BazaarClient({ url: market.url, token: secret, deadlineMs });
    ended.addEventListener("abort", () => opened.close());
    return opened;
  };
  const client = connect(token);
  const api = new BuyerApi(await market.frontendUrls(), budget.connections, ended);
  const goods = await prepareGoods(client, options);
  const key = await addShopKey(client);
  const lastOrder = (await client.orders({ limit: 1 })).orders[0]?.number ?? -1;
  const random = seededRandom(options.seed);
  const roles = Array.from({ length: options.buyers }, (_, number) =>
    drawRole(number, options.shares, random),
  );
  const { commitIndex = 0 } = await market.process(await market.leader());
  const before = await stockOf(client, goods.names);
  const shop = new Shop(connect(key), api.sleep, client.position);
  const created = await createSale(client, goods, options);
  const units = (await saleNamed(client, created.name)).available;
  say(
    `${formatCount(options.buyers, "buyer")} for ${formatCount(units, "unit")}; the sale opens at ${created.opensAt}`,
  );
  const readOrders = (): Promise<Order[]> => ordersAfter(client, lastOrder);
  const limit = created.unitsPerBuyer ?? greatestLimit(before) ?? 1;
  const play = new Play({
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
  const saturatedSeconds = watchSaturation(ended);
  const played = await play.run();
  const ownLimits = { saturatedSeconds: saturatedSeconds(), copyFilesMax: budget.copyFilesMax ?? null };
  say("comparing orders, feed and replicas");
  const after = await stockOf(client, goods.names);
  const orders = await readOrders();
  await shop.readFeed();
  return reportOf({
    options,
    items: goods.names,
    units,
    sale: await saleNamed(client, created.name),
    seedHash: created.seedHash,
    played,
    orders,
    audit: audit({ before, after, orders, changes: shop.changes, payments: shop.payments }),
    requests: api.counts,
    connections: api.connections,
    ownLimits,
    cost: await roomCost(market, commitIndex),
    marketProblems: [await market.differences(), ...(await market.unexpectedEnds())].filter(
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
  const budget = fileBudget(options, openFilesMax());
  const market = await startCopy(options, token, budget.copyFilesMax, signal);
  const ended = new AbortController();
  try {
    return await rehearseOn(market, token, budget, options, say, AbortSignal.any([signal, ended.signal]));
  } catch (error) {
    throw error instanceof ClientFailure ? rehearsalFailure(error.message) : error;
  } finally {
    ended.abort();
    await market.close();
  }
}
