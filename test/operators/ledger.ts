/**
 * Records what has happened in the real world: seats were sold, parcels were shipped, and money was refunded. The
 * ledger audits a market only by testing whether it would do any of these again. It shares no code with Bazaar's own
 * startup check against the archive.
 */
import { idempotencyKeyId, named, order } from "../../src/app/fixture.test-support.ts";
import type { Command } from "../../src/app/schema.ts";
import { type BoxOffice, seatPriceMinor } from "./box-office.ts";

const holdLimits = { ticks: 600, ticksMax: 600, unitsMax: 1 };
const partialRefundMinor = 400;

export const orderActions = ["shipped", "refunded", "cancelled", "returned"] as const;
export type Action = "sold" | (typeof orderActions)[number];

export interface RealWorldEvent {
  readonly action: Action;
  readonly seat: string;
  readonly atMs: number;
}

export interface Audit {
  /** The real-world events that the market has no record of. */
  readonly lacking: ReadonlySet<RealWorldEvent>;
  /** The real-world events that the market would carry out again. */
  readonly repeatable: ReadonlySet<RealWorldEvent>;
}

let nextKeyNumber = 0;

function buildActionCommand(
  action: Action,
  seat: string,
  number?: number,
  refundMinor = partialRefundMinor,
): Command {
  const id = idempotencyKeyId(nextKeyNumber++);
  const fields = {
    sold: { ...order(id, "buy", named(seat, 1)), reference: seat },
    shipped: { kind: "fulfill", order: number },
    refunded: { kind: "refund", order: number, refundMinor },
    cancelled: { kind: "cancel", order: number },
    returned: { kind: "return-units", order: number, lines: [{ line: 0, quantity: 1 }], restock: false },
  }[action];
  return { id, ...fields } as Command;
}

const holdFieldsForSeat = (seat: string) => ({
  id: idempotencyKeyId(nextKeyNumber++),
  hold: [Number(seat.split(" ")[1]), 1, 1, 1] as const,
});
const buildReleaseCommand = (seat: string) =>
  ({ kind: "release-hold", ...holdFieldsForSeat(seat) }) as Command;

/**
 * Builds a command that a market accepts only if it has forgotten the event and would repeat it. For a refund, the
 * command asks for one cent more than is left.
 */
function buildRepeatCommand({ action, seat }: RealWorldEvent, number: number | undefined): Command {
  // If the market lacks the order, selling the seat again would also ship it again.
  if (number === undefined) return buildActionCommand("sold", seat);
  if (action === "sold" || action === "shipped") return buildActionCommand(action, seat, number);
  return buildActionCommand(
    "refunded",
    seat,
    number,
    action === "refunded" ? seatPriceMinor - partialRefundMinor + 1 : 1,
  );
}

export class Ledger {
  readonly events: RealWorldEvent[] = [];

  #hasEvent(seat: string, ...actions: Action[]): boolean {
    return this.events.some((fact) => fact.seat === seat && actions.includes(fact.action));
  }

  /**
   * Sells a seat that no copy of the market has sold yet. If the seat is held, the hold is either confirmed, or
   * released and the seat sold to another buyer. With `holdsNext`, the same log entry also holds the next seat, so a
   * market that lacks this hold also lacks a sale.
   */
  async sell(office: BoxOffice, holdsNext = false): Promise<void> {
    const count = this.events.filter(({ action }) => action === "sold").length;
    const [seat, next] = [`seat ${count}`, `seat ${count + 1}`];
    const hold = {
      kind: "hold",
      ...holdFieldsForSeat(next),
      ...holdLimits,
      shape: "single",
      lines: [named(next, 1)],
    } as Command;
    const confirm = { kind: "confirm-hold", ...holdFieldsForSeat(seat), reference: seat } as Command;
    const confirms = count % 2 === 0 && (await office.wouldAccept(confirm));
    const purchase = confirms ? [confirm] : [buildReleaseCommand(seat), buildActionCommand("sold", seat)];
    const item = { kind: "name", name: seat };
    const edit = {
      kind: "edit-item",
      id: idempotencyKeyId(nextKeyNumber++),
      item,
      terms: { requiresShipping: true },
    } as Command;
    if (await office.commit(edit, ...(holdsNext ? [hold] : []), ...purchase))
      this.events.push({ action: "sold", seat, atMs: Date.now() });
  }

  /** Ships, refunds, cancels or returns the oldest order to which no copy of the market has done that yet. */
  async changeOldestOrder(office: BoxOffice, action: Action): Promise<void> {
    // Do not cancel or return an order if this market has forgotten one of its events, because later audits could then
    // no longer detect that.
    const lacking =
      action === "cancelled" || action === "returned" ? [...(await this.audit(office)).lacking] : [];
    for (const [seat, number] of await office.orderNumbersBySeat()) {
      if (this.#hasEvent(seat, action, "cancelled", "returned") || lacking.some((fact) => fact.seat === seat))
        continue;
      if (action === "cancelled" && this.#hasEvent(seat, "shipped")) continue;
      if (await office.commit(buildActionCommand(action, seat, number)))
        this.events.push({ action, seat, atMs: Date.now() });
      return;
    }
  }

  /** Ships the order of the most recently sold seat. */
  async shipNewest(office: BoxOffice): Promise<void> {
    const [seat = "", number] = [...(await office.orderNumbersBySeat())].at(-1) ?? [];
    if (await office.commit(buildActionCommand("shipped", seat, number)))
      this.events.push({ action: "shipped", seat, atMs: Date.now() });
  }

  async audit(office: BoxOffice): Promise<Audit> {
    const orders = await office.orderNumbersBySeat();
    const [lacking, repeatable] = [new Set<RealWorldEvent>(), new Set<RealWorldEvent>()];
    for (const fact of this.events) {
      const { action, seat } = fact;
      const number = orders.get(seat);
      const isWrong =
        action === "sold" ? !this.#hasEvent(seat, "cancelled") : action === "shipped" || number !== undefined;
      // A hold only delays selling the seat twice, so it does not count as protection.
      if (isWrong && (await office.wouldAccept(buildReleaseCommand(seat), buildRepeatCommand(fact, number))))
        repeatable.add(fact);
      if (number === undefined || repeatable.has(fact)) lacking.add(fact);
    }
    return { lacking, repeatable };
  }
}
