/**
 * Laws of corrected refunds that a shopkeeper can check with a calculator, or by comparing two equal orders. The
 * properties know nothing about how the market divides an amount.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../../../../scripts/test-seed.ts";
import { byDepth } from "../../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../../lib/random.ts";
import { bodyWithLines, shopFor } from "../../../../processes/frontend/test-support/shop.test-support.ts";

interface Refund {
  readonly refundId: number;
  readonly refundMinor: number;
  readonly breakdown: { readonly goodsMinor: number };
}

const prices = { Cup: 1299, Box: 2777, Gift: 500 } as const;

/**
 * The last rules under which a reference alone marks a refund as paid elsewhere, and a smaller refund ends a reversed
 * one's debt. Such refunds stay in the data.
 */
const inferringRules = { replayedRules: 15 };

/** Opens a shop, and returns the function that places an order in it. */
async function openShop(t: TestContext, options = {}) {
  const { ok, add, reverse } = await shopFor(t, options);
  for (const [name, priceMinor] of Object.entries(prices)) await add(name, { priceMinor, quantity: 5000 });
  return async (units: Record<string, number>, adjustments?: readonly object[]) => {
    const { number } = await ok("POST /orders", { ...bodyWithLines(units), adjustments });
    const post = (path: string, body: object) => ok(`POST /orders/${number}/${path}`, body);
    return {
      read: () => ok(`GET /orders/${number}`),
      refund: async (refundMinor: number, target = {}): Promise<Refund> =>
        (await post("refunds", { refundMinor, ...target })).refunds.at(-1),
      takeBack: async (lines: readonly object[], refundMinor?: number): Promise<Refund> =>
        (await post("return", { lines, refundMinor })).returns.at(-1),
      cancel: () => post("cancel", {}),
      reverse: ({ refundId }: Refund) => reverse(refundId, number),
    };
  };
}

const one = [{ line: 0, quantity: 1 }];
const shipping = { kind: "shipping", amountMinor: 495 };

function drawsOf(seed: number) {
  const random = seededRandom(seed);
  const between = (low: number, high: number): number => integerBetween(random, low, high);
  return { between, pick: <T>(all: readonly T[]): T => all[between(0, all.length - 1)] as T };
}

async function forSeeds(check: (draws: ReturnType<typeof drawsOf>) => Promise<void>): Promise<void> {
  for (let seed = testSeed; seed < testSeed + byDepth(3, 12, 400); seed++)
    await check(drawsOf(seed)).catch((cause: Error) => {
      throw new Error(`BAZAAR_TEST_SEED=${seed}: ${cause.message}`, { cause });
    });
}

test("once a line is back by default returns, its refunds and what is shown as owed add up to its payment", async (t) => {
  const place = await openShop(t, inferringRules);
  await forSeeds(async ({ between, pick }) => {
    let kept = between(1, 4);
    const [discount, tax] = [between(1, 600), between(1, 600)];
    const paid = kept * prices.Cup - discount + tax;
    const order = await place({ Cup: kept, Box: 1 }, [
      shipping,
      { kind: "discount", amountMinor: -discount, line: 0 },
      { kind: "tax", amountMinor: tax, line: 0 },
    ]);
    const standing: Refund[] = [];
    let refunded = 0;
    for (let step = 0; step < 8 || kept > 0; step++) {
      const action = pick(["refund", "refund", "return", "reverse"]);
      if (action === "refund" && refunded < paid) {
        const amount = between(1, Math.min(900, paid - refunded));
        // A refund of what is owed needs no line.
        standing.push(await order.refund(amount, kept === 0 ? pick([{}, { line: 0 }]) : { line: 0 }));
        refunded += amount;
      } else if (action === "return" && kept > 0) {
        const quantity = pick([1, between(1, kept)]);
        refunded += (await order.takeBack([{ line: 0, quantity }])).refundMinor;
        kept -= quantity;
        assert.equal((await order.read()).owedMinor, undefined, "a return left money owed");
      } else if (standing.length > 0) {
        const [refund] = standing.splice(between(0, standing.length - 1), 1) as [Refund];
        await order.reverse(refund);
        refunded -= refund.refundMinor;
      }
      if (kept === 0) assert.equal(refunded + ((await order.read()).owedMinor ?? 0), paid);
    }
    assert.equal((await order.takeBack([{ line: 1, quantity: 1 }])).refundMinor, prices.Box);
  });
});

test("returns above their default never hide what a reversed refund has withheld", async (t) => {
  const place = await openShop(t, inferringRules);
  await forSeeds(async ({ between, pick }) => {
    let kept = between(1, 3);
    const paid = kept * prices.Cup;
    const order = await place({ Cup: kept }, [{ ...shipping, amountMinor: 9000 }]);
    const refunds = [await order.refund(between(1, 600), { line: 0 }), await order.refund(600, { line: 0 })];
    let [returned, extras] = [0, 0];
    for (; kept > 0; kept--) {
      const extra = pick([0, between(1, 300), between(1, 1500)]);
      const share = Math.ceil((await order.read()).returnableMinor?.[0] / kept || 0);
      returned += (await order.takeBack(one, share + extra)).refundMinor;
      extras += extra + 1;
    }
    for (const refund of refunds) await order.reverse(refund);
    const total = returned + ((await order.read()).owedMinor ?? 0);
    assert.ok(total >= paid && total <= paid + extras, `${total} for ${paid}, with ${extras} more by choice`);
  });
});

test("an erasure leaves a chargeback marked as paid in the order, its history, the feed and the export", async (t) => {
  const { ok, add, world } = await shopFor(t);
  await add("Cup", { priceMinor: 1299, quantity: 5 });
  const { number } = await ok("POST /orders", { ...bodyWithLines({ Cup: 1 }), customer: "ann" });
  await ok(`POST /orders/${number}/refunds`, { refundMinor: 100 });
  await ok(`POST /orders/${number}/refunds`, { refundMinor: 700, paidElsewhere: true, reference: "dp_ann" });
  await ok("POST /customers/forget", { customer: "ann", force: true });
  for (const path of [
    `orders/${number}`,
    `orders/${number}/history`,
    "changes?after=0",
    "orders?format=csv&payments=true",
  ]) {
    const text = await (await fetch(`${world.url}/${path}`)).text();
    assert.deepEqual(text.match(/dp_ann|\(erased\)/g), ["(erased)"], path);
  }
});

test("a mistyped return that is reversed and refunded correctly leaves the breakdowns of a correct return", async (t) => {
  const place = await openShop(t, inferringRules);
  await forSeeds(async ({ between, pick }) => {
    const units = { Box: between(2, 4), Cup: between(1, 3), Gift: 2 };
    const adjustments = [
      shipping,
      { kind: "discount", amountMinor: -2 * prices.Gift, line: 2 },
      { kind: "discount", amountMinor: -between(1, 900) },
      { kind: "tax", label: "A", amountMinor: between(1, 900), line: 0, included: pick([true, false]) },
      { kind: "tax", label: "B", amountMinor: between(1, 300), line: 1 },
    ];
    const [right, wrong] = [await place(units, adjustments), await place(units, adjustments)];
    const kept = Object.values(units);
    let isFirst = true;
    while (kept.some((count) => count > 0)) {
      const lines = kept.flatMap((count, line) => (count && between(0, 1) ? { line, quantity: 1 } : []));
      if (lines.length === 0) continue;
      const expected = await right.takeBack(lines);
      const due = expected.refundMinor;
      // The correct amount may be one that the shop chose.
      if (due > 0 && isFirst && between(0, 1) === 0) {
        const [third, fourth] = [await place(units, adjustments), await place(units, adjustments)];
        const chosen = due + pick([-100, shipping.amountMinor]);
        await fourth.reverse(await fourth.takeBack(lines));
        const { breakdown } = await third.takeBack(lines, chosen);
        assert.deepEqual((await fourth.refund(chosen)).breakdown, breakdown);
      }
      isFirst = false;
      for (const { line } of lines) kept[line] = (kept[line] ?? 0) - 1;
      const typo = (): number => pick([between(1, due - 1), due + between(1, 400)]);
      const isMistyped = due > 0 && between(0, 2) > 0;
      let actual = await wrong.takeBack(lines, isMistyped ? pick([typo(), typo(), 0]) : undefined);
      if (isMistyped) {
        await wrong.reverse(actual);
        if (between(0, 2) === 0) await wrong.reverse(await wrong.refund(typo()));
        actual = await wrong.refund(due, pick([{}, { line: pick(lines).line }, { reference: "transfer" }]));
      }
      assert.deepEqual(actual.breakdown, expected.breakdown);
    }
  });
});

for (const [rules, last, owedMinor] of [
  [10, 1299, undefined],
  [11, 1799, 500],
] as const)
  test(`under rules ${rules}, the return after a reversed refund of two cups refunds ${last}`, async (t) => {
    const order = await (await openShop(t, { replayedRules: rules }))({ Cup: 2 }, [
      { ...shipping, amountMinor: 5000 },
    ]);
    const refund = await order.refund(1000, { line: 0 });
    await order.takeBack(one);
    assert.equal((await order.reverse(refund)).owedMinor, owedMinor);
    assert.equal((await order.takeBack(one)).refundMinor, last);
  });

test("a restocking fee is never shown as owed, and neither is what a return has paid already", async (t) => {
  const place = await openShop(t, inferringRules);
  for (const [chosen, owedMinor] of [
    [199, 1000],
    [794, 505],
    [1299, undefined],
  ] as const) {
    const order = await place({ Cup: 1 }, [{ ...shipping, amountMinor: 5000 }]);
    const refund = await order.refund(1000, { line: 0 });
    await order.takeBack(one, chosen);
    assert.equal((await order.reverse(refund)).owedMinor, owedMinor);
    await order.refund(1000);
    assert.equal((await order.read()).owedMinor, undefined);
  }
});

test("the corrections of two mistyped returns have the goods of their units, in any order", async (t) => {
  const order = await (await openShop(t, inferringRules))({ Box: 3 }, [
    { kind: "discount", amountMinor: -583 },
    { kind: "tax", amountMinor: 542 },
  ]);
  await order.reverse(await order.takeBack(one, 276));
  await order.reverse(await order.takeBack(one, 27));
  const refunds = [await order.refund(2763), await order.takeBack(one), await order.refund(2763)];
  assert.deepEqual(
    refunds.map(({ breakdown }) => breakdown.goodsMinor),
    [2777, 2777, 2777],
  );
});

test("a correction below the default has the tax of its own return, whatever was corrected before", async (t) => {
  const place = await openShop(t, inferringRules);
  await forSeeds(async ({ between }) => {
    const taxes = [0, 1].map((line) => ({
      kind: "tax",
      label: `T${line}`,
      amountMinor: 300,
      included: true,
      line,
    }));
    const [right, wrong] = [await place({ Cup: 2, Box: 2 }, taxes), await place({ Cup: 2, Box: 2 }, taxes)];
    const [isTogether, cup, box] = [between(0, 1) === 1, between(1, 1200), between(1300, 2700)];
    const lines = [0, 1].map((line) => [{ line, quantity: 1 }]);
    const expected = [await right.takeBack(lines[0] ?? [], cup), await right.takeBack(lines[1] ?? [], box)];
    await wrong.reverse(await wrong.takeBack(lines[0] ?? []));
    const actual = isTogether ? [] : [await wrong.refund(cup)];
    await wrong.reverse(await wrong.takeBack(lines[1] ?? []));
    if (isTogether) actual.push(await wrong.refund(cup));
    actual.push(await wrong.refund(box));
    assert.deepEqual(
      ...([actual, expected].map((all) => all.map(({ breakdown }) => breakdown)) as [object, object]),
    );
  });
});

test("a cancelled order shows as owed whatever reversals have left unrefunded", async (t) => {
  const place = await openShop(t, inferringRules);
  await forSeeds(async ({ between }) => {
    const order = await place({ Cup: 2 }, [shipping]);
    const chargeback = await order.refund(between(1, 2 * prices.Cup));
    if (between(0, 1)) await order.takeBack(one);
    assert.equal((await order.cancel()).owedMinor, undefined);
    assert.equal((await order.reverse(chargeback)).owedMinor, chargeback.refundMinor);
    await order.refund(chargeback.refundMinor);
    assert.equal((await order.read()).owedMinor, undefined);
  });
});

test("a mistyped return that was corrected leaves the same debt as a correct one", async (t) => {
  const place = await openShop(t, inferringRules);
  await forSeeds(async ({ between }) => {
    const [goodwill, both] = [between(1, 900), [{ line: 0, quantity: 2 }]];
    const [chosen, typo] = [0, 0].map(() => 2 * prices.Cup - goodwill + between(0, 1) * between(1, 495)) as [
      number,
      number,
    ];
    const debts = [];
    for (const isMistyped of [false, true]) {
      const order = await place({ Cup: 2 }, [shipping]);
      const refund = await order.refund(goodwill, { line: 0 });
      const returned = await order.takeBack(both, isMistyped ? typo : chosen);
      if (isMistyped) await order.reverse(returned).then(() => order.refund(chosen));
      debts.push((await order.reverse(refund)).owedMinor ?? 0);
    }
    const due = Math.max(0, 2 * prices.Cup - chosen);
    assert.deepEqual(debts, [due, due]);
  });
});

test("after its correction, a mistyped return leaves no trace in any later amount", async (t) => {
  const place = await openShop(t, inferringRules);
  await forSeeds(async ({ between, pick }) => {
    const taxes = [0, 1].map((line) => ({
      kind: "tax",
      label: `T${line}`,
      amountMinor: 300,
      included: true,
      line,
    }));
    const twins = [
      await place({ Cup: 3, Box: 3 }, [shipping, ...taxes]),
      await place({ Cup: 3, Box: 3 }, [shipping, ...taxes]),
    ] as const;
    const [right, wrong] = twins;
    for (let round = 0; round < 2; round++) {
      const [line, chosen, later] = [between(0, 1), between(1, 1500), between(1, 500)];
      const lines = [{ line, quantity: 1 }];
      const expected = await right.takeBack(lines, chosen);
      const typo = await wrong.takeBack(lines);
      assert.equal((await wrong.reverse(typo)).owedMinor, typo.refundMinor);
      if (between(0, 2) === 0) await wrong.reverse(await wrong.refund(between(1, 1500)));
      assert.deepEqual((await wrong.refund(chosen, pick([{}, { line }]))).breakdown, expected.breakdown);
      const target = pick([{}, {}, { line }, { of: "shipping" }]);
      assert.deepEqual(
        (await wrong.refund(later, target)).breakdown,
        (await right.refund(later, target)).breakdown,
      );
      const [a, b] = [await wrong.read(), await right.read()];
      assert.deepEqual([a.owedMinor, a.returnableMinor], [undefined, b.returnableMinor]);
    }
  });
});

test("failed refunds of returns are owed as they were recorded, and paying that ends as if none had failed", async (t) => {
  const place = await openShop(t, inferringRules);
  await forSeeds(async ({ between, pick }) => {
    const [right, wrong] = [
      await place({ Cup: 3, Box: 3 }, [shipping]),
      await place({ Cup: 3, Box: 3 }, [shipping]),
    ];
    let failed: Refund[] = [];
    for (let returns = between(1, 2); returns > 0; returns--) {
      const line = between(0, 1);
      const price = line === 0 ? prices.Cup : prices.Box;
      const fee = pick([0, between(1, price - 1)]);
      await right.takeBack([{ line, quantity: 1 }], price - fee);
      failed.push(await wrong.takeBack([{ line, quantity: 1 }], price - fee));
      const waived = fee > 0 ? pick([0, fee, between(1, fee)]) : 0;
      if (waived > 0) for (const order of [right, wrong]) await order.refund(waived, { line });
    }
    for (let attempts = between(1, 2); attempts > 0; attempts--) {
      for (const refund of failed) await wrong.reverse(refund);
      const amounts = failed.map(({ refundMinor }) => refundMinor);
      const total = amounts.reduce((a, b) => a + b);
      assert.equal((await wrong.read()).owedMinor, total);
      failed = [];
      for (const amount of pick([[total], amounts, amounts.toReversed()]))
        failed.push(await wrong.refund(amount));
    }
    const [a, b] = [await wrong.read(), await right.read()];
    assert.deepEqual(
      [a.owedMinor, a.refundedMinor, a.returnableMinor],
      [undefined, b.refundedMinor, undefined],
    );
  });
});

test("whatever a return refunds beyond its units pays an unpaid return, unless it is the shipping", async (t) => {
  const place = await openShop(t, inferringRules);
  await forSeeds(async ({ between, pick }) => {
    const hasShipping = pick([true, false]);
    const order = await place({ Cup: 3, Box: 2 }, hasShipping ? [shipping] : []);
    const [first, second] = [between(0, 1), between(0, 1)];
    const price = (line: number): number => (line === 0 ? prices.Cup : prices.Box);
    await order.reverse(await order.takeBack([{ line: first, quantity: 1 }]));
    const paid = hasShipping ? pick([0, price(first)]) : pick([price(first), between(0, price(first))]);
    const amount = price(second) + paid + (hasShipping ? pick([0, shipping.amountMinor]) : 0);
    let refund = await order.takeBack([{ line: second, quantity: 1 }], amount);
    if (between(0, 1)) {
      assert.equal((await order.reverse(refund)).owedMinor, price(first) + price(second));
      refund = await order.refund(amount);
    }
    const { owedMinor = 0, returnableMinor } = await order.read();
    assert.deepEqual([owedMinor, returnableMinor], [price(first) - paid, undefined]);
    assert.equal(refund.breakdown.goodsMinor, price(second) + paid);
    await order.reverse(refund);
    await order.refund(price(second));
    assert.equal((await order.read()).owedMinor, price(first), "the excess was a typo");
  });
});

test("reversing any refund and recording it again changes neither what is owed nor what later returns refund", async (t) => {
  const place = await openShop(t, inferringRules);
  await forSeeds(async ({ between, pick }) => {
    const order = await place({ Cup: 3, Box: 3 }, [{ ...shipping, amountMinor: 5000 }]);
    const amounts = async () => {
      const { owedMinor, returnableMinor, refundedMinor } = await order.read();
      return { owedMinor, returnableMinor, refundedMinor };
    };
    const standing: (readonly [Refund, object])[] = [];
    for (const line of [0, 1, 0, 1]) {
      const target = pick([{}, { line }]);
      if (between(0, 1)) standing.push([await order.refund(between(1, 400), target), target]);
      const chosen = pick([undefined, between(401, 900), between(2800, 3200)]);
      standing.push([await order.takeBack([{ line, quantity: 1 }], chosen), {}]);
      const [[refund, named]] = standing.splice(between(0, standing.length - 1), 1) as [[Refund, object]];
      const before = await amounts();
      await order.reverse(refund);
      if (between(0, 2) === 0) continue;
      standing.push([await order.refund(refund.refundMinor, named), named]);
      assert.deepEqual(await amounts(), before);
    }
  });
});

test("a reversed refund leaves as owed what the line's return would have refunded without it", async (t) => {
  const place = await openShop(t, inferringRules);
  await forSeeds(async ({ between }) => {
    const units = { Cup: between(2, 4), Box: 1 };
    const [right, wrong] = [await place(units), await place(units)];
    const goodwill = between(1, 1200);
    for (const order of [right, wrong]) await order.refund(goodwill, { line: 0 });
    const mistake = await wrong.refund(between(1, 1300), { line: 0 });
    const [expected, actual] = [await right.takeBack(one), await wrong.takeBack(one)];
    const { owedMinor = 0 } = await wrong.reverse(mistake);
    assert.ok(Math.abs(actual.refundMinor + owedMinor - expected.refundMinor) <= 1, `${owedMinor} is owed`);
  });
});

test("a chargeback lowers the debt for a failed return only by its amount, and only until it is reversed", async (t) => {
  const place = await openShop(t, inferringRules);
  await forSeeds(async ({ between }) => {
    const order = await place({ Cup: 2, Box: 1 }, [shipping]);
    await order.reverse(await order.takeBack(one));
    const chargeback = await order.refund(between(1, prices.Cup - 1), { reference: "dispute" });
    assert.equal((await order.read()).owedMinor, prices.Cup - chargeback.refundMinor);
    assert.equal((await order.reverse(chargeback)).owedMinor, prices.Cup);
  });
});

test("a failed return of two lines is repaid with its own taxes, whichever of its lines the refund names", async (t) => {
  const place = await openShop(t, inferringRules);
  for (const line of [0, 1]) {
    const taxes = [0, 1].map((i) => ({ kind: "tax", label: `T${i}`, amountMinor: 200, line: i }));
    const order = await place({ Cup: 2, Box: 1 }, taxes);
    const [both, single] = [
      await order.takeBack([...one, { line: 1, quantity: 1 }]),
      await order.takeBack(one),
    ];
    for (const refund of [both, single]) await order.reverse(refund);
    assert.deepEqual((await order.refund(both.refundMinor, { line })).breakdown, both.breakdown);
    assert.equal((await order.read()).owedMinor, single.refundMinor);
  }
});

test("a failed return of two lines can be corrected to another amount under one of its lines", async (t) => {
  const order = await (await openShop(t, inferringRules))({ Cup: 2, Box: 1 }, [shipping]);
  const [both, single] = [
    await order.takeBack([...one, { line: 1, quantity: 1 }]),
    await order.takeBack(one),
  ];
  for (const refund of [both, single]) await order.reverse(refund);
  assert.equal((await order.refund(4000, { line: 1 })).breakdown.goodsMinor, 4000);
  assert.equal((await order.read()).owedMinor, single.refundMinor);
});

test("a return that was paid in installments attracts no later correction", async (t) => {
  const order = await (await openShop(t, inferringRules))({ Cup: 3 });
  await order.reverse(await order.takeBack(one));
  for (const amount of [299, 1000]) await order.refund(amount, { reference: "transfer" });
  await order.reverse(await order.takeBack([{ line: 0, quantity: 2 }]));
  await order.refund(prices.Cup);
  assert.equal((await order.read()).owedMinor, undefined);
});

test("a return under rules 10 that paid for a reversed one leaves the last unit its price", async (t) => {
  const { ok, add, reverse, world } = await shopFor(t, { replayedRules: 10 });
  await add("Cup", { priceMinor: 100, quantity: 3 });
  await ok("POST /orders", { name: "Cup", quantity: 3 });
  await ok("POST /orders/0/return", { lines: one });
  await reverse(1);
  await ok("POST /orders/0/return", { lines: one, refundMinor: 200 });
  world.market.adoptLatestRules();
  assert.equal((await ok("POST /orders/0/return", { lines: one })).returns[2].refundMinor, 100);
});

test("paying what is owed for a return clears it, even if a reversed refund had that amount", async (t) => {
  const place = await openShop(t, inferringRules);
  await forSeeds(async ({ between, pick }) => {
    const order = await place({ Cup: 3, Box: 1 }, [shipping]);
    const target = pick([{}, { line: 0 }]);
    const returned = await order.takeBack(one, prices.Cup + between(0, 1) * between(1, shipping.amountMinor));
    const refunds = [returned, await order.refund(prices.Cup, target)];
    for (const refund of pick([refunds, refunds.toReversed()])) await order.reverse(refund);
    await order.refund((await order.read()).owedMinor, target);
    const { owedMinor, returnableMinor } = await order.read();
    assert.deepEqual([owedMinor, returnableMinor], [undefined, undefined]);
  });
});
