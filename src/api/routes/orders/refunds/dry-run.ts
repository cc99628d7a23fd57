/**
 * `?dryRun=true` on the requests that change money. A dry run writes nothing to the log. The front-end decides a change
 * of an existing order itself, and a replica decides a new order or an exchange.
 */
import { type DryRunKind, decideOnCopy, type OrderCopy } from "../../../../app/decide-on-copy.ts";
import { dryOrderRow, makesOrder, type NewOrderCommand } from "../../../../app/dry-order.ts";
import { type Decision, requiredRules } from "../../../../app/schema.ts";
import { assert, present } from "../../../../lib/assert.ts";
import { type OrderNumber, position } from "../../../../lib/units.ts";
import type { MarketDefinition } from "../../../../market/definition/definition.ts";
import { balanceOf } from "../../../../market/money/book/balance.ts";
import type { PurchaseOrders } from "../../../../market/money/purchase.ts";
import { linePartsOf } from "../../../../market/tables/order-line.ts";
import type { RequestId } from "../../../../market/values/request-id.ts";
import { recordedFactsSince } from "../../../../market/versions.ts";
import { TableReads, TableUnavailable } from "../../../http/exports/table-reads.ts";
import { failureResponder } from "../../../http/handler-failure.ts";
import { readRows } from "../../../http/reads/decoding.ts";
import type { ReadServices } from "../../../http/reads/read-services.ts";
import { allowOperators } from "../../../http/request/caller.ts";
import {
  addPositionHeader,
  type HttpContext,
  NodeHttpContext,
  rejectRequest,
  respond,
  respondProblem,
} from "../../../http/request/http-context.ts";
import { problem, rulesVersionProblem } from "../../../http/request/problem.ts";
import {
  actorForCommands,
  type Call,
  type NewCommand,
  type StaffEntries,
  submit,
} from "../../../http/route.ts";
import { parameter, queryBoolean } from "../../../http/schemas/url.ts";
import { refusalToProblem, renderResult } from "../../../http/writes/change-result.ts";
import { type AnswerOptions, viewContextForCaller } from "../../../http/writes/submit-change.ts";
import { readBook, readOrdersOfPurchase } from "../reading/read-purchase.ts";

export const dryRunQuery = {
  dryRun: parameter(
    "If true, the reply only previews the result, and with the scope `checkout` its `balance` says who would then owe how much. Nothing changes or is reserved, not even an order's number or a ticket, and `Idempotency-Key` is ignored.",
    queryBoolean,
  ),
};

type OrderChange = Extract<NewCommand, { readonly kind: DryRunKind }>;
type NewOrder = Extract<NewCommand, Pick<NewOrderCommand, "kind">>;
export type DryRunCommand = OrderChange | NewOrder;
type DryRunCall = Call<unknown, { readonly dryRun?: boolean }, StaffEntries, HttpContext>;

/** What the rules have decided on the state that `reads` shows. */
interface Decided {
  readonly reads: TableReads;
  readonly reply: Decision;
  /** Reads the purchase as the command leaves it. */
  purchase(): PurchaseOrders | Promise<PurchaseOrders>;
}

const readAttemptsMax = 3;
const unreadable = problem(
  "unavailable",
  "The dry run could not read the market's current state. Try again.",
);

/** Starts again if the order changes meanwhile, because the items' committed units must match the order. */
async function readOrderCopy(
  services: ReadServices,
  number: OrderNumber,
): Promise<OrderCopy & { readonly reads: TableReads }> {
  for (let attempt = 0; attempt < readAttemptsMax; attempt++) {
    const reads = await TableReads.open(services);
    const purchase = await readOrdersOfPurchase(reads, number);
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

async function decideOrderChange(
  { context, body }: DryRunCall,
  command: OrderChange,
  rules: number,
): Promise<Decided> {
  const copy = await readOrderCopy(context, command.order);
  const by = { ...(body.movement && { movement: body.movement }), ...(body.note && { note: body.note }) };
  const definition = context.config.market as MarketDefinition;
  const { reply, states } = decideOnCopy(copy, { definition, rules, at: Date.now() }, { ...command, by });
  return { reads: copy.reads, reply, purchase: () => ({ ...copy.purchase, states }) };
}

const ignoredId: RequestId = { kind: "key", key: [0, 0, 0, 0] };

async function decideNewOrder({ context, http }: DryRunCall, newOrder: NewOrder): Promise<Decided> {
  const by = actorForCommands(http);
  const query = { kind: "dry-sale", command: { ...newOrder, id: ignoredId, ...(by && { by }) } } as const;
  const opened = await TableReads.open(context);
  const { reply, states } = present(readRows((await opened.query(query)).rows, dryOrderRow)[0], "a dry run");
  const reads = opened.movedTo(position(reply.position - 1));
  const purchase = async (): Promise<PurchaseOrders> => {
    if (newOrder.kind === "place") return { states, missingOrders: [] };
    const before = await readOrdersOfPurchase(reads, newOrder.order);
    const others = before.states.filter(
      ({ order }) => !states.some((each) => each.order.number === order.number),
    );
    return { ...before, states: [...others, ...states].sort((a, b) => a.order.number - b.order.number) };
  };
  return { reads, reply, purchase };
}

async function answerDryRun(call: DryRunCall, command: OrderChange | NewOrder): Promise<void> {
  const { context, http } = call;
  const { rules } = context.replicas;
  const early = makesOrder(command)
    ? rulesVersionProblem(rules, recordedFactsSince, "a dry run of this request")
    : rulesVersionProblem(rules, requiredRules(command));
  if (early || !rules) return rejectRequest(http, early ?? unreadable);
  const { reads, reply, purchase } = await (makesOrder(command)
    ? decideNewOrder(call, command)
    : decideOrderChange(call, command, rules.version));
  const headers = addPositionHeader([], reads.position);
  if (reply.kind === "refused")
    return respondProblem(http, refusalToProblem(context, reply.refusal), headers);
  // A balance takes searches, and tells whether another order has the same reference.
  const fields = http.caller.lacks(allowOperators("checkout"))
    ? undefined
    : { balance: balanceOf((await readBook(reads, await purchase())).book) };
  const view = { ...viewContextForCaller(context, http), isDryRun: true };
  return respond(http, 200, renderResult(view, { reply }, fields), headers);
}

export function submitOrDryRun(call: DryRunCall, command: DryRunCommand, options?: AnswerOptions): void {
  if (!call.query.dryRun)
    return submit(call, command, { ...options, note: call.body.note, movement: call.body.movement });
  const { http } = call;
  assert(http instanceof NodeHttpContext, "a URL with a query is never served on the fast path");
  return void answerDryRun(call, command).catch(failureResponder({ ...call, http }, unreadable));
}
