import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { ByteWriter } from "../../../lib/bytes.ts";
import { itemId, orderNumber, position } from "../../../lib/units.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { orderStateRow } from "../../../market/tables/rows.ts";
import { PageRenderer } from "./page-renderer.ts";

const order = (number: number): OrderState => ({
  order: {
    number: orderNumber(number),
    position: position(number + 2),
    side: "buy",
    shape: "lines",
    lines: [{ id: itemId(1), name: "Fish", quantity: 1, priceMinor: 5 }],
    totalMinor: 0,
    at: 0,
    customer: "Zoë",
  },
  cancellation: undefined,
});

function encodeOrderRows(numbers: readonly number[]): Uint8Array {
  const rows = new ByteWriter();
  rows.varint(numbers.length);
  for (const number of numbers) orderStateRow.write(rows, order(number));
  return rows.finish();
}

for (const { length, threads } of [
  { length: 3, threads: 0 },
  { length: 3_000, threads: 1 },
])
  test(`rendering lists of ${length} orders uses ${threads} worker threads, and one corrupt list does not break the others`, async (t) => {
    const started = t.mock.fn();
    process.on("worker", started);
    t.after(() => process.off("worker", started));
    const pages = new PageRenderer({ currency: "USD", digits: 2 });
    t.after(() => pages.close());
    const render = async (rows: Uint8Array, limit: number) => {
      const page = await pages.render({ rows, position: position(9), more: false, limit });
      return page && JSON.parse(Buffer.from(page).toString());
    };
    const numbers = Array.from({ length }, (_, i) => length - i);
    const rows = encodeOrderRows(numbers);
    const [whole, damaged, first] = await Promise.all([
      render(rows, length),
      render(rows.subarray(0, rows.length - 1), length),
      render(rows, 2),
    ]);
    assert.deepEqual(
      whole.data.map(({ number, customer }: Record<string, unknown>) => [number, customer]),
      numbers.map((number) => [number, "Zoë"]),
    );
    assert.equal(whole.next, undefined);
    assert.equal(damaged, undefined);
    assert.deepEqual([first.data.length, first.next], [2, `${length - 1}`]);
    await setImmediate();
    assert.equal(started.mock.callCount(), threads);
  });
