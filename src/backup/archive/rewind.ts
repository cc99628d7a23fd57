/**
 * What a restore to an earlier moment keeps of later times: whatever protects the market or its customers. Each feature
 * says what that is (`Feature.rewind`).
 */
import { assert } from "../../base/assert.ts";
import { type Command, requiredRules, schema } from "../../features/schema.ts";
import { actorsSince } from "../../market/actor.ts";
import type { AnyCommand } from "../../market/command.ts";
import { readBatch } from "../../order/entry-input.ts";
import { readSegments } from "./read-segments.ts";
import { type ArchivedMarket, appendEntry, type Replayed } from "./replay.ts";

/** The id 0 stands for the operator's own token. */
const restorer = { key: { id: 0, name: "restore" } };

/** `isComplete`: whether all later entries could be read. */
export async function protectingCommands(
  { objects, inventory }: ArchivedMarket,
  { market, last }: Replayed,
  newest: Replayed,
): Promise<{ readonly commands: readonly AnyCommand[]; readonly isComplete: boolean }> {
  const rewinds = schema.features.flatMap(({ rewind }) => rewind ?? []);
  const commands = rewinds.flatMap(({ carryOver }) => carryOver?.(market, newest.market) ?? []);
  const later = inventory.segments.filter((each) => each.last > last.index).sort((a, b) => a.first - b.first);
  let through: number = last.index;
  let isComplete = true;
  for await (const read of readSegments(objects, later)) {
    if ("damage" in read) continue;
    for (const { index, payload } of read.contents.entries.filter((entry) => entry.index > through)) {
      isComplete &&= index === through + 1;
      through = index;
      for (const command of payload.length === 0 ? [] : readBatch(payload, index).commands) {
        for (const { repeat } of rewinds) {
          const repeated = repeat?.(market, command);
          if (repeated !== undefined) commands.push(repeated);
        }
      }
    }
  }
  return {
    commands,
    isComplete: isComplete && through >= Math.max(newest.last.index, inventory.segments.at(-1)?.last ?? 0),
  };
}

/** Makes them the first commands of the restored market. */
export async function protect(restored: Replayed, commands: readonly AnyCommand[]): Promise<void> {
  if (commands.length === 0) return;
  const version = commands.reduce((most, command) => Math.max(most, requiredRules(command)), actorsSince);
  // The moment's own time, so that no sale date passes by this.
  const at = restored.atMs;
  if (version > restored.market.rules.version)
    await appendEntry(restored, { at, commands: [{ kind: "adopt-rules", version }] });
  for (const command of commands) {
    const [reply] = await appendEntry(restored, { at, commands: [{ ...command, by: restorer } as Command] });
    assert(reply?.kind !== "refused", () => `the restored market refuses ${command.kind}`);
  }
}
