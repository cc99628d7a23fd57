/** The operator's routes for whole waiting lists: pause or resume all offers, and remove many entries at once. */
import { offersForApi, pauseTable } from "../../../features/waiting-lists/pause.ts";
import { serveLinearizableQuery } from "../../http/reads/read-services.ts";
import { allowOperators } from "../../http/request/caller.ts";
import type { WriteCounterDefinition } from "../../http/request/metrics.ts";
import { route, submit } from "../../http/route.ts";
import { flag, text } from "../../http/schemas/fields.ts";
import { annotate, convert, invalid, object, optional } from "../../http/schemas/reader.ts";
import { boolean, data, integer, namedSchema, reply } from "../../http/schemas/replies.ts";

export const waitingListCounter: WriteCounterDefinition = {
  name: "bazaar_waiting_list_changes_total",
  help: "Answered requests to join, leave or change a waiting list, by outcome.",
};

export const offersReply = namedSchema("OfferState", reply({ paused: boolean }));

const entryRemovalBody = annotate(
  convert(object("a removal", { name: optional(text), customer: optional(text) }), (body) =>
    (body.name ?? body.customer) === undefined
      ? invalid("the request does not select any entries; add the field name (of an item) or customer")
      : body,
  ),
  { title: "WaitingListRemoval", minProperties: 1, examples: [{ customer: "ann@example.com" }] },
);

export const operatorRoutes = [
  route("POST /waiting-list/remove", {
    summary:
      "Remove the waiting-list entries that match all given conditions, up to 1,000 at once. While the reply's `remaining` is above 0, send the request again with a new `Idempotency-Key`.",
    allow: allowOperators("checkout"),
    body: entryRemovalBody,
    reply: data(namedSchema("RemovedEntries", reply({ removed: integer, remaining: integer }))),
    changes: { commands: ["remove-entries"], counter: waitingListCounter },
    handle: (call) => submit(call, { kind: "remove-entries", ...call.body }),
  }),
  route("GET /waiting-list/offers", {
    summary: "Find out whether offers to the customers on waiting lists are paused.",
    allow: allowOperators("read", "checkout", "stock"),
    query: {},
    reply: data(offersReply),
    handle: ({ context, http }) =>
      serveLinearizableQuery(context, http, { kind: "offer-pause" }, pauseTable.row, (rows) =>
        JSON.stringify(offersForApi({ isPaused: rows.length > 0 })),
      ),
  }),
  route("PATCH /waiting-list/offers", {
    summary:
      "Pause or resume offers to the customers on all waiting lists. During a pause, nobody else can buy the units that customers wait for.",
    allow: allowOperators("stock"),
    body: annotate(object("a pause", { paused: flag }), { examples: [{ paused: false }] }),
    reply: data(offersReply),
    changes: { commands: ["set-offers"], counter: waitingListCounter },
    handle: (call) => submit(call, { kind: "set-offers", isPaused: call.body.paused }),
  }),
];
