/** Kills a process by its role, and shows from the market's logs that it had that role when it died. */
import { join } from "node:path";
import { present } from "../../src/lib/assert.ts";
import { CommandFailure, exitCodes } from "../../src/lib/command-line/command-failure.ts";
import { readLoggedEvents } from "../../src/processes/supervisor/children/logged-events.ts";
import type { TimelineEvent } from "../../src/protocol/timeline.ts";
import type { Market } from "../harness/market.ts";
import { eventually } from "../harness/wait.ts";

/** `replica` is an order replica that does not lead. */
export type Role = "replica" | "leader" | "catalog";

export interface Victim {
  readonly name: string;
  /** The process's role when it died, according to the logs, such as `leader in term 2`. */
  readonly was: string;
}

/** The process that was killed last. Throws if it did not have the role. */
export function victimIn(events: readonly TimelineEvent[], role: Role): Victim {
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
    // A leader may not know yet that it has been replaced.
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
 * Kills the process that has this role, and keeps it down. The supervisor resolves `leader` at the last moment, and
 * keeps it from handing over.
 */
export async function killByRole(market: Market, role: Role): Promise<Victim> {
  const logged = (): readonly TimelineEvent[] => readLoggedEvents(join(market.data, "logs"));
  const kills = (): number => logged().filter(({ event }) => event.kind === "process-killed").length;
  const earlier = kills();
  const name =
    role === "replica" ? (await market.followers())[0] : role === "catalog" ? "catalog-1" : "leader";
  await market.ask({ verb: "kill", name: present(name, "a follower"), stayDown: true });
  await eventually("the kill to be logged", () => kills() > earlier);
  return victimIn(logged(), role);
}
