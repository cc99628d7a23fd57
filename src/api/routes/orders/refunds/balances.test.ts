/**
 * No part of an order gives back more than was paid for it. The property keeps its own books from the API's replies.
 * Each part has a tax label of its own, so that a breakdown shows from which parts a refund was taken.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../../../../scripts/test-seed.ts";
import { byDepth } from "../../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../../lib/random.ts";
import { bodyWithLines, shopFor } from "../../../../processes/frontend/test-support/shop.test-support.ts";

type Shop = Awaited<ReturnType<typeof shopFor>>;

const prices = { Book: 1000, Pen: 333, Box: 2501, Gift: 0 } as const;
const total = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

interface Breakdown {
  readonly goodsMinor: number;
  readonly discountMinor: number;
  readonly shippingMinor: number;
  readonly feeMinor: number;
  readonly taxes: readonly { readonly label: string; readonly amountMinor: number }[];
}

interface Refund {
  readonly refundId: number;
  readonly refundMinor: number;
  readonly breakdown: Breakdown;
  readonly reversedAt?: string;
  readonly exchangedFor?: number;
  readonly of?: string;
  readonly line?: number;
}

/** The books of one line, of the shipping or of the fee. */
interface Part {
  readonly label: string;
  readonly paid: number;
  readonly tax: number;
  readonly units: number;
  kept: number;
  shipped: number;
}

async function openShop(t: TestContext): Promise<Shop> {
  const shop = await shopFor(t);
  for (const name of ["Book", "Pen", "Gift"] as const)
    await shop.add(name, { priceMinor: prices[name], quantity: 5000, requiresShipping: true });
  await shop.add("Box", {
    priceMinor: prices.Box,
    uses: [
      { name: "Book", units: 2 },
      { name: "Pen", units: 1 },
    ],
  });
  return shop;
}

/** Places a random order and changes it at random. Returns the names of the laws that it could check. */
async function checkHistory(shop: Shop, seed: number): Promise<readonly string[]> {
  const { ok } = shop;
  const random = seededRandom(seed);
  const between = (low: number, high: number): number => integerBetween(random, low, high);
  const pick = <T>(all: readonly T[]): T => all[between(0, all.length - 1)] as T;
  const checked: string[] = [];

  const names = (["Book", "Pen", "Box", "Gift"] as const).filter((name) => name === "Book" || random() < 0.7);
  const included = random() < 0.5;
  const adjustments: object[] = [];
  const addPart = (label: string, net: number, units: number, target?: object): Part => {
    const tax = target ? Math.floor((net * pick([7, 19, 25])) / 100) : 0;
    if (tax > 0) adjustments.push({ kind: "tax", label, amountMinor: tax, included, ...target });
    return { label, paid: net + (included ? 0 : tax), tax, units, kept: units, shipped: 0 };
  };
  const columns = { goodsMinor: 0, discountMinor: 0, shippingMinor: 495, feeMinor: 150 };
  const lines = names.map((name, line) => {
    const [units, discount] = [between(1, 3), name === "Gift" ? 0 : pick([0, between(1, 200)])];
    columns.goodsMinor += prices[name] * units;
    columns.discountMinor += discount;
    if (discount > 0) adjustments.push({ kind: "discount", amountMinor: -discount, line });
    return addPart(name, prices[name] * units - discount, units, { line });
  });
  adjustments.push({ kind: "shipping", amountMinor: 495 }, { kind: "fee", amountMinor: 150 });
  const parts = [...lines, addPart("shipping", 495, 0, { of: "shipping" }), addPart("fee", 150, 0)];
  const paid = total(parts.map((part) => part.paid));
  const bought = lines.map(({ label, units }) => ({ name: label, quantity: units }));
  const { number } = await ok("POST /orders", { lines: bought, adjustments });

  let refunds: readonly Refund[] = [];
  let isCancelled = false;
  /** The line of each refund that named one and fitted it, or that returned its units by default. */
  const lineOfRefund = new Map<number, Part>();
  /** The ids of the returns whose amount the shop chose. */
  const chosen = new Set<number>();
  const standing = (): readonly Refund[] => refunds.filter(({ reversedAt }) => !reversedAt);
  const left = (): number => paid - total(standing().map(({ refundMinor }) => refundMinor));
  const givenBack = (part: Part): number =>
    total(
      standing().map(({ refundId, refundMinor }) => (lineOfRefund.get(refundId) === part ? refundMinor : 0)),
    );
  /** Whether the books know the part of every refund that stands. */
  const isExact = (): boolean => standing().every(({ refundId }) => lineOfRefund.has(refundId));

  const change = async (path: string, body: object): Promise<Refund> => {
    await ok(`POST /orders/${number}/${path}`, body);
    return await check();
  };

  /** Checks what must always hold, and returns the newest refund. */
  const check = async (): Promise<Refund> => {
    const order = await ok(`GET /orders/${number}`);
    const { refundId, refundMinor, refundBreakdown: breakdown, refundReversedAt: reversedAt } = order;
    const before = refunds;
    refunds = [
      ...(order.returns ?? []),
      ...(order.refunds ?? []),
      ...(refundId ? [{ refundId, refundMinor, breakdown, reversedAt }] : []),
    ].sort((a, b) => a.refundId - b.refundId);
    for (const [i, earlier] of before.entries())
      assert.deepEqual(refunds[i]?.breakdown, earlier.breakdown, "a breakdown has changed");
    assert.equal(order.refundedMinor ?? 0, paid - left());
    for (const { refundMinor: amount, breakdown: each } of refunds) {
      const added = included ? 0 : total(each.taxes.map(({ amountMinor }) => amountMinor));
      const sum = each.goodsMinor + each.discountMinor + each.shippingMinor + each.feeMinor + added;
      assert.equal(sum, amount, "the columns do not add up");
    }
    for (const [column, most] of Object.entries(columns) as [keyof typeof columns, number][]) {
      const given = Math.abs(total(standing().map((each) => each.breakdown[column])));
      assert.ok(left() === 0 ? given === most : given <= most, `${column} gave back ${given} of ${most}`);
    }
    const taxes = standing().flatMap((each) => each.breakdown.taxes);
    for (const { label, tax } of parts) {
      const refunded = total(taxes.map((each) => (each.label === label ? each.amountMinor : 0)));
      assert.ok(
        left() === 0 ? refunded === tax : refunded <= tax,
        `${label} gave back ${refunded} of ${tax} tax`,
      );
    }
    return refunds.at(-1) as Refund;
  };

  const takeBack = async (): Promise<void> => {
    const part = pick(lines);
    const fulfilled = part.shipped > 0 && (part.shipped === part.kept || random() < 0.5);
    const most = fulfilled ? part.shipped : part.kept - part.shipped;
    if (most === 0) return;
    const quantity = between(1, most);
    const units = [{ line: lines.indexOf(part), quantity, fulfilled }];
    const amount = random() < 0.15 ? { refundMinor: between(0, Math.min(left(), part.paid)) } : undefined;
    const own = refunds.filter(({ refundId }) => lineOfRefund.get(refundId) === part);
    const isPlain = isExact() && chosen.size === 0 && own.every(({ reversedAt }) => !reversedAt);
    const owed = (await ok(`GET /orders/${number}`)).owedMinor ?? 0;
    const due = ((part.paid - givenBack(part)) * quantity) / part.kept;
    const { refundId, refundMinor, breakdown } = await (random() < 0.3
      ? change("exchange", { return: units, ...bodyWithLines({ Pen: 1 }), adjustments: [], ...amount })
      : change("return", { lines: units, ...amount }));
    part.kept -= quantity;
    if (fulfilled) part.shipped -= quantity;
    if (amount) return void chosen.add(refundId);
    lineOfRefund.set(refundId, part);
    assert.ok(givenBack(part) <= part.paid, `${part.label} gave back ${givenBack(part)} of ${part.paid}`);
    assert.ok(
      refundMinor <= Math.ceil((part.paid * quantity) / part.units) + owed,
      "a return exceeds the price of its units",
    );
    const foreign = breakdown.taxes.filter(({ label }) => label !== part.label);
    assert.deepEqual(
      [breakdown.shippingMinor, breakdown.feeMinor, foreign],
      [0, 0, []],
      "a return took from other parts",
    );
    if (isPlain && own.every(({ line }) => line === undefined))
      assert.equal(breakdown.goodsMinor, quantity * prices[part.label as keyof typeof prices], "the goods");
    if (!isPlain || refunds.some(({ reversedAt }) => reversedAt)) return;
    assert.ok(
      Math.abs(refundMinor - due) < (part.kept === 0 ? 1e-6 : 2),
      `a return refunded ${refundMinor}, not ${due}`,
    );
    if (own.some(({ line }) => line !== undefined)) checked.push("a return after a refund of its line");
  };

  /** Records a refund, unless the market asks whether it replaces a larger reversed one. */
  const refundUnlessAsked = async (body: object) => {
    const { error } = await shop.send(`POST /orders/${number}/refunds?dryRun=true`, body);
    const isAsked = error?.reason === "field-required" && refunds.some(({ reversedAt }) => reversedAt);
    return isAsked ? undefined : await change("refunds", body);
  };

  const refundLine = async (): Promise<void> => {
    const part = pick(lines);
    const [rest, fits] = [Math.min(left(), part.paid - givenBack(part)), isExact()];
    if (rest <= 0) return;
    const refundMinor = pick([rest, between(1, rest), between(1, rest)]);
    const refund = await refundUnlessAsked({ refundMinor, line: lines.indexOf(part) });
    if (refund && fits) lineOfRefund.set(refund.refundId, part);
  };

  const refundAnything = async (): Promise<void> => {
    const target = pick([{}, {}, { of: "goods" }, { of: "shipping" }, { of: "fee" }, { line: 0 }]);
    if (left() > 0) await refundUnlessAsked({ refundMinor: between(1, Math.min(left(), 1500)), ...target });
  };

  const reverse = async (): Promise<void> => {
    const refund = pick(standing().filter((each) => each.exchangedFor === undefined && each.refundMinor > 0));
    if (refund === undefined) return;
    const { refundId, refundMinor, of, line, breakdown } = refund;
    await shop.reverse(refundId, number);
    await check();
    if (random() < 0.3) return;
    const again = await refundUnlessAsked({ refundMinor, of, line });
    if (again === undefined) return;
    assert.deepEqual(again.breakdown, breakdown, "the same refund again has another breakdown");
    const part = lineOfRefund.get(refundId);
    if (part) lineOfRefund.set(again.refundId, part);
    checked.push("a repeated refund");
  };

  const ship = async (): Promise<void> => {
    const part = pick(lines);
    if (part.kept === part.shipped) return;
    await change("fulfillments", { lines: [{ line: lines.indexOf(part), quantity: 1 }] });
    part.shipped++;
  };

  const cancel = async (): Promise<void> => {
    if (lines.some(({ shipped }) => shipped > 0) || random() < 0.5) return;
    const rest = left();
    assert.equal((await change("cancel", {})).refundMinor, rest);
    isCancelled = true;
    checked.push("a cancellation");
  };

  const actions = [takeBack, takeBack, takeBack, refundLine, refundLine, reverse, ship, cancel];
  if (random() < 0.5) actions.push(refundAnything, reverse);
  for (let step = 0; step < 12; step++) {
    await pick(isCancelled ? [reverse, refundAnything] : actions)();
    const waits = lines.some((part) => part.kept > part.shipped && givenBack(part) < part.paid);
    if (isCancelled || !waits || !isExact() || step % 4 !== 3) continue;
    assert.equal(
      (await ok(`GET /to-ship/${number}`)).fullyRefunded,
      false,
      "a paid line has left the pick list",
    );
    checked.push("the pick list");
  }
  return checked;
}

test("in random histories, no part of an order gives back more than was paid for it", async (t) => {
  let shop = await openShop(t);
  const checked = new Set<string>();
  // Some seeds need more histories until each law has been checked.
  for (let seed = testSeed; seed < testSeed + (checked.size < 4 ? 600 : byDepth(5, 30, 600)); seed++) {
    // The stock lasts for some hundred orders.
    if ((seed - testSeed) % 200 === 199) shop = await openShop(t);
    const laws = await checkHistory(shop, seed).catch((cause: Error) => {
      throw new Error(`BAZAAR_TEST_SEED=${seed}: ${cause.message}`, { cause });
    });
    for (const law of laws) checked.add(law);
  }
  assert.equal(checked.size, 4, `only checked: ${[...checked].join(", ")}`);
});
