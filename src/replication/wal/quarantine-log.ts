/**
 * Handles a lost or damaged log in two steps:
 * 1. Its remaining files are quarantined: renamed instead of deleted, so that they can be examined.
 * 2. An empty log is created and marked as *recovering*. The replica may have voted and acknowledged entries before, so
 *    it neither votes nor counts towards majorities until it has recovered from its peers.
 *
 * After a crash during these steps, the next start finds no valid log and repeats them. A half-created log has no data,
 * so it is not quarantined.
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
 * the last entry in the replica's store.
 *
 * The replica's incarnation number, which must grow with every start, was lost too. A new one is derived from the wall
 * clock. If the clock was set back, it is chosen above those of the quarantined logs (incarnation.ts).
 *
 * Resolves when the log is durable. Throws `OperatingFailure("wrong-data")` if the directory already contains a log.
 */
export async function createRecoveringLog(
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
