/**
 * Handles a lost or damaged log. Its remaining files are quarantined (renamed instead of deleted, so that they can be
 * examined). Then an empty log is created and marked as *recovering*. The replica may have voted and acknowledged
 * entries before, so it neither votes nor counts towards majorities until it has recovered from its peers.
 *
 * A crash in between leaves an unformatted directory, and the next start repeats both steps. An interrupted formatting
 * leaves nothing worth quarantining.
 */
import type { Random } from "../../lib/random.ts";
import type { LogBase } from "../raft/log-view.ts";
import { initialBaseRecord, writeBase } from "./base-record.ts";
import { findSegmentWithData, formatDirectory, isFormatted } from "./format-record.ts";
import { findHighestIncarnation, seedIncarnation } from "./incarnation.ts";
import { LogDirectory } from "./log-directory.ts";
import type { WalIdentity } from "./segment-format.ts";
import { defaultSegmentBytes } from "./segments.ts";

/**
 * Quarantines a log by durably renaming its directory. Returns the new path, or `undefined` if the directory contains
 * no log data.
 */
export async function quarantineLog(directory: LogDirectory): Promise<string | undefined> {
  if (!(await isFormatted(directory)) && (await findSegmentWithData(directory)) === undefined)
    return undefined;
  const { name, parent } = directory;
  const aside = `${quarantinePrefix(directory)}${Math.max(0, ...(await usedQuarantineNumbers(directory))) + 1}`;
  await parent.rename(name, aside);
  await parent.sync();
  return `${parent.path}/${aside}`;
}

const quarantinePrefix = ({ name }: LogDirectory): string => `${name}.set-aside-`;

/** The numbers of the directories that were quarantined earlier. */
async function usedQuarantineNumbers(directory: LogDirectory): Promise<readonly number[]> {
  const prefix = quarantinePrefix(directory);
  return (await directory.parent.list())
    .filter((name) => name.startsWith(prefix))
    .map((name) => Number(name.slice(prefix.length)))
    .filter((number) => Number.isSafeInteger(number));
}

/**
 * Creates an empty log, marked as recovering, for a replica that has lost its log. The new log continues after `base`,
 * the last entry in the replica's store. Its incarnation number is derived from the wall clock or, if the clock was set
 * back, chosen above those of the quarantined logs (incarnation.ts).
 *
 * Resolves when the log is durable. Throws `OperatingFailure("wrong-data")` if the directory already contains a log.
 */
export async function formatRecovering(
  directory: LogDirectory,
  identity: WalIdentity,
  base: LogBase,
  options: {
    readonly random: Random;
    /** The wall-clock time in Unix milliseconds. The default is the current time. */
    readonly wallClockMs?: number;
    readonly segmentBytes?: number;
  },
): Promise<void> {
  const { segmentBytes = defaultSegmentBytes, wallClockMs = Date.now(), random } = options;
  const prepare = async (): Promise<void> => {
    const kept = (await usedQuarantineNumbers(directory)).map(
      (number) => new LogDirectory(`${directory.path}.set-aside-${number}`, directory.files),
    );
    await seedIncarnation(directory, await findHighestIncarnation(kept), wallClockMs, random);
    await writeBase(directory, initialBaseRecord(base, undefined));
  };
  await formatDirectory(directory, identity, segmentBytes, { recovering: true, prepare });
}
