/** A shop with a mock payment provider, for the tests of purchases. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { BazaarClient, type PaymentProvider } from "../../../client/index.ts";
import type { WorldOptions } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

export interface MockRefund {
  id: string;
  payment: string;
  amountMinor: number;
  state: "pending" | "done" | "failed";
  key?: string;
}

/** `received` has the amount of each payment that the provider knows. */
export async function moneyShop(
  t: TestContext,
  received: Record<string, number> = {},
  options?: WorldOptions,
) {
  const shop = await shopFor(t, options);
  const { ok, refused } = shop;
  for (const [name, priceMinor] of Object.entries({ Vase: 100, Teapot: 64, Cup: 18 }))
    await shop.add(name, { priceMinor, quantity: 500 });
  const market = new BazaarClient({ url: shop.world.url });
  t.after(() => market.close());
  const refunds: MockRefund[] = [];
  const recordsOf = (references: readonly string[]) =>
    references
      .filter((id) => id in received)
      .map((id) => ({
        id,
        receivedMinor: received[id] ?? 0,
        refunds: refunds.filter(({ payment }) => payment === id).map(({ payment: _, ...refund }) => refund),
      }));
  const refundAtProvider = (payment: string, amountMinor: number, key?: string): void =>
    void refunds.push({
      id: `re_${refunds.length}`,
      payment,
      amountMinor,
      state: "done",
      ...(key && { key }),
    });
  const provider: PaymentProvider = {
    payments: async ({ references }) => recordsOf(references),
    refund: async (payment, amountMinor, key) => refundAtProvider(payment, amountMinor, key),
  };
  const purchase = (order = 0) => ok(`GET /orders/${order}/purchase`);
  const withVersion = async (action: string, order: number, body = {}) =>
    await ok(`POST /orders/${order}/purchase/${action}`, {
      version: (await purchase(order)).version,
      ...body,
    });
  return {
    ...shop,
    refunds,
    refundAtProvider,
    provider,
    purchase,
    buy: (fields: object = {}) =>
      ok("POST /orders", { name: "Vase", quantity: 1, customer: "ann", ...fields }),
    exchange: (order: number, name: string, more = {}) =>
      ok(`POST /orders/${order}/exchange`, {
        return: [{ line: 0, quantity: 1 }],
        lines: [{ name, quantity: 1 }],
        ...more,
      }),
    refund: (refundMinor: number, more = {}, order = 0) =>
      ok(`POST /orders/${order}/refunds`, { refundMinor, ...more }),
    state: (body: object, order = 0) => ok(`POST /orders/${order}/payment`, body),
    move: (body: object, order = 0) => ok(`POST /orders/${order}/movements`, body),
    balance: async (order = 0) => (await purchase(order)).balance,
    /** The id of the purchase's movement at this index. */
    idAt: async (index: number, order = 0): Promise<string> => (await purchase(order)).movements.at(index).id,
    settle: (order = 0) => withVersion("settle", order),
    resume: (order = 0) => withVersion("resume", order),
    /** Copies the provider's records, and returns the claim without asking for it. */
    copy: async (order = 0) =>
      (await withVersion("copy", order, { payments: recordsOf((await purchase(order)).references) })).claim,
    /** Asserts that the request is refused, and returns the obstacle and the amount that was available. */
    async obstacle(action: string, body: object, order = 0): Promise<string> {
      const error = await refused("movement-refused", `POST /orders/${order}/${action}`, body);
      return `${error.obstacle} ${error.availableMinor}`;
    },
    /** Runs the program, and checks its outcome and the amounts of all refunds at the provider. */
    async pays(expected: string, amounts: readonly number[], order = 0, through = provider): Promise<void> {
      const { outcome, reason = outcome, amountMinor } = await market.payOut(order, through);
      assert.deepEqual(
        [`${reason} ${amountMinor}`, refunds.map((one) => one.amountMinor)],
        [expected, amounts],
      );
    },
    async lists(expected: readonly string[], filter = {}): Promise<void> {
      const found: string[] = [];
      for (let before: string | undefined = "999"; before !== undefined;) {
        const { purchases, next } = await market.purchasesInNeed({ ...filter, before, limit: 1 });
        found.push(...purchases.map(({ orders, need }) => `${orders}: ${need?.reason} ${need?.amountMinor}`));
        before = next;
      }
      assert.deepEqual(found, expected);
    },
    async cashBook(): Promise<readonly string[]> {
      const rows: readonly Record<string, unknown>[] = await ok("GET /reports/cash-book");
      const amountsOf = (row: Record<string, unknown>) =>
        ["cash", "bank", "chargeback", "unspecified"].flatMap((method) =>
          row[`${method}Minor`] ? `${method} ${row[`${method}Minor`]}` : [],
        );
      return rows.map((row) => [row.kind, ...amountsOf(row)].join(" "));
    },
  };
}
