/** Draws one history of a purchase from a seed, and checks the laws of histories.test.ts after each step. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import type { CashBookRow, Purchase } from "../../src/client/index.ts";
import { integerBetween, pick, type Random, seededRandom } from "../../src/lib/random.ts";
import { dayMs, type Fate, fates, hourMs, sum } from "./mock-provider.ts";
import { type Item, prices, RestorableShop } from "./restorable-shop.ts";
import { debtOf, hasClaim, Staff, saleWays } from "./staff.ts";
import { SteppedPrograms } from "./stepped-programs.ts";
import { TrueBooks } from "./true-books.ts";

const items = Object.keys(prices) as Item[];
const stepsPerHistory = 30;

/** How often each act is drawn. A history leaves out some of `optionalActs`, so that the others meet more often. */
const weights = {
  ...{
    "step a program": 6,
    "run a program": 3,
    race: 2,
    land: 3,
    refund: 5,
    advice: 6,
    "pay unasked": 2,
    wait: 2,
  },
  ...{
    crash: 1,
    "change a refund's state": 3,
    dashboard: 1,
    "refund outside": 1,
    "refund all": 1,
    exchange: 2,
  },
  ...{ correct: 2, "turn outside": 1, "take back": 2, overpay: 1, "write off": 1, erase: 1, restore: 3 },
};
type Act = keyof typeof weights;
const allActs = Object.keys(weights) as Act[];
const optionalActs = allActs.slice(allActs.indexOf("dashboard"));

/** A restore drops the orders of exchanges. Of lost acts, staff can enter only a refund again. */
const actsBeforeRestore = {
  carried: allActs.filter((act) => act !== "exchange" && act !== "restore"),
  lost: allActs.slice(0, allActs.indexOf("refund outside")),
};

class History {
  readonly log: string[] = [];
  /** The acts, reasons and kinds of restore that have occurred. */
  readonly #seen: Set<string>;
  readonly #shop: RestorableShop;
  readonly #random: Random;
  readonly #books = new TrueBooks();
  readonly #staff: Staff;
  readonly #programs: SteppedPrograms;
  readonly #acts: readonly Act[];
  readonly #fates: readonly Fate[];
  /** The cash book when the last day was closed. */
  #closedRows: readonly object[] = [];
  #lastListed = "";
  #isLosing = false;
  #restores = 0;

  constructor(shop: RestorableShop, random: Random, seen: Set<string>) {
    [this.#shop, this.#random, this.#seen] = [shop, random, seen];
    this.#staff = new Staff(shop, this.#books, random, this.log);
    this.#programs = new SteppedPrograms(shop, this.#books, this.log);
    this.#acts = allActs.filter((act) => !optionalActs.includes(act) || random() < 0.5);
    this.#fates = (Object.keys(fates) as Fate[]).filter((fate) => fate === "pending" || random() < 0.6);
  }

  #pick<Value>(...values: readonly Value[]): Value {
    return pick(this.#random, values);
  }

  #landAll(): void {
    while (this.#programs.flights.length > 0) this.#land();
  }

  #land(): void {
    const { length } = this.#programs.flights;
    if (length > 0)
      this.#programs.land(integerBetween(this.#random, 0, length - 1), this.#pick(...this.#fates));
  }

  /** The market assumes that a request arrives within an hour, or never. */
  async #wait(ms: number): Promise<void> {
    this.#landAll();
    this.log.push(`${ms / hourMs} hours pass`);
    if (ms >= dayMs) this.#closedRows = await this.#checkCashBook();
    this.#shop.wait(ms);
  }

  async #perform(act: Act): Promise<unknown> {
    const [books, staff, programs] = [this.#books, this.#staff, this.#programs];
    const [amountMinor, program] = [this.#pick(500, 1_000, 2_000), this.#pick(1, 2)];
    const isFrozen = books.isErased || staff.unnamedPayment !== undefined;
    switch (act) {
      case "step a program":
        for (let steps = this.#pick(1, 2, 3); steps > 0 && (await programs.step(program));) steps--;
        return;
      case "run a program":
        return await programs.run(() => this.#pick(...this.#fates));
      case "race":
        // One program gets its answer while the other's request is still on its way, and staff act on the result.
        for (const each of [1, 2]) await programs.runToRequest(each);
        if (programs.flights.length === 0) return;
        programs.land(
          programs.flights.length - 1,
          this.#pick("done", "refused", "refused, key unused", "refused, key unused"),
        );
        await programs.step(2);
        return await this.#perform("advice");
      case "crash":
        return programs.crash(program);
      case "land":
        return this.#land();
      case "wait":
        return await this.#wait(this.#pick(hourMs, 23 * hourMs, dayMs, dayMs));
      case "change a refund's state": {
        // After an erasure, nobody can look the payment up.
        const refund = this.#pick(...books.provider.refunds.filter(({ state }) => state !== "failed"));
        if (refund === undefined || isFrozen) return;
        refund.state = refund.state === "pending" ? this.#pick("done", "failed") : "failed";
        return this.log.push(`${refund.id} is ${refund.state}`);
      }
      case "dashboard":
        return await staff.refundInDashboard(amountMinor, !this.#isLosing && this.#pick(true, false));
      case "refund":
      case "refund outside":
        return amountMinor < books.valueMinor && (await staff.refund(amountMinor, act !== "refund"));
      case "refund all":
        return (
          books.valueMinor > 0 &&
          (await staff.refund(this.#pick("return", "cancel"), this.#pick(true, false)))
        );
      case "exchange":
        return (
          books.valueMinor > 0 &&
          (await staff.exchange(this.#pick(...items), this.#pick("card", "outside", "later")))
        );
      case "correct":
        return await staff.correctRefund(this.#pick(0, amountMinor));
      case "turn outside":
        return await staff.turnRefundOutside();
      case "take back":
        return await staff.takeBack(this.#pick(true, false));
      case "overpay":
        return !staff.unnamedPayment && (await staff.collect(amountMinor, undefined, true));
      case "pay unasked":
        return await staff.payByHand(this.#pick(amountMinor, Math.abs(books.debtMinor) || amountMinor));
      case "advice": {
        const { need } = await staff.purchase();
        const isHandOut = /^(failed|overpaid|exceeds-payments)$/.test(need?.reason ?? "");
        return (isHandOut || !this.#isLosing) && (await staff.followAdvice());
      }
      case "write off":
        return books.isCopied && !staff.unnamedPayment && (await staff.writeOff());
      case "erase":
        return books.isCopied && !books.isErased && (await staff.erase());
      case "restore":
        return this.#restores++ < 2 && (await this.#restore(this.#pick("carried", "lost", "lost")));
    }
  }

  async #play(steps: number, allowed: readonly Act[]): Promise<void> {
    const acts = this.#acts
      .filter((act) => allowed.includes(act))
      .flatMap((act) => Array<Act>(weights[act]).fill(act));
    for (let step = 0; step < steps; step++) {
      const [act, logged] = [this.#pick(...acts), this.log.length];
      await this.#perform(act);
      if (this.log.length === logged) continue;
      this.#seen.add(act);
      await this.#checkListing();
    }
  }

  async #restore(later: "carried" | "lost"): Promise<void> {
    const [books, staff] = [this.#books, this.#staff];
    const { valueMinor, copied } = books;
    const [pointMs, receipts] = [this.#shop.markRestorePoint(), [...staff.receipts]];
    this.log.push("the restore point");
    this.#isLosing = later === "lost";
    const hasRefunds = later === "carried" || this.#random() < 0.3;
    await this.#play(
      10,
      actsBeforeRestore[later].filter((act) => hasRefunds || act !== "refund"),
    );
    this.#isLosing = false;
    // The manual says to stop the programs first.
    await this.#wait(hourMs);
    const before = await staff.purchase();
    await this.#shop.restore(pointMs, later);
    this.log.push(`restored, and what followed the point is ${later}`);
    this.#seen.add(later);
    [this.#closedRows, this.#lastListed] = [[], ""];
    if (later === "carried")
      return assert.equal(
        debtOf(await staff.purchase()),
        debtOf(before),
        "the carry-over has changed the debt",
      );
    const lostEntries = books.entries.filter(({ atMs }) => atMs > pointMs);
    for (const entry of lostEntries) entry.isLost = true;
    const lostMinor = valueMinor - books.valueMinor;
    Object.assign(books, { valueMinor, copied, gapMinor: books.gapMinor - sum(lostEntries) });
    staff.receipts = receipts;
    if (lostMinor === 0) return;
    // Staff who enter lost refunds again also see what they paid for them. Otherwise only the market can warn them.
    await staff.refund(lostMinor);
    if (lostEntries.length > 0) await staff.writeOff();
  }

  async #checkListing(): Promise<Purchase> {
    const [books, purchase] = [this.#books, await this.#staff.purchase()];
    const { need, balance } = purchase;
    this.log.push(`  true debt ${books.debtMinor}, ${JSON.stringify(balance)}`);
    this.#seen.add(need?.reason ?? "settled");
    assert.equal(purchase.chargeMinor, books.valueMinor, "the charge is wrong");
    if (books.isCopied && !hasClaim(purchase))
      assert.equal(debtOf(purchase), books.debtMinor - books.gapMinor, "the debt is wrong");
    const isOpen =
      debtOf(purchase) !== 0 || purchase.movements.some((row) => row.state === "pending" && !row.takenBackBy);
    assert.ok(need || !isOpen, "unlisted: money is owed or pending");
    const shown = JSON.stringify([need, balance]);
    if (shown === this.#lastListed) return purchase;
    this.#lastListed = shown;
    const listed: Purchase[] = await this.#shop.ok("GET /purchases");
    assert.deepEqual(
      listed.map((each) => [each.need, each.balance]),
      need ? [[need, balance]] : [],
      "unlisted, or listed otherwise",
    );
    return purchase;
  }

  /** Returns the rows without what an erasure removes. */
  async #checkCashBook(): Promise<readonly object[]> {
    const period = [this.#shop.startMs, this.#shop.nowMs + dayMs].map((ms) => new Date(ms).toISOString());
    const rows: CashBookRow[] = await this.#shop.ok(
      `GET /reports/cash-book?since=${period[0]}&until=${period[1]}&limit=1000`,
    );
    const gains = (entries: readonly { atMs: number; account: string; amountMinor: number }[]) =>
      Map.groupBy(
        entries,
        ({ atMs, account }) => `${account} on day ${Math.floor((atMs - this.#shop.startMs) / dayMs)}`,
      )
        .entries()
        .flatMap(([name, ofDay]) => (sum(ofDay) === 0 ? [] : [`${name}: ${sum(ofDay)}`]))
        .toArray()
        .sort();
    const booked = rows.flatMap((row) =>
      (["cash", "bank", "chargeback", "unspecified"] as const).map((account) => ({
        ...{ atMs: Date.parse(row.at), account, amountMinor: row[`${account}Minor`] ?? 0 },
      })),
    );
    assert.deepEqual(
      gains(booked),
      gains(this.#books.entries.filter(({ isLost }) => !isLost)),
      "the cash book differs from the till or the bank",
    );
    const kept = rows.map(({ customer: _, reference: __, note: ___, ...row }) => row);
    assert.deepEqual(kept.slice(0, this.#closedRows.length), this.#closedRows, "a closed day has changed");
    return kept;
  }

  /** The provider now works, and staff do what they are told until nothing is listed. */
  async #finish(): Promise<void> {
    for (let day = 0; ; day++) {
      await this.#wait(dayMs);
      for (const refund of this.#books.provider.refunds)
        if (refund.state === "pending" && !this.#books.isErased) refund.state = "done";
      await this.#programs.run(() => "done");
      const { need } = await this.#checkListing();
      if (need === undefined) break;
      assert.ok(day < 20, `following the advice does not end ${need.reason}`);
      await this.#staff.followAdvice();
    }
    assert.equal(this.#books.debtMinor, 0, "nothing is listed, but the shop and the buyer are not even");
    await this.#checkCashBook();
  }

  async run(): Promise<void> {
    await this.#staff.sell(
      this.#pick<Item>("teapot", "vase"),
      this.#pick("card", "card", "card", "deposit", ...saleWays),
    );
    await this.#staff.refund(1_000);
    await this.#play(stepsPerHistory, allActs);
    await this.#finish();
  }
}

/** Adds to `seen` what has occurred. A failure shows the history, and how to replay it. */
export async function playHistory(t: TestContext, seed: number, seen: Set<string>): Promise<void> {
  const history = new History(await RestorableShop.open(t), seededRandom(seed), seen);
  await history.run().catch((cause) => {
    const replay = `BAZAAR_TEST_SEED=${seed} node --test --test-name-pattern='history ${seed} ' test/payouts/histories.test.ts`;
    throw new Error(`${cause.message}\nReplay: ${replay}\n${history.log.join("\n")}`, { cause });
  });
}
