/**
 * The HTTP routes for waiting lists. An entry's id is a secret, because the entry later becomes a hold with the same
 * id.
 */

import { holdForApi } from "../../../features/holds/replies.ts";
import { offersForApi } from "../../../features/waiting-lists/pause.ts";
import { entryView } from "../../../features/waiting-lists/queries.ts";
import { entryForApi } from "../../../features/waiting-lists/replies.ts";
import { offerSecondsByDefault, waitingListSettings } from "../../../features/waiting-lists/settings.ts";
import { rankOf, waitingListLimits } from "../../../features/waiting-lists/tables.ts";
import { readSettingValues } from "../../../lib/command-line/setting.ts";
import { formatHash } from "../../../lib/hash128.ts";
import { withoutCustomer } from "../../../market/changes/erased-rows.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { featureApi } from "../../http/feature-api.ts";
import { respondPage } from "../../http/pages/next-link.ts";
import { renderListPage, serveLinearizableQuery } from "../../http/reads/read-services.ts";
import { allowOperators, allowScopesOrOpenMarket, callerAudience } from "../../http/request/caller.ts";
import { rejectRequest } from "../../http/request/http-context.ts";
import { isVisibleToCaller, otherCustomerProblem } from "../../http/request/own-customer.ts";
import { malformed, problem } from "../../http/request/problem.ts";
import { noBody, type Route, route, submit } from "../../http/route.ts";
import { integerIn, sku, text } from "../../http/schemas/fields.ts";
import {
  annotate,
  convert,
  describe,
  invalid,
  object,
  optional,
  optionalOrNull,
} from "../../http/schemas/reader.ts";
import {
  data,
  integer,
  namedSchema,
  page,
  rawJsonSchema,
  reply,
  string,
  stringEnum,
  timestamp,
} from "../../http/schemas/replies.ts";
import { limit, parameter, queryInteger } from "../../http/schemas/url.ts";
import { refusalToProblem } from "../../http/writes/change-result.ts";
import { randomId } from "../../http/writes/random-id.ts";
import { type HoldLimits, longestHoldSeconds, readHoldLimits } from "../holds/limits.ts";
import { expiresInField, holdIdPathParameter, holdReply } from "../holds/schemas.ts";
import { quote } from "../items/refusals.ts";
import { secret } from "../orders/fields/schemas.ts";
import { offersReply, operatorRoutes, waitingListCounter } from "./operator-routes.ts";

const entryFields = object("an entry", {
  name: optional(text),
  sku: optional(sku),
  quantity: optional(
    describe(
      "How many units the customer wants; by default 1. The customer gets an offer only when that many units are available.",
      integerIn(1, waitingListLimits.quantity),
    ),
  ),
  customer: optionalOrNull(
    describe("The customer who waits. Required unless the request has a buyer's token.", text),
  ),
  reference: optionalOrNull(
    describe(
      "Your own label. Bazaar copies it to the hold that it creates when it offers units to the customer.",
      text,
    ),
  ),
  expiresIn: optional(
    describe(
      "For how many seconds offered units stay reserved for the customer. Only a caller with an API key may set this.",
      expiresInField,
    ),
  ),
});

const newEntryBody = annotate(
  convert(entryFields, ({ name, sku: code, ...body }) => {
    if (name !== undefined && code === undefined) return { item: { kind: "name", name } as const, ...body };
    if (name === undefined && code !== undefined)
      return { item: { kind: "sku", sku: code } as const, ...body };
    return invalid("the request must identify the item to wait for; give either name or sku, but not both");
  }),
  {
    title: "NewWaitingListEntry",
    oneOf: [{ required: ["name"] }, { required: ["sku"] }],
    examples: [{ name: "Rare", customer: "c-1093" }],
  },
);

const entryIdField = describe(
  "The id of the waiting-list entry. When units are offered to the customer, their hold gets the same id.",
  secret,
);

const entryReply = namedSchema(
  "WaitingListEntry",
  reply(
    {
      id: entryIdField,
      status: stringEnum("waiting", "left"),
      name: string,
      quantity: integer,
      createdAt: timestamp,
    },
    {
      customer: string,
      reference: string,
      place: describe("The place among the entries that wait for the same stock. 1 is the first.", integer),
      expiresIn: describe(
        "For how many seconds units will be reserved once they are offered to this customer. Only `GET /waiting-list` shows this field.",
        integer,
      ),
    },
  ),
);

const offerReply = namedSchema(
  "Offer",
  reply({ id: entryIdField, status: stringEnum("offered"), hold: holdReply }),
);

const waitingListAccess = { ...allowScopesOrOpenMarket("checkout"), buyers: true } as const;

const routes: readonly Route<HoldLimits>[] = [
  route("POST /waiting-list", {
    summary:
      "Put a customer on the waiting list of a sold-out item. When units come back, the first customer gets an offer, which is a hold of those units. The change feed then shows `hold-offered`.",
    allow: waitingListAccess,
    body: newEntryBody,
    reply: data(entryReply),
    errors: ["forbidden", "hold-too-long"],
    changes: { commands: ["join-waiting-list"], counter: waitingListCounter },
    handle(call, limits: HoldLimits) {
      const { context, http, body } = call;
      const { customer = http.caller.actor?.buyer, expiresIn: seconds, quantity = 1, ...wanted } = body;
      if (customer === undefined)
        return rejectRequest(
          http,
          malformed(
            "the request does not say who joins the waiting list; add the field customer, or call with a buyer's token",
          ),
        );
      const foreign = otherCustomerProblem(http, customer);
      if (foreign !== undefined) return rejectRequest(http, foreign);
      if (seconds !== undefined && http.caller.lacks(allowOperators("checkout")) !== undefined)
        return rejectRequest(
          http,
          problem("forbidden", "Only the shop may set how long an offer lasts. Leave expiresIn out."),
        );
      const ticksMax = longestHoldSeconds(call, limits, seconds);
      if (typeof ticksMax !== "number") return rejectRequest(http, ticksMax);
      if (seconds !== undefined && seconds > ticksMax)
        return rejectRequest(http, refusalToProblem(context, { reason: "hold-too-long", ticks: ticksMax }));
      if (quantity > limits.unitsMax)
        return rejectRequest(
          http,
          refusalToProblem(context, {
            reason: "hold-too-large",
            requested: quantity,
            available: limits.unitsMax,
          }),
        );
      const { offerSeconds = Math.min(offerSecondsByDefault, limits.ticksMax) } = readSettingValues(
        waitingListSettings,
        context.config,
      );
      return submit(call, {
        kind: "join-waiting-list",
        ...wanted,
        quantity,
        customer,
        hold: randomId(),
        ticks: seconds ?? offerSeconds,
      });
    },
  }),
  route("GET /waiting-list", {
    summary:
      "List the entries of the waiting lists, oldest first. If many bundles share components, a page may have fewer entries than `limit` allows.",
    allow: { ...allowOperators("read", "checkout"), buyers: true },
    query: {
      name: parameter("Only the entries for this item.", text),
      customer: parameter("Only the entries of this customer.", text),
      limit,
      after: parameter(
        "Where the page begins. The URL in the reply's `Link` header sets it for the next page.",
        queryInteger(0),
      ),
    },
    reply: page(entryReply),
    handle({ context, http, query }) {
      const foreign = otherCustomerProblem(http, query.customer);
      if (foreign !== undefined) return rejectRequest(http, foreign);
      const { limit: size = requestLimits.pageDefault, after = 0, ...filter } = query;
      const { buyer } = http.caller.actor ?? {};
      const entries = {
        kind: "waiting-list",
        ...filter,
        ...(buyer !== undefined && { buyer }),
        after,
        limit: size + 1,
      } as const;
      return serveLinearizableQuery(
        context,
        http,
        entries,
        entryView,
        (views, more) =>
          renderListPage(
            views.flatMap(({ waiting }) => waiting ?? []),
            more,
            size,
            ({ entry, place }) => JSON.stringify(entryForApi(entry, "waiting", place, entry.ticks)),
            ({ entry }) => rankOf(entry),
          ),
        respondPage,
      );
    },
  }),
  ...operatorRoutes,
  route("GET /waiting-list/:id", {
    summary:
      "Get a customer's place on a waiting list. Once units are offered to the customer, the reply has their hold instead.",
    allow: { ...allowScopesOrOpenMarket("read", "checkout"), buyers: true },
    parameter: holdIdPathParameter,
    query: {},
    reply: data(rawJsonSchema({ oneOf: [entryReply, offerReply] })),
    errors: ["entry-not-found"],
    handle: ({ context, http, parameter: hold }) =>
      serveLinearizableQuery(
        context,
        http,
        { kind: "waiting-list-entry", hold },
        entryView,
        ([{ waiting, offer } = {}]) => {
          if (waiting !== undefined && isVisibleToCaller(http, waiting.entry))
            return JSON.stringify(entryForApi(waiting.entry, "waiting", waiting.place));
          if (offer === undefined || !isVisibleToCaller(http, offer))
            return refusalToProblem(context, { reason: "entry-not-found" });
          return JSON.stringify({
            id: formatHash(hold),
            status: "offered",
            hold: holdForApi(offer, context.renderer.for(callerAudience(http.caller))),
          });
        },
      ),
  }),
  route("DELETE /waiting-list/:id", {
    summary:
      "Take a customer off a waiting list. If units were already offered to them, release the hold with the same id instead.",
    allow: waitingListAccess,
    parameter: holdIdPathParameter,
    body: noBody,
    reply: data(entryReply),
    changes: { commands: ["leave-waiting-list"], counter: waitingListCounter },
    handle: (call) => submit(call, { kind: "leave-waiting-list", hold: call.parameter }),
  }),
];

export const api = featureApi({
  start: readHoldLimits,
  routes,
  replies: {
    offers: { show: offersForApi },
    "entries-removed": { show: ({ removed, remaining }) => ({ removed, remaining }) },
    // Omit the customer: stored replies do not include it, and a replayed reply must equal the original one.
    "waiting-list-entry": {
      show: ({ entry, place }) =>
        entryForApi(withoutCustomer(entry), place === undefined ? "left" : "waiting", place),
    },
  },
  refusals: {
    "item-available": {
      status: 409,
      meaning:
        "The customer cannot join the waiting list, because the item is not sold out and can be bought at once.",
      facts: { name: string },
      message: ({ name }) =>
        `${quote(name)} is not sold out, so there is no need to join its waiting list. Order it, or make a hold.`,
    },
    "already-waiting": {
      status: 409,
      meaning: "The customer is waiting for this item already, or has it in a hold.",
      facts: { name: string },
      message: ({ name }) =>
        `This customer waits for ${quote(name)} already, or has its units in a hold. GET /waiting-list and GET /holds show which.`,
    },
    "waiting-list-full": {
      status: 409,
      meaning: "The waiting lists have reached their limit (docs/build/waiting-lists.md).",
      message: `A waiting-list limit is reached: a customer can wait for at most ${waitingListLimits.perCustomer} items, and the market keeps at most ${waitingListLimits.entries.toLocaleString("en-US")} entries. Leave another list first, with DELETE /waiting-list/{id}. The shop can remove many entries with POST /waiting-list/remove.`,
    },
    "entry-not-found": {
      status: 404,
      meaning: "The waiting list has no such entry.",
      message:
        "There is no such waiting-list entry. It may have been removed, or have become an offer. To decline an offer, release the hold with the same id.",
    },
  },
  changes: {
    "waiting-list-joined": { entry: entryReply },
    "waiting-list-left": { entry: entryReply },
    "waiting-list-changed": { entry: entryReply },
    "offers-changed": { offers: offersReply },
    "hold-offered": { hold: holdReply },
  },
});
