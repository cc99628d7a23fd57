/** Resolves the NAME of a subcommand to processes: one by its own name, or several by their role, such as `followers`. */

import { setTimeout as sleep } from "node:timers/promises";
import { matchesProcessName, processGroups } from "../../../lib/command-line/process-groups.ts";
import type { SupervisedProcess } from "./supervised-process.ts";
import type { Supervisor } from "./supervisor.ts";

/** An election or a leadership transfer takes less than this. */
const leaderTimeoutMs = 2_000;
const leaderPollMs = 20;
/** The leader is asked not to transfer leadership for this long, so that it still leads when the subcommand takes effect. */
const keepLeadingMs = 1_000;

/**
 * The current leader, which has agreed not to transfer its leadership for `keepLeadingMs`. Without that agreement, a
 * leader that is just transferring could be a follower by the time the subcommand takes effect. Returns `null` if there was no
 * leader within `leaderTimeoutMs`.
 */
async function stableLeader(supervisor: Supervisor): Promise<string | null> {
  const untilMs = performance.now() + leaderTimeoutMs;
  for (;;) {
    const { leader, processes } = await supervisor.status();
    // Do not ask replicas of an older version: the unknown message would end their process.
    if (processes.some(({ name, knownRules }) => name === leader && knownRules === undefined)) return leader;
    if (leader !== null) {
      const response = await supervisor.process(leader)?.ask("lead-on", { forMs: keepLeadingMs });
      if (response?.leadsOn === true) return leader;
    }
    if (performance.now() > untilMs) return leader;
    await sleep(leaderPollMs);
  }
}

const needsLeader = (name: string): boolean => name === "leader" || name === "followers";

/** A process of this host, or a row of the status of any host. */
type Selectable = Pick<SupervisedProcess, "name" | "role" | "life">;

/** Explains why `leader` and `followers` currently match no process, and what to do. */
function noLeaderMessage(processes: readonly Selectable[]): string {
  const replicas = processes.filter(({ role }) => role === "order");
  const down = replicas.filter(({ life }) => life === "down" || life === "failed");
  if (down.length === 0) return "There is no leader at the moment. Try again, or name a process.";
  const names = down.map(({ name }) => name).join(", ");
  return `There is no leader, and ${names} ${down.length === 1 ? "is" : "are"} down. Start everything that is down with \`bazaar start all\`, or name a process.`;
}

/**
 * For each name, the processes that it stands for, or a message that says why there are none. Besides the names of
 * processes these are `leader` (during an election: the next one), `followers` (the other order replicas),
 * `frontends`, `catalogs` and `all`. All names are resolved with the same leader.
 */
export async function selectProcesses(
  supervisor: Supervisor,
  ...names: readonly string[]
): Promise<readonly (readonly SupervisedProcess[] | string)[]> {
  const leader = names.some(needsLeader) ? await stableLeader(supervisor) : null;
  return names.map((name) => processesNamed(name, supervisor.processes, leader));
}

/** Resolves a name to processes. `leader` is the name of the current leader, if there is one. */
export function processesNamed<Process extends Selectable>(
  given: string,
  processes: readonly Process[],
  leader: string | null,
): readonly Process[] | string {
  if (leader === null && needsLeader(given)) return noLeaderMessage(processes);
  const selected = processes.filter((process) => matchesProcessName(given, process, leader));
  if (selected.length > 0) return selected;
  if (processGroups.some((group) => group === given)) return `There are no ${given}.`;
  return `There is no process ${given}; there are ${processes.map(({ name }) => name).join(", ")}.`;
}
