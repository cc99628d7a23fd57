/** Applies commands to a restored market before its first start, with the restore as their actor. */

import { type Command, requiredRules } from "../../app/schema.ts";
import { holdsTable } from "../../features/holds/tables.ts";
import { assert } from "../../lib/assert.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import { tableIndexOf } from "../../market/state/market.ts";
import { accessSince, correctionsSince, recordedFactsSince } from "../../market/versions.ts";
import { restoreActor } from "../../storage/archive/reading/irreversible.ts";
import { appendEntry, type ReplayedMarket } from "../../storage/archive/reading/replay.ts";

const minRulesForActors = accessSince;

interface ApplyOptions {
  /** The command's time. The default is the time of the restore point, so that no scheduled sale begins or ends. */
  readonly at?: number;
  /** The rules version to which the market is upgraded before the command runs, unless it has a later one. */
  readonly minRules?: number;
  /** The hash of the original request's body, to be stored with the reply (see `appendEntry`). */
  readonly body?: Hash128 | undefined;
}

/** Older rules leave an erased customer's hold active, and its payment would bring the name back. */
const rulesToEndHolds = ({ market }: ReplayedMarket, command: Command): number =>
  command.kind === "forget-customer" &&
  tableIndexOf(market, holdsTable).activeHoldsOf(command.customer).length > 0
    ? recordedFactsSince
    : 0;

/** Returns whether the market accepted the command. */
export async function tryApply<Given extends AnyCommand>(
  restored: ReplayedMarket,
  command: Given,
  { at = restored.atMs, minRules = correctionsSince, body }: ApplyOptions = {},
): Promise<boolean> {
  const version = Math.max(
    minRules,
    requiredRules(command),
    rulesToEndHolds(restored, command as AnyCommand as Command),
  );
  if (version > restored.market.rules.version)
    await appendEntry(restored, { at: restored.atMs, commands: [{ kind: "adopt-rules", version }] });
  const withActor: AnyCommand = { ...command, by: { ...command.by, ...restoreActor } };
  const [reply] = await appendEntry(restored, { at, commands: [withActor as Command] }, body);
  return reply?.kind !== "refused";
}

export async function tryApplyEach(restored: ReplayedMarket, commands: Iterable<AnyCommand>): Promise<void> {
  for (const command of commands) await tryApply(restored, command);
}

/**
 * Applies commands that the market must accept, such as erasures and revocations, all under the lowest rules version that
 * suffices. A refusal is a programming error: it throws, and the commands before it stay applied.
 */
export async function applyAllOrFail(
  restored: ReplayedMarket,
  commands: readonly AnyCommand[],
): Promise<void> {
  const minRules = commands.reduce(
    (most, command) => Math.max(most, requiredRules(command)),
    minRulesForActors,
  );
  for (const command of commands) {
    const isAccepted = await tryApply(restored, command, { minRules });
    assert(isAccepted, () => `the restored market refuses ${command.kind}`);
  }
}
