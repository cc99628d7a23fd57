/** How many failures the order replicas can still survive, now and after another fault. */
import { matchesProcessName } from "../lib/command-line/process-groups.ts";
import type { ClusterStatus, ProcessRow } from "../protocol/process.ts";
import type { FaultRequest } from "./faults.ts";

export interface QuorumStatus {
  readonly replicas: number;
  /**
   * The number of working voters. With the embedded Raft log, this counts only the best-connected voter and the voters
   * that it can reach.
   */
  readonly connected: number;
  /** The number of connected replicas that are needed to accept orders. */
  readonly needed: number;
  /** How many more replicas may fail before orders stop. Negative if orders have already stopped. */
  readonly spare: number;
}

const isVoter = ({ role, membership = "voter" }: ProcessRow): boolean =>
  role === "order" && membership === "voter";

const isWorking = ({ life, state, silent, diskFull, diskHangsMs }: ProcessRow): boolean =>
  life === "ready" && state !== "recovering" && !silent && !diskFull && diskHangsMs === undefined;

/** Resolves a process name, or a group name such as `followers`, to the names of the matching processes. */
export function resolveProcessNames(name: string, { processes, leader }: ClusterStatus): readonly string[] {
  return processes.filter((row) => matchesProcessName(name, row, leader)).map((row) => row.name);
}

/** Whether the replicas store the log themselves (embedded Raft), so that orders need a majority of the replicas. */
export const usesEmbeddedLog = ({ engine }: ClusterStatus): boolean => engine === "embedded";

export function quorumStatusOf(cluster: ClusterStatus): QuorumStatus {
  const { processes, links } = cluster;
  const voters = processes.filter(isVoter);
  const working = voters.filter(isWorking);
  // Without the embedded Raft log, one working replica is enough. An external log (etcd, PostgreSQL) has its own
  // quorum, and the course protocol uses none.
  if (!usesEmbeddedLog(cluster))
    return { replicas: voters.length, connected: working.length, needed: 1, spare: working.length - 1 };
  const isCut = (a: string, b: string): boolean =>
    links?.cuts.some(({ from, to }) => (from === a && to === b) || (from === b && to === a)) ?? false;
  // Find the best-connected replica. Only one replica needs to reach a majority, because followers do not talk to each
  // other.
  const reached = working.map(({ name }) => working.filter((peer) => !isCut(name, peer.name)).length);
  const connected = Math.max(0, ...reached);
  const needed = Math.floor(voters.length / 2) + 1;
  return { replicas: voters.length, connected, needed, spare: connected - needed };
}

/** Predicts the cluster's status just after the requested fault is injected. */
function clusterAfterFault(cluster: ClusterStatus, request: FaultRequest): ClusterStatus {
  switch (request.verb) {
    case "kill":
    case "pause":
    case "lose-disk": {
      const hit = new Set(resolveProcessNames(request.name, cluster));
      const life = request.verb === "pause" ? "paused" : "down";
      return {
        ...cluster,
        processes: cluster.processes.map((row) => (hit.has(row.name) ? { ...row, life } : row)),
      };
    }
    case "cut": {
      const [as, bs] = [resolveProcessNames(request.a, cluster), resolveProcessNames(request.b, cluster)];
      const cuts = as.flatMap((from) => bs.filter((to) => to !== from).map((to) => ({ from, to })));
      const { cuts: before = [], slows = [] } = cluster.links ?? {};
      return { ...cluster, links: { cuts: [...before, ...cuts], slows } };
    }
    case "start":
    case "resume":
    case "slow":
    case "heal":
    case "heal-all":
      return cluster;
  }
}

/** Says why the console offers no such fault now, or returns `undefined` if it does. Its page and its server both ask. */
export function faultObstacle(cluster: ClusterStatus, request: FaultRequest): string | undefined {
  if (cluster.standalone) return standaloneObstacle;
  if (request.verb !== "lose-disk") return undefined;
  const [name, ...others] = resolveProcessNames(request.name, cluster);
  if (!name?.startsWith("order-") || others.length > 0) return "Choose a single order replica.";
  const { replicas, connected } = quorumStatusOf(cluster);
  // With a lost disk and another replica down, the cluster could not recover by itself, and orders could be lost.
  return replicas < 3 || connected < replicas
    ? "Simulating a lost disk is safe only if the market has at least three replicas, and all are healthy. Undo the other faults, or add replicas first."
    : undefined;
}

export const standaloneObstacle =
  "A standalone market is one process, so no part of it can fail alone. Start a market without --standalone.";

const spareReplicasText = (spare: number): string => {
  if (spare === 0) return "no other replica may fail meanwhile";
  return spare === 1 ? "one more replica may fail" : `${spare} more replicas may fail`;
};

/** What this fault would do to orders, as a sentence. */
export function describeFaultEffect(cluster: ClusterStatus, request: FaultRequest): string {
  if (cluster.engine === "course")
    return "Nothing is safe with a published protocol. The screen Tiers shows what each tier holds.";
  if (request.verb === "slow")
    return "Orders continue. They get slower if a majority needs the slow process.";
  const then = clusterAfterFault(cluster, request);
  const { spare } = quorumStatusOf(then);
  const left = usesEmbeddedLog(cluster) ? "majority" : "order replica";
  const restarts = request.verb === "kill" && !request.stayDown && quorumStatusOf(cluster).spare >= 0;
  const end = restarts ? "the restart" : "this is healed";
  if (spare < 0) return `Orders stop until ${end}: no ${left} is left. Nothing is lost.`;
  const isLost = (row: ProcessRow): boolean => row.life !== "ready";
  const frontends = then.processes.filter(({ role }) => role === "frontend");
  if (frontends.length > 0 && frontends.every(isLost))
    return "Clients get no answer until a front-end is back. Nothing is lost.";
  const leader = then.processes.find(({ name }) => name === cluster.leader);
  const isLeaderCut = then.links?.cuts.some(({ from, to }) => from === leader?.name || to === leader?.name);
  const pauses =
    leader !== undefined && (isLost(leader) || (usesEmbeddedLog(cluster) && isLeaderCut === true));
  const orders = pauses
    ? `Orders pause for about ${usesEmbeddedLog(cluster) ? "a second" : "two seconds"}, until another replica leads, and continue`
    : "Orders continue";
  return `${orders}; ${spareReplicasText(spare)}.`;
}
