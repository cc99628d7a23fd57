/**
 * Lets a customer exchange units of an order for units that a waiting list has offered to them (and holds for them).
 * One command does both the exchange and the acceptance of the offer. Releasing the offer first would pass its units to
 * the next customer on the list.
 */
import type { AnyCommand } from "../../market/core/command.ts";
import type { Policy } from "../../market/core/policy.ts";
import { type Market, resolveItem } from "../../market/state/market.ts";
import { refusal } from "../../market/state/reply.ts";
import { isSameCustomer } from "../../market/values/customer-key.ts";
import { paymentDigest, paymentRefusalCause } from "../holds/payment-outcomes.ts";
import { holdEnded, inactiveHoldRefusals, refundRefusal } from "../holds/replies.ts";
import { holdRules } from "../holds/requests.ts";
import { findActiveHold, sellHeldUnits } from "../holds/rules.ts";
import type { HoldRow } from "../holds/tables.ts";
import { type ExchangeRequest, type OfferedUnits, planExchange } from "../orders/exchanges.ts";

const offerRefusals = [...inactiveHoldRefusals, refundRefusal, refusal("offer-mismatch", 231, {})] as const;

function offerMatchesRequest(
  market: Market,
  offer: HoldRow,
  { lines }: ExchangeRequest,
  customer?: string,
): boolean {
  if (!offer.marks?.isOffer || customer === undefined || !isSameCustomer(offer.customer, customer))
    return false;
  return (
    lines.length === offer.lines.length &&
    lines.every(({ item, quantity, limitMinor = Number.POSITIVE_INFINITY }, i) => {
      const offered = offer.lines[i];
      return (
        offered?.quantity === quantity &&
        offered.id === resolveItem(market, item)?.id &&
        offered.priceMinor <= limitMinor
      );
    })
  );
}

export const exchangeForOffer: Policy<
  AnyCommand & ExchangeRequest & OfferedUnits,
  (typeof offerRefusals)[number]
> = {
  refusals: offerRefusals,
  changes: [holdEnded],
  decide(transaction, request, decide) {
    if (request.offer === undefined) return decide(request);
    const plan = planExchange(transaction, request);
    // If the units cannot be returned, pass the request on to the ordinary exchange command, which refuses it.
    if ("reason" in plan) return decide(request);
    const offer = findActiveHold(transaction.market, request.offer);
    if ("reason" in offer) return offer;
    if (!offerMatchesRequest(transaction.market, offer, request, plan.customer))
      return { reason: "offer-mismatch" };
    const { reference = "" } = request;
    const cause = paymentRefusalCause(offer, reference);
    if (cause !== undefined) return { reason: "refund-due", cause };
    // Record the exchange as the payment for the offered units. If a real payment for them arrives later, it is then
    // treated as a duplicate and must be refunded.
    const certain = holdRules.of(transaction.market).keepsConfirmedPayment && ({ isSettled: true } as const);
    const paid = {
      ...offer,
      marks: { ...offer.marks, payment: paymentDigest(offer, reference), ...certain },
    };
    return decide({
      ...request,
      offered: { lines: offer.lines, sell: (place) => sellHeldUnits(transaction, paid, place) },
    });
  },
};
