/** The HTTP routes for holds. A hold's id is random, because in an open market the id alone gives access to the hold. */

import { holdForApi } from "../../../features/holds/replies.ts";
import { type HoldRow, holdRow } from "../../../features/holds/tables.ts";
import type { Hash128 } from "../../../lib/hash128.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { featureApi } from "../../http/feature-api.ts";
import { respondPage } from "../../http/pages/next-link.ts";
import { readRows } from "../../http/reads/decoding.ts";
import {
  failRead,
  renderListPage,
  serveLinearizableQuery,
  uncachedHeaders,
} from "../../http/reads/read-services.ts";
import { allowOperators, allowScopesOrOpenMarket, callerAudience } from "../../http/request/caller.ts";
import {
  addPositionHeader,
  readDeadlineMs,
  rejectRequest,
  respondData,
  respondProblem,
} from "../../http/request/http-context.ts";
import type { WriteCounterDefinition } from "../../http/request/metrics.ts";
import { isVisibleToCaller, otherCustomerProblem } from "../../http/request/own-customer.ts";
import { type Call, type Route, route, submit } from "../../http/route.ts";
import { object, optional, type ValuesOf } from "../../http/schemas/reader.ts";
import { data, integer, namedSchema, page, reply } from "../../http/schemas/replies.ts";
import { freshnessParameters } from "../../http/schemas/url.ts";
import { refusalToProblem } from "../../http/writes/change-result.ts";
import { randomId } from "../../http/writes/random-id.ts";
import { invalidTicketError, withAdmission } from "../../services/waiting-room/ticket.ts";
import { quantityErrorFields } from "../items/refusals.ts";
import { buildWriteOffField, restockField } from "../orders/fields/restock.ts";
import { placedOrderReply } from "../orders/fields/schemas.ts";
import { orderCounter } from "../orders/placing/place-order.ts";
import {
  buyerHoldSecondsMax,
  type HoldLimits,
  holdTimeLimitForAddedUnits,
  longestHoldSeconds,
  readHoldLimits,
} from "./limits.ts";
import { findHoldInJournal } from "./recorded-hold.ts";
import { completeReplayedHold } from "./replayed-hold.ts";
import {
  bulkReleaseBody,
  confirmationBody,
  holdChangeBody,
  holdFilters,
  holdIdPathParameter,
  holdReply,
  newHoldBody,
} from "./schemas.ts";
import { settleHold, submitConfirmation } from "./settle-hold.ts";

const defaultHoldSeconds = 600;

function lookUpHold({ context, http, parameter: hold, consistency }: Call<Hash128>): void {
  context.lookups.run({
    http,
    query: { kind: "hold", hold },
    consistency,
    decode: (rows) => readRows(rows, holdRow)[0],
    answer({ row, position }) {
      const show = (found: HoldRow | undefined): void => {
        const headers = addPositionHeader(uncachedHeaders(context, http, consistency.stale), position);
        if (found === undefined || !isVisibleToCaller(http, found))
          respondProblem(http, refusalToProblem(context, { reason: "hold-not-found" }), headers);
        else
          respondData(
            http,
            JSON.stringify(holdForApi(found, context.renderer.for(callerAudience(http.caller)))),
            headers,
          );
      };
      // If the hold is no longer in memory, a replica can search for it on disk. That is expensive, so only the shop's
      // own callers may trigger it.
      const isSearched =
        row === undefined && http.caller.lacks(allowOperators("read", "checkout")) === undefined;
      if (!isSearched) return show(row);
      return findHoldInJournal(context, readDeadlineMs(http), hold, position, (found) =>
        found ? show(found.hold) : failRead(http, consistency),
      );
    },
  });
}

function listHolds({ context, http, query }: Call<undefined, ValuesOf<typeof holdFilters>>): void {
  const foreign = otherCustomerProblem(http, query.customer);
  if (foreign !== undefined) return rejectRequest(http, foreign);
  const { limit = requestLimits.pageDefault, after = 0, ...filter } = query;
  const { buyer } = http.caller.actor ?? {};
  const show = (rows: readonly HoldRow[], more: boolean): string =>
    renderListPage(
      rows,
      more,
      limit,
      (hold) => JSON.stringify(holdForApi(hold, context.renderer.for(callerAudience(http.caller)))),
      ({ position }) => position,
    );
  const holds = {
    kind: "holds",
    ...filter,
    ...(buyer !== undefined && { buyer }),
    after,
    limit: limit + 1,
  } as const;
  return serveLinearizableQuery(context, http, holds, holdRow, show, respondPage);
}

const holdCounter: WriteCounterDefinition = {
  name: "bazaar_holds_total",
  help: "Answered requests to make, change, extend or release holds, by outcome. Confirmations of holds are counted in `bazaar_orders_total` instead.",
};

const routes: readonly Route<HoldLimits>[] = [
  route("POST /holds", {
    summary: `Hold units for a buyer: nobody else can buy them until the hold is confirmed, released or expires. Name the items as in \`POST /orders\`. The hold lasts \`expiresIn\` seconds, by default ${defaultHoldSeconds}. With an API key, a hold may last up to a day, unless \`--longest-hold\` sets another limit. With a buyer's token, it may last up to ${buyerHoldSecondsMax} seconds, extensions included. The same limit applies to strangers in a market whose access is \`open\`, if the operator has set a token in \`BAZAAR_TOKEN\` or \`data/token\`.`,
    allow: { ...allowScopesOrOpenMarket("checkout"), buyers: true },
    isDirect: true,
    body: newHoldBody,
    reply: data(holdReply),
    errors: [invalidTicketError, "hold-not-found"],
    changes: { commands: ["hold"], counter: holdCounter },
    handle(call, limits: HoldLimits) {
      const ticksMax = longestHoldSeconds(call, limits, call.body.seconds);
      if (typeof ticksMax !== "number") return rejectRequest(call.http, ticksMax);
      const foreign = otherCustomerProblem(call.http, call.body.order.customer);
      if (foreign !== undefined) return rejectRequest(call.http, foreign);
      const order = withAdmission(call.context, call.body.order);
      if ("status" in order) return rejectRequest(call.http, order);
      const { seconds: ticks = Math.min(defaultHoldSeconds, ticksMax) } = call.body;
      return submit(call, {
        kind: "hold",
        ...order,
        ticks,
        hold: randomId(),
        ticksMax,
        unitsMax: limits.unitsMax,
      });
    },
  }),
  route("GET /holds", {
    summary: "List active holds, oldest first.",
    allow: { ...allowOperators("read", "checkout"), buyers: true },
    query: holdFilters,
    reply: page(holdReply),
    handle: listHolds,
  }),
  route("POST /holds/release", {
    summary:
      "Release the active holds that match all given conditions, oldest first. One request might not release them all. It stops once the released holds have 2,000 lines in total, or once it has released a hold that Bazaar made for a customer on a waiting list. While the reply's `remaining` is above 0, send the request again with a new `Idempotency-Key`.",
    allow: allowOperators("checkout"),
    body: bulkReleaseBody,
    reply: data(namedSchema("ReleasedHolds", reply({ released: integer, remaining: integer }))),
    changes: { commands: ["release-holds"], counter: holdCounter },
    handle(call) {
      const { note, restock: isRestocked, ...filter } = call.body;
      submit(call, { kind: "release-holds", ...filter, ...buildWriteOffField(isRestocked) }, { note });
    },
  }),
  route("GET /holds/:id", {
    summary: "Get a hold by its id. Its `status` says whether it is still active.",
    allow: { ...allowScopesOrOpenMarket("read", "checkout"), buyers: true },
    parameter: holdIdPathParameter,
    query: freshnessParameters,
    reply: data(holdReply),
    errors: ["hold-not-found"],
    handle: lookUpHold,
  }),
  route("PATCH /holds/:id", {
    summary:
      "Change a hold's duration, its `lines` or its `metadata`. With `expiresIn`, the hold lasts at least that many seconds from now; it is never shortened. New `lines` replace the old ones, and units that stay in the hold keep their price. A refusal leaves the hold as it was.",
    allow: { ...allowScopesOrOpenMarket("checkout"), buyers: true },
    parameter: holdIdPathParameter,
    body: holdChangeBody,
    reply: data(holdReply),
    errors: [invalidTicketError],
    changes: { commands: ["extend-hold", "change-hold", "annotate-hold"], counter: holdCounter },
    handle(call, limits: HoldLimits) {
      const { body, parameter: hold } = call;
      if (body.metadata !== undefined)
        return submit(call, { kind: "annotate-hold", hold, metadata: body.metadata });
      if ("lines" in body) {
        const change = withAdmission(call.context, body);
        if ("status" in change) return rejectRequest(call.http, change);
        return submit(call, {
          kind: "change-hold",
          hold,
          ...change,
          ...holdTimeLimitForAddedUnits(call),
          unitsMax: limits.unitsMax,
        });
      }
      const ticksMax = longestHoldSeconds(call, limits, body.seconds);
      if (typeof ticksMax !== "number") return rejectRequest(call.http, ticksMax);
      return submit(call, {
        kind: "extend-hold",
        hold,
        ticks: body.seconds,
        ticksMax,
      });
    },
  }),
  route("DELETE /holds/:id", {
    summary:
      "Release a hold, which returns its units to the stock. With `restock: false`, the units are written off instead; a buyer's token may not ask for that.",
    allow: { ...allowScopesOrOpenMarket("checkout"), buyers: true },
    parameter: holdIdPathParameter,
    body: object("a release", { restock: restockField }),
    reply: data(holdReply),
    changes: { commands: ["release-hold"], counter: holdCounter },
    handle(call) {
      const { http, body, parameter: hold } = call;
      const refused = body.restock === false ? http.caller.lacks(allowOperators("checkout")) : undefined;
      if (refused !== undefined) return rejectRequest(http, refused);
      return submit(call, { kind: "release-hold", hold, ...buildWriteOffField(body.restock) });
    },
  }),
  route("POST /holds/:id/confirm", {
    summary:
      "Turn a hold into an order, at the prices of the hold. Send the payment's id as `reference`. If the hold's lines were changed, `version` is required. If you confirm after taking the payment, send `ifExpired: retake`, so that a hold which has expired meanwhile can still become an order.",
    allow: allowScopesOrOpenMarket("checkout"),
    parameter: holdIdPathParameter,
    isDirect: true,
    body: confirmationBody,
    reply: data(placedOrderReply),
    changes: { commands: ["confirm-hold", "settle-hold"], counter: orderCounter },
    handle(call) {
      const { ifExpired, version, adjustments = [], metadata, ...others } = call.body;
      const refused = adjustments.length > 0 ? call.http.caller.lacks(allowOperators("checkout")) : undefined;
      if (refused !== undefined) return rejectRequest(call.http, refused);
      const request = {
        hold: call.parameter,
        ...others,
        ...(adjustments.length > 0 && { adjustments }),
        ...(metadata && { metadata }),
        ...(version !== undefined && version > 1 && { version }),
      };
      return ifExpired === undefined
        ? submitConfirmation(call, { kind: "confirm-hold", ...request })
        : settleHold(call, request);
    },
  }),
];

const endedHoldRefusal = { status: 409, isFinal: true } as const;

export const api = featureApi({
  start: readHoldLimits,
  routes,
  replies: {
    hold: { show: ({ hold }, { renderer }) => holdForApi(hold, renderer), complete: completeReplayedHold },
    "holds-released": { show: ({ released, remaining }) => ({ released, remaining }) },
  },
  refusals: {
    "hold-not-found": {
      status: 404,
      meaning:
        "There is no such hold, or it ended too long ago. The market remembers an ended hold for up to a day.",
      message:
        "There is no such hold. The id is wrong, the hold is not yours, or it ended too long ago. Only GET /holds/<id> shows old holds, and only with the scope read or checkout.",
    },
    "hold-expired": {
      ...endedHoldRefusal,
      meaning: "The hold has expired, and nothing was ordered.",
      message:
        "This hold has expired: its units are back in stock, and nothing was ordered. If the buyer still wants them, make a new hold.",
    },
    "hold-released": {
      ...endedHoldRefusal,
      meaning: "The hold was released, and nothing was ordered.",
      message: "This hold was released: its units are back in stock or written off, and nothing was ordered.",
    },
    "hold-confirmed": {
      ...endedHoldRefusal,
      meaning:
        "The hold has already been confirmed. `order` is the number of the order that it became. A confirmation that names another payment gets `payment-in-doubt` instead.",
      facts: { order: integer },
      message: ({ order }) => `This hold was confirmed before, as order ${order}. Nothing was ordered again.`,
    },
    "hold-changed": {
      status: 409,
      meaning:
        "The hold's `version` or `totalMinor` differs from the one in your request. A request without `version` expects version 1.",
      facts: { version: integer, totalMinor: integer, grandTotalMinor: optional(integer) },
      message: ({ version, totalMinor, grandTotalMinor }) =>
        `This hold has version ${version} and totalMinor ${totalMinor}${grandTotalMinor === undefined ? "" : `, which is ${grandTotalMinor} with the given adjustments`}. The request has a different version or total, or omits version although the hold's lines were changed. Nothing was ordered or changed. If this was a payment sent with ifExpired, the refusal is final, so refund the payment. Otherwise read the hold, and send its version only if its contents are what the buyer agreed to and paid for.`,
    },
    "hold-too-long": {
      status: 409,
      meaning:
        "The requested duration is longer than the hold may last. `secondsLeft` says for how many seconds the units can be held.",
      facts: { secondsLeft: integer },
      values: ({ ticks }) => ({ secondsLeft: ticks }),
      message({ ticks }, { hasToken }) {
        const why = hasToken
          ? ` Without the market's token, holds last ${buyerHoldSecondsMax} seconds at most, unless you send a key with the scope checkout or admin.`
          : "";
        return `These units can be held for ${ticks} seconds from now at most.${why}`;
      },
    },
    "hold-cannot-grow": {
      status: 409,
      meaning:
        "The caller may reserve units for at most `secondsLeft` seconds, and so cannot add units to a hold that lasts longer. For example, Ada cannot use her buyer's token to add a mug to a hold that your server has extended to a day. Put the additional units into a new hold.",
      facts: { secondsLeft: integer },
      values: ({ ticks }) => ({ secondsLeft: ticks }),
      message: ({ ticks }) =>
        `No units can be added to this hold: you may hold units for at most ${ticks} seconds, and the shop has extended this hold beyond that. Put the additional units into a new hold.`,
    },
    "hold-too-large": {
      status: 409,
      meaning: "The request has more units than this market allows in one hold.",
      facts: quantityErrorFields,
      message: ({ requested, available }) =>
        `A hold can have ${available} units at most in this market, not ${requested}.`,
    },
    "too-many-holds": {
      status: 409,
      meaning:
        "Together, the market's active holds would exceed their limit of 100,000 parts. A part is roughly one line of a hold (docs/build/stock.md#parts-of-an-order). Try again later, or order without a hold.",
      message: "The market has reached its limit on active holds. Try again later, or order without a hold.",
    },
  },
  changes: {
    "hold-made": { hold: holdReply },
    "hold-changed": { hold: holdReply },
    "hold-extended": { hold: holdReply },
    "hold-ended": { hold: holdReply },
  },
});
