/**
 * Checks that no buyer exceeded the limits on held units and holding time. The check reads one replica's journal,
 * because only the journal records the market's ticks (its clock). It computes holding times from the holds themselves,
 * and ignores the market's own counters.
 */
import type { HoldRow } from "../../../src/features/holds/tables.ts";
import type { ReplicaRows } from "../../sim/market/replica-rows.ts";

/** The limits for buyers. A value of 0 means no limit. */
interface BuyerLimits {
  readonly unitsPerBuyer: number;
  readonly secondsPerItem: number;
}

const noLimits: BuyerLimits = { unitsPerBuyer: 0, secondsPerItem: 0 };

/** A period during which the market's access settings did not change. */
interface AccessPeriod {
  readonly limits: BuyerLimits;
  /**
   * The holds that buyers made while these access settings applied, keyed by position. Each hold is in the state that
   * it had when the settings changed.
   */
  readonly holds: Map<number, HoldRow>;
}

/** Describes a violation of the buyers' limits, or returns `undefined` if there is none. */
export function findBuyerLimitViolation({ journal }: Pick<ReplicaRows, "journal">): string | undefined {
  const active = new Map<number, HoldRow>();
  let period: AccessPeriod = { limits: noLimits, holds: new Map() };
  const periods = [period];
  for (const { entries } of journal) {
    const isByBuyer = entries.some((entry) => entry.kind === "acted" && entry.isBuyer);
    for (const entry of entries) {
      if (entry.kind === "access-changed") {
        period = { limits: entry.access.kind === "open" ? noLimits : entry.access, holds: new Map() };
        periods.push(period);
      }
      if (!("hold" in entry)) continue;
      const { hold } = entry;
      if (hold.end === undefined) active.set(hold.position, hold);
      else active.delete(hold.position);
      const isNew = isByBuyer && entry.kind === "hold-made";
      if (isNew || period.holds.has(hold.position)) period.holds.set(hold.position, hold);
      const problem = isNew ? findUnitLimitViolation(hold, [...active.values()], period.limits) : undefined;
      if (problem !== undefined) return problem;
    }
  }
  return periods.map(findTimeLimitViolation).find(Boolean);
}

function findUnitLimitViolation(
  made: HoldRow,
  holds: readonly HoldRow[],
  { unitsPerBuyer }: BuyerLimits,
): string | undefined {
  const units = holds
    .filter(({ customer, expires }) => customer === made.customer && expires > made.tick)
    .flatMap(({ lines }) => lines)
    .reduce((sum, { quantity }) => sum + quantity, 0);
  if (unitsPerBuyer === 0 || units <= unitsPerBuyer) return undefined;
  return `a buyer holds too many units: ${made.customer} has ${units} of ${unitsPerBuyer} at position ${made.position}`;
}

function findTimeLimitViolation({ holds, limits: { secondsPerItem } }: AccessPeriod): string | undefined {
  if (secondsPerItem === 0) return undefined;
  const heldTicks = new Map<string, Set<number>>();
  for (const { customer, lines, tick, expires, end } of holds.values()) {
    const last = Math.min(expires - 1, end?.tick ?? expires);
    for (const { name } of lines) {
      const what = `${customer} has ${name}`;
      const ticks = heldTicks.get(what) ?? new Set();
      for (let at: number = tick; at <= last; at++) ticks.add(at);
      heldTicks.set(what, ticks);
    }
  }
  for (const [what, ticks] of heldTicks) {
    let counted: number[] = [];
    for (const tick of [...ticks].sort((a, b) => a - b)) {
      const idleTicks = tick - (counted.at(-1) ?? tick) - 1;
      counted = idleTicks >= secondsPerItem ? [tick] : [...counted, tick];
      // A hold begins in the middle of a one-second tick, so a hold of n seconds may touch n + 1 ticks.
      if (counted.length > secondsPerItem + 1)
        return `a buyer keeps an item for more than ${secondsPerItem} seconds: ${what} in the ticks ${counted.join(", ")}`;
    }
  }
  return undefined;
}
