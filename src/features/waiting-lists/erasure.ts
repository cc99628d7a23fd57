/**
 * Releases the waiting-list offers of an erased customer, who can no longer be notified of them. The units then go to
 * the next waiting customers at once.
 */
import type { AnyCommand } from "../../market/core/command.ts";
import type { Policy } from "../../market/core/policy.ts";
import { tableIndexOf } from "../../market/state/market.ts";
import { holdEnded } from "../holds/replies.ts";
import { releaseHold } from "../holds/rules.ts";
import { holdsTable } from "../holds/tables.ts";
import { waitingListLimits, waitingListRules } from "./tables.ts";

/**
 * When a customer is erased, this policy releases the holds that waiting lists have offered to that customer. It runs
 * after the erasure, so that the recorded releases do not name the customer. It releases at most `removalsPerCommand`
 * holds, and any others simply expire.
 */
export const releaseOffersOfErasedCustomer: Policy<AnyCommand & { readonly customer: string }> = {
  refusals: [],
  changes: [holdEnded],
  decide(transaction, request, decide) {
    const { market } = transaction;
    if (!waitingListRules.of(market).erasureEndsOffers) return decide(request);
    const holds = tableIndexOf(market, holdsTable);
    const offers = holds.activeHoldsOf(request.customer).filter(({ marks }) => marks?.isOffer);
    const decision = decide(request);
    const erased = offers.filter(({ hold }) => holds.find(hold)?.customer === undefined);
    erased.sort((a, b) => a.position - b.position);
    for (const { hold } of erased.slice(0, waitingListLimits.removalsPerCommand))
      releaseHold(transaction, hold);
    return decision;
  },
};
