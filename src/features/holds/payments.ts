/**
 * Settles the payment for a hold, however late and however often it comes: it becomes one order, or a refund is due. The
 * outcome is stored with the hold.
 *
 * The market keeps ended holds in memory only for a while. For an older one, the front-end finds its newest row in the
 * journal, and the command names that row.
 */
import { type RecordOf, varint } from "../../lib/codec.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import { orderPlaced } from "../../market/changes/order-changes.ts";
import { type AnyCommand, command, outsideBody } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import type { Policy } from "../../market/core/policy.ts";
import { hasKey } from "../../market/state/changes-page.ts";
import { indexOf, type Market } from "../../market/state/market.ts";
import { type AnyRefusal, refusal, reply, transient } from "../../market/state/reply.ts";
import { journalRow, type Transaction } from "../../market/state/transaction.ts";
import { tradeLine } from "../../market/stock/ledger.ts";
import { text } from "../../market/values/field-codecs.ts";
import { unknownLinesWork } from "../../market/values/work.ts";
import { salesSince } from "../../market/versions.ts";
import { countLines } from "../customers/purchases.ts";
import { addOrder, selectLines } from "../orders/place-order.ts";
import { placedReply } from "../orders/replies.ts";
import { affectsHeld, heldWork } from "./feature.ts";
import { finalRefund, keepRefund, refundDue } from "./refunds.ts";
import {
  describeHold,
  holdChange,
  holdChanged,
  holdEnded,
  holdIn,
  inactiveRefusals,
  keyedByHold,
} from "./replies.ts";
import { confirmationBody, holdRules } from "./requests.ts";
import { expireHold, orderHeld, storeEnded, versionRefusal } from "./rules.ts";
import { type HoldEnd, type HoldRow, holdsTable } from "./tables.ts";
import { type TakenLine, takenLines } from "./taking-policies.ts";

/** For how long after its end a hold can be taken again: 30 days. */
const retakeTicks = 30 * 24 * 60 * 60;

const settlementBody = {
  ...confirmationBody,
  /** Up to this position the front-end has searched the journal for the hold. 0: it has not. */
  searched: outsideBody(varint<Position>()),
  /** The newest row that it has found there. 0: none. */
  recorded: outsideBody(varint<Position>()),
};
export type Settlement = RecordOf<typeof settlementBody>;

/** Returns the reason why a late payment may not take these units, if there is one. */
export type RetakeCheck = (market: Market, lines: readonly TakenLine[]) => AnyRefusal | undefined;
type CheckedSettlement = AnyCommand & Settlement & { readonly retakeCheck?: RetakeCheck };

/**
 * A policy whose check runs only if the hold has ended and its units must be taken again. The command runs the check,
 * because it must record a refusal as a refund that is due.
 */
export const beforeRetake = (check: RetakeCheck): Policy<CheckedSettlement> => ({
  refusals: [],
  decide: (_, request, decide) =>
    decide({
      ...request,
      retakeCheck: (market, lines) => request.retakeCheck?.(market, lines) ?? check(market, lines),
    }),
});

const holdRetaken = keyedByHold(holdChange("hold-retaken", 120, 0));

const unloaded = { reason: "hold-unloaded" } as const;

/** The hold from the journal, if no newer state of it can have been forgotten since the search. */
function recordedHold(
  transaction: Transaction,
  { hold: id, searched, recorded }: Settlement,
): HoldRow | typeof unloaded | undefined {
  const { market } = transaction;
  const [oldest] = indexOf(market, holdsTable).ended.byId.values();
  // If no ended hold is in memory, the last one was forgotten by age. That took this many ticks, and so as many positions.
  const forgottenThrough = oldest?.end?.position ?? market.position - holdRules.of(market).endedHoldTicks;
  if (searched === 0 || searched < forgottenThrough) return unloaded;
  const changes =
    recorded === 0 || recorded > transaction.positionBefore
      ? []
      : (journalRow(transaction, recorded)?.entries ?? []);
  const found = changes.findLast((each) => hasKey(market.schema, each, id));
  return found && holdIn(found);
}

const settled = (hold: HoldRow, reference: string | undefined): HoldRow =>
  reference === undefined ? hold : { ...hold, marks: { ...hold.marks, isSettled: true } };

/** Takes the units again, at the hold's prices. The order, or else the hold, gets the payment's reference. */
function retake(
  transaction: Transaction,
  hold: HoldRow,
  ended: HoldEnd,
  { reference, retakeCheck }: CheckedSettlement,
) {
  const { market, at } = transaction;
  const paid = reference === undefined ? hold : { ...hold, reference };
  const requested = hold.lines.map(({ id, quantity }) => ({ item: { kind: "id", id } as const, quantity }));
  const selected =
    retakeCheck?.(market, takenLines(market, requested)) ??
    selectLines(market, "buy", { ...hold, lines: requested });
  // The new position and tick keep the hold in memory, like one that has just ended.
  const end = { ...ended, position: market.position, tick: market.ticks };
  if ("reason" in selected) {
    storeEnded(transaction, refundDue, {
      ...paid,
      end,
      marks: { ...hold.marks, refundCause: selected.reason },
    });
    return { reason: "refund-due", cause: selected.reason } as const;
  }
  const lines = selected.map((line, i) => ({ ...line, priceMinor: hold.lines[i]?.priceMinor ?? 0 }));
  for (const line of lines) tradeLine(transaction, line, "free", "customers");
  countLines(transaction, lines, hold.customer, 1, market.position);
  const placed = addOrder(transaction, "buy", paid, lines, hold.totalMinor);
  storeEnded(transaction, holdRetaken, {
    ...settled(hold, reference),
    end: { ...end, how: "confirmed", at, order: placed.order.number },
  });
  return placed;
}

const settle = command({
  kind: "settle-hold",
  code: 120,
  since: salesSince,
  from: "client",
  body: settlementBody,
  loads: ({ recorded }) => (recorded === 0 ? {} : { journal: [recorded] }),
  affects(request, writeSet) {
    affectsHeld(request, writeSet);
    const hold = indexOf(writeSet.market, holdsTable).find(request.hold);
    // It takes what its items use by now.
    for (const { id } of hold?.lines ?? []) writeSet.addItem({ kind: "id", id });
    if (request.recorded !== 0) writeSet.all = true;
    writeSet.forecast.orders++;
  },
  work: 2 * unknownLinesWork,
  workIn: heldWork,
  replies: [
    placedReply,
    reply({
      kind: "ordered-before",
      code: 120,
      fields: { number: varint<OrderNumber>() },
      remembered: "reply",
      describe: ({ number }) => `confirmed before, as order ${number}`,
    }),
  ],
  refusals: [
    inactiveRefusals[0],
    holdChanged,
    refusal("refund-due", 120, { cause: text("a reason") }, ({ cause }) => cause),
    transient(refusal("hold-unloaded", 121, {})),
  ],
  changes: [holdEnded, holdRetaken, refundDue, orderPlaced],
  decide(transaction, request) {
    const { market } = transaction;
    const found = indexOf(market, holdsTable).find(request.hold) ?? recordedHold(transaction, request);
    if (found === undefined) return { reason: "hold-not-found" } as const;
    if ("reason" in found) return found;
    const changed = versionRefusal(found, request);
    if (changed !== undefined) return changed;
    const { reference } = request;
    if (found.end === undefined && found.expires > market.ticks)
      return orderHeld(transaction, settled(found, reference), reference);
    const hold = found.end === undefined ? expireHold(transaction, found) : found;
    const end = hold.end as HoldEnd;
    if (end.order !== undefined) return { kind: "ordered-before", number: end.order } as const;
    if (hold.marks?.refundCause !== undefined)
      return { reason: "refund-due", cause: hold.marks.refundCause } as const;
    if (market.ticks - end.tick > retakeTicks) return { reason: "hold-not-found" } as const;
    return retake(transaction, hold, end, request);
  },
  describe: ({ hold }) => `confirm or retake ${describeHold(hold)}`,
});

export const payments = {
  name: "payments",
  tables: [],
  commands: [settle, keepRefund],
  queries: [],
  rewind: { final: [finalRefund] },
} as const satisfies Feature;
