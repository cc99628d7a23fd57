/** Refunds without goods, and changes of an order's metadata, over HTTP. */

import { eventsOfKindMax } from "../../../features/orders/amendments.ts";
import { metadataLimits } from "../../../market/values/metadata.ts";
import { operators } from "../../http/exchange/caller.ts";
import { featureApi } from "../../http/feature-api.ts";
import { noteField, route, submit } from "../../http/route.ts";
import { integerIn, text } from "../../http/schemas/fields.ts";
import { annotate, object, optional } from "../../http/schemas/reader.ts";
import { data } from "../../http/schemas/replies.ts";
import { metadataChangeField } from "./detail-fields.ts";
import { orderInPath, orderReply } from "./schemas.ts";

export const counter = {
  name: "bazaar_order_changes_total",
  help: "Answered refunds, fulfilments and changes of metadata by outcome.",
} as const;

export const onOrder = { allow: operators("checkout"), parameter: orderInPath, reply: data(orderReply) };

export const api = featureApi({
  routes: [
    route("PATCH /orders/:number", {
      ...onOrder,
      summary: "Change an order's metadata. Keys that are not named stay, and `null` removes one.",
      body: annotate(object("a change of an order", { metadata: metadataChangeField, ...noteField }), {
        title: "OrderChange",
        examples: [{ metadata: { note: "Wrap it as a gift." } }],
      }),
      changes: { commands: ["annotate-order"], counter },
      handle(call) {
        const { note, metadata } = call.body;
        submit(call, { kind: "annotate-order", order: call.parameter, metadata }, { note });
      },
    }),
    route("POST /orders/:number/refunds", {
      ...onOrder,
      summary: "Record a refund without goods, for example of the shipping charge.",
      body: annotate(
        object("a refund", { refundMinor: integerIn(1), reference: optional(text), ...noteField }),
        {
          title: "NewRefund",
          examples: [{ refundMinor: 1 }],
        },
      ),
      changes: { commands: ["refund"], counter },
      handle(call) {
        const { note, ...refund } = call.body;
        submit(call, { kind: "refund", order: call.parameter, ...refund }, { note });
      },
    }),
  ],
  refusals: {
    "metadata-too-large": {
      status: 422,
      meaning: "With this change, the metadata would exceed its limits.",
      message: `The metadata would have more than ${metadataLimits.keys} keys or ${metadataLimits.bytes} bytes. Remove some keys by setting them to null.`,
    },
    "too-many-changes": {
      status: 409,
      meaning: `The order has had ${eventsOfKindMax} changes of this kind, or fewer large ones.`,
      message: `This order has had ${eventsOfKindMax} changes of this kind, or fewer large ones, and takes no more. You can still ship, refund or return all the rest at once.`,
    },
  },
});
