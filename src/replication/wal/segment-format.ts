/**
 * The format of a segment file: one header, then groups, then zeros.
 *
 * A *group* is what one write made durable: a run of entries, and the hard state at that time. The
 * next group is written only after this one is synced, so a crash can leave at most one invalid group, the last one.
 * If a valid group *follows* an invalid one, the invalid one had been durable, and was damaged later.
 *
 * To recognise this, every group has two checksums. `chain` covers the whole group and begins with the previous
 * group's `chain`, so a valid group proves that all groups before it are valid. `self` covers only the header, so
 * that a group can be recognised even if the chain before it is broken.
 *
 * Little-endian; wide numbers are 8 bytes, of which 53 bits are used. "of 4…64" names the bytes that a checksum covers.
 *
 *     segment header (64)                  group header (48)              entry
 *      0 u32 crc of 4…64                    0 u32 chain of 4…end           0 u32 payload's length
 *      4 u32 magic                          4 u32 self of 8…48               (highest bit: membership)
 *      8 u32 version                        8 u32 magic                    4 u64 term
 *     12 u32 replica                       12 u32 length after header     12 payload
 *     16 hash of the cluster's name (16)   16 u64 sequence
 *     32 u64 segment number                24 u64 first index
 *     40 u64 first group's sequence        32 u32 entries
 *     48 u32 chain before the first group  36 u32 voted for + 1, 0 for none
 *                                          40 u64 hard state's term
 */
import { crc32 } from "node:zlib";
import { hash128 } from "../../lib/hash128.ts";
import type { ReplicaId } from "../../lib/units.ts";

/** Identifies the replica that a log belongs to. A log directory is never opened for another replica. */
export interface WalIdentity {
  readonly cluster: string;
  readonly replica: ReplicaId;
}

export const formatVersion = 2;
export const segmentHeaderBytes = 64;
export const groupHeaderBytes = 48;
export const entryHeaderBytes = 12;
/**
 * Groups (batches of records) begin at offsets that are multiples of this, which makes searching for their headers
 * fast.
 */
export const groupAlignment = 8;
/** This bit of an entry's length field marks a membership entry. */
export const membershipBit = 0x8000_0000;

/** The magic numbers of group headers and segment headers. In the file they read "BZG1" and "BZS1". */
export const groupMagic = 0x3147_5a42;
const segmentMagic = 0x3153_5a42;

/** Offsets of the fields in a group header. */
export const groupFieldOffsets = {
  chain: 0,
  self: 4,
  magic: 8,
  length: 12,
  sequence: 16,
  firstIndex: 24,
  entries: 32,
  votedFor: 36,
  term: 40,
} as const;

const twoToThe32 = 2 ** 32;

export function writeUint64(view: DataView, at: number, value: number): void {
  view.setUint32(at, value >>> 0, true);
  view.setUint32(at + 4, Math.floor(value / twoToThe32), true);
}

export function readUint64(view: DataView, at: number): number {
  return view.getUint32(at, true) + view.getUint32(at + 4, true) * twoToThe32;
}

export function dataViewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/**
 * Returns the seed of this log's checksums, which depends on the cluster and the replica. So data from another log
 * fails the checksum. A payload that a client crafted to look like log records fails too, unless the client knows the
 * cluster's name.
 */
export function checksumSeedOf(identity: WalIdentity): number {
  return crc32(`${identity.cluster}/${identity.replica}`);
}

export function segmentName(number: number): string {
  return `segment-${String(number).padStart(8, "0")}.wal`;
}

/** Parses the segment number from a file name; `undefined` if the file is not a segment. */
export function parseSegmentNumber(name: string): number | undefined {
  const digits = /^segment-(\d{8,15})\.wal$/.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/**
 * The state of the log's checksum chain between two groups of entries: the next group's sequence number, and the
 * previous group's checksum, which seeds the next checksum.
 */
export interface ChainPoint {
  readonly sequence: number;
  readonly chain: number;
}

/** Writes the header into the first 64 bytes of `bytes`. */
export function writeSegmentHeader(
  bytes: Uint8Array,
  view: DataView,
  identity: WalIdentity,
  number: number,
  from: ChainPoint,
): void {
  bytes.fill(0, 0, segmentHeaderBytes);
  view.setUint32(4, segmentMagic, true);
  view.setUint32(8, formatVersion, true);
  view.setUint32(12, identity.replica, true);
  hash128(new TextEncoder().encode(identity.cluster)).forEach((word, i) => {
    view.setUint32(16 + 4 * i, word, true);
  });
  writeUint64(view, 32, number);
  writeUint64(view, 40, from.sequence);
  view.setUint32(48, from.chain, true);
  view.setUint32(0, crc32(bytes.subarray(4, segmentHeaderBytes)), true);
}

/** Decodes a segment header. Returns `undefined` if it is not the valid header of this log's segment `number`. */
export function readSegmentHeader(
  bytes: Uint8Array,
  identity: WalIdentity,
  number: number,
): ChainPoint | undefined {
  const view = dataViewOf(bytes);
  const point = { sequence: readUint64(view, 40), chain: view.getUint32(48, true) };
  const expected = new Uint8Array(segmentHeaderBytes);
  writeSegmentHeader(expected, dataViewOf(expected), identity, number, point);
  return Buffer.compare(bytes.subarray(0, segmentHeaderBytes), expected) === 0 ? point : undefined;
}
