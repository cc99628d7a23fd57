/**
 * The messages with which `up` refuses data that lacks archived sales. Bazaar cannot know which side served real
 * customers, because either may be a copy or a trial. So a message counts what each choice loses, recommends none, and
 * prints commands that work unchanged.
 */
import { existsSync } from "node:fs";
import { type CommandFailure, usageFailure } from "../../lib/command-line/command-failure.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { upCommand } from "../../protocol/recovery-advice.ts";
import type { ComparisonFinding } from "../../storage/archive/comparison/compare-archive.ts";
import type { LocalData } from "../../storage/archive/comparison/compare-folder.ts";
import { listArchiveEnd } from "../../storage/archive/comparison/compare-log.ts";
import { countLocalSales } from "../../storage/archive/comparison/local-sales.ts";
import { hasSales } from "../../storage/archive/comparison/missing-sales.ts";
import {
  describeMissingSales,
  hasDefiniteMissingSales,
} from "../../storage/archive/comparison/record-findings.ts";
import { lastArchivedIndex, lastArchivedTimeMs } from "../../storage/archive/maintenance/inventory.ts";
import { openArchiveWithTimeout } from "../../storage/archive/objects/impatient-archive.ts";
import { objectsInFolder } from "../../storage/archive/objects/objects.ts";
import { readCurrentMetadata } from "../../storage/archive/restore/find-market.ts";
import { formatMarketList, type MarketSummary } from "../../storage/archive/restore/market-summary.ts";
import { noFullCopyReason } from "../../storage/archive/restore/replay.ts";

export interface RefusedStart {
  /** The data directory, which is locked. */
  readonly data: string;
  /** The archive's location. */
  readonly location: string;
  /** The market's name. */
  readonly name: string;
  readonly engineUrl?: string | undefined;
  readonly isStandalone?: boolean;
}

type Findings = readonly ComparisonFinding[];

const summariesOf = (missing: Findings): readonly MarketSummary[] =>
  missing.flatMap(({ verdict }) => (verdict.kind === "unrelated" ? verdict.summary : []));

function formatFindings(missing: Findings): string {
  const related = missing.flatMap(({ location, verdict }) =>
    verdict.kind === "missing" ? `  ${location}  ${describeMissingSales(verdict.sales)}` : [],
  );
  return [...related, formatMarketList(summariesOf(missing))].join("\n").trimEnd();
}

const ignoreFlag = ({ id, end, verdict }: ComparisonFinding): string =>
  `--ignore-archived ${id}${verdict.kind === "unrelated" ? "" : `@${end}`}`;

const notRestorableAdvice = (location: string): string =>
  `\`restore\` cannot recover the sales of ${location} without a readable full copy. Look for the data directory that made them, or for a backup file of it.`;

/** The commands name the engine by a variable, because its address may contain a password. */
const logFlag = ({ engineUrl }: RefusedStart, variable: string): string =>
  engineUrl === undefined ? "" : ` --log "$${variable}"`;

function restoreCommand(
  start: RefusedStart,
  folder: string,
  untilMs: number | undefined,
  log: string,
): string {
  const until = untilMs === undefined ? "" : ` --until ${isoTime(untilMs)}`;
  return `\`bazaar restore ${quoteForShell(folder)}${until} --data ${quoteForShell(start.data)}${start.isStandalone ? " --orders 1" : ""}${logFlag(start, log)}\``;
}

/** Says how to restore each of these markets into a data directory that has no market. */
export function restoreChoices(start: RefusedStart, markets: readonly MarketSummary[]): readonly string[] {
  const choices = markets.map(({ location, restorations, restorableUntilMs: untilMs }) =>
    restorations === undefined
      ? notRestorableAdvice(location)
      : `To restore ${markets.length > 1 ? location : "it"}${untilMs === undefined ? "" : " as far as it can be read"}, run ${restoreCommand(start, location, untilMs, "LOG")}.`,
  );
  const several =
    "Choose the market that served your customers; the newest may be a trial. If another has sales that it lacks, `up` then counts both sides, and asks you to confirm.";
  const engine =
    "LOG is the engine's address. Check it first: if the market's log is elsewhere, correct --join instead of restoring, or two markets would sell the same units. If you chose a --host-name, pass it to `restore` too.";
  return [...(markets.length > 1 ? [several] : []), ...choices, ...(start.engineUrl ? [engine] : [])];
}

export function marketAlreadyArchivedFailure(start: RefusedStart, missing: Findings): CommandFailure {
  return usageFailure(
    `${start.data} has no market, but the archive has the market ${JSON.stringify(start.name)}. No new market was created, because it would sell units that the archived market has already sold.\n${formatFindings(missing)}`,
    "If the market's data directory is elsewhere, mount that volume or correct --data: it may have orders that the archive lacks.",
    ...restoreChoices(start, summariesOf(missing)),
    `To create a new market without these sales, add ${missing.map(ignoreFlag).join(" ")}.`,
  );
}

const replacedAdvice =
  "If the other market runs on an engine, or can still be started there, do not restore it: give --join its address, and --data an empty directory.";

/**
 * Throws if a host would revive a stopped market on an engine although a restore of it has run since. Both would then
 * sell the same units, and an orchestrator restarts a forgotten host without anybody reading a warning.
 */
export async function refuseReplacedMarket(
  start: RefusedStart,
  data: LocalData,
  findings: Findings,
): Promise<void> {
  if (start.engineUrl === undefined) return;
  const ranUntilMs = async (id: string, near = 0): Promise<number> =>
    lastArchivedTimeMs(
      await listArchiveEnd(objectsInFolder(openArchiveWithTimeout(start.location), `${id}/`), near),
    );
  for (const finding of findings) {
    if (finding.verdict.kind !== "clear" || !finding.verdict.isSuccessor) continue;
    // Ask this first, so that an error of the archive cannot keep a host from joining a running market.
    if ((await data.ifStopped()) === undefined) return;
    const ownMs = await ranUntilMs(data.origin.cluster, data.recentIndex);
    if ((await ranUntilMs(finding.id, finding.end)) <= ownMs) continue;
    throw usageFailure(
      `The market at this address was restored to ${finding.location}, and the restored one has run since. This host was not started, because both markets would sell the same units.`,
      replacedAdvice,
      `If the restore was only a trial, stop it, and add ${ignoreFlag(finding)}.`,
    );
  }
}

/** `findings` are about the configured archive. `missing` are the reasons to refuse, also from the previous archive. */
export async function outdatedDataFailure(
  start: RefusedStart,
  local: LocalData,
  missing: Findings,
  findings: Findings,
): Promise<CommandFailure> {
  const { data, location } = start;
  const has = missing.some(({ verdict }) => hasDefiniteMissingSales(verdict)) ? "has" : "may have";
  // The new archive is inside the old one, because the market may be unable to write anywhere else.
  const newArchive = missing.some((each) => each.of === "own" && findings.includes(each))
    ? `, and from now on use --archive ${quoteForShell(`${location.replace(/\/+$/, "")}/continued-${Date.now()}`)}`
    : "";
  const restores: string[] = [];
  for (const folder of missing) restores.push(await restoreAdvice(start, local, folder, missing, findings));
  const engine =
    "NEW_LOG is the engine's address with a new name, and replaces --join. If you chose a --host-name, pass it to `restore` too. The other hosts then join NEW_LOG with empty data directories.";
  return usageFailure(
    `The archive ${has} sales that the market in ${data} lacks. The market was not started, because it could sell, ship or refund the same goods again.\n${formatFindings(missing)}`,
    "If newer data is elsewhere, mount that volume or correct --data. Otherwise choose the side that served your customers; the other may be a copy or a trial, which you must stop.",
    ...(start.engineUrl ? [replacedAdvice] : []),
    `To continue with ${data}, and lose the sales above, add ${missing.map(ignoreFlag).join(" ")}${newArchive}.`,
    ...restores,
    "Restore only a market that runs nowhere, and never start its old data again: both would sell the same units.",
    ...(start.engineUrl ? [engine] : []),
    "Give `up` its other flags as before. The units of lost sales are on sale again, and new orders may get their numbers.",
  );
}

/** Says what it loses to replace the local data by the archived market `folder`, and how to do it. */
async function restoreAdvice(
  start: RefusedStart,
  local: LocalData,
  folder: ComparisonFinding,
  missing: Findings,
  findings: Findings,
): Promise<string> {
  const { location, verdict } = folder;
  const [summary] = summariesOf([folder]);
  const sales = verdict.kind === "missing" ? verdict.sales : undefined;
  if (summary ? summary.restorations === undefined : sales?.problem === noFullCopyReason)
    return notRestorableAdvice(location);
  const untilMs = (summary ?? sales)?.restorableUntilMs;
  const losses = [
    await describeLocalLoss(start, local, folder, summary ? 0 : sales?.sharedPosition),
    untilMs !== undefined && `what the folder has after ${isoTime(untilMs)}`,
    missing.length > 1 && "the sales above that only the other folders have",
  ].filter(Boolean);
  const restored = { ...start, data: unusedDirectory(start.data), archive: start.location };
  const up = [upCommand(restored) + logFlag(start, "NEW_LOG")];
  for (const other of findings) if (other !== folder) up.push(...(await flagToGiveUp(start, other)));
  return `To continue from ${location}, and lose ${losses.join(", and ")}, run ${restoreCommand(restored, location, untilMs, "NEW_LOG")} and then \`${up.join(" ")}\`.`;
}

async function describeLocalLoss(
  { data }: RefusedStart,
  local: LocalData,
  { of }: ComparisonFinding,
  after?: number,
): Promise<string> {
  // The refusal must be printed even if a damaged database cannot be counted.
  const sales = after === undefined ? undefined : await countLocalSales(local, after).catch(() => undefined);
  if (sales === undefined) return `an unknown number of orders, if any, that only ${data} has`;
  if (!hasSales(sales)) return `no sale of ${data}`;
  const carried = of === "other" && sales.others > 0 ? " (less the changes that a restore carried over)" : "";
  return `${sales.isExact ? "" : "up to "}${describeMissingSales(sales)} that only ${data} has${carried}`;
}

/** A new directory inside the data directory. A service may be unable to write elsewhere, and in a container nothing else persists. */
function unusedDirectory(data: string, attempt = 1): string {
  const path = `${data}/restored${attempt === 1 ? "" : `-${attempt}`}`;
  return existsSync(path) ? unusedDirectory(data, attempt + 1) : path;
}

/**
 * Returns the flag, if any, that lets a restored market start without this folder's sales. The message has counted
 * them: the local data either has them, or lacks them. A folder that could not be compared gets no flag.
 */
async function flagToGiveUp({ name }: RefusedStart, finding: ComparisonFinding): Promise<readonly string[]> {
  if (finding.of === "archive" || finding.verdict.kind === "unchecked") return [];
  if (finding.verdict.kind !== "clear") return [ignoreFlag(finding)];
  try {
    const objects = objectsInFolder(openArchiveWithTimeout(finding.location), "");
    if (((await readCurrentMetadata(objects))?.market ?? name) !== name) return [];
    const end = finding.end ?? lastArchivedIndex(await listArchiveEnd(objects, 0));
    return end === 0 ? [] : [ignoreFlag({ ...finding, end })];
  } catch {
    // The next start compares this folder itself.
    return [];
  }
}
