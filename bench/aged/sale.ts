/** Measures the memory of a sale of one item and of the scrub after it, and how much a scrub slows checkouts. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../src/lib/assert.ts";
import { countOrders } from "../../test/proof/large-market.ts";
import { describeLoad } from "../long-sale/sale.ts";
import { bazaarWithApiKeys } from "../servers.ts";
import { marketMiB, measureCost } from "./cost.ts";
import { sell } from "./sell.ts";
import { checkDeep } from "./subcommands.ts";

export const deployments = [
  { name: "standalone", standalone: true, peakMiBMax: 400, restMiBMax: 250 },
  { name: "replicas", standalone: false, peakMiBMax: 1_100, restMiBMax: 600 },
] as const;

/** Memory is that of the market alone. Rates are checkouts a second. */
export interface SaleMemory {
  readonly name: string;
  readonly salePeakMiB: number;
  readonly scrubPeakMiB: number;
  readonly scrubSeconds: number;
  readonly restMiB: number;
  readonly isWithinBounds: boolean;
  /** The mean of two short sales: one before and one after that of `rateDuringScrub`. */
  readonly rate: number;
  readonly rateDuringScrub: number;
}

const shortSaleCheckoutsMax = 30_000;

export async function measureSaleMemory(
  { name, standalone, peakMiBMax, restMiBMax }: (typeof deployments)[number],
  checkouts: number,
  restSeconds: number,
): Promise<SaleMemory> {
  const server = await bazaarWithApiKeys(name, 1, { standalone }).start();
  try {
    const market = present(server.market, "a market");
    await market.awaitPreferredLeader();
    const load = describeLoad({ checkouts, isPlain: true, hasEmails: false });
    const readMiB = (): number => marketMiB(market);
    const sale = await measureCost(() => sell(server, load), readMiB);
    assert.ok((await countOrders(market)) >= checkouts, "the sale placed too few orders");
    const scrub = await measureCost(() => checkDeep(market), readMiB);
    await sleep(restSeconds * 1_000);
    const restMiB = readMiB();

    const shortLoad = { ...load, checkouts: Math.min(checkouts, shortSaleCheckoutsMax) };
    const rateBefore = await sell(server, shortLoad);
    let isSelling = true;
    const keepScrubbing = async (): Promise<void> => {
      while (isSelling) await checkDeep(market);
    };
    const selling = sell(server, shortLoad).finally(() => {
      isSelling = false;
    });
    const [rateDuringScrub] = await Promise.all([selling, keepScrubbing()]);
    return {
      name,
      salePeakMiB: sale.peakMiB,
      scrubPeakMiB: scrub.peakMiB,
      scrubSeconds: scrub.seconds,
      restMiB,
      isWithinBounds: Math.max(sale.peakMiB, scrub.peakMiB) < peakMiBMax && restMiB < restMiBMax,
      rate: (rateBefore + (await sell(server, shortLoad))) / 2,
      rateDuringScrub,
    };
  } finally {
    await server.close();
  }
}
