import assert from "node:assert/strict";
import { test } from "node:test";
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

function rowsOf(numbers: readonly number[]): Uint8Array {
  const rows = new ByteWriter();
  rows.varint(numbers.length);
  for (const number of numbers) orderStateRow.write(rows, order(number));
  return rows.finish();
}

test("lists are rendered in turn, and one that cannot be decoded does not affect others", async (t) => {
  const pages = new PageRenderer({ currency: "USD", digits: 2 });
  t.after(() => pages.close());
  const render = async (rows: Uint8Array, limit: number) => {
    const page = await pages.render({ rows, position: position(9), more: false, limit });
    return page && JSON.parse(Buffer.from(page).toString());
  };
  const rows = rowsOf([5, 4, 3]);
  const [whole, damaged, first] = await Promise.all([
    render(rows, 3),
    render(rows.subarray(0, rows.length - 1), 3),
    render(rows, 2),
  ]);
  assert.deepEqual(
    whole.data.map(({ number, customer }: Record<string, unknown>) => [number, customer]),
    [5, 4, 3].map((number) => [number, "Zoë"]),
  );
  assert.equal(whole.next, undefined);
  assert.equal(damaged, undefined);
  assert.deepEqual([first.data.length, first.next], [2, "4"]);
});
