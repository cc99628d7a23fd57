/** Formats a market's status for the terminal. */

import { latestRules } from "../../app/schema.ts";
import { accessStatus } from "../../health/access-status.ts";
import { archiveStatus } from "../../health/archive-status.ts";
import {
  clockOffsetText,
  drainingHosts,
  externalLogErrors,
  failedCertificateRenewals,
  fullDiskEffect,
  mergeOppositeLinkCuts,
  pausedFeatureNotes,
  stalledRecoveryAdvice,
  unreachableLeaderText,
} from "../../health/problems.ts";
import { lastScrubLines, scrubNotes } from "../../health/scrub-status.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { type LinkRules, noLinkRules } from "../../lib/net/link-faults.ts";
import {
  areInodesLow,
  type FreeSpace,
  isDiskSpaceLow,
} from "../../processes/supervisor/data-directory/disk-usage.ts";
import { describeExternalTier } from "../../protocol/course.ts";
import type { ClusterStatus, DiskUsage, ProcessRow } from "../../protocol/process.ts";
import { countWithNoun } from "../../protocol/process-events.ts";

const hashDigitsShown = 8;
const bytesPerMebibyte = 1024 * 1024;

function processStateText(row: ProcessRow, leader: string | null): string {
  if (row.life !== "ready") return row.life;
  if (row.draining) return "draining";
  if (row.name === leader) return "leader *";
  if (row.membership === "learner") return "learner";
  if (row.membership === "none") return "not a member";
  return row.state ?? "ready";
}

/** Formats the percentage of a front-end's cacheable reads that its cache answered, such as "99% hits". */
function cacheHitRateText({ cache }: ProcessRow): string | undefined {
  const lookups = (cache?.hits ?? 0) + (cache?.misses ?? 0);
  if (cache === undefined || lookups === 0) return undefined;
  return `${Math.floor((cache.hits * 100) / lookups)}% hits`;
}

type Cell = string | number | undefined;
type Column = readonly [
  title: string,
  align: "padStart" | "padEnd",
  cell: (row: ProcessRow, leader: string | null) => Cell,
];
const nameColumn: Column = ["NAME", "padEnd", ({ name }) => name];
/** This column is shown only for a market on several hosts. */
const hostColumn: Column = ["HOST", "padEnd", ({ host }) => host ?? "(this one)"];
const columns: readonly Column[] = [
  ["ROLE", "padEnd", ({ role }) => role],
  ["STATE", "padEnd", processStateText],
  ["PID", "padStart", ({ pid }) => pid ?? undefined],
  ["PORT", "padStart", ({ port }) => port],
  ["POSITION", "padStart", ({ position }) => position],
  ["HASH", "padEnd", ({ stateHash }) => stateHash?.slice(0, hashDigitsShown)],
  ["ORDERS", "padStart", ({ orders }) => orders],
  ["CACHE", "padStart", cacheHitRateText],
  ["MEMORY", "padStart", ({ rssBytes }) => rssBytes && `${Math.round(rssBytes / bytesPerMebibyte)} MiB`],
  ["RESTARTS", "padStart", ({ restarts }) => restarts],
];

function processTable({ processes, leader }: ClusterStatus): string {
  const isOnSeveralHosts = processes.some(({ host }) => host !== undefined);
  const shown = [nameColumn, ...(isOnSeveralHosts ? [hostColumn] : []), ...columns];
  const cells = shown.map(([title, align, cellOf]) => {
    const column = [title, ...processes.map((row) => String(cellOf(row, leader) ?? "-"))];
    const width = Math.max(...column.map(({ length }) => length));
    return column.map((cell) => cell[align](width));
  });
  const lines = [undefined, ...processes].map((_, i) =>
    cells
      .map((column) => column[i])
      .join("  ")
      .trimEnd(),
  );
  return `${lines.join("\n")}\n`;
}

/** Returns one line for each problem of a process, to print below the process table. */
function processNotes(row: ProcessRow, cluster: ClusterStatus): readonly string[] {
  const { name, host, failure, state, recovering, inDoubt, diskFull, diskHangsMs } = row;
  const lines: string[] = [];
  if (failure !== undefined)
    lines.push(`${name}${host === undefined ? "" : ` on the host ${host}`} has failed: ${failure}\n`);
  if (row.crashing !== undefined) lines.push(`${name} keeps crashing: ${row.crashing}\n`);
  if (state === "recovering") lines.push(`${name} is recovering${recovering ? `: ${recovering}` : ""}\n`);
  if (inDoubt === true)
    lines.push(
      `${name} may have lost log entries, because the end of its log was damaged: until it has caught up, its vote for a leader counts only in a unanimous election\n`,
    );
  if (diskFull === true) lines.push(`${name}: the disk is full; it ${fullDiskEffect(cluster)}\n`);
  if (diskHangsMs !== undefined) {
    const seconds = Math.floor(diskHangsMs / 1_000);
    const now =
      state === "leader" || cluster.leader === null
        ? "no other replica can lead, so no order is taken"
        : "the other replicas continue without it";
    lines.push(
      `${name}: the disk has completed no write for ${seconds} s; ${now}. Check the disk and its mount\n`,
    );
  }
  return lines;
}

/**
 * Returns a line that lists the processes that must be upgraded before the market adopts the newest rules version.
 * Returns an empty string if the market has adopted it.
 */
export function pendingUpgradeNote({ processes, leader, silentHosts = [] }: ClusterStatus): string {
  const rules = processes.find(({ name }) => name === leader)?.rules;
  if (rules === undefined || rules >= latestRules) return "";
  const outdated = processes.filter(({ role, life, knownRules = 1 }) => {
    return knownRules < latestRules && (role === "order" || life === "ready" || life === "paused");
  });
  const names = outdated.map(({ name }) => name).join(", ");
  const conditions = silentHosts.map(
    (host) =>
      `when the host ${host} answers, has been silent for up to a day, or is removed with ${quoteCommand("member", `remove ${host}`)}`,
  );
  if (names !== "") conditions.push(`when these processes run this version too: ${names}`);
  const when = conditions.join(", and ") || "in a moment";
  return `the market still uses rules ${rules}; it adopts rules ${latestRules} ${when}\n`;
}

/** Returns one line for each network link that `cut` or `slow` has changed. A cut in both directions takes one line. */
function linkNotes({ cuts, slows }: LinkRules): readonly string[] {
  const cutLines = mergeOppositeLinkCuts(cuts).map(({ from, to, isOneWay }) =>
    isOneWay
      ? `traffic from ${from} to ${to} is blocked\n`
      : `${from} and ${to} are cut off from each other\n`,
  );
  const slowLines = slows.map(({ name, delayMs, loss }) => {
    const lossy = loss === 0 ? "" : `, with a loss probability of ${loss}`;
    return `traffic of ${name} is delayed by ${delayMs} ms${lossy}\n`;
  });
  return [...cutLines, ...slowLines];
}

/**
 * Returns lines about problems of the hosts and of the external log engine, which may be the cause of all other
 * problems.
 */
function hostNotes({ silentHosts = [], clockOffsets = [], ...cluster }: ClusterStatus): readonly string[] {
  return [
    ...externalLogErrors(cluster).map((words) => `requests to etcd or PostgreSQL are failing: ${words}\n`),
    ...drainingHosts(cluster).map(
      (host) =>
        `${host} is draining; to stop draining, run ${quoteCommand("drain", "--undo")} on that host\n`,
    ),
    ...failedCertificateRenewals(cluster).map(
      ([host, why]) => `the certificate of ${host} was not renewed: ${why}\n`,
    ),
    ...silentHosts.map(
      (host) => `the host ${host} does not answer; if it is gone for good: member remove ${host}\n`,
    ),
    ...clockOffsets.map(
      (offset) =>
        `${clockOffsetText(offset)}; correct the wrong clock, because the leader's clock decides sale dates\n`,
    ),
  ];
}

function accessNotes(cluster: ClusterStatus): readonly string[] {
  const { kinds, warnings } = accessStatus(cluster);
  const differing = kinds.length > 1 ? ", depending on the front-end" : "";
  const lines = kinds.length === 0 ? [] : [`access: ${kinds.join(" or ")}${differing}`, ...warnings];
  return lines.map((line) => `${line}\n`);
}

export function formatByteSize(bytes: number): string {
  const mebibytes = Math.round(bytes / bytesPerMebibyte);
  return mebibytes < 1024 ? `${mebibytes} MiB` : `${(mebibytes / 1024).toFixed(1)} GiB`;
}

function diskFullForecastText(seconds: number): string {
  const hours = Math.ceil(seconds / 3_600);
  if (hours > 365 * 24) return "";
  const time = hours <= 48 ? countWithNoun(hours, "hour") : countWithNoun(Math.round(hours / 24), "day");
  return `, full in about ${time} at the recent rate`;
}

/** Continues a text about free bytes, if it is the inodes that run out. */
export const lowInodesText = (disk: FreeSpace): string =>
  areInodesLow(disk) ? `, and inodes for only ${countWithNoun(disk.freeInodes ?? 0, "more file")}` : "";

export function diskUsageText(disk: DiskUsage): string {
  const { dataBytes, freeBytes, totalBytes, fullInSeconds } = disk;
  const space = `${formatByteSize(dataBytes)} of data, ${formatByteSize(freeBytes)} of ${formatByteSize(totalBytes)} free${lowInodesText(disk)}`;
  return space + (fullInSeconds === undefined ? "" : diskFullForecastText(fullInSeconds));
}

function diskNote(disk: DiskUsage): string {
  const advice = isDiskSpaceLow(disk)
    ? "; free some space or enlarge the disk, because a full one stops orders"
    : "";
  return `disk${disk.host === undefined ? "" : ` of ${disk.host}`}: ${diskUsageText(disk)}${advice}\n`;
}

function archiveNotes(cluster: ClusterStatus): readonly string[] {
  const { lines, notes } = archiveStatus(cluster);
  const warnings = notes.map(({ title, meaning, advice }) => `${title}: ${meaning} ${advice}`);
  return [...lines, ...warnings].map((line) => `${line}\n`);
}

export function statusText(cluster: ClusterStatus): string {
  const without = cluster.isLeaderless
    ? "the servers take turns"
    : `no ${cluster.externalTiers ? "known " : ""}leader`;
  const leadership = cluster.leader === null ? without : `${cluster.leader} leads`;
  const term =
    cluster.engine === "course"
      ? ` (protocol ${cluster.protocol ?? "of a course"}: UNSAFE)`
      : ` in term ${cluster.term}`;
  const headline = `market ${cluster.market}, ${unreachableLeaderText(cluster) ?? leadership + term}`;
  const links = linkNotes(cluster.links ?? noLinkRules);
  const stalled = stalledRecoveryAdvice(cluster) ?? (cluster.leader === null ? cluster.obstacle : undefined);
  const below = [
    cluster.standalone
      ? "standalone: both roles share one process and its memory; there is no failover\n"
      : "",
    ...(cluster.externalTiers ?? []).map((tier) => `${describeExternalTier(tier)}\n`),
    ...accessNotes(cluster),
    ...[...pausedFeatureNotes(cluster), ...scrubNotes(cluster)].map(
      ({ title, meaning, advice }) => `${title}. ${meaning} ${advice}\n`,
    ),
    ...(cluster.disks ?? []).map(diskNote),
    ...lastScrubLines(cluster).map((line) => `${line}\n`),
    ...archiveNotes(cluster),
    ...hostNotes(cluster),
    ...cluster.processes.flatMap((row) => processNotes(row, cluster)),
    stalled === undefined ? "" : `${stalled}\n`,
    ...links,
    pendingUpgradeNote(cluster),
  ].join("");
  return `${headline}\n\n${processTable(cluster)}${below === "" ? "" : `\n${below}`}`;
}
