/** The HTTP routes for a purchase, which is an order with all its exchanges: its figures, payments and outcomes. */

import { payoutSettings } from "../../../features/orders/operation.ts";
import { purchaseForApi, referencesBeforeCorrections } from "../../../features/orders/shown-purchase.ts";
import { readSettingValues } from "../../../lib/command-line/setting.ts";
import { bookedSign } from "../../../market/money/order-payment.ts";
import { latestOutcome, numbersOf } from "../../../market/money/purchase.ts";
import { bookedMethods } from "../../../market/tables/order-events.ts";
import { featureApi } from "../../http/feature-api.ts";
import { uncachedHeaders } from "../../http/reads/read-services.ts";
import { allowOperators } from "../../http/request/caller.ts";
import {
  addPositionHeader,
  rejectRequest,
  respondData,
  respondProblem,
} from "../../http/request/http-context.ts";
import { orderNotFound, problem } from "../../http/request/problem.ts";
import { route, submit } from "../../http/route.ts";
import { describe } from "../../http/schemas/reader.ts";
import { boolean, data, integer, page, reply, string, stringEnum } from "../../http/schemas/replies.ts";
import { orderPathParameter } from "../orders/fields/schemas.ts";
import { readSharers, withPurchase } from "../orders/reading/read-purchase.ts";
import { orderChangeCounter, orderRouteOptions } from "../orders/refunds/amendments-api.ts";
import { dryRunQuery, submitOrDryRun } from "../orders/refunds/dry-run.ts";
import { readBookedAmount } from "../reports/read-cash-book.ts";
import { listPurchases, purchaseFilters } from "./list-purchases.ts";
import {
  movementBody,
  outcomeBody,
  paidField,
  paymentBody,
  purchaseReply,
  settlementBody,
} from "./schemas.ts";

const staffMakeRefunds = problem(
  "forbidden",
  'This shop\'s staff are told to make card refunds, so a program would pay them twice. Set "card-refunds" to "program" in the bazaar.json of each host, and restart it.',
);

const obstacleMessages = {
  "sell-order": "This is a sell order, for which the customer paid nothing. Check the order's number.",
  "no-reference":
    'This order has no earlier one whose payment it could inherit. Send the payment\'s id as "reference".',
  "negative-difference":
    'This exchange owes the buyer money, so the buyer had nothing to pay. Send "elsewhere" if they got it in another way, or "provider" to have it paid out.',
  "exceeds-charge":
    'The amount is more than this order charged: its total, or an exchange\'s difference. Leave "amountMinor" out if the whole charge was paid. Record a payment for several orders on each of them.',
  "has-movements":
    "This order has movements, which a total that was paid elsewhere would count again. Record further money with POST /orders/{number}/movements.",
};

const movementAdvice = {
  "exceeds-debt":
    'No more is owed. If the real amount is lower, send it as "amountMinor". If the money is also for other orders, record their parts there. Return any excess to the buyer, and record neither its arrival nor its return.',
  "provider-refunds":
    'The payment provider is to refund the rest, and may have done so. To pay a whole refund yourself instead, record no movement, but correct it with "paidElsewhere": true before the provider makes it. For an exchange\'s difference, send "paid": "elsewhere" as the new order\'s payment.',
  "exceeds-movements":
    "A correction takes back only movements that were recorded by themselves, and must leave the provider nothing more to refund. No correction exceeds what the cash book has in that direction under the corrected method, and no movement what the orders cost. Check the cash book.",
  "unknown-balance":
    "Bazaar cannot tell who owes whom. Record how each order was paid, or let your payout program compare the purchase.",
};

export const api = featureApi({
  routes: [
    route("GET /orders/:number/purchase", {
      summary:
        "Get the purchase to which an order belongs. Exchanging goods creates a new order, and a purchase is the buyer's original order together with all such new orders. The reply says whether the buyer or the shop owes money. It also says how much the shop should keep, after all refunds, of what the buyer paid through the payment provider.",
      allow: allowOperators("read", "checkout"),
      parameter: orderPathParameter,
      query: {},
      reply: data(purchaseReply),
      errors: ["order-not-found"],
      handle: (call) =>
        withPurchase(call, async (purchase, reads) => {
          const { context, http, parameter } = call;
          const headers = addPositionHeader(uncachedHeaders(context, http, false), reads.position);
          if (purchase.states.length === 0) return respondProblem(http, orderNotFound(parameter), headers);
          const { cardRefunds } = readSettingValues(payoutSettings, context.config);
          const shown = purchaseForApi(purchase, await readSharers(reads, purchase), cardRefunds);
          // The refunds of a payment that another purchase names belong to that purchase.
          const former: string[] = [];
          for (const id of referencesBeforeCorrections(purchase.states))
            if ((await readSharers(reads, purchase, [id])).length === 0) former.push(id);
          const formerReferences = former.length > 0 ? former : undefined;
          return respondData(http, JSON.stringify({ ...shown, formerReferences }), headers);
        }),
    }),
    route("GET /purchases", {
      summary:
        "List the purchases with a payment or refund that staff must look at, newest first. A purchase is an order together with its exchanges.",
      allow: allowOperators("read"),
      query: purchaseFilters,
      reply: page(purchaseReply),
      handle: listPurchases,
    }),
    route("POST /orders/:number/payment", {
      ...orderRouteOptions,
      summary:
        "Record or correct how an order was paid. An exchange of goods creates a second order, which may have a copy of this order's `reference`. If you change the reference here, that copy changes too.",
      query: dryRunQuery,
      body: paymentBody,
      changes: { commands: ["set-payment"], counter: orderChangeCounter },
      handle: (call) =>
        withPurchase(call, async (found, reads) => {
          const { note: _, movement: __, version, ...payment } = call.body;
          const orders = {
            order: call.parameter,
            purchase: numbersOf(found.states),
            sharers: await readSharers(reads, found),
            ...(version !== undefined && { purchaseVersion: version }),
          };
          submitOrDryRun(call, { kind: "set-payment", ...orders, ...payment });
        }),
    }),
    route("POST /orders/:number/movements", {
      ...orderRouteOptions,
      summary:
        "Record money that came in or went out without the payment provider, such as a deposit in cash, the rest of a payment, or a deposit that is handed back. Record it first, and hand money over only if the request is accepted.",
      query: dryRunQuery,
      body: movementBody,
      changes: { commands: ["move-money"], counter: orderChangeCounter },
      handle: (call) =>
        withPurchase(call, async (found, reads) => {
          const { note: _, movement, version, correction, ...fields } = call.body;
          const corrected = correction ? movement.method : fields.formerMethod;
          const sign = bookedSign(call.body);
          submitOrDryRun(call, {
            kind: "move-money",
            order: call.parameter,
            purchase: numbersOf(found.states),
            sharers: await readSharers(reads, found),
            blockedPayments: found.blockedPayments ?? [],
            ...fields,
            method: movement.method,
            ...(version !== undefined && { purchaseVersion: version }),
            ...(correction && { correction }),
            ...(corrected && { bookedMinor: await readBookedAmount(reads, found.states, corrected, sign) }),
          });
        }),
    }),
    route("POST /orders/:number/purchase/settle", {
      ...orderRouteOptions,
      summary:
        "Record that staff have paid or collected all that was owed for an order and its exchanges. Your payout program then never pays a refund for them again.",
      body: settlementBody,
      changes: { commands: ["settle-by-hand"], counter: orderChangeCounter },
      handle: (call) =>
        withPurchase(call, ({ states }) => {
          const { note, version: purchaseVersion, ...precondition } = call.body;
          submit(
            call,
            {
              kind: "settle-by-hand",
              order: call.parameter,
              purchase: numbersOf(states),
              purchaseVersion,
              ...precondition,
            },
            { note },
          );
        }),
    }),
    route("POST /orders/:number/purchase/outcome", {
      ...orderRouteOptions,
      summary:
        "Record what your payout program found when it compared a purchase with the payment provider's records. Send the `version` that the purchase had before the program asked the provider, so that Bazaar can refuse an outdated finding.",
      body: outcomeBody,
      errors: ["forbidden"],
      changes: { commands: ["record-payout"], counter: orderChangeCounter },
      handle: (call) =>
        withPurchase(call, ({ states }) => {
          const { version: purchaseVersion, reason, ...outcome } = call.body;
          // The back office keeps staff away from a transfer that has begun, so a program may finish it.
          const beginsTransfer = reason === "transferring" && latestOutcome(states)?.reason !== reason;
          if (
            beginsTransfer &&
            readSettingValues(payoutSettings, call.context.config).cardRefunds === "staff"
          )
            return rejectRequest(call.http, staffMakeRefunds);
          submit(call, {
            kind: "record-payout",
            order: call.parameter,
            purchase: numbersOf(states),
            purchaseVersion,
            ...outcome,
            ...(reason && { cause: reason }),
          });
        }),
    }),
  ],
  refusals: {
    "purchase-changed": {
      status: 409,
      meaning:
        "The purchase (the order with its exchanges) has changed since you read it, for example through a refund or a payout. Read it again, and check its figures.",
      message:
        "This purchase has changed since it was read, so nothing was recorded. Read it again, check its figures, and send a new request.",
    },
    "payment-not-applicable": {
      status: 422,
      meaning:
        "The payment cannot be recorded for this order, for example because `amountMinor` is more than the order costs. `message` gives the reason.",
      facts: { obstacle: string },
      message: ({ obstacle }) => obstacleMessages[obstacle],
    },
    "movement-refused": {
      status: 409,
      meaning:
        "The amount is more than can be recorded as received or paid out. `availableMinor` is the most that can. `obstacle` is `exceeds-debt`, `provider-refunds`, `exceeds-movements` or `unknown-balance`.",
      facts: { obstacle: string, availableMinor: integer },
      message: ({ obstacle, availableMinor }) =>
        `The amount can be at most ${availableMinor}, so nothing was recorded. ${movementAdvice[obstacle]}`,
    },
    "order-erased": {
      status: 409,
      meaning: "The order cannot be given a payment reference, because its customer was erased.",
      message:
        "This order's customer was erased, so it stores no new reference. Pay what is owed yourself, and settle the purchase by hand.",
    },
  },
  changes: {
    "payment-changed": {
      payment: describe(
        "How the order was paid.",
        reply(
          { number: integer, paid: paidField },
          {
            reference: string,
            amountMinor: describe(
              "The total that was paid for the order, if this change stated it.",
              integer,
            ),
          },
        ),
      ),
    },
    "money-moved": {
      moved: describe(
        "Money that came in or, if negative, went out without the payment provider.",
        reply(
          { number: integer, amountMinor: integer },
          {
            correction: describe("True if this takes back money that was entered by mistake.", boolean),
            formerMethod: describe(
              "If present, no money moved. The amount had been booked under this method by mistake.",
              stringEnum(...bookedMethods),
            ),
          },
        ),
      ),
    },
    "payout-recorded": {
      settled: describe(
        "The order for which your payout program or staff recorded that the provider has made all refunds. Only the order's history has this kind of change.",
        reply({ number: integer }),
      ),
    },
    "purchase-settled": {
      settled: describe(
        "The order for which staff recorded that nobody owes anything any more.",
        reply({ number: integer }),
      ),
    },
  },
});
