/** The HTTP routes for stock locations, and for transfers of units between them. */

import { locationForApi } from "../../../features/items/add-location.ts";
import { transferForApi } from "../../../features/items/locations.ts";
import { hasRepeatedName } from "../../../market/items/item-links.ts";
import { locationRow } from "../../../market/stock/locations.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { featureApi } from "../../http/feature-api.ts";
import { serveLinearizableQuery } from "../../http/reads/read-services.ts";
import { allowOperators, allowVisitors } from "../../http/request/caller.ts";
import { noteField, route, submit } from "../../http/route.ts";
import { flag, integerIn, newText, text } from "../../http/schemas/fields.ts";
import { annotate, convert, describe, invalid, list, object, optional } from "../../http/schemas/reader.ts";
import { array, boolean, data, integer, namedSchema, reply, string } from "../../http/schemas/replies.ts";
import { objectWithItemReference } from "./link-fields.ts";
import { quote } from "./refusals.ts";

const locationReply = namedSchema("Location", reply({ name: string, sells: boolean }));

const transferReply = namedSchema(
  "Transfer",
  reply({ from: string, to: string, lines: array(reply({ id: integer, name: string, quantity: integer })) }),
);

const isSellableField = optional(
  describe(
    "If false, the units at this location cannot be bought. Use this for damaged or incoming goods.",
    flag,
  ),
);

const transferLine = objectWithItemReference("a line", { quantity: integerIn(1, requestLimits.stockMax) });

const transferBody = annotate(
  convert(
    object("a transfer", {
      from: text,
      to: text,
      lines: list("lines", transferLine, requestLimits.linesPerOrder),
      ...noteField,
    }),
    (body) =>
      hasRepeatedName([body.from, body.to])
        ? invalid('"from" and "to" are the same location; name two different locations')
        : body,
  ),
  { title: "NewTransfer", examples: [{ from: "default", to: "north", lines: [{ id: 1, quantity: 1 }] }] },
);

const locationChangeCounter = {
  name: "bazaar_location_changes_total",
  help: "Answered requests to add a location, or to move units between locations by outcome.",
} as const;

const locationErrorFields = { facts: { location: string } } as const;

export const api = featureApi({
  routes: [
    route("GET /locations", {
      summary:
        "List the locations, oldest first. Unless an order names its locations in `from`, Bazaar looks for its units at the locations in this sequence.",
      allow: allowVisitors,
      query: {},
      reply: data(array(locationReply)),
      handle: ({ context, http }) =>
        serveLinearizableQuery(context, http, { kind: "locations" }, locationRow, (rows) =>
          JSON.stringify(rows.map(locationForApi)),
        ),
    }),
    route("POST /locations", {
      summary: "Add a location. It cannot be changed or removed later.",
      allow: allowOperators("stock"),
      body: annotate(object("a location", { name: newText, sells: isSellableField }), {
        title: "NewLocation",
        examples: [{ name: "north" }],
      }),
      reply: data(locationReply),
      changes: { commands: ["add-location"], counter: locationChangeCounter },
      handle: (call) => submit(call, { kind: "add-location", sells: true, ...call.body }),
    }),
    route("POST /transfers", {
      summary:
        "Move units that are neither held nor sold to another location. If any line has too few units, nothing moves.",
      allow: allowOperators("stock"),
      body: transferBody,
      reply: data(transferReply),
      changes: { commands: ["transfer"], counter: locationChangeCounter },
      handle(call) {
        const { note, ...transfer } = call.body;
        submit(call, { kind: "transfer", ...transfer }, { note });
      },
    }),
  ],
  replies: {
    location: { show: ({ location }) => locationForApi(location) },
    transferred: { show: ({ transfer }) => transferForApi(transfer) },
  },
  refusals: {
    "location-not-found": {
      ...locationErrorFields,
      status: 404,
      meaning: "There is no such location.",
      message: ({ location }) =>
        `There is no location ${quote(location)}. Correct the name, or add it with POST /locations.`,
    },
    "location-not-selling": {
      ...locationErrorFields,
      status: 422,
      meaning:
        "The request's `from` asks for units from a location whose stock is not for sale, because it has `sells: false`.",
      message: ({ location }) =>
        `The location ${quote(location)} holds stock that is not for sale. Name another location, or first transfer the units to one that sells.`,
    },
    "location-taken": {
      ...locationErrorFields,
      status: 409,
      meaning: "A location has this name already.",
      message: ({ location }) =>
        `There is a location ${quote(location)} already. Use it, or choose another name.`,
    },
  },
  changes: {
    "location-added": { location: locationReply },
    "units-transferred": { transfer: transferReply },
  },
});
