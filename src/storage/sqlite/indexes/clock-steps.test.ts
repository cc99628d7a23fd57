import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { logIndex, term } from "../../../lib/units.ts";
import { findAllOrders } from "../../store/all-pages.test-support.ts";
import type { Store } from "../../store/port.ts";
import { sampleRows } from "../../store/sample-entries.test-support.ts";
import { Scratch } from "../scratch.test-support.ts";

const scratch = new Scratch();
beforeEach(() => scratch.begin());
afterEach(() => scratch.end());

const [start, hour, year] = [1_700_000_000_000, 3_600_000, 365 * 86_400_000];
const clockErrorAtEntry = (entry: number): number =>
  [0, 0, year, 0, -year, 0, -hour, 0][Math.floor(entry / 25)] ?? 0;

test("a search by time finds all orders after the clock was set back, also after a restart", async () => {
  const store = await scratch.open();
  const entries = sampleRows();
  const times: number[] = [];
  for (let i = 0; i < 200; i++) {
    const rows = entries.next().value;
    const orders = rows.orders.map((order) => ({ ...order, at: start + i * 60_000 + clockErrorAtEntry(i) }));
    times.push(...orders.map(({ at }) => at));
    store.append(logIndex(i + 1), term(1), { ...rows, orders, counters: { ...rows.counters, rules: 4 } });
    if (i % 50 === 49) await store.flush();
  }
  const assertFound = async (from: Store): Promise<void> => {
    const bounds = [0, start - hour, start + hour / 2, start + 2 * hour, start + year / 2, start + 2 * year];
    for (const since of bounds)
      for (const until of byDepth([start + 2 * hour], bounds)) {
        const found = await findAllOrders(from, { since, until, limit: 100_000 });
        const expected = times.flatMap((at, i) => (at >= since && at < until ? [i] : [])).reverse();
        assert.deepEqual(
          found.map(({ order }) => order.number),
          expected,
        );
      }
  };
  await assertFound(store);
  await store.close();
  await assertFound(await scratch.open());
});
