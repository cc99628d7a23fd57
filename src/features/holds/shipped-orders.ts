/**
 * A restore from backup can drop an order that was already shipped or refunded. If a client then repeated the order's
 * request, the shop would ship or refund twice, or ship for a refunded payment. So the restore makes the market refuse
 * that request, which it recognises by its hold or its idempotency key. The stored names say "shipped" for both cases.
 */
import { type CodecValue, record, type ValueOf, varint } from "../../lib/codec.ts";
import { formatHash } from "../../lib/hash128.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { affectsNoItems, command, loadsNothing } from "../../market/core/command.ts";
import { type Market, tableIndexOf } from "../../market/state/market.ts";
import { putRow } from "../../market/state/transaction.ts";
import { type TableIndex, table } from "../../market/tables/table.ts";
import { commandPosition, hash } from "../../market/values/field-codecs.ts";
import { singleItemWork } from "../../market/values/work.ts";
import { correctionsSince } from "../../market/versions.ts";
import { shippedBeforeRestore } from "../orders/replies.ts";
import type { Confirmation } from "./confirmation.ts";
import { hasFinalOutcome, paymentRefusalCause } from "./payment-outcomes.ts";
import { describeHold } from "./replies.ts";
import type { HoldRow } from "./tables.ts";

const droppedOrderNumber = varint<OrderNumber>();
const shippedHold = record("a shipped hold", {
  position: commandPosition,
  hold: hash,
  number: droppedOrderNumber,
});
type ShippedHold = CodecValue<typeof shippedHold>;

class ShippedHoldIndex implements TableIndex<ShippedHold> {
  /** The numbers of the dropped orders, keyed by their holds' formatted ids. */
  readonly orders = new Map<string, OrderNumber>();

  constructor(rows: readonly ShippedHold[]) {
    for (const row of rows) this.replace(undefined, row);
  }

  replace(before: ShippedHold | undefined, after: ShippedHold | undefined): void {
    if (before !== undefined) this.orders.delete(formatHash(before.hold));
    if (after !== undefined) this.orders.set(formatHash(after.hold), after.number);
  }
}

/**
 * Lists the holds whose orders were shipped and then lost in a restore from backup. Only a restore adds rows, at most
 * one per lost order. Rows are never deleted, because a payment callback for the hold may arrive at any time.
 */
export const shippedHoldsTable = table({
  name: "shipped_holds",
  since: correctionsSince,
  code: 162,
  row: shippedHold,
  key: ["position"],
  index: (rows) => new ShippedHoldIndex(rows),
});

/**
 * Returns a refusal to confirm or pay for a hold whose order was shipped and then dropped by a restore. `known` is the
 * hold, if the market still has it. If that hold already stores an outcome for this payment, the stored outcome applies
 * instead.
 */
export function checkShippedBeforeRestore(
  market: Market,
  { hold, reference }: Confirmation,
  known: HoldRow | undefined,
): ValueOf<typeof shippedBeforeRestore> | undefined {
  const { orders } = tableIndexOf(market, shippedHoldsTable);
  const order = orders.size === 0 ? undefined : orders.get(formatHash(hold));
  if (order === undefined || hasFinalOutcome(known)) return undefined;
  if (known !== undefined && paymentRefusalCause(known, reference) !== undefined) return undefined;
  return { reason: "shipped-before-restore", order };
}

const commandDefaults = {
  since: correctionsSince,
  loads: loadsNothing,
  affects: affectsNoItems,
  work: singleItemWork,
  replies: [],
  changes: [],
} as const;

/**
 * Records that a restore dropped this hold's order after it had been shipped. In the restored market, the hold may be
 * active, ended, evicted from memory, or not yet created.
 */
export const recordShippedHold = command({
  ...commandDefaults,
  kind: "keep-shipped-hold",
  code: 162,
  from: "leader",
  body: { hold: hash, number: droppedOrderNumber },
  refusals: [],
  decide(transaction, { hold, number }) {
    const { market } = transaction;
    if (!tableIndexOf(market, shippedHoldsTable).orders.has(formatHash(hold)))
      putRow(transaction, shippedHoldsTable, { position: market.position, hold, number });
  },
  describe: ({ hold, number }) => `keep that ${describeHold(hold)} was shipped as order ${number}`,
});

/**
 * A command that is always refused with `shipped-before-restore`. A restore submits it with the idempotency key of each
 * shipped order that it drops. The refusal is stored under that key, so a client that retries the order gets the
 * refusal, and no second order.
 */
export const recordShippedIdempotencyKey = command({
  ...commandDefaults,
  kind: "keep-shipped-key",
  code: 163,
  from: "client",
  body: { number: droppedOrderNumber },
  refusals: [shippedBeforeRestore],
  decide: (_, { number }) => ({ reason: "shipped-before-restore", order: number }),
  describe: ({ number }) => `keep that this request was shipped as order ${number}`,
});
