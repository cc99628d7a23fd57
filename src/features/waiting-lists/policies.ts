/** How waiting lists affect the commands of other features. */
import type { RecordOf, ValueOf } from "../../lib/codec.ts";
import { equalHash } from "../../lib/hash128.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { Policy, StockReleaseHandler } from "../../market/core/policy.ts";
import type { WriteSet } from "../../market/core/write-set.ts";
import { rowsOf, tableIndexOf } from "../../market/state/market.ts";
import { stockRefusals } from "../../market/stock/stock-refusals.ts";
import type { LatePaymentCheck } from "../holds/payments.ts";
import type { keepRefund } from "../holds/refunds.ts";
import type { extensionBody } from "../holds/requests.ts";
import { extraTickPerHold, holdsTable } from "../holds/tables.ts";
import { policiesFromUnitsCheck } from "../holds/taken-lines.ts";
import { isReservedForSaleQueue } from "../waiting-room/gate.ts";
import { estimateListWork } from "./list-work.ts";
import { checkWithheldUnits, makeOffers, waitlistedItemsUsing } from "./offers.ts";
import { removeEntry } from "./removal.ts";
import { holdOffered, waitingListLeft } from "./replies.ts";
import { waitingListTable } from "./tables.ts";

/**
 * Policies that give waiting lists priority: other buyers may not take units that could be offered to a waiting
 * customer. Units reserved for a sale's queue are exempt.
 */
export const {
  making: waitingListPriority,
  changing: waitingListPriorityOnChange,
  exchanging: waitingListPriorityOnExchange,
} = policiesFromUnitsCheck<(typeof stockRefusals)[0]>({
  refusals: [stockRefusals[0]],
  applies: (market) => tableIndexOf(market, waitingListTable).byItem.size > 0,
  workIn: estimateListWork,
  decide: ({ market }, { lines, exchange }, decide) =>
    checkWithheldUnits(market, lines, (item) => !isReservedForSaleQueue(market, item), exchange?.restocked) ??
    decide(),
});

/**
 * Prevents a late payment (one whose hold has ended) from taking units that a waiting list could get. This applies even
 * during a sale, because a late payment has no place in the sale's queue.
 */
export const checkLatePaymentAgainstWaitingLists: LatePaymentCheck = (market, lines) =>
  checkWithheldUnits(market, lines, () => true);

/**
 * An offer is a hold made for a customer on a waiting list. When a restore carries over the refund of an offer, this
 * policy removes the customer's waiting-list entry. Otherwise the restored market would make the same offer again,
 * under the same id.
 */
export const dropRefundedEntry: Policy<ValueOf<typeof keepRefund>> = {
  refusals: [],
  changes: [waitingListLeft],
  decide(transaction, command, decide) {
    const { position, hold } = command.refunded;
    const waiting = rowsOf(transaction.market, waitingListTable).get(position);
    if (waiting !== undefined && equalHash(waiting.hold, hold)) removeEntry(transaction, waiting);
    return decide(command);
  },
};

/** Prevents a buyer from extending a hold that was offered from a waiting list, because other customers are waiting. */
export const noOfferExtensionPolicy: Policy<AnyCommand & RecordOf<typeof extensionBody>> = {
  refusals: [],
  decide({ market, actor }, request, decide) {
    const hold = actor?.buyer === undefined ? undefined : tableIndexOf(market, holdsTable).find(request.hold);
    return decide(
      hold?.marks?.isOffer ? { ...request, ticksMax: hold.expires - hold.tick - extraTickPerHold } : request,
    );
  },
};

/**
 * Adds the possible effects of waiting-list offers to `writeSet` (the items that a log entry may affect). An offer
 * changes the stock of its item and of any components, and starts an expiry timer.
 */
function addOffersToWriteSet(writeSet: WriteSet): void {
  const { market, forecast, items } = writeSet;
  forecast.shortestTimer = Math.min(
    forecast.shortestTimer,
    tableIndexOf(market, waitingListTable).shortestOfferTicks + extraTickPerHold,
  );
  if (items.size > 0 && writeSet.isPending("relinks")) writeSet.all = true;
  if (!writeSet.all)
    for (const { id } of waitlistedItemsUsing(market, items)) writeSet.addItem({ kind: "id", id });
}

export const offerToWaitingLists: StockReleaseHandler = {
  changes: [holdOffered],
  affects: addOffersToWriteSet,
  run(transaction, freed) {
    const items = waitlistedItemsUsing(transaction.market, freed);
    if (items.length > 0) makeOffers(transaction, items);
  },
};
