/**
 * Stores a replica's incarnation number, which increases with each start. A crash may destroy what the replica had
 * acknowledged, so its peers must be able to tell messages from before and after a restart apart. The new number is
 * durable before the replica sends anything.
 */
import { OperatingFailure } from "../../lib/failure.ts";
import { integerBetween, type Random } from "../../lib/random.ts";
import { readRecord, writeRecord } from "./checked-record.ts";
import { WalDamaged } from "./damage.ts";
import type { LogDirectory } from "./log-directory.ts";

const incarnationFileName = "incarnation";

/**
 * When an incarnation number is derived from the wall clock, each millisecond counts as this many starts. No replica
 * restarts that often.
 */
const incarnationsPerMs = 1_000;

/** Reads the incarnation number of the previous start. Throws `WalDamaged` if it is missing or corrupt. */
async function readLastIncarnation(directory: LogDirectory): Promise<number> {
  const record = (await readRecord(directory, incarnationFileName)) as
    | { readonly incarnation: unknown }
    | undefined;
  const last = record?.incarnation;
  if (typeof last !== "number" || !Number.isSafeInteger(last)) {
    throw new WalDamaged(incarnationFileName, 0, "it does not contain a valid number");
  }
  return last;
}

/** Writes the incarnation file of a new replica, whose first start will have the number 1. */
export async function initializeIncarnation(directory: LogDirectory): Promise<void> {
  await writeRecord(directory, incarnationFileName, { incarnation: 0 });
}

/**
 * Durably increments the incarnation number, and returns the new value. Throws `WalDamaged` if the stored number is
 * missing or corrupt, because peers would ignore a replica that counts from 1 again.
 */
export async function nextIncarnation(directory: LogDirectory): Promise<number> {
  const last = await readLastIncarnation(directory);
  await writeRecord(directory, incarnationFileName, { incarnation: last + 1 });
  return last + 1;
}

/** Thrown to make the process exit when peers report that this replica has already used a higher incarnation number. */
export class IncarnationOutdated extends OperatingFailure {
  constructor(own: number, known: number) {
    super(
      "unavailable",
      `The other replicas ignore this replica, because its incarnation (restart counter) is ${own} and they have already seen ${known}. It restarts with a higher number.`,
    );
  }
}

/**
 * An incarnation number derived from the wall clock, for a replica that does not know how often it has
 * started.
 */
function incarnationAtTime(wallClockMs: number, random: Random): number {
  // Add a random part, so that two starts at the same clock time (after the clock was set back) are unlikely to get the
  // same number.
  return (
    Math.max(0, Math.floor(wallClockMs)) * incarnationsPerMs + integerBetween(random, 1, incarnationsPerMs)
  );
}

/**
 * `skipPastIncarnation` skips between this many and twice this many numbers. In numbers derived from the wall clock,
 * that is about 17 to 33 minutes.
 */
const skippedIncarnationsMin = 1_000_000 * incarnationsPerMs;

/**
 * Makes the next start skip a large, random range of incarnation numbers after `known`, the highest one that the peers
 * have seen. Slightly higher numbers may have been used without the peers knowing. If two runs had the same number,
 * acknowledgements of the first would be mistaken for those of the second.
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

/** Returns the highest readable incarnation number in these log directories, or 0 if there is none. */
export async function findHighestIncarnation(directories: readonly LogDirectory[]): Promise<number> {
  const numbers = await Promise.all(directories.map(readLastIncarnationOrZero));
  return Math.max(0, ...numbers);
}

async function readLastIncarnationOrZero(directory: LogDirectory): Promise<number> {
  return await readLastIncarnation(directory).catch((error: unknown) => {
    if (error instanceof WalDamaged) return 0;
    throw error;
  });
}

/**
 * Writes a new incarnation number for a replica that has lost its own. `known` is the highest number of an earlier
 * start that can still be found, or 0. The new number is derived from the wall clock. If that would not exceed `known`,
 * it is chosen well above `known` instead.
 *
 * The number only has to be higher than all earlier ones. It may not be, if the clock was set back. The peers then
 * ignore the replica, and tell it the highest number that they know (`IncarnationOutdated`).
 */
export async function seedIncarnation(
  directory: LogDirectory,
  known: number,
  wallClockMs: number,
  random: Random,
): Promise<void> {
  const last = Math.max(known, await readLastIncarnationOrZero(directory));
  const now = incarnationAtTime(wallClockMs, random);
  if (now <= last) await skipPastIncarnation(directory, last, random);
  else await writeRecord(directory, incarnationFileName, { incarnation: now - 1 });
}
