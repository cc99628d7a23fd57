/**
 * The checks of the `doctor` subcommand, as pure functions of the data that it has gathered (`DoctorFacts`). They
 * report the current problems in the cluster status, and also risks that would matter only during a load peak. A check with
 * a matching alert in docs/alerts.yml uses that alert's threshold.
 */

import { accessStatus } from "../../health/access-status.ts";
import { quorumStatusOf, usesEmbeddedLog } from "../../health/majority.ts";
import {
  bySeverity,
  findProblems,
  hostText,
  lagProblem,
  type Problem,
  type ProblemTopic,
  problemTopics,
} from "../../health/problems.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { type DurationCounts, durationBucketBounds } from "../../lib/duration-histogram.ts";
import {
  areInodesLow,
  type FreeSpace,
  isDiskSpaceLow,
} from "../../processes/supervisor/data-directory/disk-usage.ts";
import type { ProcessMetrics, Sample } from "../../protocol/metrics.ts";
import type { ClusterStatus } from "../../protocol/process.ts";
import { diskUsageText, formatByteSize, lowInodesText, pendingUpgradeNote } from "../output/status-text.ts";
import { type CheckOf, type EngineFacts, engineChecks } from "./engine-checks.ts";
import { type NextStart, nextStartProblems } from "./next-start.ts";
import { removalAdvice, type SetAsideData } from "./set-aside-data.ts";
import { type WebhookFacts, webhookProblems } from "./webhook-checks.ts";

export interface DoctorFacts extends EngineFacts {
  readonly cluster: ClusterStatus;
  /** The metrics of all hosts. */
  readonly metrics: readonly ProcessMetrics[];
  /** Why the file system of this host's data directory is unsuitable. */
  readonly fileSystemProblem: string | undefined;
  readonly setAside?: readonly SetAsideData[];
  /** Whether the archive is where `init` put it: beside the data directory, on the same disk. */
  readonly isArchiveBesideData?: boolean;
  /** The free space of an archive in a directory, if it was measured, or "late" if its disk did not answer. */
  readonly archiveDisk?: FreeSpace | "late" | undefined;
  /** What a restart of this host would do. */
  readonly nextStart?: NextStart | undefined;
  /** Whether the market was made by `restore --staging`. */
  readonly isStaging?: boolean;
  /** The API keys, or an error message if they could not be listed. */
  readonly keys: readonly { readonly status: string; readonly scopes: readonly string[] }[] | string;
  /**
   * The market's access settings, or an error message if they could not be fetched. `doctor` uses this field and
   * `retiredItems` only for suggestions, so it ignores errors in both.
   */
  readonly access: { readonly kind: string; readonly hideSalesFigures?: boolean } | string;
  readonly retiredItems: readonly { readonly name: string; readonly hidden?: boolean }[] | string;
  /** Warnings about the settings of sales. A market reports none until it has adopted rules version 10. */
  readonly saleWarnings: readonly Readonly<Record<"title" | "meaning" | "advice", string>>[] | string;
  readonly webhooks: readonly WebhookFacts[] | string;
  /** The durations of waiting lists' offers, or an error message. They are read only if a webhook gets offers late. */
  readonly offerSeconds?: readonly number[] | string;
}

/** What `doctor --json` prints. */
export interface DoctorReport {
  /** The findings, sorted with the most important first. */
  readonly findings: readonly (Required<Omit<Problem, "remedy" | "outage">> & { readonly advice?: string })[];
  /** The topics that `doctor` could not check, because it could not gather the data for them. */
  readonly unchecked: readonly { readonly topic: ProblemTopic; readonly reason: string }[];
  readonly passed: readonly ProblemTopic[];
  /** How far each webhook is. Absent if there is none. */
  readonly webhooks?: readonly Pick<WebhookFacts, "id" | "status" | "behindSeconds" | "failing">[];
}

type Check = CheckOf<DoctorFacts>;

const thresholds = {
  /** Warn if a front-end can serve fewer connections than this, which is half of the normal maximum. */
  connections: 10_000,
  /** Warn if the 99th percentile of log write latency exceeds this. Checked only after at least `writes` writes. */
  writeSeconds: 0.1,
  writes: 1_000,
  limitCounts: 950_000,
} as const;

/** Returns all samples of a metric, each with the name of its process and a description of its host for messages. */
function metricSamples({ cluster, metrics }: DoctorFacts, name: string) {
  return metrics.flatMap(({ process, samples }) => {
    const host = hostText(cluster.processes.find((row) => row.name === process) ?? {});
    return samples
      .filter((sample) => sample.name === name)
      .map((sample: Sample) => ({ ...sample, process, host }));
  });
}

const gaugeSamples = (facts: DoctorFacts, name: string) =>
  metricSamples(facts, name).flatMap(({ value, ...sample }) =>
    typeof value === "number" ? [{ ...sample, value }] : [],
  );

/**
 * Reports a market that would stop if one more replica failed. A market that has stopped already is reported by
 * `findProblems`.
 */
const checkRedundancy: Check = ({ cluster }) => {
  const { spare, connected, replicas } = quorumStatusOf(cluster);
  if (spare !== 0) return [];
  if (cluster.standalone) {
    const meaning =
      "It has one copy of its data, and no failover. docs/operate/one-process.md shows how to add replicas.";
    return { severity: "notice", title: "The market is standalone", meaning };
  }
  const more = usesEmbeddedLog(cluster)
    ? `add replicas with ${quoteCommand("member", "add")}, up to an odd number`
    : "add more hosts";
  const isAnyMissing = connected < replicas || cluster.silentHosts !== undefined;
  const recovering = cluster.processes.filter(
    ({ role, life, state }) => role === "order" && (life === "starting" || state === "recovering"),
  );
  const advice =
    recovering.length > 0
      ? `Wait for the recovery of ${recovering.map(({ name }) => name).join(" and ")}.`
      : isAnyMissing
        ? `Restart the missing replicas, or ${more}.`
        : `A${more.slice(1)}.`;
  return {
    severity: "warning",
    title: "The market cannot survive the failure of an order replica",
    meaning: "If one more order replica fails, the market stops taking orders.",
    remedy: { advice },
  };
};

const checkRulesVersion: Check = ({ cluster }) => {
  const note = pendingUpgradeNote(cluster).trim();
  return note === ""
    ? []
    : { severity: "notice", title: "An upgrade is not complete", meaning: `For now ${note}.` };
};

const checkOpenAccess: Check = ({ cluster }) => {
  const { kinds, warnsOfOpenMarket } = accessStatus(cluster);
  // Avoid a duplicate: front-ends already warn when they detect that an open market is publicly reachable.
  if (!kinds.includes("open") || warnsOfOpenMarket) return [];
  return {
    topic: "access",
    severity: "warning",
    title: "The market is open",
    meaning: "Anybody who reaches it can order without paying.",
    remedy: { advice: `Run ${quoteCommand("access", "shop")} (docs/build/access.md).` },
  };
};

const checkCheckoutKey: Check = ({ cluster, keys }) => {
  if (typeof keys === "string" || accessStatus(cluster).kinds.every((kind) => kind === "open")) return [];
  if (keys.some(({ status, scopes }) => status !== "revoked" && scopes.includes("checkout"))) return [];
  return {
    topic: "access",
    severity: "warning",
    title: "No key has the scope checkout",
    meaning: "Your shop can place orders only with a token that has every permission.",
    remedy: { advice: `Give it a key: ${quoteCommand("key", "add web --scope checkout")}.` },
  };
};

const checkPublicSalesFigures: Check = ({ access }) => {
  if (typeof access === "string" || access.kind === "open" || access.hideSalesFigures) return [];
  return {
    topic: "access",
    severity: "notice",
    title: `${access.kind === "shop" ? "Strangers" : "Buyers"} can see your sales figures`,
    meaning: "Your revenue can be calculated from prices and units sold.",
    remedy: {
      advice: `To hide them, run ${quoteCommand("access", "--sales-figures hidden")} (docs/build/access.md).`,
    },
  };
};

const checkVisibleRetiredItems: Check = ({ access, retiredItems }) => {
  if (typeof access === "string" || access.kind === "open" || typeof retiredItems === "string") return [];
  const visible = retiredItems.find(({ hidden }) => !hidden);
  if (visible === undefined) return [];
  return {
    topic: "access",
    severity: "notice",
    title: `${access.kind === "shop" ? "Strangers" : "Buyers"} can see retired items`,
    meaning: `One of them is ${JSON.stringify(visible.name)}.`,
    remedy: { advice: 'Give unreleased items `"hidden": true` (docs/build/access.md).' },
  };
};

/**
 * Reports questionable sale settings. The findings have the severity `notice`, which does not affect `doctor`'s exit
 * code, because the settings may be intended and scripts rely on that code.
 */
const checkSaleSettings: Check = ({ saleWarnings }) =>
  (typeof saleWarnings === "string" ? [] : saleWarnings).map(({ title, meaning, advice }) => ({
    topic: "sales",
    severity: "notice",
    title,
    meaning,
    remedy: { advice },
  }));

const checkEncryption: Check = ({ cluster }) =>
  cluster.processes
    .filter(({ isUnencrypted }) => isUnencrypted)
    .map((row) => ({
      topic: "tls",
      severity: "warning",
      title: `Other machines reach ${hostText(row)} without TLS`,
      meaning: "Keys and buyers' tokens can be read in transit.",
      remedy: {
        advice:
          "Start it with --tls-cert and --tls-key, or name the proxy that terminates TLS with --trust-proxy (docs/operate/https-and-proxies.md).",
      },
    }));

/** The supervisor warns before the expiry, by the certificate's own lifetime, and `findProblems` reports that. */
const checkCertificateExpiry: Check = (facts) =>
  gaugeSamples(facts, "bazaar_certificate_left_seconds")
    .filter(({ value }) => value <= 0)
    .map(({ host }) => ({
      topic: "tls",
      severity: "critical",
      title: `The certificate of ${host} has expired`,
      meaning: "Clients refuse an expired certificate.",
      remedy: { advice: "Replace the files of --tls-cert and --tls-key. No restart is needed." },
    }));

const checkArchiveEnabled: Check = ({ cluster, isStaging }) => {
  const advice = isStaging
    ? "This is a staging copy, which cannot have an archive. Take no real orders with it."
    : "Start it with --archive (docs/operate/backups.md).";
  const lacking = cluster.processes.filter(
    (row) => row.role === "order" && row.position !== undefined && row.life === "ready" && !row.archive,
  );
  return lacking.map((row) => ({
    topic: "archive",
    severity: "warning",
    title: `T${hostText(row).slice(1)} writes no archive`,
    meaning: cluster.processes.some(({ archive }) => archive)
      ? "Only the other hosts archive the log. While that host leads, the log may be trimmed before they have done so."
      : "If the data is lost, or an import must be undone, all orders since the last backup are lost.",
    remedy: { advice },
  }));
};

/** The leader trims a log in etcd or PostgreSQL by its own archive, so another host's archive may lack those entries. */
const checkArchiveShared: Check = ({ cluster }) => {
  const locations = new Set(cluster.processes.flatMap(({ archive }) => archive?.location ?? []));
  if (locations.size < 2 || usesEmbeddedLog(cluster)) return [];
  return {
    topic: "archive",
    severity: "notice",
    title: "The hosts write different archives",
    meaning: `They are ${[...locations].join(" and ")}. If all hosts are lost, --auto-restore may find one that does not reach the log.`,
    remedy: { advice: "Give every host the same --archive." },
  };
};

const checkArchiveDisk: Check = ({ isArchiveBesideData }) => {
  if (!isArchiveBesideData) return [];
  return {
    topic: "archive",
    severity: "notice",
    title: "The archive shares a disk with the data",
    meaning: "The archive can undo a mistake, but a failure of that disk would destroy both.",
    remedy: {
      advice:
        "Set `archive` to a directory on another disk, or to s3://BUCKET/PATH (docs/operate/backups.md).",
    },
  };
};

/** A notice, because orders do not wait for the archive, and scripts rely on `doctor`'s exit code. */
const checkArchiveSpace: Check = ({ archiveDisk: disk, isArchiveBesideData }) => {
  if (typeof disk !== "object" || isArchiveBesideData || !isDiskSpaceLow(disk)) return [];
  return {
    topic: "archive",
    severity: "notice",
    title: "The archive's disk is running out of space",
    meaning: `It has ${formatByteSize(disk.freeBytes)} free${lowInodesText(disk)}. Once it is full, new orders are not archived.`,
    remedy: { advice: "Give it more space, or lower --archive-keep." },
  };
};

const checkNextStart: Check = ({ nextStart }) => (nextStart ? nextStartProblems(nextStart) : []);

const checkDiskSpace: Check = ({ cluster: { disks = [] } }) =>
  disks.filter(isDiskSpaceLow).map((disk) => ({
    topic: "disks",
    severity: "warning",
    title: `The disk of ${hostText(disk)} is running out of space`,
    meaning: `It has ${diskUsageText(disk)}. A full disk stops orders.`,
    remedy: {
      advice: `Enlarge the disk, or ${areInodesLow(disk) ? "delete files of other programs" : "free some space"} (docs/operate/troubleshooting.md).`,
    },
  }));

const checkFileSystem: Check = ({ fileSystemProblem }) => {
  if (fileSystemProblem === undefined) return [];
  return {
    topic: "disks",
    severity: "warning",
    title: "The file system of this host's data directory is unsuitable",
    meaning: `The reason: ${fileSystemProblem}.`,
    remedy: { advice: "Stop this host, and move the directory to a local ext4 or XFS." },
  };
};

/** A notice, because the operator may keep the copies on purpose, and scripts rely on `doctor`'s exit code. */
const checkSetAsideData: Check = ({ setAside = [] }) => {
  if (setAside.length === 0) return [];
  return {
    topic: "disks",
    severity: "notice",
    title: "Healing or a recovery has left old copies of the data on this host",
    meaning: "They take space, and still have the customers who were erased since.",
    remedy: { advice: removalAdvice(setAside) },
  };
};

function hasSlowWrites({ counts }: DurationCounts): boolean {
  const sum = (some: readonly number[]): number => some.reduce((a, b) => a + b, 0);
  const slow = counts.slice(durationBucketBounds.indexOf(thresholds.writeSeconds) + 1);
  return sum(counts) >= thresholds.writes && 100 * sum(slow) > sum(counts);
}

const checkLogWriteLatency: Check = (facts) => {
  const [topic, what] = usesEmbeddedLog(facts.cluster)
    ? (["disks", "its disk"] as const)
    : (["engine", "the engine's disks and the network to it"] as const);
  return metricSamples(facts, "bazaar_log_write_duration_seconds")
    .filter(({ value }) => typeof value !== "number" && hasSlowWrites(value))
    .map(({ process }) => ({
      topic,
      severity: "warning",
      title: `${process} writes the log slowly`,
      meaning: `Since it started, over 1 % of its writes took more than ${thresholds.writeSeconds} s. Orders wait for them.`,
      remedy: { advice: `Check the speed and the load of ${what}.` },
    }));
};

const checkOpenFilesLimit: Check = (facts) =>
  gaugeSamples(facts, "bazaar_connections_max")
    .filter(({ value }) => value < thresholds.connections)
    .map(({ host, value }) => ({
      topic: "limits",
      severity: "warning",
      title: `A front-end of ${host} serves only ${value} connections`,
      meaning: "Its limit on open files is low, so it refuses additional connections.",
      remedy: {
        advice:
          "Start it with a higher limit: `ulimit -n 65536`, LimitNOFILE=65536 under systemd, or --ulimit nofile=65536 in a container.",
      },
    }));

const checkLimitCountCapacity: Check = (facts) =>
  gaugeSamples(facts, "bazaar_purchase_counts")
    .filter(({ value }) => value > thresholds.limitCounts)
    .map(() => ({
      topic: "limits",
      severity: "warning",
      title: "The table of purchases per customer is almost full",
      meaning: "At the limit, new buyers of items with maxPerCustomer are refused.",
      remedy: { advice: "Retire the items of past sales, or remove their maxPerCustomer." },
    }));

const knownWebhooks = ({ webhooks }: DoctorFacts): readonly WebhookFacts[] =>
  typeof webhooks === "string" ? [] : webhooks;

const checkWebhooks: Check = (facts) =>
  knownWebhooks(facts).flatMap((webhook) =>
    webhookProblems(webhook, typeof facts.offerSeconds === "object" ? facts.offerSeconds : []),
  );

const checks: readonly Check[] = [
  ({ cluster }) => findProblems(cluster),
  checkRedundancy,
  ...engineChecks,
  checkRulesVersion,
  checkNextStart,
  checkOpenAccess,
  checkCheckoutKey,
  checkEncryption,
  checkCertificateExpiry,
  checkDiskSpace,
  checkFileSystem,
  checkSetAsideData,
  checkLogWriteLatency,
  checkArchiveEnabled,
  checkArchiveShared,
  checkArchiveDisk,
  checkArchiveSpace,
  checkOpenFilesLimit,
  checkLimitCountCapacity,
  checkWebhooks,
  checkPublicSalesFigures,
  checkVisibleRetiredItems,
  checkSaleSettings,
];

function problemToFinding({
  topic = "processes",
  severity,
  title,
  meaning,
  remedy,
}: Problem): DoctorReport["findings"][number] {
  if (remedy === undefined) return { topic, severity, title, meaning };
  const { advice, request } = remedy;
  const operand = request !== undefined && "name" in request ? request.name : undefined;
  const command = request === undefined ? "" : ` Run ${quoteCommand(request.verb, operand)}.`;
  return { topic, severity, title, meaning, advice: advice + command };
}

function uncheckedTopics(facts: DoctorFacts): DoctorReport["unchecked"] {
  const measured = new Set(metricSamples(facts, "bazaar_connections_max").map(({ process }) => process));
  const unmeasuredFrontend = facts.cluster.processes.find(
    ({ role, name }) => role === "frontend" && !measured.has(name),
  );
  const withoutMetrics = unmeasuredFrontend && `${unmeasuredFrontend.name} has sent no metrics.`;
  const { processes, disks = [], silentHosts = [], engine, engineTransport } = facts.cluster;
  const unmeasured = [...processes, ...silentHosts.map((host) => ({ host }))].filter(
    ({ host }) => !disks.some((disk) => disk.host === host),
  );
  const unmeasuredHosts = [...new Set(unmeasured.map(hostText))].join(" and ");
  const hasReportingReplica = processes.some(
    ({ role, life, silent }) => role === "order" && life === "ready" && !silent,
  );
  const reasons = [
    ["access", facts.keys],
    [
      "tls",
      withoutMetrics ??
        (engine === "postgres" && !engineTransport && "This host reports no connection to PostgreSQL."),
    ],
    ["disks", unmeasuredHosts !== "" && `The free space of ${unmeasuredHosts} is unknown.`],
    ["limits", withoutMetrics],
    ["archive", !hasReportingReplica && "No order replica is reporting the archive's status."],
    ["archive", facts.archiveDisk === "late" && "The archive's disk does not answer. Check its mount."],
    ["sales", facts.cluster.leader === null && "Only a leader knows whether sales are paused."],
    ["webhooks", facts.webhooks],
    ["webhooks", facts.offerSeconds],
  ] as const;
  return reasons.flatMap(([topic, reason]) => (typeof reason === "string" ? [{ topic, reason }] : []));
}

function isTopicApplicable(topic: ProblemTopic, cluster: ClusterStatus): boolean {
  if (topic === "clocks") return cluster.processes.some(({ host }) => host !== undefined);
  return topic !== "engine" || !usesEmbeddedLog(cluster);
}

/** Runs all checks. Identical findings from several processes are listed once. */
export function diagnose(facts: DoctorFacts): DoctorReport {
  // The published protocols have none of the features that the other checks are about.
  if (facts.cluster.engine === "course") {
    const lags = facts.cluster.processes.flatMap((row) => lagProblem(row, facts.cluster));
    return {
      findings: [...findProblems(facts.cluster), ...lags].map(problemToFinding),
      unchecked: [],
      passed: [],
    };
  }
  const found = checks.flatMap((check) => check(facts));
  const distinct = new Map(found.map((one) => [`${one.title} ${one.meaning}`, one]));
  const findings = [...distinct.values()].sort(bySeverity).map(problemToFinding);
  const unchecked = uncheckedTopics(facts);
  const named = new Set([...findings, ...unchecked].map(({ topic }) => topic));
  // Do not list the topic "archive" as passed while a replica reports an archive problem, such as a failing full
  // backup. That holds even if the problem's cause is listed under another topic.
  if (facts.cluster.processes.some(({ archive }) => archive?.problem !== undefined)) named.add("archive");
  const webhooks = knownWebhooks(facts).map(({ id, status, behindSeconds, failing = [] }) => ({
    id,
    status,
    ...(behindSeconds !== undefined && { behindSeconds }),
    failing,
  }));
  return {
    findings,
    unchecked,
    passed: problemTopics.filter((topic) => !named.has(topic) && isTopicApplicable(topic, facts.cluster)),
    ...(webhooks.length > 0 && { webhooks }),
  };
}
