/**
 * Staff who do exactly what they are told, with and without a payout program. The judge is true-books.ts. The laws:
 * 1. Once the provider has refunded what the balance names, a known balance equals the books.
 * 2. A preview shows the balance that the change then has.
 * 3. No program's transfer exceeds what is due.
 * 4. Within ten remedies, buyer and shop are even, and nothing is listed.
 * 5. The report, the export and the books agree on what is unpaid.
 * 6. Nothing is settled by hand.
 * 7. An order that was entered with another's payment has a known balance once it is restated as unpaid.
 * 8. A program that is started after staff have made the refunds pays none of them again.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import * as fc from "fast-check";
import { testSeed } from "../../scripts/test-seed.ts";
import { BazaarClient } from "../../src/client/index.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { type Buyer, ObedientStaff } from "./obedient-staff.ts";
import { checkOutRelease, needsRelease, type Release } from "./old-release.ts";
import { sum } from "./provider-books.ts";
import { type Item, openShop, type Shop, type TransferFate, TruePurchase } from "./true-books.ts";

const items = fc.constantFrom<Item>("teapot", "vase", "cup");
const ways = fc.constantFrom("right", "right", "cash", "unpaid", "unpaid");
const copies = fc.record({
  refund: fc.constantFrom<number | "cancel" | "return">("cancel", "cancel", "return", 500),
});
const buyers: fc.Arbitrary<Buyer> = fc.record({
  pays: fc.constantFrom(
    "card",
    "card",
    "cash",
    "cash",
    "a part by card",
    "a part in cash",
    "nothing",
    "nothing",
  ),
  chargebackBeyond: fc.constantFrom(undefined, undefined, 0, 0, 500, -50),
});
const acts = fc.record({
  kind: fc.oneof(
    { weight: 5, arbitrary: fc.constantFrom("refund", "refund", "exchange", "exchange", "correct") },
    { weight: 1, arbitrary: fc.constantFrom("return", "cancel", "erase", "restate") },
  ),
  item: items,
  way: ways,
  amount: fc.constantFrom(100, 500, 1_000, 2_000, 4_600),
  transfers: fc.constantFrom<TransferFate>("paid", "paid", "paid", "failed", "refused"),
  /** Whether a late program, or staff in the dashboard, get to this act before the next. */
  isPaidOut: fc.boolean(),
  /** If set, staff carry out one remedy after the act. */
  buyer: fc.option(buyers, { nil: undefined, freq: 2 }),
});
type Act = typeof acts extends fc.Arbitrary<infer Value> ? Value : never;
/** With `staff`, no program runs, and the market's setting says so. */
type Program = "none" | "staff" | "prompt" | "late";

/** Checks law 2 on every request that has a preview. */
function withPreviews(shop: Shop): Shop {
  const ok: Shop["ok"] = async (request, body) => {
    const order = /^POST (\/orders\/\d+)\/(refunds|return|cancel)/.exec(request)?.[1];
    if (order === undefined) return await shop.ok(request, body);
    const { balance } = await shop.ok(`${request}?dryRun=true`, body);
    const reply = await shop.ok(request, body);
    assert.deepEqual(balance, (await shop.ok(`GET ${order}/purchase`)).balance, `the preview of ${request}`);
    return reply;
  };
  return { ...shop, ok };
}

/** One purchase, from its first order until nothing is owed. */
class History {
  readonly truth: TruePurchase;
  readonly staff: ObedientStaff;
  readonly #program: Program;
  readonly #client: BazaarClient;
  #hasCorrection = false;

  constructor(shop: Shop, program: Program, client: BazaarClient) {
    [this.#program, this.#client] = [program, client];
    this.truth = new TruePurchase(withPreviews(shop));
    this.staff = new ObedientStaff(this.truth, this.#hasProgram);
  }

  get #hasProgram(): boolean {
    return this.#program !== "none" && this.#program !== "staff";
  }

  /** Checks law 8. */
  async startProgram(client: BazaarClient): Promise<void> {
    const { transfers } = this.truth.shop.books;
    const before = transfers.length;
    await this.truth.payOut("paid", client);
    assert.equal(transfers.length, before, "a later program pays nothing");
  }

  async #runProgram(fate: TransferFate): Promise<void> {
    if (this.#hasProgram) await this.truth.payOut(fate, this.#client);
  }

  /** Checks law 1. Returns what the buyer owes by the books, once the provider has refunded what the balance names. */
  async #checkBalance(): Promise<number> {
    const { balance } = await this.staff.purchase();
    assert.ok(balance);
    const { owedBy, amountMinor = 0, providerRefundsMinor = this.staff.refunded } = balance;
    const debt = providerRefundsMinor - this.staff.refunded - this.truth.owed;
    if (owedBy !== "unknown" || balance.providerRefundsMinor !== undefined)
      assert.equal(
        owedBy === "shop" ? -amountMinor : amountMinor,
        debt,
        `the buyer owes ${debt}: ${JSON.stringify(balance)}`,
      );
    return debt;
  }

  async #afterChange(fate: TransferFate, isPaidOut: boolean): Promise<void> {
    await this.#checkBalance();
    if (isPaidOut || this.#program !== "late") await this.#runProgram(fate);
    if (isPaidOut || this.#program !== "none") await this.staff.readBalance();
    await this.#checkBalance();
  }

  async #change({ kind, item, way, amount }: Act): Promise<unknown> {
    const { truth, staff } = this;
    if (kind === "erase") return await truth.erase();
    if (kind === "restate") {
      const isOffered = (await staff.page()).advice?.remedies.some((each) => each.kind === "check-again");
      return isOffered && (await staff.press("check-again"));
    }
    if (truth.value === 0) return;
    if (kind === "exchange")
      return await truth.exchange(item, truth.isErased && way === "right" ? "cash" : way);
    if (kind === "return" || kind === "cancel") return await truth.refund(kind, way === "cash");
    if (kind === "refund") return amount < truth.value && (await truth.refund(amount, way === "cash"));
    const last = (await truth.shop.ok(`GET /orders/${truth.number}`)).refunds?.at(-1);
    // The smallest amount stands for a withdrawal.
    const right = amount === 100 ? 0 : amount;
    if (!last?.refundMinor || last.paidElsewhere || right === last.refundMinor || right >= truth.value)
      return;
    this.#hasCorrection = true;
    return await truth.correctRefund(last.refundMinor, right);
  }

  /** Enters an order with the payment of another, refunds it, and then restates it as unpaid. Checks law 7. */
  async buyAsCopy(item: Item, refund: number | "cancel" | "return"): Promise<void> {
    const { truth, staff } = this;
    const [reference] = (await new TruePurchase(truth.shop).buy(item)).payments;
    await truth.buy(item, { reference, truth: { paid: "unpaid" } });
    await truth.refund(refund);
    await this.#afterChange("paid", true);
    await truth.correctPayment();
    await this.#afterChange("paid", true);
    assert.equal((await staff.purchase()).balance?.owedBy, truth.owed === 0 ? "nobody" : "buyer");
  }

  async perform(act: Act): Promise<void> {
    await this.#change(act);
    await this.#afterChange(act.transfers, act.isPaidOut);
    if (act.buyer && (await this.staff.followAdvice(act.buyer)))
      await this.#afterChange("paid", act.isPaidOut);
  }

  /** Checks law 5. All other purchases of the shop have ended even. */
  async checkUnpaid(): Promise<void> {
    const { ok, world } = this.truth.shop;
    const day = (await ok(`GET /orders/${this.truth.number}`)).at.slice(0, 10);
    const { unpaidMinor, unpaidUnknown } = (await ok(`GET /reports/sales?from=${day}&to=${day}&unpaid=true`))
      .total;
    const csv = await (await fetch(`${world.url}/orders?format=csv&payments=true`)).text();
    const cells = csv
      .trim()
      .split(/\r?\n/)
      .filter((row) => /,(payment|exchange),/.test(row))
      .map((row) => row.split(",").at(-1));
    assert.deepEqual(
      [sum(cells.map((cell) => Math.round(Number(cell) * 100))), cells.filter((cell) => cell === "").length],
      [unpaidMinor, unpaidUnknown],
    );
    if (unpaidMinor + unpaidUnknown > 0)
      assert.ok(await this.truth.isListed({ unpaid: true }), "it is listed");
    if (unpaidUnknown > 0) return;
    const debt = Math.max(0, await this.#checkBalance());
    // A refund that was paid and then corrected downwards is owed, but is not an unpaid order.
    assert.equal(unpaidMinor, this.#hasCorrection ? Math.min(unpaidMinor, debt) : debt, "what is unpaid");
  }

  /** Checks laws 4 and 6. */
  async finish(pays: Buyer["pays"]): Promise<void> {
    const { truth, staff } = this;
    let remedies = 0;
    do {
      assert.ok(remedies++ <= 10, "the remedies end");
      await this.#afterChange("paid", true);
    } while (await staff.followAdvice({ pays }));
    assert.deepEqual(
      { owed: truth.owed, isListed: await truth.isListed({ unpaid: true }) },
      { owed: 0, isListed: false },
    );
    assert.ok(!staff.done.has("settle"), "it needs no settlement by hand");
  }
}

/** Returns all that staff have done. */
async function checkLaws(
  t: TestContext,
  program: Program,
  numRuns: number,
  release?: Release,
): Promise<ReadonlySet<string>> {
  const Client: typeof BazaarClient = release
    ? (await import(`${checkOutRelease(t, release)}src/client/index.ts`)).BazaarClient
    : BazaarClient;
  const done = new Set<string>();
  let evenShop: Shop | undefined;
  const property = fc.property(
    items,
    fc.oneof({ weight: 5, arbitrary: ways }, { weight: 1, arbitrary: copies }),
    fc.array(acts, { minLength: 2, maxLength: 8 }),
    fc.constantFrom("card", "cash", "nothing"),
    async (item, way, drawn, pays) => {
      const shop =
        evenShop ??
        (await openShop(t, program === "staff" ? { config: { cardRefunds: "staff" } } : undefined));
      evenShop = undefined;
      const client = new Client({ url: shop.world.url });
      t.after(() => client.close());
      const history = new History(shop, program, client);
      await (typeof way === "string" ? history.truth.buy(item, way) : history.buyAsCopy(item, way.refund));
      for (const act of drawn) await history.perform(act);
      await history.checkUnpaid();
      await history.finish(pays);
      if (program === "staff") {
        await history.startProgram(client);
        // The program cannot find an erased payment, and may ask staff to check it.
        await history.finish(pays);
      }
      for (const name of history.staff.done) done.add(name);
      // The report and the export read all orders.
      if (shop.world.market.orders.length < 40) evenShop = shop;
    },
  );
  await fc.assert(property, { numRuns, seed: testSeed });
  return done;
}

const everywhere = ["money in", "money out", "card payment", "part payment", "cancel-order"];
const cases: readonly (readonly [
  name: string,
  program: Program,
  expected: readonly string[],
  release?: Release,
])[] = [
  ["without a payout program", "none", [...everywhere, "dashboard"]],
  [
    "if they make the card refunds, and a later program pays nothing",
    "staff",
    [...everywhere, "mark-refunded"],
  ],
  ["with a program", "prompt", [...everywhere, "chargeback", "check-again"]],
  ["with a program that is late, or stopped for a while", "late", everywhere],
  ["with the client of 1.0", "prompt", ["money in"], "1.0"],
];

for (const [name, program, expected, release] of cases) {
  test(
    `staff who do as they are told end even with the buyer, ${name}`,
    release ? needsRelease(release) : {},
    async (t) => {
      const done = await checkLaws(t, program, release ? byDepth(3, 8, 150) : byDepth(8, 25, 400), release);
      // Only a full run draws enough histories to meet each of these whatever the seed.
      assert.deepEqual(
        byDepth([], [], expected).filter((each) => !done.has(each)),
        [],
      );
    },
  );
}
