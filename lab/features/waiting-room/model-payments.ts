/**
 * Checks that each payment ends as one order or one refund, however late and however often its callback comes.
 *
 * The order must have the prices of the hold. A late payment must be refunded if, and only if, the hold's units cannot
 * be taken again because of the stock, a purchase limit, a waiting list or a newer sale.
 */
import { isDeepStrictEqual } from "node:util";
import type { LowStockItemsModel, ReplayChecker } from "./model-market.ts";
import { firstOvertakenEntry, satisfiableCompetingEntries } from "./model-offers.ts";
import {
  assertRule,
  type CallOf,
  callsOfKind,
  type FeedChange,
  type HoldOrOrder,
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
type ReportSituation = (situation: (typeof paymentSituations)[number]) => void;

const linesAndTotal = ({ lines, totalMinor }: HoldOrOrder): unknown => [
  lines.map(({ name, quantity, priceMinor }) => [name, quantity, priceMinor]),
  totalMinor,
];

export class PaymentChecker implements ReplayChecker {
  readonly #market: LowStockItemsModel;
  readonly #recording: Recording;
  readonly #reportSituation: ReportSituation;
  /** Maps each hold's id to the change-feed entry that reports its outcome: an order was placed, or a refund is due. */
  readonly #outcomes = new Map<string, FeedChange>();
  /** The last active state of each hold, keyed by the hold's id. */
  readonly #lastActiveHolds = new Map<string, HoldOrOrder>();
  /**
   * For each hold, keyed by id: the log position at which it was made, last changed, or requested by joining a waiting
   * list.
   */
  readonly #requestPositions = new Map<string, number>();
  /** The references of the payments whose order or refund is in the feed. */
  readonly #decidedPayments = new Set<string | undefined>();

  constructor(market: LowStockItemsModel, recording: Recording, reached: ReportSituation) {
    this.#market = market;
    this.#recording = recording;
    this.#reportSituation = reached;
  }

  change(change: FeedChange): void {
    const { kind, hold, order, entry } = change;
    if (["hold-made", "hold-changed", "waiting-list-joined"].includes(kind))
      this.#requestPositions.set((hold ?? entry)?.id ?? "", change.position);
    if (kind === "payment-refused") this.#markPaymentDecided(change.reference, change);
    if (hold?.status === "active") this.#lastActiveHolds.set(hold.id, hold);
    if (kind === "hold-ended" && hold?.status === "confirmed")
      this.#reportSituation("a payment came in time");
    if (hold !== undefined && kind === "hold-retaken") this.#checkUnitsTakenByLatePayment(hold);
    if (hold !== undefined && kind === "refund-due") this.#checkRefund(hold);
    const id = kind === "refund-due" ? hold?.id : kind === "order-placed" ? order?.hold : undefined;
    if (id === undefined) return;
    assertRule(!this.#outcomes.has(id), "a hold has two outcomes", this.#outcomes.get(id), change);
    this.#outcomes.set(id, change);
    this.#markPaymentDecided((order ?? hold)?.reference, change);
    const held = this.#lastActiveHolds.get(id);
    const isAsHeld =
      held !== undefined && isDeepStrictEqual(linesAndTotal(held), linesAndTotal(order ?? held));
    assertRule(isAsHeld, "an order has other lines or prices than its hold", held, change);
  }

  end(): void {
    const callbacks = callsOfKind(this.#recording.calls, "pay");
    for (const [reference, repeated] of Map.groupBy(callbacks, ({ asked }) => asked.reference)) {
      const first = repeated.reduce((a, b) => ((b.position ?? 0) < (a.position ?? 0) ? b : a));
      for (const callback of repeated) this.#checkAnswer(first, callback);
      assertRule(this.#decidedPayments.has(reference), "the feed lacks the outcome of a payment", first);
      if (repeated.length > 1) this.#reportSituation("a payment's callback was repeated under another key");
    }
    for (const [hold, outcome] of this.#outcomes) {
      const { reference } = outcome.order ?? outcome.hold ?? {};
      const isPaid = callbacks.some(({ asked }) => asked.hold === hold && asked.reference === reference);
      assertRule(isPaid, "the outcome of a hold names none of its payments", outcome);
    }
  }

  #markPaymentDecided(reference: string | undefined, change: FeedChange): void {
    assertRule(!this.#decidedPayments.has(reference), "the feed has a payment twice", change);
    this.#decidedPayments.add(reference);
  }

  #wouldOvertakeSaleQueue({ id, lines }: HoldOrOrder): boolean {
    return (
      this.#market.isReservedForSale(lines) &&
      (this.#requestPositions.get(id) ?? 0) < (this.#market.sale?.id ?? 0)
    );
  }

  #checkUnitsTakenByLatePayment(hold: HoldOrOrder): void {
    const market = this.#market;
    const { id, lines, customer } = hold;
    assertRule(
      market.canSell(lines, customer),
      "a late payment took units beyond the stock or a limit",
      hold,
    );
    const passed = firstOvertakenEntry(market, lines, satisfiableCompetingEntries(market, lines));
    assertRule(passed === undefined, "a late payment overtook the waiting list", passed, hold);
    assertRule(!this.#wouldOvertakeSaleQueue(hold), "a hold from before the sale overtook its queue", hold);
    const hadExpired = market.holds.get(id)?.status === "expired";
    this.#reportSituation(hadExpired ? "an expired hold was taken again" : "a released hold was taken again");
    if (market.isReservedForSale(lines)) this.#reportSituation("a hold was taken again during a sale");
  }

  #checkRefund(hold: HoldOrOrder): void {
    const market = this.#market;
    const { id, lines, customer } = hold;
    assertRule(market.holds.get(id)?.status !== "active", "a refund is due for an active hold", hold);
    if (!market.hasStock(lines)) return this.#reportSituation("a refund was due for want of stock");
    if (!market.customerMayBuy(lines, customer))
      return this.#reportSituation("a refund was due for a limit or a retired item");
    if (this.#wouldOvertakeSaleQueue(hold)) return;
    assertRule(
      satisfiableCompetingEntries(market, lines).length > 0,
      "a refund is due although the units are free",
      hold,
    );
    return this.#reportSituation("a refund was due for the waiting list");
  }

  /**
   * Checks the answer to one payment callback. The answer must follow from the hold's outcome (an order or a refund),
   * and from the amount and version in the first callback for that payment.
   */
  #checkAnswer({ asked }: CallOf<"pay">, callback: CallOf<"pay">): void {
    const { data, error } = callback;
    if (!isDeepStrictEqual(asked, callback.asked))
      this.#reportSituation("a payment was repeated with other values");
    const held = this.#lastActiveHolds.get(asked.hold);
    const outcome = this.#outcomes.get(asked.hold);
    const { order } = outcome ?? {};
    if (asked.version !== held?.version || asked.totalMinor !== held.totalMinor) {
      assertRule(error?.reason === "hold-changed", "a wrong payment was not refused", held, callback);
      this.#reportSituation("a payment had the wrong amount or version");
    } else if (order === undefined) {
      const isRefunded = outcome !== undefined && error?.reason === "refund-due";
      assertRule(isRefunded, "a payment ended as neither an order nor a refund", outcome, callback);
    } else {
      const isSame = data?.number === order.number && data.reference === order.reference;
      assertRule(isSame, "a payment was not answered with the order of its hold", outcome, callback);
      if (order.reference !== asked.reference) this.#reportSituation("a hold was paid twice");
    }
  }
}
