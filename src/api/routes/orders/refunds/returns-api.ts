/** The HTTP route that records a return of some units of an order. */

import { featureApi } from "../../../http/feature-api.ts";
import { allowOperators } from "../../../http/request/caller.ts";
import { route } from "../../../http/route.ts";
import { annotate, convert, Invalid, object } from "../../../http/schemas/reader.ts";
import { data, integer, string } from "../../../http/schemas/replies.ts";
import { quantityErrorFields, quote, unitsText } from "../../items/refusals.ts";
import { orderChangeFields, preconditionOf } from "../fields/if-revision.ts";
import { checkMovement, unmarkedMovementSchema } from "../fields/movement-fields.ts";
import {
  paidElsewhereFields,
  readReturn,
  returnedLines,
  returnFields,
  writeOffWithLocationSchema,
} from "../fields/return-fields.ts";
import { orderPathParameter, orderReply, returnInFeed } from "../fields/schemas.ts";
import { dryRunQuery } from "./dry-run.ts";
import { submitShortForm } from "./with-purchase.ts";

const returnBody = convert(
  object("a return", { lines: returnedLines, ...returnFields, ...paidElsewhereFields, ...orderChangeFields }),
  (body) => {
    const returned = checkMovement(body) ?? readReturn(body.lines, body);
    const { note, movement, paidElsewhere } = body;
    if (returned instanceof Invalid) return returned;
    const mark = paidElsewhere !== undefined && { paidElsewhere };
    return { returned: { ...returned, ...mark, ...preconditionOf(body) }, note, movement };
  },
);

export const api = featureApi({
  routes: [
    route("POST /orders/:number/return", {
      summary:
        "Take back units that a customer has bought, and record a refund for them. The units return to the stock, unless `restock` is false.",
      allow: allowOperators("checkout"),
      parameter: orderPathParameter,
      query: dryRunQuery,
      body: annotate(returnBody, {
        title: "NewReturn",
        not: { anyOf: [writeOffWithLocationSchema, unmarkedMovementSchema] },
        examples: [{ lines: [{ line: 0, quantity: 1 }] }],
      }),
      reply: data(orderReply),
      changes: {
        commands: ["return-units"],
        counter: { name: "bazaar_returns_total", help: "Answered requests to return units by outcome." },
      },
      handle: (call) =>
        submitShortForm(call, { kind: "return-units", order: call.parameter, ...call.body.returned }),
    }),
  ],
  refusals: {
    "return-ambiguous": {
      status: 409,
      meaning:
        "The line has both shipped and unshipped units. In your request's line, send `fulfilled: true` to return shipped units, or `false` for unshipped ones.",
      facts: { line: integer, fulfilled: integer, unfulfilled: integer },
      message: ({ line, fulfilled, unfulfilled }) =>
        `Line ${line} has ${fulfilled} shipped and ${unfulfilled} unshipped units. Set its "fulfilled" to true or false.`,
    },
    "refund-too-large": {
      status: 409,
      meaning: "Refunds would exceed what was paid. `available` says how much is left.",
      facts: { requested: integer, available: integer },
      message: ({ requested, available }) =>
        `Refunds cannot exceed what was paid, so refundMinor can be at most ${available}, not ${requested}. If another refund of this order is too high, correct that one first.`,
    },
    "return-too-large": {
      status: 409,
      meaning:
        "The request returns more units of an order's line than the buyer still has. `available` says how many can be returned.",
      facts: { line: integer, ...quantityErrorFields },
      message: ({ line, requested, available }) =>
        `Line ${line} has ${unitsText(available)} that can still be returned, not ${requested}. Lines are numbered from 0.`,
    },
    "write-off-too-large": {
      status: 409,
      meaning:
        "The request writes off more units than Bazaar has on record at the location `missingAt`. For example, you report 3 mugs as missing at north, but north's `onHand` is 2.",
      facts: { line: integer, location: string, ...quantityErrorFields },
      message: ({ line, location, requested, available }) =>
        `${quote(location)} has ${unitsText(available)} for line ${line} on hand, so ${requested} cannot be missing there. Set "missingAt" to the location that GET /to-ship/{number} shows for the units.`,
    },
  },
  changes: {
    "units-returned": {
      returned: returnInFeed,
    },
  },
});
