/** Measures how many commands and entries the waiting room has added to the replicated log during a rehearsal. */
import { replayLog } from "../../src/processes/inspection/replayed-log.ts";
import { replicaFilesOf } from "../../src/processes/inspection/replica-files.ts";
import type { Market } from "../harness/market.ts";

export type WaitingRoomLogCost = Awaited<ReturnType<typeof measureWaitingRoomLogCost>>;

/** Counts the waiting room's commands in the leader's committed log entries after `afterIndex`. */
export async function measureWaitingRoomLogCost(market: Market, afterIndex: number) {
  const leader = await market.leader();
  const { commitIndex = 0 } = await market.process(leader);
  /** The number of all commands during the rehearsal, by kind. */
  const allCommands: Record<string, number> = {};
  const cost = {
    /** The number of log entries with a waiting-room command. */
    entries: 0,
    /**
     * How many log entries contain only waiting-room commands, and so exist only because of the waiting room. An entry
     * that also contains the leader's once-a-second tick does not count.
     */
    ownEntries: 0,
    commands: 0,
    /** The highest number of waiting-room commands between two of the leader's once-a-second ticks. */
    commandsPerTickMax: 0,
    allCommands,
  };
  let sinceTick = 0;
  await replayLog(replicaFilesOf(market.data, leader), 0, ({ index, batch }) => {
    const kinds: readonly string[] =
      index > afterIndex ? (batch?.commands ?? []).map(({ kind }) => kind) : [];
    for (const kind of kinds) {
      allCommands[kind] = (allCommands[kind] ?? 0) + 1;
      if (kind === "tick") sinceTick = 0;
      if (kind === "admit") cost.commandsPerTickMax = Math.max(cost.commandsPerTickMax, ++sinceTick);
    }
    const commands = kinds.filter((kind) => kind === "admit").length;
    cost.commands += commands;
    if (commands > 0) cost.entries++;
    if (commands > 0 && commands === kinds.length) cost.ownEntries++;
    return index < commitIndex;
  });
  return cost;
}
