/**
 * Puts a customer back at their old place on the waiting list when the shop withdraws their offer. The new entry gets a
 * new id, because the old id names the released hold, for which a payment may still arrive.
 */
import { present } from "../../lib/assert.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { Policy } from "../../market/core/policy.ts";
import { itemWithId } from "../../market/state/market.ts";
import { putRow, recordChange, type Transaction } from "../../market/state/transaction.ts";
import type { Mutable } from "../../market/tables/rows.ts";
import { holdRequestLimits } from "../holds/requests.ts";
import type { ReleaseOptions } from "../holds/rules.ts";
import { extraTickPerHold, type HoldRow } from "../holds/tables.ts";
import { copyReferenceAndCustomer } from "../orders/place-order.ts";
import { areOffersPaused } from "./pause.ts";
import { entriesOfCustomer } from "./queries.ts";
import { waitingListJoined } from "./replies.ts";
import { type EntryRow, waitingListLimits, waitingListTable } from "./tables.ts";

/** Reconstructs the waiting-list entry of an offer that was made under rules version 8, which did not store it. */
function reconstructWaitingListEntry({ position, at, lines, expires, tick }: HoldRow) {
  const { id, quantity } = present(lines[0], "an offer's line");
  const ticks = Math.min(expires - tick - extraTickPerHold, holdRequestLimits.ticksMax);
  return {
    rank: position,
    at,
    item: id,
    quantity: Math.min(quantity, waitingListLimits.quantity),
    ticks,
    isBuyer: false,
  };
}

function returnToWaitingList(transaction: Transaction, offer: HoldRow): void {
  const { market } = transaction;
  const { customer, hold } = offer;
  const former = offer.marks?.entry ?? reconstructWaitingListEntry(offer);
  if (customer === undefined || entriesOfCustomer(market, customer).some(({ item }) => item === former.item))
    return;
  const { name } = itemWithId(market, former.item);
  const entry: Mutable<EntryRow> = { ...former, hold, name, position: market.position };
  // Give the waiting-list entry a new id. An id is a secret, so derive it from a hash that includes the old id, which
  // makes it equally hard to guess.
  entry.hold = waitingListTable.hash(entry);
  copyReferenceAndCustomer(entry, offer);
  putRow(transaction, waitingListTable, entry);
  recordChange(transaction, waitingListJoined, { entry });
}

/**
 * Puts a customer back on the waiting list if the shop withdraws the hold that was offered to them. The shop does that
 * by writing off the held units, or by a bulk release of holds while offers are paused. Any other release means that
 * the customer has declined.
 */
export const requeueWithdrawnOffer: Policy<AnyCommand & ReleaseOptions> = {
  refusals: [],
  changes: [waitingListJoined],
  decide: (transaction, request, decide) =>
    request.writeOff || (request.kind === "release-holds" && areOffersPaused(transaction.market))
      ? decide({ ...request, onOfferWithdrawn: (offer) => returnToWaitingList(transaction, offer) })
      : decide(request),
};
