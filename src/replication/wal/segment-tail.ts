/**
 * Inspects the rest of a segment, from where its chain of valid groups (writes) ends. Zeros are preallocated space. Any
 * other data is a torn write, unless it includes the valid header of a later group. In that case the log is damaged.
 */
import { crc32 } from "node:zlib";
import type { WalFile } from "./files.ts";
import {
  dataViewOf,
  groupAlignment,
  groupFieldOffsets,
  groupHeaderBytes,
  groupMagic,
  readUint64,
} from "./segment-format.ts";

const readChunkBytes = 1024 * 1024;
const zeros = new Uint8Array(readChunkBytes);

export interface SegmentTail {
  /** The offset after the last non-zero byte, or `undefined` if all inspected bytes are zero. */
  readonly usedTo: number | undefined;
  /**
   * The offset of a later group's valid header, if one was found beyond the apparent end of the log. A torn write
   * cannot explain such a header, so the log is damaged.
   */
  readonly laterGroup: number | undefined;
}

/**
 * Inspects a segment from the offset `from` to its end, without changing it. `sequence` is the sequence number of the
 * write (a group of entries) that was expected at `from`.
 */
export async function inspectTail(
  file: WalFile,
  size: number,
  from: number,
  sequence: number,
  seed: number,
): Promise<SegmentTail> {
  const chunk = new Uint8Array(Math.min(readChunkBytes + groupHeaderBytes, Math.max(0, size - from)));
  let usedTo: number | undefined;
  let laterGroup: number | undefined;
  // Chunks overlap by the length of a header, so that no header is missed at a boundary.
  for (let at = from; at < size; at += readChunkBytes) {
    const count = await file.pread(chunk.subarray(0, size - at), at);
    const bytes = chunk.subarray(0, Math.min(count, readChunkBytes));
    if (Buffer.compare(bytes, zeros.subarray(0, bytes.length)) === 0) continue;
    let last = bytes.length - 1;
    while (bytes[last] === 0) last--;
    usedTo = at + last + 1;
    if (laterGroup === undefined) {
      const found = findLaterGroupHeader(chunk.subarray(0, count), at - from, sequence, seed);
      if (found !== undefined) laterGroup = at + found;
    }
  }
  return { usedTo, laterGroup };
}

/**
 * Searches `bytes` for the valid header of a later write (a group of entries), and returns its offset. The header's
 * sequence number must be above `sequence`, and plausible: the writes in between must fit into the data before it.
 */
function findLaterGroupHeader(
  bytes: Uint8Array,
  before: number,
  sequence: number,
  seed: number,
): number | undefined {
  const view = dataViewOf(bytes);
  for (let at = 0; at + groupHeaderBytes <= bytes.length; at += groupAlignment) {
    if (view.getUint32(at + groupFieldOffsets.magic, true) !== groupMagic) continue;
    const self = crc32(bytes.subarray(at + groupFieldOffsets.magic, at + groupHeaderBytes), seed);
    if (self !== view.getUint32(at + groupFieldOffsets.self, true)) continue;
    const ahead = readUint64(view, at + groupFieldOffsets.sequence) - sequence;
    if (ahead > 0 && ahead * groupHeaderBytes <= before + at) return at;
  }
  return undefined;
}
