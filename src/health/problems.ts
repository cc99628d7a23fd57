/** Derives a list of problems from a cluster's status, each with an explanation and a remedy, the most severe first. */

import { quoteCommand } from "../lib/command-to-type.ts";
import type { LinkCut } from "../lib/net/link-faults.ts";
import { describeExternalTier } from "../protocol/course.ts";
import type { ClusterStatus, ProcessRow } from "../protocol/process.ts";
import { lostLogRefusal } from "../protocol/recovery-advice.ts";
import { accessStatus } from "./access-status.ts";
import { archiveStatus } from "./archive-status.ts";
import type { FaultRequest } from "./faults.ts";
import { quorumStatusOf, usesEmbeddedLog } from "./majority.ts";
import type { ObservedCluster } from "./observed-cluster.ts";
import { scrubNotes } from "./scrub-status.ts";

export const problemTopics = [
  "processes",
  "access",
  "tls",
  "clocks",
  "disks",
  "limits",
  "engine",
  "archive",
  "sales",
  "webhooks",
] as const;
export type ProblemTopic = (typeof problemTopics)[number];

export interface Problem {
  /** The area of the market that the problem concerns. The default is `processes`. */
  readonly topic?: ProblemTopic;
  /** A `critical` problem affects clients. A `notice` only informs. */
  readonly severity: "critical" | "warning" | "notice";
  readonly title: string;
  /** What clients notice, in a few words, if the title says more or something else. */
  readonly outage?: string;
  readonly meaning: string;
  readonly remedy?: {
    readonly advice: string;
    /** The request that carries out the advice, if there is one. */
    readonly request?: FaultRequest;
  };
}

/** A healthy replica is at most this many commands behind the leader, even under full load. */
const normalLagCommandsMax = 10_000;

const isOrderReplica = ({ role }: ProcessRow): boolean => role === "order";

/**
 * Whether every replica reports an intact log. A stopped replica counts as not intact: the state of its files is
 * unknown, and it may hold one of the few copies of an acknowledged order.
 */
const areLogsIntact = ({ processes }: ClusterStatus): boolean =>
  processes
    .filter(isOrderReplica)
    .every(({ state, inDoubt }) => state !== undefined && state !== "recovering" && !inDoubt);

/** Whether fewer than a majority of the replicas still have their logs. The lost logs then cannot be recovered. */
export function isLogUnrecoverable(cluster: ClusterStatus): boolean {
  const { replicas, needed } = quorumStatusOf(cluster);
  return (
    cluster.leader === null &&
    cluster.processes.filter(({ awaits }) => awaits === "log").length > replicas - needed &&
    replicas > 0
  );
}

/** Advice for the operator if recovering replicas wait for data that no running peer has. Otherwise undefined. */
export function stalledRecoveryAdvice(cluster: ClusterStatus): string | undefined {
  if (isLogUnrecoverable(cluster))
    return `Too many replicas have lost their logs to recover them. To restore the market, stop it, and run ${quoteCommand("recover")} with the settings of \`up\`.`;
  if (cluster.processes.some(({ awaits }) => awaits === "state") && quorumStatusOf(cluster).connected === 0)
    return (
      cluster.obstacle ??
      `A replica waits for a copy of the state. If no replica on any host has an intact database, stop the market, and run ${quoteCommand("restore", "SOURCE --keep-log")} with its archive or a backup.`
    );
  return undefined;
}

/** Names the leader if it runs on a host that does not answer this one. */
export function unreachableLeaderText({
  leader,
  remoteLeader,
  silentHosts,
}: ClusterStatus): string | undefined {
  if (leader !== null || remoteLeader === undefined || !silentHosts?.includes(remoteLeader.host))
    return undefined;
  return `${remoteLeader.name} on ${remoteLeader.host} leads, but this host cannot reach it`;
}

/** Whether orders are taken although the leader's disk is full. With etcd or PostgreSQL, they need no local disk at first. */
const commitsOnFullDisk = (cluster: ClusterStatus): boolean =>
  !usesEmbeddedLog(cluster) &&
  cluster.processes.some(({ name, diskFull }) => name === cluster.leader && diskFull) &&
  !cluster.processes.some(({ isLeaderStalled }) => isLeaderStalled);

/** Says what a replica does while its disk is full, as a predicate. */
export const fullDiskEffect = (cluster: ClusterStatus): string =>
  usesEmbeddedLog(cluster)
    ? "accepts no new entries until there is free space"
    : "keeps a limited number of new entries in memory until there is free space";

/** Reports that too few order replicas work, or that none leads. */
export function majorityProblem(cluster: ClusterStatus): readonly Problem[] {
  const { spare, connected, replicas, needed } = quorumStatusOf(cluster);
  const remedy = {
    advice: stalledRecoveryAdvice(cluster) ?? cluster.obstacle ?? "Fix the problems listed below.",
  };
  if (cluster.externalTiers?.some(({ role }) => role === "order") || commitsOnFullDisk(cluster)) return [];
  const title = unreachableLeaderText(cluster);
  if (title !== undefined) {
    const meaning =
      "This host takes no orders. That is normal while a platform replaces an isolated container.";
    const advice =
      cluster.obstacle ?? "Otherwise, check --host-address, --host-ports and the network between the hosts.";
    return [{ severity: "critical", title, meaning, remedy: { advice } }];
  }
  if (spare < 0 && (!usesEmbeddedLog(cluster) || replicas === 1)) {
    return [
      {
        severity: "critical",
        title: "Orders fail: no order replica works",
        outage: "Orders fail",
        meaning: "Orders continue once one does.",
        remedy,
      },
    ];
  }
  if (spare < 0) {
    return [
      {
        severity: "critical",
        title: "Orders fail: there is no majority",
        outage: "Orders fail",
        meaning: `${connected} of ${replicas} order replicas work and reach each other. Orders continue once ${needed} do.${areLogsIntact(cluster) ? " Acknowledged orders are safe." : ""}`,
        remedy,
      },
    ];
  }
  if (cluster.leader !== null || cluster.engine === "course") return [];
  return [
    {
      severity: "critical",
      title: "No replica leads",
      meaning: missingLeaderText(cluster),
    },
  ];
}

function missingLeaderText(cluster: ClusterStatus): string {
  if (externalLogErrors(cluster).length > 0) return "Orders fail until etcd or PostgreSQL works again.";
  if (cluster.obstacle !== undefined) return `Orders fail: ${cluster.obstacle}`;
  return "The replicas elect a leader, which normally takes a second or two. If it takes longer, orders get 503.";
}

/** The console states this in its header, because it is no fault of a system that is run for teaching. */
export const unsafeProtocolProblem: Problem = {
  severity: "warning",
  title: "This market runs the published protocol, which is unsafe",
  meaning: "It is for teaching: any failure can lose or duplicate orders.",
  remedy: { advice: "For real orders, create a market without --protocol." },
};

function courseProtocolProblem({ engine, externalTiers = [] }: ClusterStatus): readonly Problem[] {
  if (engine !== "course") return [];
  return [
    unsafeProtocolProblem,
    ...externalTiers.map(
      (tier): Problem => ({
        severity: "notice",
        title: describeExternalTier(tier),
        meaning: "Bazaar does not start, watch or check it.",
        remedy: { advice: "Start and watch it yourself." },
      }),
    ),
  ];
}

function accessProblems(cluster: ClusterStatus): readonly Problem[] {
  const title = "Access to the market needs attention";
  return accessStatus(cluster).warnings.map((meaning) => ({
    topic: "access",
    severity: "warning",
    title,
    meaning,
  }));
}

export const pausedFeatureNotes = ({ processes, leader }: ClusterStatus): NonNullable<ProcessRow["paused"]> =>
  processes.find(({ name }) => name === leader)?.paused ?? [];

function pausedFeatureProblems(cluster: ClusterStatus): readonly Problem[] {
  return pausedFeatureNotes(cluster).map(({ feature, advice, ...note }) => ({
    topic: problemTopics.find((topic) => topic === feature) ?? "processes",
    severity: "warning",
    ...note,
    remedy: { advice },
  }));
}

function archiveProblems(cluster: ClusterStatus): readonly Problem[] {
  return archiveStatus(cluster).notes.map(({ advice, ...note }) => ({
    topic: "archive",
    severity: "warning",
    ...note,
    remedy: { advice },
  }));
}

/** Returns the error messages that processes report about etcd or PostgreSQL, without duplicates. */
export function externalLogErrors({ engineProblem, processes }: ClusterStatus): readonly string[] {
  const all = [...processes.map((row) => row.engineProblem), engineProblem];
  return [...new Set(all.filter((words) => words !== undefined))];
}

export function clockOffsetText({
  host,
  seconds,
}: NonNullable<ClusterStatus["clockOffsets"]>[number]): string {
  const units = [
    [86_400, "days"],
    [3_600, "hours"],
    [60, "minutes"],
  ] as const;
  const [size, unit] = units.find(([each]) => Math.abs(seconds) >= 2 * each) ?? [1, "seconds"];
  const amount = `${Math.round(Math.abs(seconds) / size)} ${unit}`;
  return `the clock of the host ${host} is ${amount} ${seconds > 0 ? "ahead of" : "behind"} this host's`;
}

function engineAndClockProblems(cluster: ClusterStatus): readonly Problem[] {
  return [
    ...externalLogErrors(cluster).map(
      (words): Problem => ({
        topic: "engine",
        severity: cluster.leader === null ? "critical" : "warning",
        title: "Requests to etcd or PostgreSQL are failing",
        meaning: words,
        remedy: { advice: "Check the etcd or PostgreSQL servers, and the network to them." },
      }),
    ),
    ...(cluster.clockOffsets ?? []).map(
      (offset): Problem => ({
        topic: "clocks",
        severity: "warning",
        title: "The clocks of the hosts differ",
        meaning: `The leader's clock decides sale dates, and ${clockOffsetText(offset)}.`,
        remedy: { advice: "Set the wrong clock, and keep it right with NTP." },
      }),
    ),
  ];
}

/** Reports each host that does not answer. The processes of such a host are missing from the status. */
function hostProblems({ silentHosts = [], leader }: ClusterStatus): readonly Problem[] {
  return silentHosts.map((host) => ({
    severity: "warning",
    title: `The host ${host} does not answer`,
    meaning: `Its processes are not shown.${leader === null ? "" : " The other hosts continue without it."}`,
    remedy: {
      advice: `Check that the machine runs, that Bazaar runs there, and the network between the hosts. A host that is gone for good is forgotten in time, or at once with ${quoteCommand("member", `remove ${host}`)}.`,
    },
  }));
}

export const hostText = ({ host }: { readonly host?: string }): string =>
  host === undefined ? "this host" : `the host ${host}`;

/** Lists the hosts that are being drained before a shutdown, each as "this host" or "the host NAME". */
export function drainingHosts({ processes }: ClusterStatus): readonly string[] {
  return [...new Set(processes.filter(({ draining }) => draining).map(hostText))];
}

/** Lists a `[host, reason]` pair for each host that failed to renew its TLS certificate. */
export function failedCertificateRenewals({
  processes,
}: ClusterStatus): readonly (readonly [string, string])[] {
  const all = processes.flatMap((row) =>
    row.certificateProblem === undefined ? [] : [[hostText(row), row.certificateProblem] as const],
  );
  return [...new Map(all)];
}

function certificateRenewalProblems(cluster: ClusterStatus): readonly Problem[] {
  return failedCertificateRenewals(cluster).map(([host, meaning]) => ({
    topic: "tls",
    severity: "warning",
    title: `The certificate of ${host} was not renewed`,
    meaning,
    remedy: {
      advice:
        "Put a valid certificate and its key into the TLS files. No restart is needed, and one would fail with unusable files.",
    },
  }));
}

function drainProblems(cluster: ClusterStatus): readonly Problem[] {
  const isEverywhere = cluster.processes.every(({ role, draining }) => role !== "frontend" || draining);
  return drainingHosts(cluster).map((host) => ({
    severity: isEverywhere ? "critical" : "warning",
    title: `T${host.slice(1)} is draining`,
    meaning: `Load balancers send it no clients${isEverywhere ? ", and no other host is ready" : ""}.`,
    remedy: {
      advice: `When the maintenance is over, restart it, or run ${quoteCommand("drain", "--undo")} there.`,
    },
  }));
}

/** Describes how the market is affected while this process is down or paused. */
function describeOutageEffect({ role, name, life }: ProcessRow, cluster: ObservedCluster): string {
  if (cluster.engine === "course") return "What it holds is unknown meanwhile.";
  if (cluster.hasLogGaps) return "Its effect on clients is unknown.";
  const others = cluster.processes.filter((row) => row.role === role && row.name !== name);
  switch (role) {
    case "order": {
      const isStuck = life === "failed" || others.some(({ failedEntry }) => failedEntry !== undefined);
      const outlook = isStuck ? "" : " It catches up by itself when it is back.";
      if (quorumStatusOf(cluster).spare >= 0)
        return `The other replicas ${cluster.leader === null ? "are enough to continue, once one leads" : "continue without it"}.${outlook}`;
      return usesEmbeddedLog(cluster) && others.length > 0
        ? `Without it, too few replicas work to form a majority.${outlook}`
        : "No other replica works.";
    }
    case "catalog":
      return cluster.leader === null
        ? "Current reads do not need it, but they need a leader."
        : "Other processes answer its queries.";
    case "frontend":
      return others.some(({ life }) => life === "ready")
        ? "The other front-ends serve its clients."
        : "No other front-end works, so clients are not served.";
  }
}

/** The description, advice and subcommand for each state from which a process does not recover by itself. */
const outageTextsByState = {
  paused: ["is paused", "Resume it.", "resume"],
  down: ["is down", "Start it.", "start"],
  failed: ["has failed", `${quoteCommand("status")} says why. Fix the cause, then start it.`, "start"],
} as const;

function lifecycleProblem(row: ProcessRow, cluster: ClusterStatus): readonly Problem[] {
  const { name, life, refusedLog } = row;
  if (row.failedEntry !== undefined) {
    const meaning = "It is not restarted, because it would crash again.";
    const title = `${name} cannot apply entry ${row.failedEntry} of the log`;
    const severity = cluster.leader === null ? "critical" : "warning";
    return [{ severity, title, meaning, remedy: { advice: row.failure ?? "" } }];
  }
  if (refusedLog?.kind === "replaced")
    return [
      { severity: "critical", title: `${name} belongs to a replaced market`, meaning: refusedLog.problem },
    ];
  if (refusedLog?.kind === "lost") {
    const meaning = `${refusedLog.problem} ${lostLogRefusal}`;
    const severity = cluster.leader === null ? "critical" : "warning";
    const remedy = { advice: `${quoteCommand("status")} says how to restore the market.` };
    const topic = !usesEmbeddedLog(cluster) && ({ topic: "engine" } as const);
    return [{ ...topic, severity, title: `${name} has found that the log is lost`, meaning, remedy }];
  }
  if (row.crashing !== undefined) {
    const remedy = {
      advice:
        "Read its log. Typical causes are too little memory, a failing disk, or a bug (docs/operate/troubleshooting.md).",
    };
    return [
      {
        severity: "warning",
        title: `${name} keeps crashing`,
        meaning: `The last reason: ${row.crashing}`,
        remedy,
      },
    ];
  }
  if (life === "ready") return [];
  const meaning = describeOutageEffect(row, cluster);
  if (life === "starting") return [{ severity: "notice", title: `${name} is starting`, meaning }];
  const [state, advice, verb] = outageTextsByState[life];
  return [
    { severity: "warning", title: `${name} ${state}`, meaning, remedy: { advice, request: { verb, name } } },
  ];
}

/** Reports a running replica that is far behind the leader. For a published system, the console compares the logs instead. */
export function lagProblem(
  row: ProcessRow,
  { processes, leader, engine }: ClusterStatus,
): readonly Problem[] {
  const leaderPosition = processes.find(({ name }) => name === leader)?.position ?? 0;
  const lag = leaderPosition - (row.position ?? leaderPosition);
  if (row.life !== "ready" || !isOrderReplica(row) || lag <= normalLagCommandsMax) return [];
  const meaning =
    engine === "course" ? `It has ${lag} fewer orders.` : "It is catching up. Orders do not wait for it.";
  return [{ severity: "notice", title: `${row.name} is far behind the leader`, meaning }];
}

function replicaProblem(row: ProcessRow, cluster: ClusterStatus): readonly Problem[] {
  const { name, life, state, recovering, inDoubt, diskFull, diskHangsMs, silent } = row;
  if (life !== "ready") return [];
  const problems: Problem[] = [];
  if (silent) {
    problems.push({
      severity: "warning",
      title: `${name} does not respond`,
      meaning: "The process is running, but did not answer in time. Its figures may be out of date.",
      remedy: { advice: "If that lasts, check the machine's load and the process's log file." },
    });
  }
  if (diskFull) {
    problems.push({
      topic: "disks",
      severity: "warning",
      title: `The disk of ${name} is full`,
      meaning: `It ${fullDiskEffect(cluster)}, and then continues by itself.`,
      remedy: {
        advice: "Free some space or enlarge the disk. In the data directory, delete only *.set-aside-*.",
      },
    });
  }
  if (diskHangsMs !== undefined) {
    problems.push({
      topic: "disks",
      severity: "warning",
      title: `The disk of ${name} hangs`,
      meaning: `It has completed no write for ${Math.floor(diskHangsMs / 1_000)} s.`,
      remedy: { advice: "Check the disk and its mount." },
    });
  }
  if (state === "recovering") {
    problems.push({
      severity: "notice",
      title: `${name} is recovering`,
      meaning: `${recovering ?? "It gets its data from the other replicas"}.`,
    });
  } else if (inDoubt) {
    problems.push({
      severity: "notice",
      title: `${name} may have lost log entries`,
      meaning:
        "The end of its log was damaged. Until it has caught up, its vote for a leader counts only in a unanimous election. Keep the other replicas running.",
    });
  }
  return cluster.engine === "course" ? problems : [...problems, ...lagProblem(row, cluster)];
}

/** Lists the cut links, merging two opposite one-way cuts into one two-way cut. */
export function mergeOppositeLinkCuts(
  cuts: readonly LinkCut[],
): readonly (LinkCut & { readonly isOneWay: boolean })[] {
  return cuts.flatMap(({ from, to }, i) => {
    const back = cuts.findIndex((other) => other.from === to && other.to === from);
    return back >= 0 && back < i ? [] : [{ from, to, isOneWay: back < 0 }];
  });
}

function linkProblems({ links, engine }: ClusterStatus): readonly Problem[] {
  const remedy = { advice: "Heal the links.", request: { verb: "heal" } } as const;
  const { cuts = [], slows = [] } = links ?? {};
  const meaning =
    engine === "course"
      ? "Messages are held back until the link is healed. A message is lost if its caller times out before that."
      : "Data between them is held back, and arrives when the link is healed.";
  return [
    ...mergeOppositeLinkCuts(cuts).map(({ from, to, isOneWay }): Problem => {
      const title = isOneWay
        ? `${from} cannot send to ${to}`
        : `${from} and ${to} are cut off from each other`;
      return { severity: "warning", title, meaning, remedy };
    }),
    ...slows.map(({ name, delayMs, loss }): Problem => {
      const lossy = loss === 0 ? "" : `, and ${Math.round(loss * 100)} % of it is sent twice`;
      return {
        severity: "warning",
        title: `The links of ${name} are slow`,
        meaning: `Its traffic is delayed by ${delayMs} ms${lossy}.`,
        remedy,
      };
    }),
  ];
}

const scrubProblems = (cluster: ClusterStatus): readonly Problem[] =>
  scrubNotes(cluster).map(({ advice, ...note }) => ({
    topic: "disks",
    severity: "warning",
    ...note,
    remedy: { advice },
  }));

const severityRank = { critical: 0, warning: 1, notice: 2 } as const;

export const bySeverity = (a: Problem, b: Problem): number =>
  severityRank[a.severity] - severityRank[b.severity];

/** `ofOrders` are the problems that say whether orders continue. */
export function findProblems(
  cluster: ObservedCluster,
  ofOrders: readonly Problem[] = majorityProblem(cluster),
): readonly Problem[] {
  const { processes } = cluster;
  const found = [
    ...engineAndClockProblems(cluster),
    ...ofOrders,
    ...courseProtocolProblem(cluster),
    ...accessProblems(cluster),
    ...pausedFeatureProblems(cluster),
    ...certificateRenewalProblems(cluster),
    ...archiveProblems(cluster),
    ...scrubProblems(cluster),
    ...hostProblems(cluster),
    ...drainProblems(cluster),
    ...processes.flatMap((row) => lifecycleProblem(row, cluster)),
    ...processes.flatMap((row) => replicaProblem(row, cluster)),
    ...linkProblems(cluster),
  ];
  return found.toSorted(bySeverity);
}
