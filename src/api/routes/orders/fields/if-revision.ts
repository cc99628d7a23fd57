/** The preconditions of the requests that change an order, and the refusal of `ifRevision`. */
import type { Refusal } from "../../../../app/schema.ts";
import type { RevisionKind } from "../../../../market/changes/order-revision.ts";
import { noteField } from "../../../http/route.ts";
import { integerIn } from "../../../http/schemas/fields.ts";
import { describe, optional } from "../../../http/schemas/reader.ts";
import { array, integer, string } from "../../../http/schemas/replies.ts";
import type { Views } from "../../../http/writes/change-context.ts";

/** The fields that every change of an order takes. */
export const orderChangeFields = {
  ifRevision: optional(
    describe(
      "The order's `revision` when you read it, or 0 if it had none. If the order has changed since then, the request is refused.",
      integerIn(0),
    ),
  ),
  ...noteField,
};

export const purchaseVersionField = describe(
  "The `version` that the purchase (the order with its exchanges) had when you read it.",
  integerIn(0),
);

/** The part of a request's body that goes into its command. */
export const preconditionOf = ({ ifRevision }: { readonly ifRevision?: number }) =>
  ifRevision !== undefined && { ifRevision };

/** Packers read these too, so they name no amounts. */
const changeTexts: Readonly<Record<string, string>> = {
  "order-fulfilled": "a parcel was recorded",
  "fulfillment-cancelled": "a parcel was cancelled",
  "tracking-changed": "a parcel's tracking was changed",
  "order-refunded": "a refund was recorded",
  "refund-reversed": "a refund was reversed",
  "refund-corrected": "a refund was corrected",
  "order-changed": "its address or notes were changed",
  "payment-changed": "its payment was corrected",
  "purchase-settled": "its money was settled by hand",
  "money-moved": "money was recorded as received or paid out",
  "book-changed": "its money was changed",
  "units-returned": "units were returned or exchanged",
  "order-cancelled": "it was cancelled",
  "customer-erased": "its customer was erased",
} satisfies Record<Exclude<RevisionKind, "payment-erased"> | "customer-erased", string>;

function changeMessage({ revision, changes }: Extract<Refusal, { reason: "order-changed" }>): string {
  return changes.length === 0
    ? `This order has only reached revision ${revision}, so you saw another order, or changes that a restore has dropped.`
    : `This order has changed since you saw it: ${changes.map((kind) => changeTexts[kind] ?? kind).join(", and ")}.`;
}

export const preconditionRefusals: Views["refusals"] = {
  "order-changed": {
    status: 409,
    meaning:
      "The order has changed since the revision that you sent as `ifRevision`. `changes` lists the kinds of change since then.",
    facts: { revision: integer, changes: array(string), plainMessage: optional(string) },
    values: (refusal) => ({
      revision: refusal.revision,
      changes: refusal.changes,
      plainMessage: changeMessage(refusal),
    }),
    message: (refusal) =>
      `${changeMessage(refusal)} Read the order again, and send its \`revision\` if your change is still right.`,
  },
};
