/**
 * `?dryRun=true` on the requests that refund. The front-end decides the command itself, so a dry run writes nothing to
 * the log.
 */
import { decideOnCopy, type OrderCopy, type RefundingKind } from "../../../../app/decide-on-copy.ts";
import { type Decision, requiredRules } from "../../../../app/schema.ts";
import { assert } from "../../../../lib/assert.ts";
import type { OrderNumber } from "../../../../lib/units.ts";
import type { MarketDefinition } from "../../../../market/definition/definition.ts";
import type { Balance } from "../../../../market/money/balance.ts";
import { linePartsOf } from "../../../../market/tables/order-line.ts";
import type { OrderState } from "../../../../market/tables/rows.ts";
import { TableReads, TableUnavailable } from "../../../http/exports/table-reads.ts";
import { failureResponder } from "../../../http/handler-failure.ts";
import type { ReadServices } from "../../../http/reads/read-services.ts";
import {
  addPositionHeader,
  rejectRequest,
  respond,
  respondProblem,
} from "../../../http/request/http-context.ts";
import { problem, rulesVersionProblem } from "../../../http/request/problem.ts";
import { type Call, type NewCommand, submit } from "../../../http/route.ts";
import { parameter, queryBoolean } from "../../../http/schemas/url.ts";
import { refusalToProblem, renderResult } from "../../../http/writes/change-result.ts";
import { readBalance, readPurchase } from "../reading/read-purchase.ts";

export const dryRunQuery = {
  dryRun: parameter(
    "If true, the reply only previews the result, and its `balance` says who would then owe how much. Nothing changes, and `Idempotency-Key` is ignored.",
    queryBoolean,
  ),
};

type RefundingCommand = Extract<NewCommand, { readonly kind: RefundingKind }>;

const readAttemptsMax = 3;
const unreadable = problem("unavailable", "The dry run could not read the order's current state. Try again.");

/** Starts again if the order changes meanwhile, because the items' committed units must match the order. */
async function readOrderCopy(
  services: ReadServices,
  number: OrderNumber,
): Promise<OrderCopy & { readonly reads: TableReads }> {
  for (let attempt = 0; attempt < readAttemptsMax; attempt++) {
    const reads = await TableReads.open(services);
    const parts = linePartsOf((await reads.order(number))?.order.lines ?? []);
    const items = [...(await reads.itemsWithIds(new Set(parts.map(({ id }) => id)))).values()];
    const locations = await reads.locations();
    const state = await (await TableReads.open(services)).order(number);
    const rows = [state?.order, state?.cancellation, state?.returns?.at(-1), state?.events?.at(-1)];
    if (rows.every((row) => row === undefined || row.position <= reads.position))
      return { position: reads.position, state, items, locations, reads };
  }
  throw new TableUnavailable();
}

/** The order as a refunding command leaves it. */
function decidedState(reply: Decision): OrderState {
  assert(
    reply.kind === "cancelled" || reply.kind === "returned" || reply.kind === "order-state",
    "a refund's reply has its order",
  );
  const at = reply.kind === "cancelled" ? reply.at : reply.cancelledAt;
  const { order, position } = reply;
  return { ...reply, cancellation: at === undefined ? undefined : { order: order.number, position, at } };
}

/** The balance that the purchase would have with `decided` in the place of its stored order. */
async function readBalanceWith(reads: TableReads, decided: OrderState): Promise<Balance> {
  const purchase = await readPurchase(reads, decided.order.number, decided);
  const states = purchase.states.map((state) => (state.order === decided.order ? decided : state));
  return await readBalance(reads, { ...purchase, states });
}

async function answerDryRun({ context, http }: Call, command: RefundingCommand): Promise<void> {
  const { rules } = context.replicas;
  const early = rulesVersionProblem(rules, requiredRules(command));
  if (early || !rules) return rejectRequest(http, early ?? unreadable);
  const copy = await readOrderCopy(context, command.order);
  const definition = context.config.market as MarketDefinition;
  const reply = decideOnCopy(copy, { definition, rules: rules.version, at: Date.now() }, command);
  const headers = addPositionHeader([], copy.position);
  if (reply.kind === "refused")
    return respondProblem(http, refusalToProblem(context, reply.refusal), headers);
  const balance = await readBalanceWith(copy.reads, decidedState(reply));
  return respond(http, 200, renderResult(context, { reply }, { balance }), headers);
}

export function submitOrDryRun(
  call: Call<unknown, { readonly dryRun?: boolean }, { readonly note?: string | undefined }>,
  command: RefundingCommand,
): void {
  if (!call.query.dryRun) return submit(call, command, { note: call.body.note });
  return void answerDryRun(call, command).catch(failureResponder(call, unreadable));
}
