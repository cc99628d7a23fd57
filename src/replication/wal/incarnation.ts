/**
 * Counts the starts of a replica. What a replica said before a crash may be lost with the crash, so its peers
 * must be able to tell its incarnations apart. The number is durable before the replica sends anything.
 */
import { OperatingFailure } from "../../lib/failure.ts";
import { integerBetween, type Random } from "../../lib/random.ts";
import { readRecord, writeRecord } from "./checked-record.ts";
import { WalDamaged } from "./damage.ts";
import type { LogDirectory } from "./log-directory.ts";

const incarnationFileName = "incarnation";

/** The number of incarnations per millisecond of wall-clock time. No replica restarts that often. */
const incarnationsPerMs = 1_000;

/** The number of the last start. Throws `WalDamaged` if it is missing or cannot be read. */
async function lastIncarnation(directory: LogDirectory): Promise<number> {
  const record = (await readRecord(directory, incarnationFileName)) as
    | { readonly incarnation: unknown }
    | undefined;
  const last = record?.incarnation;
  if (typeof last !== "number" || !Number.isSafeInteger(last)) {
    throw new WalDamaged(incarnationFileName, 0, "it does not contain a valid number");
  }
  return last;
}

/** Prepare a new replica, whose first start will have number 1. */
export async function initializeIncarnation(directory: LogDirectory): Promise<void> {
  await writeRecord(directory, incarnationFileName, { incarnation: 0 });
}

/**
 * The number of this start: the last one plus 1. Throws `WalDamaged` if the last number is missing or cannot
 * be read, because peers ignore a replica that counts from 1 again.
 */
export async function nextIncarnation(directory: LogDirectory): Promise<number> {
  const last = await lastIncarnation(directory);
  await writeRecord(directory, incarnationFileName, { incarnation: last + 1 });
  return last + 1;
}

/** The peers know a newer incarnation of this replica, so this process must exit. */
export class IncarnationOutdated extends OperatingFailure {
  constructor(own: number, known: number) {
    super(
      "unavailable",
      `This replica runs as incarnation ${own}, but its peers know incarnation ${known} and ignore older ones. It restarts with a newer incarnation.`,
    );
  }
}

/**
 * An incarnation number derived from the wall clock, for a replica that does not know how often it has
 * started.
 */
function incarnationAtTime(wallClockMs: number, random: Random): number {
  // Two starts that appear to happen at the same time, because the clock was set back, are unlikely to get
  // the same number.
  return (
    Math.max(0, Math.floor(wallClockMs)) * incarnationsPerMs + integerBetween(random, 1, incarnationsPerMs)
  );
}

/** The minimum number of incarnations to skip, which corresponds to about half an hour. At most twice as many are skipped. */
const skippedIncarnationsMin = 1_000_000 * incarnationsPerMs;

/**
 * Make the next start use a number well above `known`, by a random distance. The peers know that incarnation,
 * but perhaps not the ones after it. If two incarnations had the same number, acknowledgements of the first
 * would be taken for those of the second.
 */
export async function skipPastIncarnation(
  directory: LogDirectory,
  known: number,
  random: Random,
): Promise<void> {
  await writeRecord(directory, incarnationFileName, {
    incarnation: known + integerBetween(random, skippedIncarnationsMin, 2 * skippedIncarnationsMin),
  });
}

/** The highest number that can be read in any of these directories; 0 if there is none. */
export async function highestIncarnation(directories: readonly LogDirectory[]): Promise<number> {
  const numbers = await Promise.all(directories.map(lastIncarnationOr0));
  return Math.max(0, ...numbers);
}

async function lastIncarnationOr0(directory: LogDirectory): Promise<number> {
  return await lastIncarnation(directory).catch((error: unknown) => {
    if (error instanceof WalDamaged) return 0;
    throw error;
  });
}

/**
 * Choose a number for a replica that has lost its own. `known`: the highest number of an earlier start that
 * is still known, or 0. The next start uses the wall clock, or a number well above `known` if that is higher.
 *
 * The number only has to be higher than all earlier ones. If it is not, because the clock was set back, the
 * peers ignore the replica and tell it the number that they know (`IncarnationOutdated`).
 */
export async function seedIncarnation(
  directory: LogDirectory,
  known: number,
  wallClockMs: number,
  random: Random,
): Promise<void> {
  const last = Math.max(known, await lastIncarnationOr0(directory));
  const now = incarnationAtTime(wallClockMs, random);
  if (now <= last) await skipPastIncarnation(directory, last, random);
  else await writeRecord(directory, incarnationFileName, { incarnation: now - 1 });
}
