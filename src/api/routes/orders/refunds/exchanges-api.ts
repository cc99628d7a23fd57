/** The HTTP route that exchanges units of an order for other goods. */

import { parseHash } from "../../../../lib/hash128.ts";
import { featureApi } from "../../../http/feature-api.ts";
import { allowOperators } from "../../../http/request/caller.ts";
import { rejectRequest } from "../../../http/request/http-context.ts";
import { route } from "../../../http/route.ts";
import { flag, integerIn, text } from "../../../http/schemas/fields.ts";
import {
  annotate,
  convert,
  describe,
  field,
  Invalid,
  invalid,
  mustBe,
  object,
  optional,
  publishAs,
} from "../../../http/schemas/reader.ts";
import { data, integer } from "../../../http/schemas/replies.ts";
import { invalidTicketError, withAdmission } from "../../../services/waiting-room/ticket.ts";
import { metadataField } from "../fields/detail-fields.ts";
import { orderChangeFields, preconditionOf } from "../fields/if-revision.ts";
import { contradictoryPaymentSchemas, paidAtOnceFields, readPaidAtOnce } from "../fields/movement-fields.ts";
import {
  readReturn,
  returnedLines,
  returnFields,
  writeOffWithLocationSchema,
} from "../fields/return-fields.ts";
import { orderPathParameter, placedOrderReply, secret } from "../fields/schemas.ts";
import { amountFields, lineList, linesSchema, purchaseFields, readOrder } from "../placing/order-body.ts";
import { orderCounter } from "../placing/place-order.ts";
import { dryRunQuery } from "./dry-run.ts";
import { submitShortForm } from "./with-purchase.ts";

const exchangeFields = {
  return: returnedLines,
  ...returnFields,
  lines: publishAs(lineList, { extends: linesSchema("buy") }),
  // An absent text is inherited, so `null` could not mean "none".
  reference: optional(
    describe(
      "The id of the payment with which the buyer paid the exchange's price difference. Without it and `paid`, the difference is unpaid, and the new order has the old one's reference.",
      text,
    ),
  ),
  customer: optional(describe("The new order's customer. Default: the old order's customer.", text)),
  metadata: optional(metadataField),
  ...purchaseFields,
  ...amountFields,
  differenceMinor: optional(
    describe(
      "The amount that you expect the buyer to pay, or to get back if it is negative. If Bazaar computes another amount, the request is refused.",
      integerIn(-Number.MAX_SAFE_INTEGER),
    ),
  ),
  offer: optional(
    describe(
      "If a waiting list has offered the replacement goods to this customer, send the offer's id here. The new order takes the offered units at the offer's prices, and `lines` must match the offer.",
      field(
        { extends: secret },
        (id) => (typeof id === "string" && parseHash(id)) || mustBe("an offer's id", id),
      ),
    ),
  ),
  paidElsewhere: optional(
    describe(
      "Whether the exchange's price difference is paid or refunded outside the payment provider, for example in cash.",
      flag,
    ),
  ),
  ...paidAtOnceFields,
  ...orderChangeFields,
};

const newExchangeSchema = convert(object("an exchange", exchangeFields), (body) => {
  const [returned, order] = [readReturn(body.return, body), readOrder(body)];
  if (returned instanceof Invalid) return returned;
  if (order instanceof Invalid) return order;
  const { side: _, ...purchase } = order;
  const { differenceMinor, offer, note, movement } = body;
  const payment = readPaidAtOnce(body);
  if (payment instanceof Invalid) return payment;
  if (offer && purchase.sourcing)
    return invalid(
      '"offer" cannot be combined with "from" or "split", because the offer already determines which locations the units come from; leave out "from" and "split"',
    );
  return {
    request: {
      returned,
      ...purchase,
      ...(offer && { offer }),
      ...payment,
      ...preconditionOf(body),
      ...(differenceMinor !== undefined && { expected: { differenceMinor } }),
    },
    hasAdjustments: body.adjustments !== undefined,
    note,
    movement,
  };
});

export const api = featureApi({
  routes: [
    route("POST /orders/:number/exchange", {
      summary:
        "Return units of an order and place a new order in one step. If either is refused, nothing changes. To give the new order to somebody else, send their name as `customer`. If the old order has a tax, or the returned units had a discount, `adjustments` is required, and may be `[]`. The reply is the new order.",
      allow: allowOperators("checkout"),
      parameter: orderPathParameter,
      query: dryRunQuery,
      body: annotate(newExchangeSchema, {
        title: "NewExchange",
        not: {
          anyOf: [writeOffWithLocationSchema, ...contradictoryPaymentSchemas],
        },
        examples: [{ return: [{ line: 0, quantity: 1 }], lines: [{ id: 1, quantity: 1 }] }],
      }),
      reply: data(placedOrderReply),
      errors: [invalidTicketError],
      changes: { commands: ["exchange"], counter: orderCounter },
      handle(call) {
        const request = withAdmission(call.context, call.body.request);
        if ("status" in request) return rejectRequest(call.http, request);
        const adjustmentsOmitted = !call.body.hasAdjustments;
        return submitShortForm(call, {
          kind: "exchange",
          order: call.parameter,
          ...request,
          ...(adjustmentsOmitted && { adjustmentsOmitted }),
        });
      },
    }),
  ],
  refusals: {
    "offer-mismatch": {
      status: 409,
      meaning:
        "An exchange can take its new goods from a waiting-list offer. But the `offer` that you sent does not match the exchange's lines or customer.",
      message:
        "The field offer does not name a waiting-list offer of exactly these lines to this customer, so nothing was exchanged. Compare the offer's customer, items, quantities and prices with the exchange.",
    },
    "difference-changed": {
      status: 409,
      meaning:
        "The exchange was refused, because the price difference between its new and returned goods is not the `differenceMinor` that you sent.",
      facts: { differenceMinor: integer },
      message: ({ differenceMinor }) =>
        `The price difference of this exchange (differenceMinor) is ${differenceMinor}, not the amount in the request, so nothing was exchanged. Send that amount if the buyer agrees, or change the adjustments.`,
    },
  },
});
