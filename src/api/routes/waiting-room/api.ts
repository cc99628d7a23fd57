/** The HTTP routes for sales and their waiting rooms. */

import { arrivalMax } from "../../../features/orders/admission.ts";
import { firstAdmissibleTick } from "../../../features/waiting-room/barriers.ts";
import type { SaleView } from "../../../features/waiting-room/queries.ts";
import { saleForApi } from "../../../features/waiting-room/replies.ts";
import { admissionThresholdOf, type PublicSale, saleLimits } from "../../../features/waiting-room/tables.ts";
import { customerKey } from "../../../market/values/customer-key.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { featureApi } from "../../http/feature-api.ts";
import { respondPage } from "../../http/pages/next-link.ts";
import { failRead, renderListPage, uncachedHeaders } from "../../http/reads/read-services.ts";
import {
  allowOperators,
  allowScopesOrOpenMarket,
  allowVisitors,
  callerAudience,
} from "../../http/request/caller.ts";
import {
  addPositionHeader,
  type HttpContext,
  rejectRequest,
  respondData,
  respondProblem,
  runRequestStep,
} from "../../http/request/http-context.ts";
import type { WriteCounterDefinition } from "../../http/request/metrics.ts";
import { otherCustomerProblem } from "../../http/request/own-customer.ts";
import { malformed, type Problem, problem } from "../../http/request/problem.ts";
import { type Call, noBody, type Route, route, submit } from "../../http/route.ts";
import { data, integer, page, string, stringEnum } from "../../http/schemas/replies.ts";
import { limit, parameter, queryInteger } from "../../http/schemas/url.ts";
import type { ViewContext } from "../../http/writes/change-context.ts";
import { refusalToProblem } from "../../http/writes/change-result.ts";
import { randomId } from "../../http/writes/random-id.ts";
import { WaitingRooms } from "../../services/waiting-room/rooms.ts";
import type { FoundSales } from "../../services/waiting-room/sale-reads.ts";
import {
  deriveSaleSeed,
  drawLot,
  forgedTicketProblem,
  hashOfSeed,
  invalidTicketError,
  issueTicket,
  readTicket,
} from "../../services/waiting-room/ticket.ts";
import { quote } from "../items/refusals.ts";
import {
  admissionReply,
  newAdmissionBody,
  newSaleBody,
  queuePlaceReply,
  queuePollBody,
  saleChangeBody,
  salePathParameter,
  saleReply,
} from "./schemas.ts";

/**
 * The lottery's seed is published this long after a sale opens. By then every front-end has stopped issuing lottery
 * tickets.
 */
const seedPublishDelayMs = 2_000;
/**
 * A front-end that has not heard from a leader for this long may be partitioned, so it tells queued buyers to try
 * another.
 */
const leaderSilenceMsMax = 10_000;
/** If a buyer is told to wait at least this long before polling again, their connection may be closed meanwhile. */
const longPauseSeconds = 5;

const leaderUnreachableProblem = problem(
  "unavailable",
  "This front-end cannot reach a leader, so it does not know who is admitted. No place is lost: ask again shortly with the same ticket, here or at another front-end.",
);
const otherCustomersTicketProblem = problem(
  invalidTicketError,
  "This is another customer's ticket. Join the queue without a ticket to get your own.",
);

function saleWithSeed(
  { idempotencyKeys }: ViewContext,
  sale: PublicSale,
  time: number,
  more: Readonly<Record<string, unknown>> = {},
): object {
  const isDrawn = sale.state === "ended" || time >= sale.opensAt + seedPublishDelayMs;
  return saleForApi(sale, time, {
    ...(isDrawn && { seed: deriveSaleSeed(idempotencyKeys, sale.nonce) }),
    ...more,
  });
}

const hiddenSaleFigures = { admitted: undefined, buyers: undefined, issued: undefined };

function renderSaleView(
  { context, http }: Call,
  { sale, visible, time, ticks, available, held, waiting }: SaleView,
): string {
  const audience = callerAudience(http.caller);
  const barredTicks = firstAdmissibleTick(sale, admissionThresholdOf(sale)) - ticks;
  const admitsIn = barredTicks > 0 && time >= sale.opensAt ? barredTicks : undefined;
  const more = {
    available,
    held,
    waiting,
    admitsIn,
    ...(audience === "public-without-figures" && hiddenSaleFigures),
  };
  return JSON.stringify(
    saleWithSeed(context, audience === "staff" ? sale : { ...sale, ...visible }, time, more),
  );
}

/**
 * Returns a callback that answers the HTTP request once the sales have been read. `body` converts them to the
 * response's JSON, or to an error.
 */
function salesReadResponder(
  { context, http }: Call,
  body: (found: FoundSales) => string | Problem,
): (found: FoundSales | undefined) => void {
  return (found) => {
    if (found === undefined) return failRead(http);
    const headers = addPositionHeader(uncachedHeaders(context, http, false), found.position);
    const shown = body(found);
    return typeof shown === "string"
      ? respondPage(http, shown, headers)
      : respondProblem(http, shown, headers);
  };
}

type QueuePollCall = Call<
  string,
  unknown,
  { readonly ticket?: string; readonly customer?: string },
  HttpContext
>;

function pollQueue({ context, http, parameter: name, body }: QueuePollCall, rooms: WaitingRooms): void {
  const foreign = otherCustomerProblem(http, body.customer);
  if (foreign !== undefined) return rejectRequest(http, foreign);
  const ticket = body.ticket === undefined ? undefined : readTicket(context.idempotencyKeys, body.ticket);
  if (body.ticket !== undefined && ticket === undefined) return rejectRequest(http, forgedTicketProblem);
  const given = http.caller.actor?.buyer ?? body.customer ?? ticket?.customer;
  if (given === undefined)
    return rejectRequest(
      http,
      malformed(
        "the request does not say who is joining the queue; add the field customer, or call with a buyer's token",
      ),
    );
  const customer = customerKey(given);
  if (ticket !== undefined && ticket.customer !== customer)
    return rejectRequest(http, otherCustomersTicketProblem);
  return rooms.find(name, (room) =>
    runRequestStep(http, () => {
      if (room === "unknown")
        return respondProblem(http, refusalToProblem(context, { reason: "sale-not-found", sale: name }));
      if (room === "unavailable") return respondProblem(http, leaderUnreachableProblem);
      const nowMs = context.now();
      // Record the poll before checking for a leader: the buyer is still in the queue even if this request gets an
      // error.
      const place = room.visit(customer, ticket, nowMs);
      if (nowMs > room.leaderHeardAtMs + leaderSilenceMsMax)
        return respondProblem(http, leaderUnreachableProblem);
      rooms.answerCounts[place.status]++;
      if (place.expiresIn !== undefined) http.peer?.protectFromEviction?.();
      else if (place.retryIn >= longPauseSeconds) http.peer?.release?.();
      return respondData(http, JSON.stringify(place));
    }),
  );
}

/**
 * Lets a customer skip the queue. Their admission ticket contains their name, which must stay out of the log. So the
 * front-end adds the ticket to the reply itself.
 */
function admitCustomer(
  call: Call<string, unknown, { readonly customer: string }>,
  found: FoundSales | undefined,
): void {
  const { context, http, parameter: name, body } = call;
  if (found === undefined) return failRead(http);
  const nonce = found.views[0]?.sale.nonce;
  if (nonce === undefined)
    return respondProblem(http, refusalToProblem(context, { reason: "sale-not-found", sale: name }));
  const [keys, customer] = [context.idempotencyKeys, customerKey(body.customer)];
  const ticket = issueTicket(keys, { sale: nonce, arrival: arrivalMax, customer });
  return submit(
    call,
    { kind: "issue-admission", name, nonce, lot: drawLot(deriveSaleSeed(keys, nonce), customer) },
    { replyFields: { ticket } },
  );
}

const saleChangeCounter: WriteCounterDefinition = {
  name: "bazaar_sale_changes_total",
  help: "Answered requests to create, change, pause, resume or end a sale, by outcome.",
};

const saleStateRoute = (action: string, state: PublicSale["state"], summary: string): Route<WaitingRooms> =>
  route(`POST /sales/:name/${action}`, {
    summary,
    allow: allowOperators("stock"),
    parameter: salePathParameter,
    body: noBody,
    reply: data(saleReply),
    changes: { commands: ["change-sale"], counter: saleChangeCounter },
    handle: (call) => submit(call, { kind: "change-sale", name: call.parameter, state }),
  });

const routes: readonly Route<WaitingRooms>[] = [
  route("POST /sales", {
    summary:
      "Create a sale, in which buyers queue for some items. From now until the sale ends, an order or hold of these items needs the `ticket` of an admitted buyer, or `skipQueue` from a key with the scope `admin`.",
    allow: allowOperators("stock"),
    body: newSaleBody,
    reply: data(saleReply),
    changes: { commands: ["create-sale"], counter: saleChangeCounter },
    handle(call) {
      const nonce = randomId();
      const seedHash = hashOfSeed(deriveSaleSeed(call.context.idempotencyKeys, nonce));
      submit(call, { kind: "create-sale", ...call.body, nonce, seedHash });
    },
  }),
  route("GET /sales", {
    summary: "List the sales, oldest first.",
    allow: allowOperators("read", "stock", "checkout"),
    query: {
      limit,
      after: parameter(
        "Where the page begins. The URL in the reply's `Link` header sets it for the next page.",
        queryInteger(0),
      ),
    },
    reply: page(saleReply),
    handle(call, { saleReads: reads }: WaitingRooms) {
      const { limit: size = requestLimits.pageDefault, after = 0 } = call.query;
      reads.ask(
        { kind: "sales", after, limit: size + 1 },
        salesReadResponder(call, ({ views, more }) =>
          renderListPage(
            views,
            more,
            size,
            (view) => renderSaleView(call, view),
            ({ sale }) => sale.id,
          ),
        ),
      );
    },
  }),
  route("GET /sales/:name", {
    summary:
      "Get a sale, with its stock and the length of its queue. If several sales have had this name, you get the newest.",
    allow: allowVisitors,
    parameter: salePathParameter,
    query: {},
    reply: data(saleReply),
    errors: ["sale-not-found"],
    handle: (call, { saleReads: reads }: WaitingRooms) =>
      reads.readOne(
        call.parameter,
        salesReadResponder(call, ({ views: [view] }) =>
          view === undefined
            ? refusalToProblem(call.context, { reason: "sale-not-found", sale: call.parameter })
            : `{"data":${renderSaleView(call, view)}}`,
        ),
      ),
  }),
  route("POST /sales/:name/queue", {
    summary:
      "Join a sale's queue. Call again with the reply's `ticket` to learn whether the buyer is admitted. The ticket itself proves the buyer's place, and Bazaar stores nothing, so the call needs no Idempotency-Key.",
    allow: { ...allowScopesOrOpenMarket("checkout"), buyers: true },
    isDirect: true,
    parameter: salePathParameter,
    body: queuePollBody,
    reply: data(queuePlaceReply),
    errors: ["sale-not-found", invalidTicketError, "unavailable"],
    handle: pollQueue,
  }),
  route("PATCH /sales/:name", {
    summary:
      "Change a sale's `pacing`, which is the rule for how many buyers are admitted at a time. Alternatively, move the opening time of a sale that has not opened yet. Buyers keep their places in the queue.",
    allow: allowOperators("stock"),
    parameter: salePathParameter,
    body: saleChangeBody,
    reply: data(saleReply),
    changes: { commands: ["reschedule-sale", "pace-sale"], counter: saleChangeCounter },
    handle: (call) => submit(call, { name: call.parameter, ...call.body }),
  }),
  route("POST /sales/:name/admissions", {
    summary:
      "Admit a customer to a sale without queueing, even before the sale opens. The sale must have been created with `presale`.",
    allow: allowOperators("checkout"),
    parameter: salePathParameter,
    body: newAdmissionBody,
    reply: data(admissionReply),
    changes: {
      commands: ["issue-admission"],
      counter: {
        name: "bazaar_issued_admissions_total",
        help: "Answered requests to let a customer skip a sale's queue, by outcome.",
      },
    },
    handle: (call, { saleReads: reads }: WaitingRooms) =>
      reads.readOne(call.parameter, (found) => runRequestStep(call.http, () => admitCustomer(call, found))),
  }),
  saleStateRoute(
    "pause",
    "paused",
    "Stop admitting buyers to a sale. Buyers who are already admitted can still order, and the others keep their places.",
  ),
  saleStateRoute("resume", "running", "Admit buyers to a paused sale again."),
  saleStateRoute(
    "end",
    "ended",
    "End a sale for good. What is left of its items can then be bought without queueing.",
  ),
];

const admissionAdvice = {
  "no-ticket":
    "Its units need a ticket of this sale: join its queue, wait until you are admitted, and send the ticket with this request. An admin key can send skipQueue instead.",
  "other-customer": "The ticket belongs to another customer. Send the customer that joined the queue.",
  waiting: "The ticket is not admitted yet. Keep polling the queue until it admits the ticket.",
  missed: "The ticket's admission has expired. Ask the queue for a new place.",
  used: "This customer has used their admission. Join the queue again, without the ticket.",
} as const;

/** The error message for each cause (`why`) of an `item-protected` refusal. Both names are passed in already quoted. */
const itemProtectedMessages = {
  "leaves-sale": (item: string, sale: string) =>
    `This edit would take ${item} out of the running sale ${sale}, so that it could be bought without a ticket. End the sale first. To rename a product, give all its variants the same unused name, or use PATCH /product-groups/{name}.`,
  "two-sales": (item: string, sale: string) =>
    `This edit would put ${item} into two running sales, ${sale} and another. End one of them first.`,
  "loses-terms": (item: string, product: string) =>
    `${item} would escape the limits or other terms of the product ${product}. Remove those first, or rename the whole product with PATCH /product-groups/{name}.`,
  held: (item: string, quota: string) =>
    `${item} cannot start to use the stock of ${quota} while units of it are held, because that stock would not count them. Wait until these holds have ended, or release them.`,
  sold: (item: string, quota: string) =>
    `${item} has earlier sales, which the stock of ${quota} does not count. If those buyers need ${quota} too, lower its stock by their units. Then set the item's uses with "force": true, or in the back office. An import cannot do that.`,
  "too-large": (_: string, product: string) =>
    `Renaming ${product} would change too many variants and per-customer purchase counts at once. Rename fewer products at a time, or keep this name.`,
} as const;

const endingWarning = "Ending a sale drops its queue, and lets anybody buy its items.";

const saleErrorFields = { sale: string };

export const api = featureApi({
  start: (context) => new WaitingRooms(context),
  routes,
  replies: {
    admission: { show: ({ expiresIn }) => ({ expiresIn }) },
    sale: { show: ({ sale, time }, context) => saleWithSeed(context, sale, time) },
  },
  refusals: {
    "not-admitted": {
      status: 403,
      meaning:
        "The items are in a sale, so the request needs the `ticket` of a buyer whose turn it is. `why` says what is wrong, such as `no-ticket` (docs/build/waiting-room.md).",
      facts: { ...saleErrorFields, why: stringEnum(...Object.keys(admissionAdvice)) },
      message: ({ sale, why }) => `The sale ${quote(sale)} has a waiting room. ${admissionAdvice[why]}`,
    },
    "admission-limit": {
      status: 409,
      meaning:
        "The request has more units than the sale's `unitsPerBuyer`. The buyer stays admitted, and can try again with fewer units.",
      facts: { ...saleErrorFields, requested: integer, available: integer },
      message: ({ sale, requested, available }) =>
        `A buyer can take at most ${available} of the units of the sale ${quote(sale)}, not ${requested}. Ask for fewer with the same ticket.`,
    },
    "no-units-per-buyer": {
      status: 409,
      meaning:
        "A sale's `pacing` can be `scarcest` only if the sale limits how many units each buyer may take (`unitsPerBuyer`). This sale has no such limit.",
      facts: saleErrorFields,
      message: ({ sale }) =>
        `The sale ${quote(sale)} cannot use the pacing "scarcest", because it does not limit the units per buyer. Use the pacing "total", or create the sale with unitsPerBuyer; if it is running, end it first. ${endingWarning}`,
    },
    "item-protected": {
      status: 409,
      meaning:
        "The edit of the item would let buyers bypass a sale's queue, a limit or a quota. `by` names the sale, product or quota that would be bypassed (docs/build/waiting-room.md).",
      facts: { name: string, why: stringEnum(...Object.keys(itemProtectedMessages)), by: string },
      message: ({ name, why, by }) => itemProtectedMessages[why](quote(name), quote(by)),
    },
    "sale-exists": {
      status: 409,
      meaning: "A running sale has this name.",
      facts: saleErrorFields,
      message: ({ sale }) =>
        `There is a sale ${quote(sale)} already. Choose another name, or end it. ${endingWarning}`,
    },
    "opening-passed": {
      status: 422,
      meaning: "A new sale's `opensAt` lies more than ten minutes in the past.",
      message:
        "The opening time is in the past. Check its date and time zone, or leave it out to open the sale now.",
    },
    "sale-overlaps": {
      status: 409,
      meaning: "One of the new sale's items already belongs to a running sale.",
      facts: { ...saleErrorFields, name: string },
      message: ({ sale, name }) =>
        `${quote(name)} would need tickets for both this sale and the sale ${quote(sale)}. End that sale first, or leave its items out of this one. ${endingWarning}`,
    },
    "too-many-sales": {
      status: 409,
      meaning: "The market already has 100 running sales, which is the limit.",
      message: `A market has at most ${saleLimits.running} sales at a time. End one first.`,
    },
    "sale-not-found": {
      status: 404,
      meaning: "There is no such sale.",
      facts: saleErrorFields,
      message: ({ sale }) =>
        `There is no sale ${quote(sale)}. GET /sales and \`bazaar sale list\` show them.`,
    },
    "sale-opened": {
      status: 409,
      meaning: "The sale has already opened, so its opening time cannot be changed.",
      facts: saleErrorFields,
      message: ({ sale }) =>
        `The sale ${quote(sale)} has opened already. Pause it to stop admissions; nobody loses their place.`,
    },
    "sale-paused": {
      status: 409,
      meaning: "A paused sale issues no admissions.",
      facts: saleErrorFields,
      message: ({ sale }) => `The sale ${quote(sale)} is paused, and admits nobody. Resume it first.`,
    },
    "too-many-admissions": {
      status: 409,
      meaning: "The running sales have together let 250,000 customers skip the queue, which is the limit.",
      message: `The running sales can issue admissions to at most ${saleLimits.issued} customers. End a past sale, or send the customer to the queue.`,
    },
    "no-presale": {
      status: 409,
      meaning:
        "A customer cannot be admitted without queueing, because the sale was created without `presale`.",
      facts: saleErrorFields,
      message: ({ sale }) =>
        `The sale ${quote(sale)} admits buyers only from its queue. Send the customer there, or end the sale and create it again with "presale": true. ${endingWarning}`,
    },
    "sale-ended": {
      status: 409,
      meaning: "A sale that has ended cannot be changed, and admits nobody.",
      facts: saleErrorFields,
      message: ({ sale }) =>
        `The sale ${quote(sale)} has ended. Create a new one; it may have the same name.`,
    },
  },
  changes: { "sale-changed": { sale: saleReply } },
  metrics: {
    bazaar_queue_answers_total: {
      type: "counter",
      labels: ["status"],
      help: "Answers to buyers who asked for their place in a sale's queue. The status is waiting, admitted, missed or sold-out.",
    },
  },
});
