/** The HTTP routes for a purchase, which is an order with all its exchanges: its book of money, and the changes of that book. */
import type { Decision } from "../../../app/schema.ts";
import { claimKey, type ProviderPayment } from "../../../features/orders/money/copy-provider.ts";
import { payoutSettings } from "../../../features/orders/operation.ts";
import { readSettingValues } from "../../../lib/command-line/setting.ts";
import { referenceDigest } from "../../../market/money/order-payment.ts";
import { respondCollectedPage } from "../../http/collected-page.ts";
import { csvStyleParameters, withExport } from "../../http/exported.ts";
import { featureApi } from "../../http/feature-api.ts";
import { periodParameters, resolvePeriod } from "../../http/period.ts";
import { uncachedHeaders } from "../../http/reads/read-services.ts";
import { allowOperators } from "../../http/request/caller.ts";
import {
  addPositionHeader,
  rejectRequest,
  respondData,
  respondProblem,
} from "../../http/request/http-context.ts";
import { orderNotFound, problem } from "../../http/request/problem.ts";
import { type AnyCall, route, submit } from "../../http/route.ts";
import { data, page, reply } from "../../http/schemas/replies.ts";
import { orderPathParameter } from "../orders/fields/schemas.ts";
import { orderChangeCounter as counter, orderRouteOptions } from "../orders/refunds/amendments-api.ts";
import { dryRunQuery } from "../orders/refunds/dry-run.ts";
import { contextOf, submitMoneyChange, withPurchase } from "../orders/refunds/with-purchase.ts";
import { exportPurchases, purchaseFilters, searchPurchases } from "./list-purchases.ts";
import { purchaseRefusals } from "./refusals.ts";
import { claimReply, moneyChanges, purchaseReply } from "./replies.ts";
import { copyBody, movementBody, paymentBody, refusalBody, versionBody } from "./requests.ts";
import { type PurchaseSettings, showPurchase } from "./show-purchase.ts";

const settingsOf = ({ context }: AnyCall): PurchaseSettings => ({
  currency: context.renderer.currency,
  cardRefunds: readSettingValues(payoutSettings, context.config).cardRefunds,
});

const staffMakeRefunds = problem(
  "forbidden",
  'This shop\'s staff are told to make card refunds, so a program would pay them twice. Set "card-refunds" to "program" in the bazaar.json of each host, and restart it.',
);

/** The market's reply has digests, because a stored reply must hold no payment's id. */
function showClaim(decision: Decision, payments: readonly ProviderPayment[]): object {
  if (decision.kind !== "copied" || decision.claim === undefined) return {};
  const { payment, firstPayment, keyCount, ...claim } = decision.claim;
  const idOf = (digest: number) => payments.find(({ id }) => referenceDigest(id) === digest)?.id;
  return { claim: { ...claim, payment: idOf(payment), key: claimKey(idOf(firstPayment), keyCount) } };
}

const staffOptions = { ...orderRouteOptions, query: dryRunQuery };

export const api = featureApi({
  routes: [
    route("GET /orders/:number/purchase", {
      summary:
        "Get the purchase to which an order belongs: the buyer's original order, together with the orders that its exchanges placed. The reply lists its movements of money, and says who owes whom.",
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
          return respondData(
            http,
            JSON.stringify(await showPurchase(reads, purchase, settingsOf(call))),
            headers,
          );
        }),
    }),
    withExport(
      route("GET /purchases", {
        summary:
          "List the purchases in which money is owed, stopped or pending, newest first. A purchase is an order together with its exchanges, and a period selects it by its first order.",
        allow: allowOperators("read"),
        query: purchaseFilters,
        reply: page(purchaseReply),
        handle(call) {
          const filter = resolvePeriod(call.query);
          if ("status" in filter) return rejectRequest(call.http, filter);
          return respondCollectedPage(call, "before", (reads) =>
            searchPurchases(reads, filter.value, settingsOf(call)),
          );
        },
      }),
      { ...periodParameters, ...csvStyleParameters },
      exportPurchases,
    ),
    route("POST /orders/:number/payment", {
      ...staffOptions,
      summary:
        "Say how an order was paid. This replaces its payment, so record a further one as a movement. A changed `reference` also reaches the exchanges that inherited it.",
      body: paymentBody,
      changes: { commands: ["state-payment"], counter },
      handle: (call) => submitMoneyChange(call, "state-payment"),
    }),
    route("POST /orders/:number/movements", {
      ...staffOptions,
      summary:
        "Record money that came in or went out, take an entry back, or replace it by doing both. Hand money over only once the request is accepted.",
      body: movementBody,
      changes: { commands: ["record-movement"], counter },
      handle: (call) => submitMoneyChange(call, "record-movement"),
    }),
    route("POST /orders/:number/purchase/settle", {
      ...staffOptions,
      summary:
        "Write off what the buyer or the shop owes for an order and its exchanges. This moves no money, and ends every stop.",
      body: versionBody("SettlementByHand"),
      changes: { commands: ["write-off-debt"], counter },
      handle: (call) => submitMoneyChange(call, "write-off-debt"),
    }),
    route("POST /orders/:number/purchase/resume", {
      ...staffOptions,
      summary:
        "Record that a person has checked a stopped purchase, or wants a failed refund tried again. Your payout program then pays what the shop owes.",
      body: versionBody("Resumption"),
      changes: { commands: ["resume-purchase"], counter },
      handle: (call) => submitMoneyChange(call, "resume-purchase"),
    }),
    route("POST /orders/:number/purchase/copy", {
      ...orderRouteOptions,
      summary:
        "For payout programs: record the payments and refunds that the provider has for a purchase. If the books agree and the shop owes money, the reply has a `claim`. Ask the provider for that refund, and copy again.",
      body: copyBody,
      reply: data(claimReply),
      errors: ["forbidden"],
      changes: { commands: ["copy-provider"], counter },
      handle(call) {
        if (settingsOf(call).cardRefunds === "staff") return rejectRequest(call.http, staffMakeRefunds);
        const { version: purchaseVersion, payments } = call.body;
        const readFields = (decision: Decision) => Promise.resolve(showClaim(decision, payments));
        return withPurchase(call, (purchase) =>
          submit(
            call,
            {
              kind: "copy-provider",
              order: call.parameter,
              context: contextOf(purchase),
              purchaseVersion,
              payments,
            },
            { readFields },
          ),
        );
      },
    }),
    route("POST /orders/:number/purchase/refusal", {
      ...orderRouteOptions,
      summary:
        "For payout programs: record that the provider has refused an attempt of a claim. Send it only if that request has made no refund, and never will.",
      body: refusalBody,
      reply: data(reply({})),
      changes: { commands: ["refuse-claim"], counter },
      handle: (call) =>
        withPurchase(call, (purchase) =>
          submit(call, {
            kind: "refuse-claim",
            order: call.parameter,
            context: contextOf(purchase),
            ...call.body,
          }),
        ),
    }),
  ],
  replies: { copied: { show: () => ({}) } },
  refusals: purchaseRefusals,
  changes: moneyChanges,
});
