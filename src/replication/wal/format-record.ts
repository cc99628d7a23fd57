/**
 * The file `format.json` proves that a directory was initialized as the log of one particular replica of one cluster.
 * It is written last, so a directory that has it is complete. `open` never creates it: a replica whose disk was emptied
 * may have voted and acknowledged entries before, and must not start as if it were new.
 *
 * The file also has a flag that says whether the replica is recovering from a lost log. In this file the flag cannot be
 * lost unnoticed, because a log cannot be opened without it.
 */
import { OperatingFailure } from "../../lib/failure.ts";
import { baseFileName } from "./base-record.ts";
import { readRecord, writeRecord } from "./checked-record.ts";
import type { LogDirectory } from "./log-directory.ts";
import { tailCutFileName } from "./recover.ts";
import { formatVersion, segmentHeaderBytes, segmentName, type WalIdentity } from "./segment-format.ts";
import { inspectTail } from "./segment-tail.ts";
import { createFirstSegment, firstSegmentBytes, listSegments } from "./segments.ts";

const formatFileName = "format.json";
/**
 * A second version of `format.json`, without the "recovering" flag. It is renamed to `format.json` once the replica has
 * recovered from a lost log. It is written in advance, because the disk may be full by then.
 */
const recoveredFileName = "recovered.json";

/**
 * Whether the directory has a `format.json`, which marks it as an initialized log. It does not check which replica the
 * log belongs to. A missing file means that the replica's disk was emptied.
 */
export function isFormatted(directory: LogDirectory): Promise<boolean> {
  return directory.has(formatFileName);
}

/**
 * Initializes the directory as an empty log. Refuses a directory that has a `format.json` or contains entries.
 * `prepare` is called to write any other files, before `format.json` is written. `recovering` marks the new log as the
 * replacement of a lost one.
 */
export async function formatDirectory(
  directory: LogDirectory,
  identity: WalIdentity,
  segmentBytes: number,
  { recovering, prepare }: { readonly recovering: boolean; readonly prepare: () => Promise<void> },
): Promise<void> {
  await directory.files.makeDirectory(directory.path);
  await directory.parent.sync();
  if (await isFormatted(directory)) {
    throw new OperatingFailure(
      "wrong-data",
      `${directory.path} already holds a write-ahead log, so no new log was created there. ` +
        "Open it instead, or choose another directory.",
    );
  }
  await removeLeftovers(directory);
  await createFirstSegment(directory, Math.min(segmentBytes, firstSegmentBytes), identity);
  await prepare();
  const { cluster, replica } = identity;
  const record = { version: formatVersion, cluster, replica };
  if (recovering) await writeRecord(directory, recoveredFileName, record);
  await writeRecord(directory, formatFileName, recovering ? { ...record, recovering } : record);
}

/**
 * Records on disk that the replica has recovered from a lost log. Resolves when that is durable. It is safe to retry
 * after a failure.
 */
export async function clearRecovering(directory: LogDirectory): Promise<void> {
  if (await directory.has(recoveredFileName)) await directory.rename(recoveredFileName, formatFileName);
  await directory.sync();
}

/** Returns the name of the first segment file that contains written data, or `undefined` if all are empty. */
export async function findSegmentWithData(directory: LogDirectory): Promise<string | undefined> {
  for (const name of (await listSegments(directory)).map(segmentName)) {
    const { usedTo } = await directory.withFile(name, async (file) =>
      inspectTail(file, await file.size(), segmentHeaderBytes, 0, 0),
    );
    if (usedTo !== undefined) return name;
  }
  return undefined;
}

/**
 * Removes the files left behind by an interrupted initialization of the log directory. Throws instead if a segment
 * contains written data.
 */
async function removeLeftovers(directory: LogDirectory): Promise<void> {
  const segment = await findSegmentWithData(directory);
  if (segment !== undefined) {
    throw new OperatingFailure(
      "wrong-data",
      `${directory.path} has no ${formatFileName}, but ${segment} holds log entries. Creating a new log there would destroy them. ` +
        "Move the directory's files away, or choose another directory.",
    );
  }
  const segments = (await listSegments(directory)).map(segmentName);
  for (const name of [...segments, baseFileName, tailCutFileName, recoveredFileName])
    await directory.remove(name);
  await directory.sync();
}

/**
 * Throws `OperatingFailure("wrong-data")` unless the directory was initialized as this replica's log, in the current
 * version of the file format.
 */
export async function checkFormat(
  directory: LogDirectory,
  identity: WalIdentity,
): Promise<{ readonly recovering: boolean }> {
  const record = (await readRecord(directory, formatFileName)) as
    | Readonly<Record<string, unknown>>
    | undefined;
  const refuse = (what: string, next: string): never => {
    throw new OperatingFailure("wrong-data", `${directory.path} ${what} ${next}`);
  };
  if (record === undefined) {
    return refuse(
      `has no ${formatFileName}: this log directory was never initialized, or its files were lost. The replica cannot use it, because it may have forgotten its votes.`,
      "The other replicas continue meanwhile. This replica can rejoin once it has a new log and has copied their data.",
    );
  }
  if (record.version !== formatVersion) {
    return refuse(
      `holds a write-ahead log of format version ${record.version}, and this program reads version ${formatVersion}.`,
      "Use the version of Bazaar that wrote it, or start with another --data directory.",
    );
  }
  if (record.cluster !== identity.cluster || record.replica !== identity.replica) {
    return refuse(
      `belongs to replica ${record.replica} of cluster ${record.cluster}, not to replica ${identity.replica} of cluster ${identity.cluster}.`,
      "Start with the --data directory that belongs to this replica.",
    );
  }
  return { recovering: record.recovering === true };
}
