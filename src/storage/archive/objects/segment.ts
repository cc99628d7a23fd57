/**
 * A segment of the archive: consecutive committed entries of the log, in one object. Its object key looks like this:
 *
 *     log/0000000012/345/0000000012345678-12345600-1798333200000-5d41402abc4b2a76.gz
 *
 * The file name consists of the last entry's index, the first entry's index, the leader's time and the last entry's
 * fingerprint. So keys sort by their last entry, and a listing shows which entries are missing. The folder names repeat
 * the first digits of the last index.
 *
 * The content is compressed with gzip, whose CRC detects damage. It consists of the format (u8), the first index, the
 * number of entries, each entry's term and payload, and the state hash after the last entry. That hash is text, and is
 * empty if the writer no longer knew it. Last comes the mark that the segment follows, which versions up to 0.6 neither
 * write nor read.
 */
import { hash } from "node:crypto";
import { promisify } from "node:util";
import { constants, gunzip, gzip } from "node:zlib";
import { ByteReader, ByteWriter } from "../../../lib/bytes.ts";
import { OperatingFailure } from "../../../lib/failure.ts";
import { logIndex, term } from "../../../lib/units.ts";
import type { LogEntry } from "../../../replication/log/port.ts";
import type { MarketObjects } from "./objects.ts";

const segmentFormat = 1;
/** The maximum uncompressed size of a segment, far above what a log shipper ever writes. */
const segmentBytesMax = 256 * 1024 * 1024;

export const segmentsFolder = "log/";

export interface Segment {
  readonly key: string;
  readonly first: number;
  readonly last: number;
  /** The leader's time in the segment's last entry, in Unix milliseconds. Entries without a timestamp are skipped. */
  readonly atMs: number;
  readonly fingerprint: string;
}

export interface SegmentContents {
  /** A segment has at least one entry. */
  readonly entries: readonly LogEntry[];
  readonly stateHash: string | undefined;
  /** The mark (timelines/marks.ts) of the entry before the first. Empty if the writer knew none. */
  readonly follows?: string;
}

/**
 * A hash of a log entry's term and payload. If a market's history has diverged, the two entries at the same index have
 * different hashes, because the payload includes the leader's time.
 */
export const entryFingerprint = (entry: LogEntry): string =>
  hash("sha256", Buffer.concat([Buffer.from(`${entry.term} `), entry.payload])).slice(0, 16);

/** Returns an object key that sorts just before the keys of all segments whose last log index is `last` or higher. */
export function keyBeforeSegment(last: number): string {
  const digits = `${last}`.padStart(16, "0");
  return `${segmentsFolder}${digits.slice(0, 10)}/${digits.slice(10, 13)}/${digits}`;
}

export function buildSegmentDescriptor(first: number, last: LogEntry, atMs: number): Segment {
  const fingerprint = entryFingerprint(last);
  const key = `${keyBeforeSegment(last.index)}-${first}-${atMs}-${fingerprint}.gz`;
  return { key, first, last: last.index, atMs, fingerprint };
}

/** Parses an object key. Returns `undefined` if it is not the key of a segment. */
export function parseSegmentKey(key: string): Segment | undefined {
  const [, last, first, atMs, fingerprint] = /\/(\d{16})-(\d+)-(\d+)-(\w{16})\.gz$/.exec(key) ?? [];
  if (fingerprint === undefined) return undefined;
  return { key, first: Number(first), last: Number(last), atMs: Number(atMs), fingerprint };
}

/** Yields the segments whose last log index is `from` or higher, in ascending order of that index. */
export async function* segmentsFrom(
  objects: Pick<MarketObjects, "list">,
  from: number,
): AsyncGenerator<Segment> {
  for await (const key of objects.list(segmentsFolder, keyBeforeSegment(from))) {
    const segment = parseSegmentKey(key);
    if (segment !== undefined) yield segment;
  }
}

/**
 * Lists the archived segments as an array. With `isMerged`, each run of consecutive segments becomes one element, which
 * has the object key of the run's last segment. That keeps the array small: a busy market writes 86,400 segments a day.
 */
export async function listSegments(
  objects: Pick<MarketObjects, "list">,
  from = 0,
  isMerged = false,
): Promise<Segment[]> {
  const segments: Segment[] = [];
  for await (const segment of segmentsFrom(objects, from)) {
    const before = segments.at(-1);
    if (isMerged && before !== undefined && segment.first <= before.last + 1)
      segments[segments.length - 1] = { ...segment, first: Math.min(before.first, segment.first) };
    else segments.push(segment);
  }
  return segments;
}

/**
 * The segments that continue the log after `index` without a gap, in order. They may overlap, because several replicas
 * may write the same entries.
 */
export function contiguousSegmentsAfter(segments: readonly Segment[], index: number): readonly Segment[] {
  const chain: Segment[] = [];
  let end = index;
  for (const segment of segments.toSorted((a, b) => a.first - b.first || b.last - a.last)) {
    if (segment.first > end + 1) break;
    if (segment.last <= end) continue;
    chain.push(segment);
    end = segment.last;
  }
  return chain;
}

export function encodeSegment({ entries, stateHash = "", follows }: SegmentContents): Promise<Uint8Array> {
  const writer = new ByteWriter(entries.reduce((sum, { payload }) => sum + payload.length + 16, 64));
  writer.u8(segmentFormat);
  writer.varint(entries[0]?.index ?? 0);
  writer.varint(entries.length);
  for (const entry of entries) {
    writer.varint(entry.term);
    writer.bytes(entry.payload);
  }
  writer.string(stateHash);
  if (follows !== undefined) writer.string(follows);
  return promisify(gzip)(writer.peek(), { level: constants.Z_BEST_SPEED, chunkSize: 256 * 1024 });
}

export const isSegmentIntact = (segment: Segment, bytes: Uint8Array): Promise<boolean> =>
  decodeSegment(segment, bytes).then(
    () => true,
    () => false,
  );

/**
 * Decodes a segment. Rejects with `OperatingFailure("wrong-data")` if the bytes are damaged, or are those of another
 * segment.
 */
export async function decodeSegment(segment: Segment, bytes: Uint8Array): Promise<SegmentContents> {
  try {
    const reader = new ByteReader(await promisify(gunzip)(bytes, { maxOutputLength: segmentBytesMax }));
    if (reader.u8() !== segmentFormat)
      throw new Error("the file was written by a newer version of Bazaar; upgrade to read it");
    const entries: LogEntry[] = [];
    const first = reader.varint();
    for (const count = reader.varint(); entries.length < count;)
      entries.push({
        index: logIndex(first + entries.length),
        term: term(reader.varint()),
        payload: reader.bytes(),
      });
    const stateHash = reader.string() || undefined;
    const last = entries.at(-1);
    if (last === undefined || buildSegmentDescriptor(first, last, segment.atMs).key !== segment.key)
      throw new Error("the log entries in this archive file do not match the range in its file name");
    return { entries, stateHash, ...(reader.remaining > 0 && { follows: reader.string() }) };
  } catch (error) {
    const message = `${segment.key} cannot be read: ${(error as Error).message}`;
    throw new OperatingFailure("wrong-data", message, { cause: error });
  }
}
