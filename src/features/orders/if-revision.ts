/**
 * The optional precondition of every command that changes an order: the command applies to the order that its sender
 * saw, or is refused with what has changed since. A repeated request gets its stored reply before any policy runs, so
 * its own change never refuses it.
 */
import { list, optional, varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { revisionsOf } from "../../market/changes/order-revision.ts";
import type { Policy } from "../../market/core/policy.ts";
import { isPayoutNote } from "../../market/money/legacy/older-records.ts";
import { refusal } from "../../market/state/reply.ts";
import { loadOrderState } from "../../market/state/transaction.ts";
import { text } from "../../market/values/field-codecs.ts";
import { recordedFactsSince } from "../../market/versions.ts";

export const ifRevisionField = { ifRevision: optional(32768, varint()) };

const orderChangedSince = refusal(
  "order-changed",
  84,
  { revision: varint(), changes: list(text("a kind of change")) },
  ({ revision, changes }) => [`revision ${revision}`, ...changes].join(", "),
);

export const refuseChangedOrder: Policy<
  { readonly kind: string; readonly order: OrderNumber; readonly ifRevision?: number },
  typeof orderChangedSince
> = {
  refusals: [orderChangedSince],
  decide(transaction, command, decide) {
    const seen = command.ifRevision;
    if (seen === undefined) return decide(command);
    const state = loadOrderState(transaction, command.order);
    if (state === undefined) return decide(command);
    const all = revisionsOf(state);
    const countsAll = transaction.market.rules.version >= recordedFactsSince;
    const unseen = all.slice(seen).filter(({ position }) => countsAll || !isPayoutNote(state, position));
    const changes = [
      ...new Set(unseen.map(({ kind }) => (kind === "payment-erased" ? "customer-erased" : kind))),
    ];
    return changes.length === 0 && seen <= all.length
      ? decide(command)
      : { reason: "order-changed", revision: all.length, changes };
  },
};
