/**
 * Checks that each payment ends as one order or one refund, however late and however often its callback comes.
 *
 * The order must have the prices of the hold. A late payment must be refunded if, and only if, the hold's units cannot
 * be taken again because of the stock, a purchase limit, a waiting list or a newer sale.
 */
import { isDeepStrictEqual } from "node:util";
import type { Judge, Market } from "./model-market.ts";
import { firstOvertakenEntry, satisfiableCompetingEntries } from "./model-offers.ts";
import {
  assertRule,
  type CallOf,
  callsOf,
  type FeedChange,
  type Purchase,
  type Recording,
} from "./model-recording.ts";

export const paymentSituations = [
  "a payment came in time",
  "an expired hold was taken again",
  "a released hold was taken again",
  "a hold was taken again during a sale",
  "a refund was due for want of stock",
  "a refund was due for a limit or a retired item",
  "a refund was due for the waiting list",
  "a payment's callback was repeated under another key",
  "a payment was repeated with other values",
  "a hold was paid twice",
  "a payment had the wrong amount or version",
] as const;
type CountSituation = (situation: (typeof paymentSituations)[number]) => void;

const pricedLines = ({ lines, totalMinor }: Purchase): unknown => [
  lines.map(({ name, quantity, priceMinor }) => [name, quantity, priceMinor]),
  totalMinor,
];

export class PaymentJudge implements Judge {
  readonly #market: Market;
  readonly #recording: Recording;
  readonly #reached: CountSituation;
  /** For each hold, keyed by id: the feed's change that placed its order, or that said that a refund is due. */
  readonly #outcomes = new Map<string, FeedChange>();
  /** The last active state of each hold, keyed by the hold's id. */
  readonly #held = new Map<string, Purchase>();
  /** The position at which each hold's lines were last requested. */
  readonly #askedAt = new Map<string, number>();
  /** The references of the payments whose order or refund is in the feed. */
  readonly #decided = new Set<string | undefined>();

  constructor(market: Market, recording: Recording, reached: CountSituation) {
    this.#market = market;
    this.#recording = recording;
    this.#reached = reached;
  }

  change(change: FeedChange): void {
    const { kind, hold, order, entry } = change;
    if (["hold-made", "hold-changed", "waiting-list-joined"].includes(kind))
      this.#askedAt.set((hold ?? entry)?.id ?? "", change.position);
    if (kind === "payment-refused") this.#decide(change.reference, change);
    if (hold?.status === "active") this.#held.set(hold.id, hold);
    if (kind === "hold-ended" && hold?.status === "confirmed") this.#reached("a payment came in time");
    if (hold !== undefined && kind === "hold-retaken") this.#checkRetaken(hold);
    if (hold !== undefined && kind === "refund-due") this.#checkRefund(hold);
    const id = kind === "refund-due" ? hold?.id : kind === "order-placed" ? order?.hold : undefined;
    if (id === undefined) return;
    assertRule(!this.#outcomes.has(id), "a hold has two outcomes", this.#outcomes.get(id), change);
    this.#outcomes.set(id, change);
    this.#decide((order ?? hold)?.reference, change);
    const held = this.#held.get(id);
    const isAsHeld = held !== undefined && isDeepStrictEqual(pricedLines(held), pricedLines(order ?? held));
    assertRule(isAsHeld, "an order has other lines or prices than its hold", held, change);
  }

  end(): void {
    const callbacks = callsOf(this.#recording.calls, "pay");
    for (const [reference, repeated] of Map.groupBy(callbacks, ({ asked }) => asked.reference)) {
      const first = repeated.reduce((a, b) => ((b.position ?? 0) < (a.position ?? 0) ? b : a));
      for (const callback of repeated) this.#checkAnswer(first, callback);
      assertRule(this.#decided.has(reference), "the feed lacks the outcome of a payment", first);
      if (repeated.length > 1) this.#reached("a payment's callback was repeated under another key");
    }
    for (const [hold, outcome] of this.#outcomes) {
      const { reference } = outcome.order ?? outcome.hold ?? {};
      const isPaid = callbacks.some(({ asked }) => asked.hold === hold && asked.reference === reference);
      assertRule(isPaid, "the outcome of a hold names none of its payments", outcome);
    }
  }

  #decide(reference: string | undefined, change: FeedChange): void {
    assertRule(!this.#decided.has(reference), "the feed has a payment twice", change);
    this.#decided.add(reference);
  }

  #passesQueue({ id, lines }: Purchase): boolean {
    return this.#market.isQueuedFor(lines) && (this.#askedAt.get(id) ?? 0) < (this.#market.sale?.id ?? 0);
  }

  #checkRetaken(hold: Purchase): void {
    const market = this.#market;
    const { id, lines, customer } = hold;
    assertRule(market.fits(lines, customer), "a late payment took units beyond the stock or a limit", hold);
    const passed = firstOvertakenEntry(market, lines, satisfiableCompetingEntries(market, lines));
    assertRule(passed === undefined, "a late payment overtook the waiting list", passed, hold);
    assertRule(!this.#passesQueue(hold), "a hold from before the sale overtook its queue", hold);
    const hadExpired = market.holds.get(id)?.status === "expired";
    this.#reached(hadExpired ? "an expired hold was taken again" : "a released hold was taken again");
    if (market.isQueuedFor(lines)) this.#reached("a hold was taken again during a sale");
  }

  #checkRefund(hold: Purchase): void {
    const market = this.#market;
    const { id, lines, customer } = hold;
    assertRule(market.holds.get(id)?.status !== "active", "a refund is due for an active hold", hold);
    if (!market.hasStock(lines)) return this.#reached("a refund was due for want of stock");
    if (!market.allows(lines, customer))
      return this.#reached("a refund was due for a limit or a retired item");
    if (this.#passesQueue(hold)) return;
    assertRule(
      satisfiableCompetingEntries(market, lines).length > 0,
      "a refund is due although the units are free",
      hold,
    );
    return this.#reached("a refund was due for the waiting list");
  }

  /**
   * Checks the answer to one payment callback. The answer must follow from the hold's outcome (an order or a refund),
   * and from the amount and version in the first callback for that payment.
   */
  #checkAnswer({ asked }: CallOf<"pay">, callback: CallOf<"pay">): void {
    const { data, error } = callback;
    if (!isDeepStrictEqual(asked, callback.asked)) this.#reached("a payment was repeated with other values");
    const held = this.#held.get(asked.hold);
    const outcome = this.#outcomes.get(asked.hold);
    const { order } = outcome ?? {};
    if (asked.version !== held?.version || asked.totalMinor !== held.totalMinor) {
      assertRule(error?.reason === "hold-changed", "a wrong payment was not refused", held, callback);
      this.#reached("a payment had the wrong amount or version");
    } else if (order === undefined) {
      const isRefunded = outcome !== undefined && error?.reason === "refund-due";
      assertRule(isRefunded, "a payment ended as neither an order nor a refund", outcome, callback);
    } else {
      const isSame = data?.number === order.number && data.reference === order.reference;
      assertRule(isSame, "a payment was not answered with the order of its hold", outcome, callback);
      if (order.reference !== asked.reference) this.#reached("a hold was paid twice");
    }
  }
}
