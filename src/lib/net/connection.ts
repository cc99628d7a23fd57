/**
 * A TCP connection between two processes of a market, which carries frames. A frame consists of the length of its body
 * (u32), its kind (u8) and its body.
 *
 * All frames sent during one callback are combined into one socket write, in the following microtask. Waiting until the
 * end of the event loop's turn would combine more, but callers already batch per turn, and it would delay every hop by
 * a turn.
 *
 * Once the peer's name is known, injected network faults apply to the connection (link-faults.ts). Without faults, this
 * costs one boolean check per read and write.
 */
import type { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import { assert } from "../assert.ts";
import { ByteReader, ByteWriter, DecodeError } from "../bytes.ts";
import { FaultQueue } from "./fault-queue.ts";
import type { OutgoingFrame } from "./frame.ts";
import { wireLimits } from "./frame-limits.ts";
import { type FaultyLink, type LinkFault, linkFaults } from "./link-faults.ts";

/**
 * The part of a socket's interface that `Connection` uses. In-memory sockets (memory-link.ts) have neither TCP options
 * nor injected faults.
 */
export interface ByteStream
  extends EventEmitter,
    Pick<Socket, "destroyed" | "writableLength">,
    Partial<Pick<Socket, "setNoDelay" | "setKeepAlive" | "pause" | "isPaused" | "resume">> {
  write(bytes: Uint8Array): void;
  destroy(): void;
}

export interface ConnectionEvents {
  /**
   * Called for each frame. If this throws a `DecodeError`, the connection is closed, because the peer violates the
   * protocol.
   */
  frame(kind: number, body: ByteReader): void;
  /** Called once, when the connection has ended for any reason. */
  closed(error: Error | undefined): void;
}

const frameHeaderBytes = 5;
/** Writes up to this size are copied into a `Buffer`, which is cheap because Node takes small buffers from a pool. */
const pooledWriteBytesMax = 2_048;
/** The socket is paused when an injected network fault holds back more than this many received bytes. */
const delayedReceivedBytesMax = 8 * 1024 * 1024;

/** The queues that apply injected faults to a connection, one for each direction. */
interface FaultQueues extends FaultyLink {
  readonly sending: FaultQueue;
  readonly receiving: FaultQueue;
}

export class Connection {
  readonly #socket: ByteStream;
  readonly #events: ConnectionEvents;
  readonly #sendBuffer = new ByteWriter(16 * 1024);
  #flushScheduled = false;
  /**
   * The chunks of a partly received frame. `#partialFrameBytes` is their total size, and `#expectedFrameBytes` is the
   * size of the complete frame.
   */
  #partialFrameChunks: Buffer[] = [];
  #partialFrameBytes = 0;
  #expectedFrameBytes = 0;
  #error: Error | undefined;
  #closing = false;
  #closed = false;
  #peer: string | undefined;
  #faultQueues: FaultQueues | undefined;
  /** True if the socket has closed, but the close is not reported yet because an injected fault has cut the link. */
  #isCloseHidden = false;

  /** `peer` is the name of the process at the other end, if that is already known. */
  constructor(socket: ByteStream, events: ConnectionEvents, peer?: string) {
    this.#socket = socket;
    this.#events = events;
    this.#peer = peer;
    socket.setNoDelay?.(true);
    // A machine that loses power does not close its connections. Without keep-alive, a side that only reads would
    // wait forever.
    socket.setKeepAlive?.(true, wireLimits.keepAliveMs);
    socket.on("data", (chunk: Buffer) => {
      const queues = linkFaults.active ? this.#activeFaultQueues() : undefined;
      if (queues === undefined) this.#receive(chunk);
      else this.#receiveDelayed(queues, chunk);
    });
    socket.on("error", (error) => {
      this.#error ??= error;
    });
    socket.on("close", () => {
      if (this.#closing || !linkFaults.active || this.#activeFaultQueues()?.receiving.isCut !== true)
        this.#reportClosed();
      else this.#hideClose();
    });
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** The number of bytes that wait to be sent. */
  get queuedBytes(): number {
    const held = this.#faultQueues === undefined ? 0 : this.#faultQueues.sending.heldBytes;
    return this.#sendBuffer.length + this.#socket.writableLength + held;
  }

  /** Set the name of the process at the other end. */
  setPeerName(peer: string): void {
    this.#peer = peer;
  }

  /**
   * Sends one frame. Returns false and sends nothing if the connection is closed, or if more than
   * `wireLimits.queuedBytes` are already queued. A full queue means that the peer is not reading, so the caller must
   * stop sending.
   */
  send<T>(frame: OutgoingFrame<T>, value: T): boolean {
    if (!this.sendWithNext(frame, value)) return false;
    if (!this.#flushScheduled) {
      this.#flushScheduled = true;
      queueMicrotask(() => this.#flush());
    }
    return true;
  }

  /** Queues a frame to go out with the next `send`, so that this frame alone does not wake the peer. */
  sendWithNext<T>({ kind, write }: OutgoingFrame<T>, value: T): boolean {
    if (this.#closed || this.#socket.destroyed || this.queuedBytes > wireLimits.queuedBytes) {
      // If the socket has closed but a simulated network partition hides that, pretend that the frame was sent.
      return this.#isCloseHidden;
    }
    const out = this.#sendBuffer;
    const start = out.length;
    out.u32(0);
    out.u8(kind);
    write(out, value);
    const length = out.length - start - frameHeaderBytes;
    assert(length <= wireLimits.frameBytes, () => `a frame of ${length} bytes exceeds the limit`);
    out.patchU32(start, length);
    return true;
  }

  close(error?: Error): void {
    if (this.#closed) return;
    this.#closing = true;
    this.#error ??= error;
    if (this.#isCloseHidden) queueMicrotask(() => this.#reportClosed());
    else this.#socket.destroy();
  }

  #reportClosed(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#isCloseHidden = false;
    if (this.#faultQueues !== undefined) {
      linkFaults.removeFaultyLink(this.#faultQueues);
      this.#faultQueues.sending.clear();
      this.#faultQueues.receiving.clear();
    }
    this.#events.closed(this.#error);
  }

  #flush(): void {
    this.#flushScheduled = false;
    const out = this.#sendBuffer;
    const queues = linkFaults.active ? this.#activeFaultQueues() : undefined;
    if (this.#closed || this.#socket.destroyed) {
      out.reset();
    } else if (queues !== undefined) {
      queues.sending.push(Buffer.from(out.peek()));
      out.reset();
    } else if (out.length <= pooledWriteBytesMax) {
      // Most writes are small. Copying them is cheaper than allocating a new buffer for the writer each time.
      this.#socket.write(Buffer.from(out.peek()));
      out.reset();
    } else {
      this.#socket.write(out.finish());
    }
  }

  #receive(chunk: Buffer): void {
    let bytes = chunk;
    if (this.#partialFrameChunks.length > 0) {
      this.#partialFrameChunks.push(chunk);
      this.#partialFrameBytes += chunk.length;
      // Concatenate once, when the frame is complete. Doing so for every chunk would take quadratic time.
      if (this.#partialFrameBytes < this.#expectedFrameBytes) return;
      bytes = Buffer.concat(this.#partialFrameChunks, this.#partialFrameBytes);
    }
    try {
      const at = this.#dispatchFrames(bytes);
      if (this.#socket.destroyed) return;
      this.#partialFrameChunks = at === bytes.length ? [] : [bytes.subarray(at)];
      this.#partialFrameBytes = bytes.length - at;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.close(error);
    }
  }

  /** Deliver all complete frames. Returns the offset of the first incomplete one. */
  #dispatchFrames(bytes: Buffer): number {
    // Use a plain `Uint8Array`: its subarrays are cheaper to create than a `Buffer`'s, and V8 optimises readers better
    // if they see only one array type.
    const plain = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
    let at = 0;
    while (bytes.length - at >= frameHeaderBytes) {
      const length = bytes.readUInt32LE(at);
      if (length > wireLimits.frameBytes)
        throw new DecodeError(`received a frame of ${length} bytes, which exceeds the limit`);
      const start = at + frameHeaderBytes;
      if (bytes.length < start + length) {
        this.#expectedFrameBytes = frameHeaderBytes + length;
        return at;
      }
      at = start + length;
      this.#events.frame(bytes[start - 1] as number, new ByteReader(plain, start, at));
      if (this.#socket.destroyed) return at;
    }
    this.#expectedFrameBytes = frameHeaderBytes;
    return at;
  }

  /** Returns this connection's fault queues, or `undefined` if no injected fault applies to it. */
  #activeFaultQueues(): FaultQueues | undefined {
    if (this.#faultQueues !== undefined || this.#peer === undefined) return this.#faultQueues;
    const fault = linkFaults.faultForPeer(this.#peer);
    if (fault === undefined) return undefined;
    const socket = this.#socket;
    const send = (bytes: Buffer): void => {
      if (!socket.destroyed) socket.write(bytes);
    };
    const receive = (bytes: Buffer): void => {
      if (socket.destroyed) return;
      if (socket.isPaused?.() && receiving.heldBytes <= delayedReceivedBytesMax) socket.resume?.();
      this.#receive(bytes);
    };
    const receiving = new FaultQueue(fault.receiving, receive, linkFaults.random);
    const sending = new FaultQueue(fault.sending, send, linkFaults.random);
    const setFault = (changed: LinkFault | undefined): void => this.#setFault(changed);
    this.#faultQueues = { peer: this.#peer, sending, receiving, setFault };
    linkFaults.addFaultyLink(this.#faultQueues);
    return this.#faultQueues;
  }

  #setFault(fault: LinkFault | undefined): void {
    const queues = this.#faultQueues;
    if (queues === undefined) return;
    if (fault === undefined) {
      linkFaults.removeFaultyLink(queues);
      this.#faultQueues = undefined;
    }
    queues.sending.setFault(fault?.sending);
    queues.receiving.setFault(fault?.receiving);
    if (this.#isCloseHidden && !queues.receiving.isCut) this.#reportClosed();
  }

  #receiveDelayed({ receiving }: FaultQueues, chunk: Buffer): void {
    receiving.push(chunk);
    if (receiving.heldBytes > delayedReceivedBytesMax) this.#socket.pause?.();
  }

  /**
   * Hides the socket's close from the connection's owner, as a real network partition would. The close is reported when
   * the link is healed, without the original error.
   */
  #hideClose(): void {
    this.#isCloseHidden = true;
    this.#error = undefined;
  }
}
