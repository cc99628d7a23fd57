/** The HTTP routes that amend an order: refunds without goods, their corrections, and changes of its metadata. */

import { eventsOfKindMax } from "../../../../features/orders/amendments.ts";
import { refundableParts } from "../../../../market/tables/order-events.ts";
import { metadataLimits } from "../../../../market/values/metadata.ts";
import { featureApi } from "../../../http/feature-api.ts";
import { allowOperators } from "../../../http/request/caller.ts";
import { route, submit } from "../../../http/route.ts";
import { flag, integerIn, oneOfWords, text } from "../../../http/schemas/fields.ts";
import {
  annotate,
  convert,
  describe,
  type Invalid,
  invalid,
  object,
  optional,
} from "../../../http/schemas/reader.ts";
import { data, integer } from "../../../http/schemas/replies.ts";
import { metadataChangeField } from "../fields/detail-fields.ts";
import { orderChangeFields, purchaseVersionField } from "../fields/if-revision.ts";
import { checkMovement, unmarkedMovementSchema } from "../fields/movement-fields.ts";
import { lineUnitsFields, paidElsewhereFields } from "../fields/return-fields.ts";
import { orderPathParameter, orderReply } from "../fields/schemas.ts";
import { dryRunQuery } from "./dry-run.ts";
import { submitMoneyChange, submitShortForm } from "./with-purchase.ts";

export const orderChangeCounter = {
  name: "bazaar_order_changes_total",
  help: "Answered requests to record refunds or fulfillments, or to change an order's metadata by outcome.",
} as const;

export const orderRouteOptions = {
  allow: allowOperators("checkout"),
  parameter: orderPathParameter,
  reply: data(orderReply),
};

const partFields = {
  line: optional(
    describe(
      "The index of the order's line that is refunded, counted from 0. Send either this or `of`.",
      lineUnitsFields.line,
    ),
  ),
};

const withOnePart = <Body extends { readonly of?: string; readonly line?: number }>(
  body: Body,
): Body | Invalid =>
  body.of && body.line !== undefined ? invalid('a refund takes either "of" or "line"; leave one out') : body;

const refundBody = convert(
  object("a refund", {
    refundMinor: integerIn(1),
    of: optional(
      describe(
        "The part of the order that is refunded. By default the refund is spread over all parts, in proportion to what is left to refund of each.",
        oneOfWords(...refundableParts),
      ),
    ),
    ...partFields,
    reference: optional(
      describe(
        "Your label for the refund, such as a bank transfer's or a chargeback's id. If you send one, you must also send `paidElsewhere`.",
        text,
      ),
    ),
    ...paidElsewhereFields,
    ...orderChangeFields,
  }),
  (body) => checkMovement(body) ?? withOnePart(body),
);

const correctionBody = convert(
  object("a correction", {
    refundId: describe(
      "The id of the refund to correct. It may also be the refund of a return, or of the order's cancellation.",
      integerIn(1),
    ),
    refundMinor: optional(describe("The right amount, or 0 to withdraw the refund.", integerIn(0))),
    of: optional(
      describe(
        "The part of the order that the replacement refund is for. `order` spreads the refund proportionally over all parts.",
        oneOfWords(...refundableParts, "order"),
      ),
    ),
    ...partFields,
    reference: optional(
      describe(
        "The corrected reference. If you leave it out, the refund keeps its old reference, unless the correction changes `paidElsewhere`.",
        text,
      ),
    ),
    ...paidElsewhereFields,
    reallocate: optional(
      describe(
        "If true, the refund is divided anew among goods, shipping and fees, even if its amount stays the same. Use it for a refund that the reply to an earlier correction listed in `misallocated`. Default: false.",
        flag,
      ),
    ),
    freedPaidElsewhere: optional(
      describe(
        "Suppose that you refund 5.00 of a mug's price of 12.50. The buyer later returns the mug, and gets the other 7.50. If you then correct the 5.00 to 1.00, the buyer is 4.00 short, so Bazaar adds a refund of 4.00. If this field is true, such an added refund counts as paid outside the payment provider. Default: false.",
        flag,
      ),
    ),
    version: optional(purchaseVersionField),
    ...orderChangeFields,
  }),
  ({ reallocate, freedPaidElsewhere = false, ...body }) =>
    withOnePart({ ...body, freedPaidElsewhere, ...(reallocate && { reallocate }) }),
);

/** A program of 2.0 reports a failed refund in this key, and would believe that staff are told. */
const orderMetadataChange = convert(metadataChangeField, (pairs) =>
  pairs.some(({ key, value }) => key === "payout" && value !== null)
    ? invalid(
        'cannot set "payout", which no longer alerts staff; a refund stays in GET /purchases until you record it with POST /orders/{number}/movements',
      )
    : pairs,
);

export const api = featureApi({
  routes: [
    route("PATCH /orders/:number", {
      ...orderRouteOptions,
      summary:
        "Change an order's metadata. The keys that you leave out keep their values, and the value `null` removes a key.",
      body: annotate(
        object("a change of an order", { metadata: orderMetadataChange, ...orderChangeFields }),
        {
          title: "OrderChange",
          examples: [{ metadata: { note: "Wrap it as a gift." } }],
        },
      ),
      changes: { commands: ["annotate-order"], counter: orderChangeCounter },
      handle(call) {
        const { note, ...change } = call.body;
        submit(call, { kind: "annotate-order", order: call.parameter, ...change }, { note });
      },
    }),
    route("POST /orders/:number/refunds", {
      ...orderRouteOptions,
      summary:
        "Record a refund for which no goods come back, for example of the shipping charge. This request moves no money.",
      query: dryRunQuery,
      body: annotate(refundBody, {
        title: "NewRefund",
        not: { anyOf: [{ required: ["of", "line"] }, unmarkedMovementSchema] },
        examples: [{ refundMinor: 1 }],
      }),
      changes: { commands: ["refund"], counter: orderChangeCounter },
      handle(call) {
        const { note: _, movement: __, ...refund } = call.body;
        submitShortForm(call, { kind: "refund", order: call.parameter, ...refund });
      },
    }),
    route("POST /orders/:number/refunds/correct", {
      ...orderRouteOptions,
      summary:
        "Replace a wrong refund by the right one. The fields that you leave out keep their values. The stock does not change.",
      query: dryRunQuery,
      body: annotate(correctionBody, {
        title: "RefundCorrection",
        not: { required: ["of", "line"] },
        examples: [{ refundId: 1, refundMinor: 1 }],
      }),
      changes: { commands: ["correct-refund"], counter: orderChangeCounter },
      handle: (call) => submitMoneyChange(call, "correct-refund"),
    }),
  ],
  refusals: {
    "line-not-found": {
      status: 422,
      meaning: "The order has no such line.",
      facts: { line: integer },
      message: ({ line }) => `This order has no line ${line}. Lines count from 0.`,
    },
    "refund-not-found": {
      status: 404,
      meaning: "The order has no refund with this id.",
      message: ({ refundId }) => `This order has no refund ${refundId}. Read the order to find the refundId.`,
    },
    "already-reversed": {
      status: 409,
      meaning: "The refund was reversed before.",
      message: ({ refundId }) =>
        `Refund ${refundId} is already reversed. If it has an owedMinor, correct it to settle that. To pay anything else, record a new refund.`,
    },
    "already-corrected": {
      status: 409,
      meaning: "The refund was corrected before. `correctedBy` names its replacement.",
      facts: { correctedBy: integer },
      message: ({ refundId, correctedBy }) =>
        `Refund ${refundId} was already replaced by refund ${correctedBy}. If that is wrong too, correct refund ${correctedBy}.`,
    },
    "refund-has-no-part": {
      status: 422,
      meaning:
        "This refund is for returned or cancelled units, so a correction cannot turn it into a refund of something else, such as shipping. Leave out `of` and `line`.",
      message:
        'This refund is for returned or cancelled units, and stays with them. Leave out "of" and "line".',
    },
    "refund-exchanged": {
      status: 409,
      meaning:
        "You cannot correct this refund, because its amount went towards the new goods of an exchange. Refund or cancel the exchange's new order instead.",
      message: ({ order }) =>
        `This refund was credited to order ${order}, so it cannot be corrected. Refund or cancel that order instead. If a restore has dropped it, place it again, or pay the buyer the credit by hand.`,
    },
    "metadata-too-large": {
      status: 422,
      meaning: "With this change, the metadata would exceed its limits.",
      message: `The metadata would have more than ${metadataLimits.keys} keys or ${metadataLimits.bytes} bytes. Remove some keys by setting them to null.`,
    },
    "too-many-changes": {
      status: 409,
      meaning: `The order has reached its limit of ${eventsOfKindMax} changes of this kind, such as partial refunds. You also get this error if the order's fulfillments together list too many lines and bundle components (docs/reference/limits.md).`,
      message: `This order has reached its limit of ${eventsOfKindMax} changes of this kind (fewer if they are large). You can still ship, refund or return everything that remains at once.`,
    },
  },
});
