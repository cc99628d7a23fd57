/**
 * Keeps a restore from carrying over an erasure that access control refused. The log has refused commands too, without
 * their outcome. The feed has every change of keys and access, so access control (`schema.gate`) can decide again
 * without a replay.
 */
import { schema } from "../../app/schema.ts";
import { position } from "../../lib/units.ts";
import type { AnyChange } from "../../market/changes/change.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { Market } from "../../market/state/market.ts";
import { readChangesAfter } from "../../storage/archive/reading/newest-state.ts";
import type { ReplayedMarket } from "../../storage/archive/reading/replay.ts";

/**
 * Returns a function that tells whether the command at a position between `moment` and `end` was admitted. Call it
 * with ascending positions, because it reads the feed only once.
 */
export function createAdmissionCheck(
  moment: Market,
  end: ReplayedMarket,
): (command: AnyCommand, commandPosition: number) => Promise<boolean> {
  const { gate } = schema;
  const accessChanges: AnyChange[] = [];
  let readThrough = moment.position;
  return async (command, commandPosition) => {
    if (gate === undefined) return true;
    const beforeCommand = { store: end.store, market: { position: position(commandPosition - 1) } };
    for await (const { changes } of readChangesAfter(beforeCommand, readThrough))
      accessChanges.push(...changes.filter(({ kind }) => gate.changes.some(({ name }) => name === kind)));
    readThrough = beforeCommand.market.position;
    return gate.admits(moment, command, accessChanges);
  };
}
