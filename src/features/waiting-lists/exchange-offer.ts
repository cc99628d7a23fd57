/**
 * Lets a customer exchange units of an order for the units of their waiting-list offer. The same command confirms the
 * offer. If the offer were released first, its units would go to the next customer on the list.
 */
import type { AnyCommand } from "../../market/core/command.ts";
import type { Policy } from "../../market/core/policy.ts";
import { type Market, resolveItem } from "../../market/state/market.ts";
import { refusal } from "../../market/state/reply.ts";
import { isSameCustomer } from "../../market/values/customer-key.ts";
import { paymentDigest, paymentRefusalCause } from "../holds/payment-outcomes.ts";
import { holdEnded, inactiveHoldRefusals, refundRefusal } from "../holds/replies.ts";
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
    // The exchange command itself refuses an invalid return.
    if ("reason" in plan) return decide(request);
    const offer = findActiveHold(transaction.market, request.offer);
    if ("reason" in offer) return offer;
    if (!offerMatchesRequest(transaction.market, offer, request, plan.customer))
      return { reason: "offer-mismatch" };
    const { reference = "" } = request;
    const cause = paymentRefusalCause(offer, reference);
    if (cause !== undefined) return { reason: "refund-due", cause };
    // The exchange counts as the offer's payment, so any other payment for the offer must be refunded.
    const paid = { ...offer, marks: { ...offer.marks, payment: paymentDigest(offer, reference) } };
    return decide({
      ...request,
      offered: { lines: offer.lines, sell: (place) => sellHeldUnits(transaction, paid, place) },
    });
  },
};
