/** Opens a data directory with 2.0, and a copy of it with today's code, and compares their money. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { startMarket } from "../processes/market.test-support.ts";
import { assertKeepsDebt, type Money, readMoney, readOrderNumbers } from "./kept-money.ts";

/** `unpack` fills a new data directory. Returns how many purchases each case of `assertKeepsDebt` had. */
export async function compareReleases(t: TestContext, release: URL, unpack: (data: string) => void) {
  const readWith = async (options: { readonly entry?: string }): Promise<Money> => {
    const market = await startMarket(t, { catalogs: 0, prepare: unpack, ...options });
    const money = await readMoney(market.url, await readOrderNumbers(market.url));
    await market.stop();
    return money;
  };
  const older = await readWith({ entry: fileURLToPath(new URL("bin/bazaar.mjs", release)) });
  const today = await readWith({});
  assert.deepEqual(today.cashBook, older.cashBook);
  assert.equal(today.purchases.length, older.purchases.length);
  const counts: Record<string, number> = { "cash book rows": today.cashBook.length };
  for (const [i, purchase] of older.purchases.entries()) {
    const applied = assertKeepsDebt(purchase, today.purchases[i] ?? assert.fail());
    counts[applied] = (counts[applied] ?? 0) + 1;
  }
  return counts;
}
