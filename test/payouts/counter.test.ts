/**
 * Drawn histories of a shop that takes cards, cash and transfers. The judge is counter-books.ts. The laws:
 * 1. The cash book has at most one row for a request. Each method's column adds up to what the till or the bank account has gained. The payments export has their total.
 * 2. The provider should hold the charge, less the money outside it.
 * 3. A known balance equals the books, once the provider has refunded what it names. Whatever is owed is listed.
 * 4. No program pays more than is due. So it pays nothing twice, and nothing that staff have handed over.
 * 5. Movements and card refunds alone make buyer and shop even, and take the purchase off the list.
 * 6. A movement is accepted only up to the debt that the provider's refunds leave, and never during a transfer.
 * 7. If nothing is owed, the next change leaves the balance known, unless a debt of the shop was ever set off against a new charge.
 * 8. The provider is never asked to refund more than the shop has granted.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import * as fc from "fast-check";
import { testSeed } from "../../scripts/test-seed.ts";
import { BazaarClient, type PaymentProvider } from "../../src/client/index.ts";
import { present } from "../../src/lib/assert.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { dayMs } from "../../src/lib/iso-time.ts";
import type { Method } from "./counter-books.ts";
import { CounterStaff, type Manner } from "./counter-staff.ts";
import { checkOutRelease, needsRelease, type Release } from "./old-release.ts";
import { sum } from "./provider-books.ts";
import { type Item, openShop, type Shop } from "./true-books.ts";

/** What becomes of a program's request for a refund. */
type Fate = "paid" | "failed" | "refused" | "reply lost" | "request lost";

const items = fc.constantFrom<Item>("teapot", "vase", "cup");
const manners: fc.Arbitrary<Manner> = fc.record({
  way: fc.constantFrom("later", "later", "card", "card", "cash", "bank"),
  losesReplies: fc.boolean(),
  omitsFields: fc.boolean(),
  slip: fc.constantFrom(undefined, undefined, "method", "amount"),
});
const acts = fc.record({
  kind: fc.oneof(
    {
      weight: 8,
      arbitrary: fc.constantFrom("in", "in", "card", "out", "refund", "refund", "exchange", "correct"),
    },
    { weight: 3, arbitrary: fc.constantFrom("mistake", "overpay", "hand over") },
    { weight: 1, arbitrary: fc.constantFrom("return", "cancel") },
  ),
  item: items,
  amount: fc.constantFrom(500, 100, 1_000, 1_400, 2_000, 4_600),
  method: fc.constantFrom<Method>("cash", "bank", "chargeback"),
  manner: manners,
  fate: fc.constantFrom<Fate>("paid", "paid", "failed", "refused", "reply lost", "request lost"),
  /** Whether the program, or staff in the dashboard, get to this act before the next. */
  isPaidOut: fc.boolean(),
  /** Whether staff then record what they have done in the dashboard. */
  isMarked: fc.boolean(),
});
type Act = typeof acts extends fc.Arbitrary<infer Value> ? Value : never;

const plain = (way: Manner["way"]): Manner => ({
  way,
  losesReplies: false,
  omitsFields: false,
  slip: undefined,
});

const act = (kind: Act["kind"], amount: Act["amount"], fate: Fate = "paid"): Act => ({
  kind,
  amount,
  fate,
  item: "vase",
  method: "cash",
  manner: plain("later"),
  isPaidOut: true,
  isMarked: true,
});
const unmarkedRefund: Act = { ...act("refund", 2_000), isMarked: false };

/** Histories that few draws would miss. Each says how the teapot is paid at first, and what follows. */
const knownHistories: readonly (readonly [Manner["way"], ...Act[]])[] = [
  [
    "later",
    act("card", 4_600),
    act("in", 1_400),
    act("refund", 2_000),
    act("out", 1_000),
    act("cancel", 100),
  ],
  ["later", act("in", 2_000), act("cancel", 100), act("out", 2_000)],
  ["card", act("refund", 2_000, "failed"), act("out", 500), act("refund", 1_000), act("out", 2_000)],
  ["card", act("refund", 2_000, "failed"), act("out", 2_000), act("refund", 1_000)],
  ["later", act("mistake", 2_000), act("card", 4_600), act("overpay", 1_000)],
  ["card", unmarkedRefund, act("correct", 100)],
  ["card", act("refund", 500), unmarkedRefund, act("hand over", 100)],
  ["card", act("refund", 2_000, "reply lost"), act("out", 2_000)],
  ["card", act("refund", 2_000), act("correct", 1_000)],
  ["card", act("refund", 2_000), act("correct", 100), act("in", 1_000), act("cancel", 100)],
  [
    "card",
    act("refund", 2_000),
    act("correct", 100),
    act("in", 2_000),
    act("exchange", 100),
    act("card", 2_000),
  ],
];

const promptly = { fate: "paid", isPaidOut: true, isMarked: true } as const;

class PageEnd extends Error {}
class ProviderOutage extends Error {}

/** A payout program that reads one page of the feed whenever it is run. So it checks only what has woken it. */
function steppedProgram(client: BazaarClient): (provider: PaymentProvider) => Promise<void> {
  let stored: string | undefined;
  const position = {
    read: () => stored,
    write(next: string): never {
      stored = next;
      throw new PageEnd();
    },
  };
  return async (provider) => {
    const errors: unknown[] = [];
    const onError = (error: unknown): void => void errors.push(error);
    await assert.rejects(client.runPayouts(provider, { position, retryMs: 0, onError }), PageEnd);
    for (const error of errors) if (!(error instanceof ProviderOutage)) throw error;
  };
}

interface Stage {
  readonly shop: Shop;
  readonly program: ReturnType<typeof steppedProgram> | undefined;
}

/** One purchase, on a day of its own. */
class History {
  readonly staff: CounterStaff;
  readonly #stage: Stage;
  readonly #startMs: number;
  #act: Pick<Act, keyof typeof promptly> = promptly;
  #hasSetOff = false;
  /** The sum of all reductions of the charge. */
  #grantedMinor = 0;

  constructor(stage: Stage, day: number, isTaxed: boolean) {
    [this.#stage, this.#startMs] = [stage, Date.parse("2026-12-29") + day * dayMs];
    stage.shop.world.market.wallClock = this.#startMs;
    this.staff = new CounterStaff(stage.shop, isTaxed, () => this.#runProgram());
  }

  /** Checks law 4. */
  async #runProgram(): Promise<void> {
    const [{ shop, program }, { fate, isPaidOut }, { books, met }] = [this.#stage, this.#act, this.staff];
    if (program === undefined || !isPaidOut) return;
    const api = shop.books.api(fate === "failed" ? "failed" : "paid");
    await program({
      ...api,
      async refund(payment, amountMinor, key) {
        assert.ok(books.payments.includes(payment), `${amountMinor} went to a stranger`);
        assert.ok(
          amountMinor <= -books.debtMinor,
          `${amountMinor} was sent, but ${-books.debtMinor} was due`,
        );
        met.add(`transfer ${fate}`);
        if (fate !== "refused" && fate !== "request lost") await api.refund(payment, amountMinor, key);
        if (fate.endsWith("lost")) throw new ProviderOutage();
      },
    });
  }

  async #payOut(): Promise<void> {
    if (this.#stage.program) await this.#runProgram();
    else if (this.#act.isPaidOut) await this.staff.refundInDashboard(this.#act.isMarked);
  }

  async #isListed(): Promise<boolean> {
    const { purchases } = await this.#stage.shop.market.purchasesInNeed({
      order: present(this.staff.orders[0], "an order"),
    });
    return purchases.length > 0;
  }

  /** Checks laws 2, 3 and 8. Returns whether the balance is known. */
  async #checkPurchase(): Promise<boolean> {
    const { books } = this.staff;
    const { balance, providerBalanceMinor } = await this.staff.purchase();
    assert.equal(
      providerBalanceMinor,
      books.chargeMinor - books.outsideMinor,
      "what the provider should hold",
    );
    if (books.debtMinor !== 0) assert.ok(await this.#isListed(), `a debt of ${books.debtMinor} is listed`);
    const { owedBy, amountMinor = 0, providerRefundsMinor } = present(balance, "a balance");
    assert.ok((providerRefundsMinor ?? 0) <= this.#grantedMinor, `${providerRefundsMinor} was never granted`);
    if (owedBy === "unknown" && providerRefundsMinor === undefined) return false;
    assert.equal(
      owedBy === "shop" ? -amountMinor : amountMinor,
      books.debtMinor + (providerRefundsMinor ?? books.refundedMinor) - books.refundedMinor,
      JSON.stringify(balance),
    );
    return true;
  }

  /** Checks law 1. */
  async #checkCashBook(): Promise<void> {
    await this.staff.reconcile();
    const [since, until] = [this.#startMs, this.#startMs + dayMs].map((ms) => new Date(ms).toISOString());
    const rows: Record<string, number>[] = await this.#stage.shop.ok(
      `GET /reports/cash-book?since=${since}&until=${until}&limit=1000`,
    );
    const { gains } = this.staff.books;
    for (const [column, gain] of Object.entries({
      ...gains,
      unspecified: 0,
      amount: sum(Object.values(gains)),
    }))
      assert.equal(sum(rows.map((row) => row[`${column}Minor`] ?? 0)), gain, column);
    assert.equal(new Set(rows.map(({ position }) => position)).size, rows.length, "a position has one row");
    const url = `${this.#stage.shop.world.url}/orders?format=csv&payments=true&since=${since}&until=${until}`;
    const [headings = [], ...lines] = (await (await fetch(url)).text())
      .split("\r\n")
      .map((line) => line.split(","));
    const elsewhere = lines.map((cells) =>
      Math.round(100 * Number(cells[headings.indexOf("paid_elsewhere")] ?? 0)),
    );
    assert.equal(sum(elsewhere), sum(Object.values(gains)), "the export's paid_elsewhere");
  }

  async #change({ kind, item, amount, method }: Act): Promise<unknown> {
    const { staff } = this;
    const methodIn = method === "chargeback" ? "cash" : method;
    if (kind === "in") return await staff.tryMovement(amount, methodIn);
    if (kind === "overpay") return await staff.takeOverpayment(amount, methodIn);
    if (kind === "mistake") return await staff.mistakeCash(amount);
    if (kind === "out") return await staff.tryMovement(-amount, method);
    if (kind === "card") return await staff.takeCard(amount);
    if (staff.valueMinor === 0) return;
    if (kind === "exchange") return await staff.exchange(item);
    if (kind === "hand over") return await staff.handOverRefund();
    // The smallest amount stands for a withdrawal.
    if (kind === "correct") return await staff.correctRefund(amount === 100 ? 0 : amount);
    if (kind === "refund") return amount < staff.valueMinor && (await staff.refund(amount));
    return await staff.refund(kind);
  }

  /** Checks law 7. */
  async perform(act: Act): Promise<void> {
    [this.#act, this.staff.manner] = [act, act.manner];
    const { books } = this.staff;
    const [{ debtMinor, chargeMinor }, { balance }] = [books, await this.staff.purchase()];
    await this.#change(act);
    this.#grantedMinor += Math.max(0, chargeMinor - books.chargeMinor);
    this.#hasSetOff ||= debtMinor < 0 && books.chargeMinor > chargeMinor;
    const isKnown = await this.#checkPurchase();
    // A program that runs between an act's requests may find something new.
    const isOneStep = !act.manner.losesReplies && !act.manner.omitsFields;
    if (balance?.owedBy === "nobody" && isOneStep && !this.#hasSetOff)
      assert.ok(isKnown, "the balance is known");
    await this.#payOut();
    await this.#checkPurchase();
    if (act.kind === "out") await this.#checkCashBook();
  }

  /** Checks law 5. */
  async finish(method: Method): Promise<void> {
    this.#act = promptly;
    await this.#payOut();
    if (await this.staff.evenOut(method)) await this.#payOut();
    await this.#checkCashBook();
    await this.#checkPurchase();
    const { balance } = await this.staff.purchase();
    assert.deepEqual(
      { debtMinor: this.staff.books.debtMinor, balance, isListed: await this.#isListed() },
      { debtMinor: 0, balance: { owedBy: "nobody" }, isListed: false },
    );
  }
}

/** Returns the notable cases that the histories have met. */
async function checkLaws(
  t: TestContext,
  program: Release | "today" | undefined,
): Promise<ReadonlySet<string>> {
  const Client: typeof BazaarClient =
    program === "1.0"
      ? (await import(`${checkOutRelease(t, program)}src/client/index.ts`)).BazaarClient
      : BazaarClient;
  async function openStage(): Promise<Stage> {
    const shop = await openShop(t);
    const client = new Client({ url: shop.world.url });
    t.after(() => client.close());
    return { shop, program: program && steppedProgram(client) };
  }
  const met = new Set<string>();
  let [evenStage, day]: [Stage | undefined, number] = [undefined, 0];
  const property = fc.property(
    fc.record({ item: items, manner: manners, isTaxed: fc.boolean() }),
    fc.array(acts, { minLength: 1, maxLength: 12, size: "max" }),
    fc.constantFrom<Method>("cash", "bank"),
    async ({ item, manner, isTaxed }, drawn, method) => {
      const stage = evenStage ?? (await openStage());
      evenStage = undefined;
      const history = new History(stage, day++, isTaxed);
      history.staff.manner = manner;
      await history.staff.buy(item);
      for (const act of drawn) await history.perform(act);
      await history.finish(method);
      for (const name of history.staff.met) met.add(name);
      // The shop has 50 units of each item.
      if (stage.shop.world.market.orders.length < 35) evenStage = stage;
    },
  );
  const examples = knownHistories.map(
    ([way, ...known]): [{ item: Item; manner: Manner; isTaxed: boolean }, Act[], Method] => [
      { item: "teapot", manner: plain(way), isTaxed: false },
      known,
      "cash",
    ],
  );
  await fc.assert(property, { examples, numRuns: examples.length + byDepth(4, 30, 500), seed: testSeed });
  return met;
}

const everywhere = [
  ...["cash in", "bank in", "cash out", "bank out", "chargeback out", "a part by card"],
  ...["corrected amount", "corrected method", "corrected refund", "exceeds-debt", "provider-refunds"],
  ...["cash taken back", "overpayment", "card refund handed over"],
  ...["lost reply", "no paidElsewhere", "no adjustments"],
];
const transfers = ["paid", "failed", "refused", "reply lost", "request lost"].map(
  (fate) => `transfer ${fate}`,
);

for (const [name, program, expected] of [
  ["without a payout program", undefined, [...everywhere, "marked settled", "marked shortfall"]],
  ["with a payout program", "today", [...everywhere, ...transfers]],
  ["with the payout program of 1.0", "1.0", [...everywhere, ...transfers]],
] as const)
  test(
    `till, bank and provider equal the market's books, ${name}`,
    program === "1.0" ? needsRelease(program) : {},
    async (t) => {
      const met = await checkLaws(t, program);
      // Only a full run draws enough histories to meet each of these whatever the seed.
      assert.deepEqual(
        byDepth<readonly string[]>([], [], expected).filter((each) => !met.has(each)),
        [],
      );
    },
  );
