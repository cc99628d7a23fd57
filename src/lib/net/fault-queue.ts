/**
 * Applies injected faults to one direction of a connection: holds chunks back until their delay is over, and while
 * the link is cut. The order is preserved, so a chunk that was "lost" delays all chunks after it, as in TCP.
 */
import type { Random } from "../random.ts";
import type { DirectionFault } from "./link-faults.ts";

/** The extra delay of a lost packet: the minimum retransmission timeout of Linux. */
const retransmissionDelayMs = 200;
/**
 * The estimated memory overhead of each held chunk. It is counted in `heldBytes`, so that many tiny chunks also hit the
 * caller's size limit.
 */
const chunkOverheadBytes = 256;
/** Delivered chunks are removed from the array in groups of this size. */
const removalBatchSize = 1_024;

const noFault: DirectionFault = { cut: false, delayMs: 0, loss: 0 };

interface HeldChunk {
  readonly bytes: Buffer;
  readonly dueMs: number;
}

/** Holds back the chunks that an injected fault delays. The queue is unbounded: the caller of `push` must check `heldBytes`. */
export class FaultQueue {
  readonly #deliver: (bytes: Buffer) => void;
  readonly #random: Random;
  #fault: DirectionFault;
  #heldChunks: HeldChunk[] = [];
  /** How many elements of `#heldChunks` were delivered. */
  #deliveredCount = 0;
  #heldBytes = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(fault: DirectionFault, deliver: (bytes: Buffer) => void, random: Random) {
    this.#fault = fault;
    this.#deliver = deliver;
    this.#random = random;
  }

  get isCut(): boolean {
    return this.#fault.cut;
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Queues `bytes` for delivery without copying them, so the caller must not change them afterwards. */
  push(bytes: Buffer): void {
    const { delayMs, loss } = this.#fault;
    const lateMs = delayMs + (loss > 0 && this.#random() < loss ? retransmissionDelayMs : 0);
    this.#heldChunks.push({ bytes, dueMs: performance.now() + lateMs });
    this.#heldBytes += bytes.length + chunkOverheadBytes;
    this.#deliverDueChunks();
  }

  /**
   * Replaces the injected fault. With `undefined`, the fault is removed and all held chunks are delivered immediately.
   */
  setFault(fault: DirectionFault | undefined): void {
    this.#fault = fault ?? noFault;
    if (fault !== undefined) this.#deliverDueChunks();
    else this.#deliverUntil(Number.POSITIVE_INFINITY);
  }

  /** Discard all held chunks, because the connection has ended. */
  clear(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#heldChunks = [];
    this.#deliveredCount = 0;
    this.#heldBytes = 0;
  }

  #deliverDueChunks(): void {
    if (this.#fault.cut) return;
    const nowMs = performance.now();
    this.#deliverUntil(nowMs);
    const next = this.#heldChunks[this.#deliveredCount];
    if (next === undefined || this.#timer !== undefined) return;
    this.#timer = setTimeout(
      () => {
        this.#timer = undefined;
        this.#deliverDueChunks();
      },
      Math.ceil(next.dueMs - nowMs),
    );
  }

  #deliverUntil(dueMs: number): void {
    for (let next = this.#heldChunks[this.#deliveredCount]; next !== undefined && next.dueMs <= dueMs;) {
      this.#deliveredCount++;
      this.#heldBytes -= next.bytes.length + chunkOverheadBytes;
      this.#removeDelivered();
      this.#deliver(next.bytes);
      next = this.#heldChunks[this.#deliveredCount];
    }
  }

  #removeDelivered(): void {
    if (this.#deliveredCount < this.#heldChunks.length && this.#deliveredCount < removalBatchSize) return;
    this.#heldChunks.splice(0, this.#deliveredCount);
    this.#deliveredCount = 0;
  }
}
