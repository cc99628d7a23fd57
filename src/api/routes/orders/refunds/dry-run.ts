/**
 * `?dryRun=true` on the requests that refund or record money. The front-end decides the command itself, so a dry run
 * writes nothing to the log.
 */
import { type DryRunKind, decideOnCopy, type OrderCopy } from "../../../../app/decide-on-copy.ts";
import { requiredRules } from "../../../../app/schema.ts";
import type { OrderNumber } from "../../../../lib/units.ts";
import type { MarketDefinition } from "../../../../market/definition/definition.ts";
import { linePartsOf } from "../../../../market/tables/order-line.ts";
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
import { type Call, type NewCommand, type StaffEntries, submit } from "../../../http/route.ts";
import { parameter, queryBoolean } from "../../../http/schemas/url.ts";
import { refusalToProblem, renderResult } from "../../../http/writes/change-result.ts";
import { readBalance, readPurchase, withBlockedPayments } from "../reading/read-purchase.ts";

export const dryRunQuery = {
  dryRun: parameter(
    "If true, the reply only previews the result, and its `balance` says who would then owe how much. Nothing changes, and `Idempotency-Key` is ignored.",
    queryBoolean,
  ),
};

type DryRunCommand = Extract<NewCommand, { readonly kind: DryRunKind }>;

const readAttemptsMax = 3;
const unreadable = problem("unavailable", "The dry run could not read the order's current state. Try again.");

/** Starts again if the order changes meanwhile, because the items' committed units must match the order. */
async function readOrderCopy(
  services: ReadServices,
  number: OrderNumber,
): Promise<OrderCopy & { readonly reads: TableReads }> {
  for (let attempt = 0; attempt < readAttemptsMax; attempt++) {
    const reads = await TableReads.open(services);
    const purchase = await readPurchase(reads, number);
    const parts = linePartsOf(
      purchase.states.find(({ order }) => order.number === number)?.order.lines ?? [],
    );
    const items = [...(await reads.itemsWithIds(new Set(parts.map(({ id }) => id)))).values()];
    const locations = await reads.locations();
    const state = await (await TableReads.open(services)).order(number);
    const rows = [state?.order, state?.cancellation, state?.returns?.at(-1), state?.events?.at(-1)];
    if (rows.every((row) => row === undefined || row.position <= reads.position))
      return { position: reads.position, purchase, items, locations, reads };
  }
  throw new TableUnavailable();
}

async function answerDryRun(
  { context, http, body }: Call<unknown, unknown, StaffEntries>,
  command: DryRunCommand,
): Promise<void> {
  const { rules } = context.replicas;
  const early = rulesVersionProblem(
    rules,
    requiredRules({ ...command, ...(body.movement && { by: { movement: body.movement } }) }),
  );
  if (early || !rules) return rejectRequest(http, early ?? unreadable);
  const copy = await readOrderCopy(context, command.order);
  const definition = context.config.market as MarketDefinition;
  const { reply, states } = decideOnCopy(copy, { definition, rules: rules.version, at: Date.now() }, command);
  const headers = addPositionHeader([], copy.position);
  if (reply.kind === "refused")
    return respondProblem(http, refusalToProblem(context, reply.refusal), headers);
  const decided = await withBlockedPayments(copy.reads, { ...copy.purchase, states });
  const balance = await readBalance(copy.reads, decided);
  return respond(http, 200, renderResult(context, { reply }, { balance }), headers);
}

export function submitOrDryRun(
  call: Call<unknown, { readonly dryRun?: boolean }, StaffEntries>,
  command: DryRunCommand,
): void {
  if (!call.query.dryRun)
    return submit(call, command, { note: call.body.note, movement: call.body.movement });
  return void answerDryRun(call, command).catch(failureResponder(call, unreadable));
}
