/**
 * Draws histories of money on the code of 2.0, and replays their log with today's code. `npm run prove` draws 2,000.
 * A failure names its seed: `BAZAAR_TEST_SEED=SEED node scripts/test.ts test/older-money/histories.test.ts`.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../scripts/test-seed.ts";
import { BazaarClient } from "../../src/client/index.ts";
import { present } from "../../src/lib/assert.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import {
  adoptLatestRules,
  startWorld,
  type World,
} from "../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { checkOutRelease, needsRelease } from "../payouts/old-release.ts";
import { drawOnRelease, type LoggedEntry, stateHashOf } from "./draw-on-release.ts";
import { assertKeepsDebt, debtOf, type Money, readMoney, type ShownPurchase } from "./kept-money.ts";
import type { OlderHistory } from "./older-history.ts";
import { LostConnection } from "./provider.ts";

type Drawn = Awaited<ReturnType<typeof drawOnRelease>>;

const [historiesPerSeed, seeds] = [50, byDepth(1, 2, 40)];
const olderRules = 16;

function replay(market: World["market"], log: readonly LoggedEntry[]): void {
  for (const { at, commands, replies, stateHash } of log) {
    market.wallClock = at;
    assert.deepEqual(market.submit(commands).replies, replies, `the replies at ${market.position}`);
    assert.equal(stateHashOf(market), stateHash, `the state hash at ${market.position}`);
  }
}

/** Older records are read anew after each change, which must not lose a debt or a doubt. Returns what it has refunded. */
async function changeAfterUpgrade(world: World, history: OlderHistory, before: ShownPurchase, index: number) {
  if (index % 4 < 2) return 0;
  const { status } =
    index % 4 === 2
      ? await world.post(`/orders/${history.first}/refunds`, { refundMinor: 100, line: 0 })
      : await world.post("/customers/forget", { customer: history.name, force: true });
  const refundedMinor = index % 4 === 2 && status === 200 ? 100 : 0;
  const after: ShownPurchase = await readPurchase(world, history);
  const change = `after ${refundedMinor > 0 ? "a refund" : "an erasure"}: ${JSON.stringify(after)}`;
  assert.equal(debtOf(after) - debtOf(before) + refundedMinor, 0, change);
  if (before.balance.unverified) assert.ok(after.balance.unverified, change);
  return refundedMinor;
}

const readPurchase = async ({ url }: World, { first }: OlderHistory) =>
  JSON.parse(await (await fetch(`${url}/orders/${first}/purchase`)).text()).data;

/** Runs today's program over the purchase, and then again after staff have looked. Returns what has happened. */
async function payOutAfterUpgrade(
  world: World,
  client: BazaarClient,
  drawn: Drawn,
  index: number,
  refundedMinor: number,
) {
  const [{ provider }, history] = [drawn, present(drawn.histories[index], "a history")];
  const dueMinor = (): number =>
    history.dueMinor(...present(drawn.recordedMoney[index], "its money")) + refundedMinor;
  const path = `/orders/${history.first}/purchase`;
  const read = () => readPurchase(world, history);
  const payOut = async (): Promise<string> => {
    const before = provider.refunds.length;
    const { outcome } = await client.payOut(history.first, provider.adapter()).catch((error) => {
      // A refund of a replaced payment may have used the key. The claim stays open until the provider forgets that.
      assert.ok(error instanceof LostConnection, error);
      provider.forgetKeys(history.ownPayments);
      return client.payOut(history.first, provider.adapter());
    });
    const made = provider.refunds.slice(before);
    for (const { payment } of made) assert.ok(history.ownPayments.includes(payment), "a stranger was paid");
    assert.ok(made.length === 0 || dueMinor() >= 0, `${JSON.stringify(made)} is ${-dueMinor()} too much`);
    const purchase = await read();
    if (outcome !== "stopped" && history.isReadable && purchase.unreferencedOrders.length === 0)
      assert.equal(
        debtOf(purchase) + dueMinor(),
        0,
        `a copied book has the true debt: ${JSON.stringify(purchase)}`,
      );
    return made.length > 0 ? "refunded" : outcome;
  };
  const first = await payOut();
  provider.deliverDelayedRequests(history.ownPayments);
  const { version, balance } = await read();
  // The book cannot know what a settlement by hand has evened out, so staff must enter that before they resume.
  if (balance.stop === undefined || history.hasSettledByHand) {
    assert.notEqual(await payOut(), "refunded", "a second run pays nothing");
    return [`first run ${first}`];
  }
  assert.equal((await world.post(`${path}/resume`, { version })).status, 200);
  return [`first run ${first}`, `resumed run ${await payOut()}`];
}

async function checkUpgrade(drawn: Drawn, seed: number, met: Set<string>): Promise<void> {
  const { log, histories, answers } = drawn;
  const world = await startWorld({ rules: olderRules, prepare: ({ market }) => replay(market, log) });
  const client = new BazaarClient({ url: world.url });
  const firstOrders = histories.map(({ first }) => first);
  try {
    const underOlderRules = await readMoney(world.url, firstOrders);
    await adoptLatestRules(world);
    const today = await readMoney(world.url, firstOrders);
    for (const { cashBook } of [underOlderRules, today]) assert.deepEqual(cashBook, answers.cashBook);

    const failures: string[] = [];
    for (const [i, history] of histories.entries()) {
      const purchaseIn = ({ purchases }: Money) => present(purchases[i], "a purchase");
      try {
        for (const money of [underOlderRules, today])
          met.add(assertKeepsDebt(purchaseIn(answers), purchaseIn(money), history.confirmedMinor));
        const refundedMinor = await changeAfterUpgrade(world, history, purchaseIn(today), i);
        for (const run of await payOutAfterUpgrade(world, client, drawn, i, refundedMinor)) met.add(run);
      } catch (error) {
        failures.push(describeFailure(seed, history, error, purchaseIn(answers), purchaseIn(today)));
      }
      for (const step of history.steps) met.add(step.slice(0, step.indexOf(":")));
    }
    assert.ok(failures.length === 0, failures.join("\n\n"));
    assert.equal(
      (await readMoney(world.url, [])).cashBook.length,
      answers.cashBook.length,
      "copies book no cash",
    );
  } finally {
    client.close();
    await world.close();
  }
}

const describeFailure = (seed: number, { name, steps }: OlderHistory, error: unknown, ...shown: unknown[]) =>
  [`seed ${seed}, ${name}: ${error}`, ...steps, ...shown.map((each) => JSON.stringify(each))].join("\n  ");

const expectedCases = [
  ...["statement", "partial statement", "money in", "money out", "corrected amount", "corrected method"],
  ...["refund", "corrected refund", "return", "exchange", "cancellation", "erasure"],
  ...["payout done", "payout failed", "payout delayed", "late failure", "mark", "settlement"],
  ...["owed by nobody", "owed by buyer", "owed by shop", "unconfirmed card refund"],
  ...["unknown balance", "transfer under way", "first run refunded", "resumed run refunded"],
];

test(
  "histories of 2.0 keep their state hashes, cash book and debts, and today's program pays nobody twice",
  needsRelease("2.0"),
  async (t) => {
    const [release, met] = [checkOutRelease("2.0"), new Set<string>()];
    for (let seed = testSeed; seed < testSeed + seeds; seed++)
      await t.test(`seed ${seed}`, async () =>
        checkUpgrade(await drawOnRelease(release, seed, historiesPerSeed), seed, met),
      );
    if (seeds > 1)
      assert.deepEqual(
        expectedCases.filter((each) => !met.has(each)),
        [],
      );
  },
);
