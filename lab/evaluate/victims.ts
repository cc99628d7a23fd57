/**
 * Kills the leader, a follower or a catalog for the fault experiment, and verifies from the market's logs that the
 * process still had that role when it died.
 */
import { join } from "node:path";
import { present } from "../../src/lib/assert.ts";
import { CommandFailure, exitCodes } from "../../src/lib/command-line/command-failure.ts";
import { readLoggedEvents } from "../../src/processes/supervisor/children/logged-events.ts";
import type { TimelineEvent } from "../../src/protocol/timeline.ts";
import type { Market } from "../harness/market.ts";
import { eventually } from "../harness/wait.ts";

/** The kind of process to kill. `replica` means a follower. */
export type VictimRole = "replica" | "leader" | "catalog";

export interface Victim {
  readonly name: string;
  /** The process's role when it died, according to the logs, such as `leader in term 2`. */
  readonly was: string;
}

/** Finds the most recently killed process in `events`. Throws if it did not have `role` at that moment. */
export function findVictimInEvents(events: readonly TimelineEvent[], role: VictimRole): Victim {
  const killedAt = events.findLastIndex(({ event }) => event.kind === "process-killed");
  const name = present(events[killedAt], "a killed process").process;
  const before = events.slice(0, killedAt);
  if (role === "catalog") {
    const link = before.findLast(({ event }) => "peer" in event && event.peer === name);
    if (link?.event.kind === "peer-connected") return { name, was: `connected to ${link.process}` };
  } else {
    const states = before.flatMap(({ process, event }) =>
      event.kind === "state-changed" ? { process, ...event } : [],
    );
    const own = states.findLast(({ process }) => process === name);
    // A deposed leader may still consider itself the leader, so compare with the latest election of any replica.
    const leads = own === states.findLast(({ state }) => state === "leader");
    if (own !== undefined && leads === (role === "leader"))
      return { name, was: `${own.state} in term ${own.term}` };
  }
  const message = `${name} lost its role (${role}) just before it was killed, so there is no report.`;
  throw new CommandFailure(exitCodes.failure, message, [
    "Repeat the evaluation on a machine that is less busy.",
  ]);
}

/**
 * Kills a process with this role, and keeps it down. For the leader, the supervisor picks the process at the last
 * moment, and prevents a transfer of leadership in between.
 */
export async function killByRole(market: Market, role: VictimRole): Promise<Victim> {
  const logged = (): readonly TimelineEvent[] => readLoggedEvents(join(market.data, "logs"));
  const kills = (): number => logged().filter(({ event }) => event.kind === "process-killed").length;
  const earlier = kills();
  const name =
    role === "replica" ? (await market.followers())[0] : role === "catalog" ? "catalog-1" : "leader";
  await market.ask({ verb: "kill", name: present(name, "a follower"), stayDown: true });
  await eventually("the kill to be logged", () => kills() > earlier);
  return findVictimInEvents(logged(), role);
}
