/** Damages a replica's files, as a failing disk or a careless operator would. The replica must not be running. */
import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { integerBetween, type Random } from "../../src/lib/random.ts";

/**
 * The most bytes that `tearLog` cuts off the last segment. Every record is longer, so the cut always falls inside the
 * last record.
 */
const maxTornTailBytes = 40;

export interface Segment {
  readonly path: string;
  readonly bytes: Buffer;
  /** The length of the segment's used part, up to its last non-zero byte. Segments are preallocated with zeros. */
  readonly end: number;
}

/** The paths of a replica's log segments, oldest first. The last one may be preallocated, and not in use yet. */
export function logFiles(replica: string): readonly string[] {
  const directory = join(replica, "log");
  const names = readdirSync(directory).filter((name) => name.endsWith(".wal"));
  return names.sort().map((name) => join(directory, name));
}

/** Reads those of a replica's log segments that contain records, oldest first. */
export function readUsedSegments(replica: string): readonly Segment[] {
  const segments = logFiles(replica).map((path) => {
    const bytes = readFileSync(path);
    let end = bytes.length;
    while (end > 0 && bytes[end - 1] === 0) end--;
    return { path, bytes, end };
  });
  return segments.filter(({ end }) => end > 0);
}

/**
 * Flips one random bit in a replica's log, and returns a description. Zero bytes are skipped, because they may be
 * padding between records.
 */
export function flipBit(replica: string, random: Random): string {
  const segments = readUsedSegments(replica);
  const segment = segments[integerBetween(random, 0, segments.length - 1)];
  if (segment === undefined) return "no log to damage";
  const { path, bytes, end } = segment;
  let at = integerBetween(random, 0, end - 1);
  while (bytes[at] === 0) at++;
  bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << integerBetween(random, 0, 7)), at);
  writeFileSync(path, bytes);
  return `bit flipped at ${at} of ${end} bytes of ${path}`;
}

/**
 * Truncates a random log segment, and returns a description of the damage.
 *
 * The last segment is cut only inside its last record, as a crash might do. A deeper cut could fall between two
 * records, and would then be undetectable. Any other segment is cut at a random offset.
 */
export function tearLog(replica: string, random: Random): string {
  const segments = readUsedSegments(replica);
  const index = random() < 0.5 ? segments.length - 1 : integerBetween(random, 0, segments.length - 1);
  const segment = segments[index];
  if (segment === undefined) return "no log to damage";
  const { path, end } = segment;
  const isLast = index === segments.length - 1;
  const length = isLast
    ? end - integerBetween(random, 1, maxTornTailBytes)
    : integerBetween(random, 0, end - 1);
  truncateSync(path, length);
  return `${path} cut to ${length} of ${end} bytes${isLast ? ", the last segment" : ""}`;
}

/** Deletes, at random, all of a replica's files, only its log, or only its database. Returns a description. */
export function loseDisk(replica: string, random: Random): string {
  const what = (["everything", "the log", "the database"] as const)[integerBetween(random, 0, 2)];
  for (const name of readdirSync(replica)) {
    const gone =
      what === "everything" || (what === "the log" ? name === "log" : name.startsWith("orders.sqlite"));
    // Keep the empty log directory, as if a replacement disk had been mounted there.
    if (gone && what === "the log")
      for (const file of readdirSync(join(replica, name)))
        rmSync(join(replica, name, file), { recursive: true });
    else if (gone) rmSync(join(replica, name), { recursive: true });
  }
  return `${what} of ${replica} lost`;
}
