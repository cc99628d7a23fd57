/** Ages a standalone market through its API: the checkouts of the long sale, and then parcels, refunds, cash and erasures. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { call, dataOf } from "../../lab/harness/http.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { present } from "../../src/lib/assert.ts";
import { countOrders } from "../../test/proof/large-market.ts";
import { repeat, Shop, table, token } from "../delay-shop.ts";
import { describeLoad } from "../long-sale/sale.ts";
import { bazaarWithApiKeys } from "../servers.ts";
import { sell } from "./sell.ts";

/** What an aged market contains. The jobs compare their results with it. */
export interface History {
  /** A few more than the requested checkouts, because the load ends with confirmations in flight. */
  readonly orders: number;
  readonly parcels: number;
  readonly refunds: number;
  readonly cashPayments: number;
  readonly erasures: number;
}

/** One of this many holds is abandoned, and one of this many orders has each of the other events. */
const oneIn = { abandonedHold: 10, parcel: 10, refund: 50, cashPayment: 50, erasure: 5_000 } as const;
const parcelsPerImport = 10_000;
const refundMinor = 50;

async function addOrderEvents(shop: Shop, checkouts: number): Promise<History> {
  const parcels = checkouts / oneIn.parcel;
  for (let first = 0; first < parcels; first += parcelsPerImport) {
    const rows = Math.min(parcelsPerImport, parcels - first);
    const file = table("order,tracking", rows, (i) => `${(first + i) * oneIn.parcel + 1},DHL ${first + i}`);
    assert.equal((await shop.data("POST /to-ship/import", file)).shipped, rows);
  }
  const refunds = checkouts / oneIn.refund;
  await repeat(refunds, (i) => shop.text(`POST /orders/${i * oneIn.refund + 1}/refunds`, { refundMinor }));
  const cashPayments = checkouts / oneIn.cashPayment;
  await repeat(cashPayments, (i) =>
    shop.text(`POST /orders/${i * oneIn.cashPayment + 2}/payment`, { paid: "elsewhere" }),
  );
  const erasures = Math.ceil(checkouts / oneIn.erasure);
  // Each erasure scans an index of the whole history, so many at once would time out.
  for (let i = 0; i < erasures; i++) {
    const { customer } = await shop.data(`GET /orders/${i * oneIn.erasure + 1}`);
    // An order has no customer if an earlier order had the same one.
    for (let after: unknown = customer && "0"; after;)
      after = (await shop.data("POST /customers/forget", { customer, after, force: true })).next;
  }
  return { orders: await countOrders(shop.market), parcels, refunds, cashPayments, erasures };
}

/**
 * Leaves a stopped market in `directory`/data, unless an earlier call has completed one there. `checkouts` is a multiple
 * of 1,000.
 */
export async function ageMarket(directory: string, checkouts: number): Promise<History> {
  const historyFile = join(directory, "history.json");
  if (existsSync(historyFile)) return JSON.parse(readFileSync(historyFile, "utf8")) as History;
  rmSync(join(directory, "data"), { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  const options = { standalone: true, directory };
  const server = await bazaarWithApiKeys("aged", 1, options).start();
  try {
    const body = { requiresShipping: true };
    dataOf(
      await call(`${server.url}/stocks/1`, {
        method: "PATCH",
        token: present(server.token, "a token"),
        body,
      }),
    );
    const load = describeLoad({ checkouts, isPlain: false, hasEmails: true });
    await sell(server, { ...load, abandonEvery: oneIn.abandonedHold }, ({ tenth }) =>
      console.error(`ageing: ${(tenth * checkouts) / 10} of ${checkouts} checkouts`),
    );
    const market = present(server.market, "a market");
    await market.stop();
    await market.up({ ...options, environment: { BAZAAR_TOKEN: token } });
    const shop = new Shop(market, 1, "");
    const history = await addOrderEvents(shop, checkouts);
    const hasNoHolds = async (): Promise<boolean> => (await shop.data("GET /holds?limit=1")).length === 0;
    await eventually("the abandoned holds to expire", hasNoHolds, 60_000);
    await market.stop();
    writeFileSync(historyFile, JSON.stringify(history));
    return history;
  } finally {
    await server.close();
  }
}
