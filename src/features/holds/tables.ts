/**
 * The market's holds. An active hold reserves units. Ended holds are kept for a while, so that a late request can be
 * told how its hold ended.
 */

import { assert } from "../../lib/assert.ts";
import type { CodecValue } from "../../lib/codec.ts";
import { checked, choice, constant, flag, list, optional, record, varint } from "../../lib/codec.ts";
import { equalHash, formatHash, type Hash128 } from "../../lib/hash128.ts";
import type { ItemId, OrderNumber, Position, Ticks } from "../../lib/units.ts";
import { linePartsOf, orderLines } from "../../market/tables/order-line.ts";
import { PackedRows } from "../../market/tables/packed-rows.ts";
import { type RowStorage, table } from "../../market/tables/table.ts";
import { isSameCustomer } from "../../market/values/customer-key.ts";
import { commandPosition, hash, orderFields, text } from "../../market/values/field-codecs.ts";
import { type Metadata, metadata, metadataBytes } from "../../market/values/metadata.ts";
import { journalSince } from "../../market/versions.ts";
import { sourcing } from "../orders/order-request.ts";

const holdEnd = checked(
  record("the end of a hold", {
    how: choice(["confirmed", "released", "expired"]),
    position: varint<Position>(),
    at: varint(),
    tick: varint<Ticks>(),
    /** The order that a confirmed hold became. */
    order: optional(1, varint<OrderNumber>()),
  }),
  ({ how, order }) =>
    (how === "confirmed") === (order !== undefined)
      ? undefined
      : "a hold must have an order if and only if it was confirmed",
);
export type HoldEnd = CodecValue<typeof holdEnd>;

/**
 * A payment that the market refused, and that the shop must refund. `payment` is a hash of the payment's reference
 * (`paymentDigest`). `cause` is `hold-changed`, `paid-twice`, or the hold's `refundCause`.
 */
export const refusedPayment = record("a refused payment", { payment: varint(), cause: text("a reason") });
export type RefusedPayment = CodecValue<typeof refusedPayment>;

export const holdRow = record("a hold", {
  shape: orderFields.shape,
  /** Identifies the hold to clients. Random, so that nobody can guess it. */
  hold: hash,
  /** The position, the time and the tick of the command that created the hold. */
  position: commandPosition,
  at: varint(),
  tick: varint<Ticks>(),
  /** From this tick on, the hold can no longer be confirmed. */
  expires: varint<Ticks>(),
  totalMinor: varint(),
  lines: orderLines,
  reference: orderFields.reference,
  customer: orderFields.customer,
  /** How and when the hold ended. An active hold lacks this field. */
  end: optional(1, holdEnd),
  /** When the hold was last extended. */
  extended: optional(32, record("an extension", { at: varint(), tick: varint<Ticks>() })),
  /** The locations that may supply the extra units if the hold is enlarged. */
  sourcing: optional(16, sourcing),
  /** The last change of the hold's lines. */
  revision: optional(64, record("a revision", { version: varint(), position: commandPosition })),
  marks: optional(
    128,
    record("a hold's marks", {
      /**
       * Set if this hold is an offer to a customer on a waiting list. The hold's `position` is then that of the
       * waiting-list entry.
       */
      isOffer: optional(1, constant(true)),
      /**
       * Set if a payment arrived after the hold had ended, and must be refunded. It says why the hold's units could not
       * be sold any more.
       */
      refundCause: optional(2, text("a reason")),
      /**
       * Set if a payment confirmed the hold (the command `settle-hold`). The order's `reference` is then that payment's
       * id.
       */
      isSettled: optional(4, constant(true)),
      /**
       * Identifies the payment that led to the hold's order, or to its `refundCause`. It is a hash of the payment's
       * reference (`paymentDigest`).
       */
      payment: optional(16, varint()),
      /** The hold's other payments, which must be refunded, oldest first. */
      refused: optional(32, list(refusedPayment, 1)),
      metadata: optional(64, metadata),
      /**
       * From this tick on, a late payment can no longer buy the hold's units. If absent, the deadline is computed from
       * the tick at which the hold ended.
       */
      retakeBefore: optional(512, varint()),
      /** The ids of the sales whose waiting rooms admitted the buyer for this hold. */
      sales: optional(2048, list(commandPosition, 1)),
      /** Set if a buyer chose the hold's `reference`, which therefore names no payment. */
      hasBuyersReference: optional(4096, constant(true)),
      /** Set if the hold had a customer, and ended without an order. If it has none now, the customer was erased. */
      hadCustomer: optional(8192, constant(true)),
      /** The digests of the payments that the feed has reported as in doubt (other-payments.ts). */
      doubted: optional(16384, list(varint(), 1)),
      /**
       * For a hold that is an offer to a waiting customer: the original waiting-list entry. It is put back on the list
       * if the shop withdraws the offer.
       */
      entry: optional(
        8,
        record("an offer's entry", {
          rank: commandPosition,
          at: varint(),
          item: varint<ItemId>(),
          quantity: varint(),
          ticks: varint(),
          isBuyer: flag(1),
        }),
      ),
    }),
  ),
});
export type HoldRow = CodecValue<typeof holdRow>;

export function withMetadata({ marks: before, ...hold }: HoldRow, pairs: Metadata | undefined): HoldRow {
  const { metadata: _, ...others } = before ?? {};
  const marks = { ...others, ...(pairs && { metadata: pairs }) };
  return Object.keys(marks).length === 0 ? hold : { ...hold, marks };
}

/** A hold's version increases with each change of its lines. */
export const holdVersion = ({ revision }: HoldRow): number => revision?.version ?? 1;

/**
 * Returns the position at which a hold's units were last counted towards its customer's purchase limits: the hold's
 * last edit, or else its creation.
 */
export const limitsCountedAt = ({ revision, position }: HoldRow): Position => revision?.position ?? position;

/**
 * Estimates how much memory a hold takes, measured in lines. It counts one line:
 * - for each item and location from which the hold takes units;
 * - for every ten locations that it may take units from;
 * - for every 512 bytes of metadata.
 */
export function holdSizeInLines({
  lines,
  sourcing: chosen,
  marks,
}: Pick<HoldRow, "lines" | "sourcing" | "marks">): number {
  const stocked = linePartsOf(lines).reduce((count, { isUnstocked }) => (isUnstocked ? count : count + 1), 0);
  return (
    stocked + Math.floor((chosen?.from?.length ?? 0) / 10) + Math.floor(metadataBytes(marks?.metadata) / 512)
  );
}

function changeGroup(groups: Map<number, Set<HoldRow>>, key: number, hold: HoldRow, sign: 1 | -1): void {
  const group = groups.get(key) ?? new Set();
  if (sign > 0) groups.set(key, group.add(hold));
  else if (group.delete(hold) && group.size === 0) groups.delete(key);
}

/** In `active` and `ended`, `lines` is the sum of `holdSizeInLines`. Lines take most of a hold's memory. */
class HoldStorage implements RowStorage<HoldRow> {
  /** The active holds, oldest first. */
  readonly active = { byPosition: new Map<number, HoldRow>(), lines: 0 };
  /** The ended holds, in the order in which they last ended. */
  readonly ended = { rows: new PackedRows(holdRow, ({ hold }) => hold[0]), lines: 0 };
  /** For each item, the units that are held by active waiting-list offers. */
  readonly offeredUnits = new Map<ItemId, number>();
  /** The keys of these maps are 32-bit hashes, because V8 interns a string at each look-up. */
  readonly #activeByCustomer = new Map<number, Set<HoldRow>>();
  readonly #activeById = new Map<number, Set<HoldRow>>();
  /** The sort key of the hold that was last appended to `ended`. The hold itself may have personal data. */
  readonly #lastEnded = { end: 0, position: 0 };

  get size(): number {
    return this.active.byPosition.size + this.ended.rows.size;
  }

  get(position: number): HoldRow | undefined {
    return this.active.byPosition.get(position) ?? this.ended.rows.get(position);
  }

  values(): HoldRow[] {
    return [...this.active.byPosition.values(), ...this.ended.rows.values()];
  }

  candidatesFor(customer: string): HoldRow[] {
    return [...this.activeHoldsOf(customer), ...this.ended.rows.candidatesFor(customer)];
  }

  find(id: Hash128): HoldRow | undefined {
    return this.findActive(id) ?? this.ended.rows.withId(id[0]).find(({ hold }) => equalHash(hold, id));
  }

  findActive(id: Hash128): HoldRow | undefined {
    for (const row of this.#activeById.get(id[0] | 0) ?? []) if (equalHash(row.hold, id)) return row;
    return undefined;
  }

  /** Returns a customer's active holds, whichever spelling of the name they use. */
  activeHoldsOf(customer: string): readonly HoldRow[] {
    const candidates = this.#activeByCustomer.get(this.ended.rows.hashOfCustomer(customer)) ?? [];
    return [...candidates].filter((hold) => isSameCustomer(hold.customer, customer));
  }

  set(position: number, hold: HoldRow): void {
    const before = this.get(position);
    // A hold keeps its place in the order, unless it ends, or ends anew.
    if (before !== undefined && before.end?.position === hold.end?.position) this.#count(before, -1);
    else {
      if (before !== undefined) this.delete(position);
      if (hold.end !== undefined) this.#assertEndsInOrder(position, hold.end.position);
    }
    this.#count(hold, 1);
    if (hold.end !== undefined) return this.ended.rows.set(position, hold);
    this.active.byPosition.set(position, hold);
  }

  delete(position: number): void {
    const hold = this.get(position);
    if (hold === undefined) return;
    this.#count(hold, -1);
    if (hold.end !== undefined) return this.ended.rows.delete(position);
    this.active.byPosition.delete(position);
  }

  /**
   * A restart stores the ended holds in the table's sort order, and their order decides which are evicted. If a command
   * ended holds in another order, a restarted replica would diverge. A hold that is gone does not count, because such a
   * replica does not know it.
   */
  #assertEndsInOrder(position: number, end: number): void {
    const last = this.#lastEnded;
    const sortsLast = (end - last.end || position - last.position) > 0;
    assert(
      sortsLast || this.ended.rows.get(last.position)?.end?.position !== last.end,
      "a command must end holds at its own position, and in the order of their positions",
    );
    last.end = end;
    last.position = position;
  }

  /** Adds a hold to the sums and the indexes, or takes it out of them. */
  #count(hold: HoldRow, sign: 1 | -1): void {
    (hold.end === undefined ? this.active : this.ended).lines += sign * holdSizeInLines(hold);
    if (hold.end !== undefined) return;
    if (hold.marks?.isOffer)
      for (const { id, quantity } of linePartsOf(hold.lines))
        this.offeredUnits.set(id, (this.offeredUnits.get(id) ?? 0) + sign * quantity);
    changeGroup(this.#activeById, hold.hold[0] | 0, hold, sign);
    if (hold.customer !== undefined)
      changeGroup(this.#activeByCustomer, this.ended.rows.hashOfCustomer(hold.customer), hold, sign);
  }
}

export const holdsTable = table({
  name: "holds",
  since: journalSince,
  code: 5,
  row: holdRow,
  key: ["position"],
  isPersonal: true,
  // Active holds come first, in creation order. Ended holds follow in the order in which they ended, with ties broken
  // by creation order.
  compare: (a, b) => (a.end?.position ?? 0) - (b.end?.position ?? 0) || a.position - b.position,
  storage: () => new HoldStorage(),
  reserves: ({ end, lines }) => (end === undefined ? linePartsOf(lines) : []),
  weight: (hold) => 1 + holdSizeInLines(hold),
  problem(rows, counters) {
    if (
      rows.some(
        ({ position, tick, end }) => (end?.position ?? position) > counters.position || tick > counters.ticks,
      )
    )
      return "a hold is newer than the state";
    return new Set(rows.map(({ hold }) => formatHash(hold))).size < rows.length
      ? "two holds have the same id"
      : undefined;
  },
});

/**
 * One tick that is added to every hold's duration. The tick in which a hold is made has partly passed, so the hold
 * would otherwise end up to a second early.
 */
export const extraTickPerHold = 1;

/** Returns the time until which the hold is guaranteed, in Unix milliseconds. The hold may end up to a second later. */
export function heldUntil(hold: HoldRow): number {
  const { expires } = hold;
  // A tick lasts a second, but ticks can be late or skipped. So count from the latest moment for which the hold has
  // both the tick and the clock time: its last extension, or else its creation.
  const { at, tick } = hold.extended ?? hold;
  return at + 1_000 * (expires - tick - extraTickPerHold);
}
