/**
 * Checks that each payment ends as one order or one refund, however late and however often its callback comes.
 *
 * The order must have the prices of the hold. A late payment must be refunded if, and only if, the hold's units cannot
 * be taken again because of the stock, a purchase limit, a waiting list or a newer sale. A released hold's payment may also
 * be refunded for a new price, which the previous release's rules do not do.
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

export function paymentChecker(
  market: LowStockItemsModel,
  recording: Recording,
  reached: ReportSituation,
): ReplayChecker {
  /** Maps each hold's id to the change-feed entry that reports its outcome: an order was placed, or a refund is due. */
  const outcomes = new Map<string, FeedChange>();
  /** The last active state of each hold, keyed by the hold's id. */
  const lastActiveHolds = new Map<string, HoldOrOrder>();
  /**
   * For each hold, keyed by id: the log position at which it was made, last changed, or requested by joining a waiting
   * list.
   */
  const requestPositions = new Map<string, number>();
  /** The references of the payments whose order or refund is in the feed. */
  const decidedPayments = new Set<string | undefined>();

  function markPaymentDecided(reference: string | undefined, change: FeedChange): void {
    assertRule(!decidedPayments.has(reference), "the feed has a payment twice", change);
    decidedPayments.add(reference);
  }

  function wouldOvertakeSaleQueue({ id, lines }: HoldOrOrder): boolean {
    return market.isReservedForSale(lines) && (requestPositions.get(id) ?? 0) < (market.sale?.id ?? 0);
  }

  function checkUnitsTakenByLatePayment(hold: HoldOrOrder): void {
    const { id, lines, customer } = hold;
    assertRule(
      market.canSell(lines, customer),
      "a late payment took units beyond the stock or a limit",
      hold,
    );
    const passed = firstOvertakenEntry(market, lines, satisfiableCompetingEntries(market, lines));
    assertRule(passed === undefined, "a late payment overtook the waiting list", passed, hold);
    assertRule(!wouldOvertakeSaleQueue(hold), "a hold from before the sale overtook its queue", hold);
    const hadExpired = market.holds.get(id)?.status === "expired";
    reached(hadExpired ? "an expired hold was taken again" : "a released hold was taken again");
    if (market.isReservedForSale(lines)) reached("a hold was taken again during a sale");
  }

  function checkRefund(hold: HoldOrOrder): void {
    const { id, lines, customer } = hold;
    assertRule(market.holds.get(id)?.status !== "active", "a refund is due for an active hold", hold);
    if (!market.hasStock(lines)) return reached("a refund was due for want of stock");
    if (!market.customerMayBuy(lines, customer))
      return reached("a refund was due for a limit or a retired item");
    if (wouldOvertakeSaleQueue(hold) || (hold.status === "released" && market.isRepriced(lines))) return;
    assertRule(
      satisfiableCompetingEntries(market, lines).length > 0,
      "a refund is due although the units are free",
      hold,
    );
    return reached("a refund was due for the waiting list");
  }

  /**
   * Checks the answer to one payment callback. The answer must follow from the hold's outcome (an order or a refund),
   * and from the amount and version in the first callback for that payment.
   */
  function checkAnswer({ asked }: CallOf<"pay">, callback: CallOf<"pay">): void {
    const { data, error } = callback;
    if (!isDeepStrictEqual(asked, callback.asked)) reached("a payment was repeated with other values");
    const held = lastActiveHolds.get(asked.hold);
    const outcome = outcomes.get(asked.hold);
    const { order } = outcome ?? {};
    if (asked.version !== held?.version || asked.totalMinor !== held.totalMinor) {
      assertRule(error?.reason === "hold-changed", "a wrong payment was not refused", held, callback);
      reached("a payment had the wrong amount or version");
    } else if (order === undefined) {
      const isRefunded = outcome !== undefined && error?.reason === "refund-due";
      assertRule(isRefunded, "a payment ended as neither an order nor a refund", outcome, callback);
    } else {
      const isSame = data?.number === order.number && data.reference === order.reference;
      // The previous release's rules answer a second payment with the first one's order.
      const isRefused = order.reference !== asked.reference && error?.reason === "refund-due";
      assertRule(
        isSame || isRefused,
        "a payment was not answered with the order of its hold",
        outcome,
        callback,
      );
      if (order.reference !== asked.reference) reached("a hold was paid twice");
    }
  }

  return {
    change(change: FeedChange): void {
      const { kind, hold, order, entry } = change;
      if (["hold-made", "hold-changed", "waiting-list-joined"].includes(kind))
        requestPositions.set((hold ?? entry)?.id ?? "", change.position);
      if (kind === "payment-refused") markPaymentDecided(change.reference, change);
      if (hold?.status === "active") lastActiveHolds.set(hold.id, hold);
      if (kind === "hold-ended" && hold?.status === "confirmed") reached("a payment came in time");
      if (hold !== undefined && kind === "hold-retaken") checkUnitsTakenByLatePayment(hold);
      if (hold !== undefined && kind === "refund-due") checkRefund(hold);
      const id = kind === "refund-due" ? hold?.id : kind === "order-placed" ? order?.hold : undefined;
      if (id === undefined) return;
      assertRule(!outcomes.has(id), "a hold has two outcomes", outcomes.get(id), change);
      outcomes.set(id, change);
      markPaymentDecided((order ?? hold)?.reference, change);
      const held = lastActiveHolds.get(id);
      const isAsHeld =
        held !== undefined && isDeepStrictEqual(linesAndTotal(held), linesAndTotal(order ?? held));
      assertRule(isAsHeld, "an order has other lines or prices than its hold", held, change);
    },

    end(): void {
      const callbacks = callsOfKind(recording.calls, "pay");
      for (const [reference, repeated] of Map.groupBy(callbacks, ({ asked }) => asked.reference)) {
        const first = repeated.reduce((a, b) => ((b.position ?? 0) < (a.position ?? 0) ? b : a));
        for (const callback of repeated) checkAnswer(first, callback);
        assertRule(decidedPayments.has(reference), "the feed lacks the outcome of a payment", first);
        if (repeated.length > 1) reached("a payment's callback was repeated under another key");
      }
      for (const [hold, outcome] of outcomes) {
        const { reference } = outcome.order ?? outcome.hold ?? {};
        const isPaid = callbacks.some(({ asked }) => asked.hold === hold && asked.reference === reference);
        assertRule(isPaid, "the outcome of a hold names none of its payments", outcome);
      }
    },
  };
}
