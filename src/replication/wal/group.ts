/**
 * A *group* is a batch of log writes that goes to disk together (group commit). Entries are encoded directly into the
 * group's buffer. Only each write's completion callback is kept separately. The buffer leaves room at its start for a
 * segment header, which is written together with the segment's first group.
 */
import { crc32 } from "node:zlib";
import { assert } from "../../lib/assert.ts";
import { type LogIndex, logIndex, term } from "../../lib/units.ts";
import type { HardState } from "../raft/effect.ts";
import type { Entry } from "../raft/message.ts";
import type { ResetBase } from "./base-record.ts";
import {
  type ChainPoint,
  entryHeaderBytes,
  groupAlignment,
  groupFieldOffsets,
  groupHeaderBytes,
  groupMagic,
  membershipBit,
  segmentHeaderBytes,
  type WalIdentity,
  writeSegmentHeader,
  writeUint64,
} from "./segment-format.ts";

const groupStartOffset = segmentHeaderBytes;
const initialBufferBytes = 64 * 1024;

export class Group {
  #bytes = new Uint8Array(initialBufferBytes);
  #view = new DataView(this.#bytes.buffer);
  #length = groupStartOffset + groupHeaderBytes;
  /** The index of the group's first entry. It is meaningless while `entries` is 0. */
  firstIndex: LogIndex = logIndex(0);
  entries = 0;
  /** Set when no more writes may be added. */
  closed = false;
  /**
   * Set if this group ends a reset of the log. Once the group is durable, all entries are discarded, and the log
   * continues after the entry that `base` names.
   */
  base: ResetBase | undefined;
  /** The term and vote as of the last write that was added. */
  hardState: HardState = { term: term(0), votedFor: undefined };
  /** The callbacks of the group's writes, which are called in order when the group is durable. */
  readonly doneCallbacks: (() => void)[] = [];

  /** The size of the group on disk, without a segment header. */
  get length(): number {
    return this.#length - groupStartOffset;
  }

  /** The size of the buffer. */
  get capacity(): number {
    return this.#bytes.length;
  }

  /** The index after the last entry. */
  get endIndex(): LogIndex {
    return logIndex(this.firstIndex + this.entries);
  }

  /** `done` is called when the group is durable. */
  add(entries: readonly Entry[], done?: () => void): void {
    if (done !== undefined) this.doneCallbacks.push(done);
    const head = entries[0];
    if (head === undefined) return;
    if (this.entries === 0) this.firstIndex = head.index;
    let needed = 0;
    for (const entry of entries) needed += entryHeaderBytes + entry.payload.length;
    this.#reserve(needed);
    let at = this.#length;
    for (const entry of entries) {
      assert(
        entry.index === this.firstIndex + this.entries,
        "the entries of a write have consecutive indexes",
      );
      const membership = entry.kind === "membership" ? membershipBit : 0;
      this.#view.setUint32(at, entry.payload.length + membership, true);
      writeUint64(this.#view, at + 4, entry.term);
      this.#bytes.set(entry.payload, at + entryHeaderBytes);
      at += entryHeaderBytes + entry.payload.length;
      this.entries++;
    }
    this.#length = at;
  }

  /**
   * Pads the group and fills in its header and checksums. Nothing may be added afterwards. Returns the group's chained
   * checksum, from which the next group's is computed.
   */
  seal(from: ChainPoint, seed: number): number {
    const { hardState } = this;
    const padded = Math.ceil(this.#length / groupAlignment) * groupAlignment;
    this.#reserve(padded - this.#length);
    this.#bytes.fill(0, this.#length, padded);
    this.#length = padded;
    const view = this.#view;
    view.setUint32(groupStartOffset + groupFieldOffsets.magic, groupMagic, true);
    view.setUint32(
      groupStartOffset + groupFieldOffsets.length,
      padded - groupStartOffset - groupHeaderBytes,
      true,
    );
    writeUint64(view, groupStartOffset + groupFieldOffsets.sequence, from.sequence);
    writeUint64(
      view,
      groupStartOffset + groupFieldOffsets.firstIndex,
      this.entries === 0 ? 0 : this.firstIndex,
    );
    view.setUint32(groupStartOffset + groupFieldOffsets.entries, this.entries, true);
    view.setUint32(
      groupStartOffset + groupFieldOffsets.votedFor,
      hardState.votedFor === undefined ? 0 : hardState.votedFor + 1,
      true,
    );
    writeUint64(view, groupStartOffset + groupFieldOffsets.term, hardState.term);
    const self = crc32(
      this.#bytes.subarray(groupStartOffset + groupFieldOffsets.magic, groupStartOffset + groupHeaderBytes),
      seed,
    );
    view.setUint32(groupStartOffset + groupFieldOffsets.self, self, true);
    const chain = crc32(this.#bytes.subarray(groupStartOffset + groupFieldOffsets.self, padded), from.chain);
    view.setUint32(groupStartOffset + groupFieldOffsets.chain, chain, true);
    return chain;
  }

  /** The bytes to write, including the segment header if the group is the first of its segment. */
  bytesToWrite(
    segment:
      | { readonly identity: WalIdentity; readonly number: number; readonly from: ChainPoint }
      | undefined,
  ): Uint8Array {
    if (segment === undefined) return this.#bytes.subarray(groupStartOffset, this.#length);
    writeSegmentHeader(this.#bytes, this.#view, segment.identity, segment.number, segment.from);
    return this.#bytes.subarray(0, this.#length);
  }

  /** Empty the group for reuse. */
  reset(): void {
    this.#length = groupStartOffset + groupHeaderBytes;
    this.entries = 0;
    this.closed = false;
    this.base = undefined;
    this.doneCallbacks.length = 0;
  }

  #reserve(more: number): void {
    const needed = this.#length + more;
    if (needed <= this.#bytes.length) return;
    const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
    this.#view = new DataView(grown.buffer);
  }
}
