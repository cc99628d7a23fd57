/** `archive`: requests a full copy, acknowledges the archive's warnings on this host, or removes a timeline. */

import { basename, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type CommandFailure,
  commandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../lib/command-line/command-failure.ts";
import { quoteForMessage } from "../../lib/command-line/flags.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { readMarketOrigin } from "../../processes/inspection/market-origin.ts";
import { askStatus, NotRunning } from "../../processes/supervisor/control/control-client.ts";
import { type ArchiveStatus, problemEffect } from "../../protocol/archive.ts";
import { ownArchiveFolder } from "../../storage/archive/comparison/compare-archive.ts";
import { planRemoval, removeTimeline } from "../../storage/archive/maintenance/remove-timeline.ts";
import { openArchive, restoreRetries } from "../../storage/archive/objects/location.ts";
import { ArchiveFailure } from "../../storage/archive/objects/objects.ts";
import { formatMarketList, summarizeMarket } from "../../storage/archive/reading/market-summary.ts";
import { isCopyRequested, requestCopy } from "../../storage/archive/shipping/copy-request.ts";
import {
  acknowledgeLosses,
  acknowledgeWarnings,
  openArchiveNotes,
  withdrawWarning,
} from "../../storage/archive/shipping/local-notes.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";

const pollMs = 250;
/** `archive copy` fails if the replicas keep reporting a problem with the archive for this long. */
const problemTimeoutMs = 15_000;

export async function run(
  flags: FlagsOf<"archive">,
  [action = "", timeline]: readonly string[],
): Promise<ExitCode> {
  const { data } = flags;
  if (action === "remove") await removeAbandonedTimeline(flags, timeline);
  else if (timeline !== undefined || flags["dry-run"])
    throw usageFailure("Only `archive remove` takes a timeline or --dry-run.");
  else if (action === "copy") await requestFullCopyAndWait(resolve(data));
  else if (action === "acknowledge") await acknowledgeArchiveWarnings(resolve(data));
  else
    throw usageFailure(
      `\`archive\` needs the action \`copy\`, \`acknowledge\` or \`remove\`, not ${quoteForMessage(action)}.`,
    );
  return exitCodes.ok;
}

/**
 * Asks the replicas for a full copy, and waits until it is done. They take the copy because they have the archive's
 * location and credentials.
 */
async function requestFullCopyAndWait(data: string): Promise<void> {
  const notes = openArchiveNotes(data);
  await readArchiveProblem(data);
  await requestCopy(notes);
  process.stderr.write("taking a full copy\n");
  for (let lastHealthyMs = performance.now(); await isCopyRequested(notes); await sleep(pollMs)) {
    const status = await readArchiveProblem(data);
    if (status?.problem === undefined) lastHealthyMs = performance.now();
    else if (performance.now() - lastHealthyMs > problemTimeoutMs) {
      throw commandFailure(
        `The archive ${problemEffect(status)}: ${status.problem}`,
        `The market will write the requested full copy to the archive once this problem is resolved. ${quoteCommand("status")} shows the time of the newest copy.`,
      );
    }
  }
  process.stdout.write("The archive has a new full copy.\n");
}

/** `named` is the timeline's id or location. The running market says which timeline is its own. */
async function removeAbandonedTimeline(flags: FlagsOf<"archive">, named: string | undefined): Promise<void> {
  if (named === undefined)
    throw usageFailure(
      "`archive remove` needs a timeline.",
      `${quoteCommand("restore", "ARCHIVE --check")} lists the timelines.`,
    );
  const [data, id] = [resolve(flags.data), basename(named)];
  const notRemoved = (reason: string): CommandFailure =>
    commandFailure(`The timeline ${quoteForMessage(id)} is not removed.`, reason);
  const {
    location,
    keepDays,
    mark: ownMark,
  } = (await localArchiveReports(data)).find(({ mark }) => mark) ?? {};
  if (location === undefined || keepDays === undefined)
    throw notRemoved(
      `No order replica on this host has reported its own timeline. Start the market with this version and --archive, and wait until ${quoteCommand("status")} shows a full copy.`,
    );
  const { cluster, market } = readMarketOrigin(data);
  try {
    const folder = ownArchiveFolder(
      { storage: openArchive(location, process.env, restoreRetries), location },
      cluster,
    );
    const request = { id, ownMark, keepDays, quietMs: 1_000 * flags["quiet-for"], nowMs: Date.now() };
    const plan = await planRemoval(folder.objects, request);
    if ("obstacle" in plan) throw notRemoved(plan.obstacle);
    const summary = await summarizeMarket(
      { id, location: `${folder.location}/${id}`, objects: plan.timeline.objects },
      market,
    );
    process.stdout.write(
      `${formatMarketList([summary])}\nFiles that only this timeline has: ${plan.keys.length}.\n`,
    );
    if (flags["dry-run"]) return void process.stdout.write("Nothing was removed.\n");
    await removeTimeline(folder.objects, plan);
    await withdrawWarning(openArchiveNotes(data), `abandoned-${plan.timeline.id}`);
    process.stdout.write("The timeline is removed.\n");
  } catch (error) {
    throw error instanceof ArchiveFailure
      ? notRemoved(`${location}: ${error.message}. Fix that, and run the command again.`)
      : error;
  }
}

/** Returns the archive reports of this host's replicas. */
async function localArchiveReports(data: string): Promise<readonly ArchiveStatus[]> {
  const own = (await askStatus(data)).processes.filter(
    ({ host, life }) => host === undefined && life === "ready",
  );
  return own.flatMap(({ archive }) => archive ?? []);
}

/**
 * Returns the archive problem that a replica of this host reports, if any. Throws if no replica of this host writes an
 * archive.
 */
async function readArchiveProblem(data: string): Promise<ArchiveStatus | undefined> {
  const reports = await localArchiveReports(data);
  if (reports.length > 0) return reports.find(({ problem }) => problem !== undefined);
  throw commandFailure(
    "No order replica on this host can take a full copy on request. The market runs without --archive, or its order replicas here are down.",
    `Start the market with \`up --archive\`, or write a file with ${quoteCommand("backup")}.`,
  );
}

async function acknowledgeArchiveWarnings(data: string): Promise<void> {
  // Called only because it throws if the directory has no market.
  readMarketOrigin(data);
  const warnings = await acknowledgeWarnings(openArchiveNotes(data));
  for (const { title, meaning } of warnings)
    process.stdout.write(`acknowledged: The archive ${title}. ${meaning}\n`);
  const losses = await acknowledgeReportedLosses(data);
  for (const loss of losses) process.stdout.write(`acknowledged: The archive has ${loss}.\n`);
  if (warnings.length + losses.size === 0) process.stdout.write("This host has no warning to acknowledge.\n");
}

/**
 * Acknowledges the archive's gaps and damaged files that this host's replicas report, and returns a description of
 * each.
 */
async function acknowledgeReportedLosses(data: string): Promise<ReadonlySet<string>> {
  const reports = await localArchiveReports(data).catch((error: unknown) => {
    if (!(error instanceof NotRunning)) throw error;
    process.stderr.write("Gaps and damaged files can be acknowledged only while the market runs.\n");
    return [];
  });
  const gaps = reports.flatMap((report) => report.gaps ?? []);
  const damaged = reports.flatMap((report) => report.damaged ?? []);
  if (gaps.length + damaged.length > 0) await acknowledgeLosses(openArchiveNotes(data), { gaps, damaged });
  return new Set([
    ...gaps.map(({ fromMs, toMs }) => `a gap between ${isoTime(fromMs)} and ${isoTime(toMs)}`),
    ...damaged.map((key) => `a damaged file: ${key}`),
  ]);
}
