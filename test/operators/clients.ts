/** What a shop's clients remember of each sale, and what they must find after a recovery. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { idempotencyKeyId } from "../../src/app/fixture.test-support.ts";
import type { Command } from "../../src/app/schema.ts";
import { apiKeysTable } from "../../src/features/access/tables.ts";
import { webhooksTable } from "../../src/features/webhooks/tables.ts";
import { position } from "../../src/lib/units.ts";
import { rowsOf } from "../../src/market/state/market.ts";
import { readChangesAfter } from "../../src/storage/archive/reading/newest-state.ts";
import type { BoxOffice } from "./box-office.ts";

let nextKeyNumber = 1_000_000;

export const request = (kind: Command["kind"], fields: object): Command =>
  ({ kind, id: idempotencyKeyId(nextKeyNumber++), ...fields }) as Command;

const addKey = (name: string): Command =>
  request("add-key", { name, scopes: ["checkout"], nonce: [1, 2, 3, 4] });

export const unrevokedKeys = ({ state }: BoxOffice) =>
  rowsOf(state.market, apiKeysTable).all(({ status }) => status !== "revoked");

export const droppedSeats = (data: string): readonly string[] => [
  ...new Set(readFileSync(join(data, "dropped-orders.csv"), "utf8").match(/seat \d+/g)),
];

export interface Receipt {
  readonly number: number;
  /** The cursor of a reader that has seen the order. */
  readonly position: number;
  /** The names of the keys that were revoked together with the sale. */
  readonly revoked: readonly string[];
}

/** Each sale replaces the shop's key, so every history that sells also revokes. */
export const commandsBesideSale = (office: BoxOffice, seat: string): readonly Command[] => [
  ...(office.state.market.nextOrder === 0 ? [request("add-webhook", { url: "https://shop.example/" })] : []),
  ...unrevokedKeys(office).map(({ id }) => request("change-key", { key: id, status: "revoked" })),
  addKey(seat),
];

/** Sells a seat, which must reach the webhook and a reader that has seen `receipts`, under a new number. */
export async function assertClientsGoOn(
  office: BoxOffice,
  receipts: readonly Receipt[],
  sell: () => Promise<Receipt | undefined>,
): Promise<void> {
  for (const { name } of unrevokedKeys(office))
    assert.ok(!receipts.some(({ revoked }) => revoked.includes(name)), `the key of ${name} is back`);
  const sold = await sell();
  // Another history may have held or shipped the seat.
  if (sold === undefined) return;
  assert.ok(
    receipts.every(({ number }) => number !== sold.number),
    `order ${sold.number} exists twice`,
  );
  const [webhook] = rowsOf(office.state.market, webhooksTable).all();
  assert.ok(webhook, "the webhook is kept");
  for (const cursor of [webhook.delivered, Math.max(0, ...receipts.map((each) => each.position))]) {
    let last: number | undefined;
    for await (const { changes } of readChangesAfter(office.state, position(cursor)))
      last = changes.find((each) => each.kind === "order-placed")?.order.number ?? last;
    assert.equal(last, sold.number, `the last order after position ${cursor}`);
  }
}
