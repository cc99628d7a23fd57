/** Reads complete lists of orders and of changes by following `next` from page to page. */

import assert from "node:assert/strict";
import { schema } from "../../app/schema.ts";
import { ByteReader } from "../../lib/bytes.ts";
import { position } from "../../lib/units.ts";
import type { ChangeRow } from "../../market/changes/change.ts";
import type { ChangesFilter } from "../../market/state/changes-page.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { orderStateRow } from "../../market/tables/rows.ts";
import type { OrderFilter, OrdersPage, Store } from "./port.ts";

function decodeOrdersPage({ numbers, rows }: OrdersPage): OrderState[] {
  const reader = new ByteReader(rows);
  const states = numbers.map(() => orderStateRow.read(reader));
  reader.end();
  assert.deepEqual(
    states.map(({ order }) => order.number),
    numbers,
  );
  return states;
}

/** All orders that match the filter, however many pages they take. */
export async function findAllOrders(
  store: Pick<Store, "orders">,
  filter: OrderFilter,
): Promise<OrderState[]> {
  const found: OrderState[] = [];
  let { before } = filter;
  for (;;) {
    const limit = filter.limit - found.length;
    const page = await store.orders({ ...filter, ...(before !== undefined && { before }), limit });
    found.push(...decodeOrdersPage(page));
    if (page.next === undefined) return found;
    assert.ok(page.next < (before ?? Number.POSITIVE_INFINITY), "a page looks further than the one before");
    before = page.next;
  }
}

/** Returns all changes up to the position `filter.through`, reading as many pages as needed. */
export async function findAllChanges(
  store: Pick<Store, "changes">,
  filter: Omit<ChangesFilter, "after">,
): Promise<ChangeRow[]> {
  const found: ChangeRow[] = [];
  for (let after = position(0); after < filter.through;) {
    const { rows, next } = await store.changes({ ...filter, after });
    const reader = new ByteReader(rows);
    for (let left = reader.varint(); left > 0; left--) found.push(schema.changeRow.read(reader));
    reader.end();
    assert.ok(
      next > after && next >= (found.at(-1)?.position ?? 0),
      "a page looks further than the one before",
    );
    after = next;
  }
  return found;
}
