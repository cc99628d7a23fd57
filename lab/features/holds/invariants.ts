/**
 * Invariants of holds, checked against the stored rows of one replica. The checks only read the rows, and call none of
 * the market's business logic.
 */

import { isDeepStrictEqual } from "node:util";
import type { JournalChange } from "../../../src/app/schema.ts";
import { holdFromJournalChange } from "../../../src/features/holds/replies.ts";
import { type HoldRow, holdsTable } from "../../../src/features/holds/tables.ts";
import { itemsTable, type OrderRow } from "../../../src/market/tables/rows.ts";
import type { ReplicaRows } from "../../sim/market/replica-rows.ts";
import { countersByLocation, StockTally, stockTakenByLine } from "../../sim/market/stock-rows.ts";

/**
 * Checks that held units match the active holds for each item and location, and that no hold outlives its expiry.
 * Returns the problem, if any.
 */
export function findHeldUnitsViolation(rows: ReplicaRows): string | undefined {
  const { counters } = rows;
  const held = new StockTally();
  for (const { position, expires, end, lines } of rows.of(holdsTable)) {
    if (end !== undefined) continue;
    if (expires <= (counters?.ticks ?? 0))
      return `the hold of position ${position} was to expire at tick ${expires}, and still has its units at ${counters?.ticks}`;
    held.add(lines.flatMap((line) => stockTakenByLine(line)));
  }
  for (const { id, location, name, held: told } of [...rows.of(itemsTable)].flatMap(countersByLocation)) {
    const units = held.unitsAt(id, location);
    if (told !== units) return `${name} has ${told} held units, and its active holds have ${units}`;
  }
  return undefined;
}

/** Checks that the journal has each change once, and explains the current state of each hold. Returns the problem, if any. */
export function findHoldJournalViolation(rows: ReplicaRows): string | undefined {
  const { orders, journal } = rows;
  const holds = new Map(Array.from(rows.of(holdsTable), (hold) => [hold.position, hold]));
  const changes = journal.flatMap(({ entries }) => entries.filter((entry) => "hold" in entry));
  const histories = Map.groupBy(changes, ({ hold }) => hold.position);
  for (const { position } of holds.values())
    if (!histories.has(position)) return `the journal lacks the hold of position ${position}`;
  const confirmed = new Set<number>();
  for (const [position, history] of histories) {
    const problem = findHoldLifecycleViolation(history, orders, confirmed);
    if (problem !== undefined) return `the hold of position ${position} ${problem}`;
    const now = holds.get(position);
    const last = history.map(holdFromJournalChange).at(-1);
    if (now !== undefined && !isDeepStrictEqual(journaledFields(now), last && journaledFields(last)))
      return `the hold of position ${position} is ${JSON.stringify(now)}, not as the journal says: ${JSON.stringify(history.at(-1))}`;
  }
  return undefined;
}

/**
 * Returns the hold's fields that must match its last entry in the journal. For an active hold, `marks.sales` is left
 * out, because it is set after that entry is recorded. That is harmless: only late payments need the field, after the
 * hold has ended, and the entry for the hold's end includes it.
 */
function journaledFields(hold: HoldRow): object {
  return hold.end === undefined ? { ...hold, marks: { ...hold.marks, sales: undefined } } : hold;
}

function findHoldLifecycleViolation(
  history: readonly Extract<JournalChange, { hold: HoldRow }>[],
  orders: readonly OrderRow[],
  confirmed: Set<number>,
): string | undefined {
  const kinds = history
    .map(({ kind }) => (kind === "hold-offered" ? "hold-made" : kind))
    .filter((kind) => kind !== "payment-refused" && kind !== "payment-doubted");
  if (kinds.indexOf("hold-made") !== 0 || kinds.lastIndexOf("hold-made") !== 0) return "was not made once";
  const end = kinds.indexOf("hold-ended");
  const isPaidLate = kinds.at(-1) === "hold-retaken" || kinds.at(-1) === "refund-due";
  if (end >= 0 && end !== kinds.length - (isPaidLate ? 2 : 1)) return "changed after its end";
  const hold = history.at(-1)?.hold;
  const doubts = history.filter(({ kind }) => kind === "payment-doubted").length;
  if (doubts !== new Set(hold?.marks?.doubted).size) return "does not have each payment in doubt once";
  if (hold?.end?.how !== "confirmed") return undefined;
  const order = orders[hold.end.order ?? -1];
  if (order === undefined || confirmed.has(order.number)) return "became no order of its own";
  confirmed.add(order.number);
  const withoutSkus = order.lines.map(({ sku: _, ...line }) => ({
    ...line,
    ...(line.uses && { uses: line.uses.map(({ sku: __, ...use }) => use) }),
  }));
  return isDeepStrictEqual(withoutSkus, hold.lines) ? undefined : "became another order";
}
