/** The HTTP routes that record shipments (fulfillments), undo them, and correct their tracking texts. */

import { itemId } from "../../../../lib/units.ts";
import type { OrderHistory } from "../../../../market/tables/rows.ts";
import { requestLimits } from "../../../../market/values/request-limits.ts";
import { TableReads } from "../../../http/exports/table-reads.ts";
import { featureApi } from "../../../http/feature-api.ts";
import { failureResponder } from "../../../http/handler-failure.ts";
import { describeValue, problem } from "../../../http/request/problem.ts";
import { type AnyCall, route, submit } from "../../../http/route.ts";
import { anyText, integerIn, text } from "../../../http/schemas/fields.ts";
import {
  annotate,
  convert,
  describe,
  list,
  object,
  optional,
  optionalOrNull,
} from "../../../http/schemas/reader.ts";
import { integer, nullable, string } from "../../../http/schemas/replies.ts";
import { quantityErrorFields, unitsText } from "../../items/refusals.ts";
import { orderChangeFields, preconditionOf } from "../fields/if-revision.ts";
import { distinctLinesSchema, lineUnitsFields } from "../fields/return-fields.ts";
import { orderChangeCounter, orderRouteOptions } from "../refunds/amendments-api.ts";
import { readOrdersAhead } from "./orders-ahead.ts";

const pickListTimedOut = problem(
  "unavailable",
  "No replica could read the order's pick list in time. This request has changed nothing; send it again.",
);

const ignoredText = optionalOrNull(
  describe("Ignored. It is accepted so that you can send back the `parts` of `GET /to-ship`.", anyText),
);

const pickedPart = convert(
  object("a picked part", {
    line: lineUnitsFields.line,
    id: describe("The item's id.", integerIn(1, requestLimits.itemsMax)),
    name: ignoredText,
    sku: ignoredText,
    quantity: integerIn(1, requestLimits.stockMax),
    location: text,
  }),
  ({ line, id, quantity, location }) => ({ line, id: itemId(id), quantity, location }),
);

const newFulfillmentSchema = object("a fulfillment", {
  lines: optional(
    describe(
      "The units in the parcel. Default: all units that are still to ship.",
      distinctLinesSchema(object("a shipped line", lineUnitsFields)),
    ),
  ),
  location: optional(
    describe(
      "The location from which the parcel is sent. By default, each unit leaves the location that the pick list, `GET /to-ship`, names for it (docs/office/shipping.md#ship-from-several-locations).",
      text,
    ),
  ),
  parts: optional(
    describe(
      "Where the packer took the units from. Each element says how many units of one item came from one location, as in the `parts` of `GET /to-ship`. Lines of the parcel that this list does not mention are shipped from the request's `location`. For each line that you include, list all its units in this parcel, including a bundle's components.",
      list("parts", pickedPart, requestLimits.partsPerOrder),
    ),
  ),
  tracking: optionalOrNull(
    describe("The parcel's tracking text, for example the carrier and the parcel's number.", text),
  ),
  ...orderChangeFields,
});

const fulfillmentBody = annotate(newFulfillmentSchema, {
  title: "NewFulfillment",
  examples: [{ tracking: "DHL 0034" }],
});

const trackingBody = annotate(
  object("a change of tracking", { id: integerIn(1), tracking: nullable(text), ...orderChangeFields }),
  {
    title: "TrackingChange",
    examples: [{ id: 1, tracking: "DHL 0035" }],
  },
);

interface FulfillmentRouteOptions extends Pick<typeof orderRouteOptions, "allow" | "reply"> {
  /** Builds the order for the reply. If omitted, the reply has all of the order's fields. */
  readonly show?: (history: OrderHistory) => object;
}

/**
 * Builds the fulfillment routes under `/orders` or `/to-ship`. Warehouse staff must not see prices, so they get the
 * same routes under `/to-ship` with a reduced reply. That way each route has a single reply type.
 */
export function fulfillmentRoutes(root: "/orders" | "/to-ship", { show, ...view }: FulfillmentRouteOptions) {
  const onParcel = { ...orderRouteOptions, ...view };
  const send = (call: AnyCall, command: Parameters<typeof submit>[1], note: string | undefined): void =>
    submit(call, command, { note, showOrder: show });
  return [
    route(`POST ${root}/:number/fulfillments`, {
      ...onParcel,
      summary:
        "Record a fulfillment: a parcel with all or some units of an order. Its units are subtracted from the items' `committed` and `onHand`.",
      body: fulfillmentBody,
      changes: { commands: ["fulfill"], counter: orderChangeCounter },
      handle(call) {
        const { note, ...shipped } = call.body;
        const command = { kind: "fulfill", order: call.parameter, ...shipped } as const;
        if (shipped.location !== undefined) return send(call, command, note);
        void TableReads.open(call.context)
          .then((reads) => readOrdersAhead(reads, command))
          .then((ahead) => send(call, { ...command, ...ahead }, note))
          .catch(failureResponder(call, pickListTimedOut));
      },
    }),
    route(`POST ${root}/:number/fulfillments/cancel`, {
      ...onParcel,
      summary: "Undo a fulfillment that was recorded by mistake. Its units count as unshipped again.",
      body: annotate(object("a cancellation of a fulfillment", { id: integerIn(1), ...orderChangeFields }), {
        examples: [{ id: 1 }],
      }),
      changes: { commands: ["cancel-fulfillment"], counter: orderChangeCounter },
      handle(call) {
        const { note, id } = call.body;
        send(
          call,
          {
            kind: "cancel-fulfillment",
            order: call.parameter,
            fulfillment: id,
            ...preconditionOf(call.body),
          },
          note,
        );
      },
    }),
    route(`POST ${root}/:number/fulfillments/tracking`, {
      ...onParcel,
      summary: "Correct the tracking text of a fulfillment, or remove it with null.",
      body: trackingBody,
      changes: { commands: ["change-tracking"], counter: orderChangeCounter },
      handle(call) {
        const { note, id, tracking } = call.body;
        const change = { order: call.parameter, fulfillment: id, ...(tracking !== null && { tracking }) };
        send(call, { kind: "change-tracking", ...change, ...preconditionOf(call.body) }, note);
      },
    }),
  ];
}

export const api = featureApi({
  routes: fulfillmentRoutes("/orders", orderRouteOptions),
  changes: { "units-rebooked": {} },
  refusals: {
    "not-at-location": {
      status: 409,
      meaning: "The location has fewer units on hand than the parcel takes.",
      facts: { name: string, location: string, ...quantityErrorFields },
      message: ({ name, location, requested, available }) =>
        `The parcel takes ${requested} of ${describeValue(name)} from ${describeValue(location)}, which has only ${available} on hand. Leave out "location" and "parts" to ship from the shelves that have the units, or send the current "parts" of GET /to-ship/{number}. If the units did lie there, count that shelf first.`,
    },
    "parts-mismatch": {
      status: 409,
      meaning:
        "The request's `parts`, which say from which locations the parcel's units were taken, have the wrong items or quantities for a line. For example, the parcel has 2 mugs, but `parts` lists 1.",
      facts: { line: integer },
      message: ({ line }) =>
        `The parts of line ${line} do not add up to the units that the parcel takes for that line. List all of them as GET /to-ship/{number} does, or none.`,
    },
    "parts-required": {
      status: 409,
      meaning: `The parcel names no location for units whose shelf is short, and over ${requestLimits.ordersAhead} older orders wait for such units.`,
      message:
        'Too many older orders wait for the same shelf to work out where this parcel was picked. Send the "parts" of GET /to-ship/{number}, or a "location".',
    },
    "already-fulfilled": {
      status: 409,
      meaning:
        "A parcel in an imported table is already recorded: one of the order's fulfillments has the same tracking text.",
      message: "The order has a fulfillment with this tracking text already.",
    },
    "tracking-erased": {
      status: 409,
      meaning:
        "An import recognises recorded parcels by their tracking texts, but this order's texts were erased with the customer's personal data. If the parcel is not recorded yet, record it by hand.",
      message:
        "The order's tracking texts were erased with its customer, so this parcel may be recorded already. If it is not, mark it as fulfilled manually.",
    },
    "nothing-to-fulfill": {
      status: 409,
      meaning: "The order has no units to ship.",
      message:
        "This order has nothing to ship: its units were shipped or returned, or its items did not require shipping when it was placed.",
    },
    "fulfillment-too-large": {
      status: 409,
      meaning:
        "The parcel has more units of an order's line than are left to ship. `available` says how many are left.",
      facts: { line: integer, ...quantityErrorFields },
      message: ({ line, requested, available }) =>
        `Line ${line} has ${unitsText(available)} left to ship, not ${requested}.`,
    },
    "fulfillment-not-found": {
      status: 404,
      meaning: "The order has no such fulfillment, or it was undone before.",
      message:
        "This order has no fulfillment with this id, or it was undone before. Look at the order's fulfillments.",
    },
    "fulfillment-returned": {
      status: 409,
      meaning:
        "The fulfillment cannot be undone, because the order would then have more returned units than shipped ones.",
      message:
        'Returned units count against this fulfillment, so it cannot be undone. If they left in a parcel that is not recorded yet, record that one first, and try again. Otherwise record a return for the remaining units, with the "location" that has them, and "refundMinor": 0 if the buyer still gets them.',
    },
    "order-fulfilled": {
      status: 409,
      meaning:
        "The order cannot be cancelled, because some of its units were shipped. Record their return first.",
      facts: { line: integer },
      message: ({ line }) =>
        `Line ${line} has shipped units, so the order cannot be cancelled. Return them first, or undo the fulfillment if they were never sent.`,
    },
  },
});
