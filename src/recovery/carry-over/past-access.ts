/**
 * Keeps a restore from carrying over an erasure that access control refused. The log has such commands too, without
 * their outcome. The feed has every change of keys and access, so the decision can be made again without a replay.
 */
import { schema } from "../../app/schema.ts";
import { position } from "../../lib/units.ts";
import type { AnyChange } from "../../market/changes/change.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { Market } from "../../market/state/market.ts";
import { readChangesAfter } from "../../storage/archive/reading/newest-state.ts";
import type { ReplayedMarket } from "../../storage/archive/reading/replay.ts";

/**
 * Returns a function that tells whether the command at a position between `moment` and `newest` was admitted. Call it
 * with ascending positions, because it reads the feed only once.
 */
export function createAdmissionCheck(
  moment: Market,
  newest: ReplayedMarket,
): (command: AnyCommand, at: number) => Promise<boolean> {
  const { gate } = schema;
  const later: AnyChange[] = [];
  let readThrough = moment.position;
  return async (command, at) => {
    if (gate === undefined) return true;
    const before = { store: newest.store, market: { position: position(at - 1) } };
    for await (const { changes } of readChangesAfter(before, readThrough))
      later.push(...changes.filter(({ kind }) => gate.changes.some(({ name }) => name === kind)));
    readThrough = before.market.position;
    return gate.admits(moment, command, later);
  };
}
