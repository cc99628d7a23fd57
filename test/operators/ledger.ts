/**
 * Records what has happened in the real world: seats were sold, parcels were shipped, and money was refunded. The
 * ledger audits a market only by testing whether it would do any of these again. It shares no code with Bazaar's own
 * startup check against the archive.
 */
import { named, order, underKey } from "../../src/app/fixture.test-support.ts";
import type { Command } from "../../src/app/schema.ts";
import { type BoxOffice, priceMinor } from "./box-office.ts";

const holdLimits = { ticks: 600, ticksMax: 600, unitsMax: 1 };
const partMinor = 400;

export const orderActions = ["shipped", "refunded", "cancelled", "returned"] as const;
export type Action = "sold" | (typeof orderActions)[number];

export interface Fact {
  readonly action: Action;
  readonly seat: string;
  readonly atMs: number;
}

export interface Audit {
  /** The real-world events that the market has no record of. */
  readonly lacking: ReadonlySet<Fact>;
  /** The real-world events that the market would carry out again. */
  readonly repeatable: ReadonlySet<Fact>;
}

let keys = 0;

function commandOf(action: Action, seat: string, number?: number, refundMinor = partMinor): Command {
  const id = underKey(keys++);
  const fields = {
    sold: { ...order(id, "buy", named(seat, 1)), reference: seat },
    shipped: { kind: "fulfill", order: number },
    refunded: { kind: "refund", order: number, refundMinor },
    cancelled: { kind: "cancel", order: number },
    returned: { kind: "return-units", order: number, lines: [{ line: 0, quantity: 1 }], restock: false },
  }[action];
  return { id, ...fields } as Command;
}

const holdOf = (seat: string) => ({
  id: underKey(keys++),
  hold: [Number(seat.split(" ")[1]), 1, 1, 1] as const,
});
const releaseOf = (seat: string) => ({ kind: "release-hold", ...holdOf(seat) }) as Command;

/**
 * Builds a command that a market accepts only if it has forgotten the event and would repeat it. For a refund, the
 * command asks for one cent more than is left.
 */
function repetitionOf({ action, seat }: Fact, number: number | undefined): Command {
  // If the market lacks the order, selling the seat again would also ship it again.
  if (number === undefined) return commandOf("sold", seat);
  if (action === "sold" || action === "shipped") return commandOf(action, seat, number);
  return commandOf("refunded", seat, number, action === "refunded" ? priceMinor - partMinor + 1 : 1);
}

export class Ledger {
  readonly facts: Fact[] = [];

  #has(seat: string, ...actions: Action[]): boolean {
    return this.facts.some((fact) => fact.seat === seat && actions.includes(fact.action));
  }

  /**
   * Sells a seat that no copy of the market has sold yet. If the seat is held, the hold is either confirmed, or
   * released and the seat sold to another buyer. With `holdsNext`, the same log entry also holds the next seat, so a
   * market that lacks this hold also lacks a sale.
   */
  async sell(office: BoxOffice, holdsNext = false): Promise<void> {
    const count = this.facts.filter(({ action }) => action === "sold").length;
    const [seat, next] = [`seat ${count}`, `seat ${count + 1}`];
    const hold = {
      kind: "hold",
      ...holdOf(next),
      ...holdLimits,
      shape: "single",
      lines: [named(next, 1)],
    } as Command;
    const confirm = { kind: "confirm-hold", ...holdOf(seat), reference: seat } as Command;
    const confirms = count % 2 === 0 && (await office.wouldAccept(confirm));
    const purchase = confirms ? [confirm] : [releaseOf(seat), commandOf("sold", seat)];
    const item = { kind: "name", name: seat };
    const edit = {
      kind: "edit-item",
      id: underKey(keys++),
      item,
      terms: { requiresShipping: true },
    } as Command;
    if (await office.commit(edit, ...(holdsNext ? [hold] : []), ...purchase))
      this.facts.push({ action: "sold", seat, atMs: Date.now() });
  }

  /** Ships, refunds, cancels or returns the oldest order to which no copy of the market has done that yet. */
  async change(office: BoxOffice, action: Action): Promise<void> {
    // Do not cancel or return an order if this market has forgotten one of its events, because later audits could then
    // no longer detect that.
    const lacking =
      action === "cancelled" || action === "returned" ? [...(await this.audit(office)).lacking] : [];
    for (const [seat, number] of await office.orders()) {
      if (this.#has(seat, action, "cancelled", "returned") || lacking.some((fact) => fact.seat === seat))
        continue;
      if (action === "cancelled" && this.#has(seat, "shipped")) continue;
      if (await office.commit(commandOf(action, seat, number)))
        this.facts.push({ action, seat, atMs: Date.now() });
      return;
    }
  }

  /** Ships the order of the most recently sold seat. */
  async shipNewest(office: BoxOffice): Promise<void> {
    const [seat = "", number] = [...(await office.orders())].at(-1) ?? [];
    if (await office.commit(commandOf("shipped", seat, number)))
      this.facts.push({ action: "shipped", seat, atMs: Date.now() });
  }

  async audit(office: BoxOffice): Promise<Audit> {
    const orders = await office.orders();
    const [lacking, repeatable] = [new Set<Fact>(), new Set<Fact>()];
    for (const fact of this.facts) {
      const { action, seat } = fact;
      const number = orders.get(seat);
      const isWrong =
        action === "sold" ? !this.#has(seat, "cancelled") : action === "shipped" || number !== undefined;
      // A hold only delays selling the seat twice, so it does not count as protection.
      if (isWrong && (await office.wouldAccept(releaseOf(seat), repetitionOf(fact, number))))
        repeatable.add(fact);
      if (number === undefined || repeatable.has(fact)) lacking.add(fact);
    }
    return { lacking, repeatable };
  }
}
