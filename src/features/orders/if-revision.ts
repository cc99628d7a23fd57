/**
 * The optional precondition of every command that changes an order: the command applies to the order that its sender
 * saw, or is refused with what has changed since. A repeated request gets its stored reply before any policy runs, so
 * its own change never refuses it.
 */
import { list, optional, varint } from "../../lib/codec.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import { revisionsOf } from "../../market/changes/order-revision.ts";
import type { Policy } from "../../market/core/policy.ts";
import { refusal } from "../../market/state/reply.ts";
import { loadOrderState } from "../../market/state/transaction.ts";
import { eventsOfKind } from "../../market/tables/order-events.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { text } from "../../market/values/field-codecs.ts";
import type { Metadata } from "../../market/values/metadata.ts";

export const ifRevisionField = { ifRevision: optional(32768, varint()) };

const orderChangedSince = refusal(
  "order-changed",
  84,
  { revision: varint(), changes: list(text("a kind of change")) },
  ({ revision, changes }) => [`revision ${revision}`, ...changes].join(", "),
);

/** Whether a patch changed only the key `payout`. Payout programs write it after refunds, which must not stop staff. */
function isPayoutNote(state: OrderState, position: Position): boolean {
  const patches = eventsOfKind(state, "order-changed");
  const index = patches.findIndex((patch) => patch.position === position);
  if (index === -1) return false;
  const [before, after] = [patches[index - 1]?.texts ?? state.order.details, patches[index]?.texts];
  const keysNotIn = (some: Metadata = [], others: Metadata = []): string[] =>
    some.flatMap(({ key, value }) => (others.some((it) => it.key === key && it.value === value) ? [] : key));
  const keys = [
    ...keysNotIn(before?.metadata, after?.metadata),
    ...keysNotIn(after?.metadata, before?.metadata),
  ];
  return keys.length > 0 && keys.every((key) => key === "payout");
}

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
    const unseen = all.slice(seen).filter(({ position }) => !isPayoutNote(state, position));
    const changes = [
      ...new Set(unseen.map(({ kind }) => (kind === "payment-erased" ? "customer-erased" : kind))),
    ];
    return changes.length === 0 && seen <= all.length
      ? decide(command)
      : { reason: "order-changed", revision: all.length, changes };
  },
};
