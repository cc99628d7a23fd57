/**
 * Resolves a subcommand's NAME argument to processes. NAME is either one process's name, or a group such as
 * `followers`.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { matchesProcessName, processGroups } from "../../../lib/command-line/process-groups.ts";
import { quoteCommand } from "../../../lib/command-to-type.ts";
import { describeExternalTier } from "../../../protocol/course.ts";
import type { SupervisedProcess } from "./supervised-process.ts";
import type { Supervisor } from "./supervisor.ts";

/** How long to wait for a leader. An election or a leadership transfer takes less than this. */
const leaderTimeoutMs = 2_000;
const leaderPollMs = 20;
/** The leader is asked not to transfer leadership for this long, so that it still leads when the subcommand takes effect. */
const keepLeadingMs = 1_000;

/**
 * Returns the name of the current leader, once it has agreed not to transfer its leadership for `keepLeadingMs`.
 * Without that agreement, a leader in mid-transfer could be a follower by the time the subcommand takes effect. Returns
 * `null` if there was no leader within `leaderTimeoutMs`.
 */
async function awaitStableLeader(supervisor: Supervisor): Promise<string | null> {
  const untilMs = performance.now() + leaderTimeoutMs;
  for (;;) {
    const { leader } = await supervisor.status();
    if (leader !== null) {
      const response = await supervisor.process(leader)?.ask("lead-on", { forMs: keepLeadingMs });
      if (response?.leadsOn === true) return leader;
    }
    if (performance.now() > untilMs) return leader;
    await sleep(leaderPollMs);
  }
}

const needsLeader = (name: string): boolean => name === "leader" || name === "followers";

/**
 * The fields needed to select a process by name. Both this host's processes and the status rows of other hosts have
 * them.
 */
type SelectableProcess = Pick<SupervisedProcess, "name" | "role" | "life">;

/** Explains why `leader` and `followers` currently match no process, and what to do. */
function noLeaderMessage(processes: readonly SelectableProcess[]): string {
  const replicas = processes.filter(({ role }) => role === "order");
  const down = replicas.filter(({ life }) => life === "down" || life === "failed");
  if (down.length === 0) return "There is no leader at the moment. Try again, or name a process.";
  const names = down.map(({ name }) => name).join(", ");
  return `There is no leader, and ${names} ${down.length === 1 ? "is" : "are"} down. Start everything that is down with ${quoteCommand("start", "all")}, or name a process.`;
}

/**
 * Resolves each name to its processes, or to a message that says why there are none. A name is a process's name,
 * `leader` (during an election, the next leader), `followers` (the other order replicas), `frontends`, `catalogs` or
 * `all`. The leader is determined once for all names.
 */
export async function selectProcesses(
  supervisor: Supervisor,
  ...names: readonly string[]
): Promise<readonly (readonly SupervisedProcess[] | string)[]> {
  if (names.some(needsLeader) && supervisor.isLeaderless)
    return names.map(() => "This market's protocol has no leader. Name a process, such as order-1.");
  const leader = names.some(needsLeader) ? await awaitStableLeader(supervisor) : null;
  return names.map((name) => {
    const selected = processesNamed(name, supervisor.processes, leader);
    if (typeof selected !== "string") return selected;
    const external = supervisor.market.externalTiers?.find((tier) => matchesProcessName(name, tier, leader));
    return external ? `${describeExternalTier(external)}. The supervisor cannot act on it.` : selected;
  });
}

/** Resolves a name to processes. `leader` is the name of the current leader, if there is one. */
export function processesNamed<Process extends SelectableProcess>(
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
