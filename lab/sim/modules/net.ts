/**
 * Replaces `node:net` for simulated production code: servers and sockets over the simulated network, limited to the
 * features that our wire protocol uses.
 */
import { EventEmitter } from "node:events";
import { assert } from "../../../src/lib/assert.ts";
import { ByteReader } from "../../../src/lib/bytes.ts";
import { helloFrame, readHello } from "../../../src/protocol/hello.ts";
import { systemError } from "../machines/crash-files.ts";
import type { Machine } from "../machines/machine.ts";
import { type Channel, type Network, openChannel } from "../machines/network.ts";
import { currentMachine, currentNetwork } from "./clock.ts";

/** Called for each frame that a process writes to a socket. */
type FrameWatcher = (from: Machine, to: Machine, kind: number) => void;

/** The id that each machine's front-end has sent in its newest hello. */
export const frontendIdsByMachine = new WeakMap<Machine, number>();

let frameWatcher: FrameWatcher | undefined;

export function watchFrames(next: FrameWatcher | undefined): void {
  frameWatcher = next;
}

/**
 * The combined size of the sender's and the receiver's kernel socket buffers. Unread data beyond this counts in
 * `writableLength`.
 */
const socketBufferBytes = 256 * 1024;
export const frameHeaderBytes = 5;
/** The number of TCP keep-alive probes, which is libuv's default. */
const keepAliveProbes = 10;
/** The cluster name of all processes in a simulated world. */
export const simulatedClusterName = "simulated";

export class Socket extends EventEmitter {
  readonly machine: Machine;
  readonly #network: Network;
  readonly #generation: number;
  #channel: Channel;
  #peer: Socket | undefined;
  #bytesInFlight = 0;
  /** How many bytes of the last frame have not been written yet. Counted only while frames are watched. */
  #frameBytesLeft = 0;
  /** Whether the socket carries Raft messages, which may be lost; unknown before the first write. */
  #carriesRaft: boolean | undefined;
  destroyed = false;
  allowHalfOpen = false;

  constructor(machine: Machine, to: Machine) {
    super();
    this.machine = machine;
    this.#network = currentNetwork();
    this.#generation = machine.generation;
    this.#channel = openChannel(machine, to);
    this.#network.addExitListener(machine, this);
  }

  get writableLength(): number {
    return Math.max(0, this.#bytesInFlight - socketBufferBytes);
  }

  /**
   * Whether this socket was closed, or its process has ended. A peer that still sends to it gets a TCP reset, unless
   * this machine has lost power.
   */
  get isForgotten(): boolean {
    return this.destroyed || this.machine.generation !== this.#generation;
  }

  setNoDelay(): this {
    return this;
  }

  /**
   * Simulates TCP keep-alive probes. The connection is reset if the peer's machine no longer knows it, and times out
   * after ten unanswered probes.
   */
  setKeepAlive(_on: boolean, everyMs: number): this {
    let unanswered = 0;
    const probe = (): void => {
      this.machine.schedule.after(everyMs, () => {
        if (this.destroyed) return;
        const { from, to } = this.#channel;
        const peer = this.#peer;
        const reached = to.hasPower && !this.#network.isCut(from, to) && !this.#network.isCut(to, from);
        if (!reached) unanswered++;
        else if (peer?.isForgotten === true) return this.#reset();
        else unanswered = 0;
        if (unanswered === keepAliveProbes) this.#fail("ETIMEDOUT", "read");
        else probe();
      });
    };
    probe();
    return this;
  }

  isPaused(): boolean {
    return false;
  }

  /** As in Node, data written before the connection is established is sent after it. */
  write(bytes: Uint8Array): boolean {
    if (this.destroyed) return false;
    const sent = Buffer.from(bytes);
    this.machine.schedule.addToHash(sent.length);
    if (frameWatcher !== undefined) this.#reportFrames(sent, frameWatcher);
    this.#carriesRaft ??= this.#isRaftConnection(sent);
    if (this.#carriesRaft && sent[4] !== helloFrame.kind) this.#sendFrames(sent);
    else this.#send(sent);
    return this.writableLength === 0;
  }

  #reportFrames(bytes: Buffer, watcher: FrameWatcher): void {
    let at = this.#frameBytesLeft;
    for (; at < bytes.length; at += frameHeaderBytes + bytes.readUInt32LE(at))
      watcher(this.machine, this.#channel.to, bytes.readUInt8(at + frameHeaderBytes - 1));
    this.#frameBytesLeft = at - bytes.length;
  }

  /** Resets this end if the connection leads to `peer`, as a firewall can. The peer finds out when it sends. */
  resetIfConnectedTo(peer: Machine): void {
    if (this.#channel.to === peer) this.#reset();
  }

  end(bytes?: Uint8Array): this {
    if (bytes !== undefined) this.write(bytes);
    return this.destroy();
  }

  destroy(error?: Error): this {
    if (this.destroyed) return this;
    this.#closeLocally(error);
    // Sometimes send a TCP reset instead of an orderly close, as a kernel does when a socket with unread data is
    // closed.
    this.#notifyPeerOfClose(this.machine.schedule.chance(0.2) ? "at once" : undefined);
    return this;
  }

  /** Called when the socket's process has ended. */
  ended(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    const { schedule, hasPower } = this.machine;
    // A machine that has lost power cannot tell its peer that the connection is closed. The peer finds out only when it
    // sends data after this machine has restarted.
    if (hasPower) this.#notifyPeerOfClose(schedule.chance(0.3) ? "at once" : undefined);
  }

  /** Connect to a port. The operating system accepts the connection even if the process is paused. */
  dial(port: number): void {
    this.#network.carry(this.#channel, () => {
      const { to } = this.#channel;
      if (!to.hasPower) return;
      const server = this.#network.listening.get(port)?.server;
      const back = openChannel(to, this.machine);
      if (!(server instanceof Server) || server.isFull) {
        this.#network.carry(back, () => this.#fail("ECONNREFUSED", `connect ${port}`));
        return;
      }
      const accepted = new Socket(to, this.machine);
      accepted.#peer = this;
      this.#peer = accepted;
      server.accept(accepted);
      this.#network.carry(accepted.#channel, () => {
        this.#runIfOpen(() => this.emit("connect"));
      });
    });
  }

  #fail(code: string, call: string): void {
    this.#runIfOpen(() => this.#closeLocally(systemError(code, call)));
  }

  /** Closes this end of the connection. Its "error" and "close" events are emitted asynchronously, as in Node. */
  #closeLocally(error: Error | undefined): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.#network.removeExitListener(this.machine, this);
    const close = (): void => {
      if (error !== undefined) this.emit("error", error);
      this.emit("close", error !== undefined);
    };
    this.machine.schedule.runOn(this.machine, 0, "input", close, this);
  }

  #notifyPeerOfClose(how: "at once" | undefined): void {
    const arrive = (): void => {
      const peer = this.#peer;
      if (peer === undefined) return;
      if (how === "at once") peer.#reset();
      else peer.#runIfOpen(() => peer.#closeLocally(undefined));
    };
    // An immediate reset may overtake data in flight, which is then lost. Any other close arrives after that data.
    if (how === "at once") this.#network.carryUnordered(this.#channel, arrive);
    else this.#network.carry(this.#channel, arrive);
  }

  /**
   * Schedules `run` as an event of this socket's machine. It is dropped if the process has ended, or the socket is
   * closed by then.
   */
  #runIfOpen(run: () => void): void {
    const { machine } = this;
    if (machine.generation !== this.#generation || this.destroyed) return;
    const runUnlessClosed = (): void => {
      if (!this.destroyed) run();
    };
    machine.schedule.runOn(machine, 0, "input", runUnlessClosed, this);
  }

  #send(bytes: Buffer): void {
    const { schedule } = this.machine;
    if (bytes.length > 1 && schedule.chance(this.#network.conditions.splitChance)) {
      const at = schedule.between(1, bytes.length - 1);
      this.#sendWhole(bytes.subarray(0, at));
      this.#sendWhole(bytes.subarray(at));
    } else this.#sendWhole(bytes);
  }

  #sendWhole(bytes: Buffer): void {
    this.#bytesInFlight += bytes.length;
    this.#network.carry(this.#channel, () => this.#deliverToPeer(bytes), {
      kind: "bytes",
      bytes,
      socket: this,
    });
  }

  #deliverToPeer(bytes: Buffer): void {
    const peer = this.#peer;
    if (peer === undefined) return;
    if (peer.isForgotten) {
      if (peer.machine.hasPower) this.#network.carry(peer.#channel, () => this.#reset());
      return;
    }
    peer.#runIfOpen(() => {
      this.#bytesInFlight -= bytes.length;
      peer.emit("data", bytes);
    });
  }

  #reset(): void {
    this.#fail("ECONNRESET", "read");
  }

  #isRaftConnection(bytes: Buffer): boolean {
    if (bytes[4] !== helloFrame.kind) return this.#peer !== undefined && this.#peer.#carriesRaft === true;
    const hello = new ByteReader(bytes, frameHeaderBytes, frameHeaderBytes + bytes.readUInt32LE(0));
    const { role, incarnation } = readHello(hello, simulatedClusterName);
    if (role === "frontend") frontendIdsByMachine.set(this.machine, incarnation);
    return role === "order";
  }

  /** Send each Raft frame separately: it may be dropped, duplicated or reordered. */
  #sendFrames(bytes: Buffer): void {
    const { dropChance, duplicateChance, reorderChance } = this.#network.conditions;
    // While no frame faults are active, send the buffer in one piece. If it were split, a frame that was delayed
    // earlier could arrive between the pieces.
    if (dropChance + duplicateChance + reorderChance === 0) {
      this.#sendWhole(bytes);
      return;
    }
    for (let at = 0; at < bytes.length;) {
      const end = at + frameHeaderBytes + bytes.readUInt32LE(at);
      assert(end <= bytes.length, "whole frames are written at once");
      const frame = bytes.subarray(at, end);
      at = end;
      const times = this.#network.carryLossy(this.#channel, () => this.#deliverToPeer(frame));
      this.#bytesInFlight += times * frame.length;
    }
  }
}

export class Server extends EventEmitter {
  readonly #machine: Machine;
  readonly #network: Network;
  #port = 0;
  #openConnections = 0;
  #closing = false;
  #onClosed: (() => void) | undefined;
  maxConnections = Number.POSITIVE_INFINITY;

  constructor() {
    super();
    this.#machine = currentMachine();
    this.#network = currentNetwork();
  }

  get isFull(): boolean {
    return this.#openConnections >= this.maxConnections;
  }

  listen({ port }: { readonly port: number }, listening?: () => void): this {
    this.#port = port;
    this.#network.listen(port, this.#machine, this, listening);
    return this;
  }

  address(): { readonly port: number } {
    return { port: this.#port };
  }

  close(closed?: () => void): this {
    this.#network.unlisten(this.#port, this);
    this.#onClosed = closed;
    this.#closing = true;
    this.#finishCloseIfIdle();
    return this;
  }

  accept(socket: Socket): void {
    this.#openConnections++;
    socket.once("close", () => {
      this.#openConnections--;
      this.#finishCloseIfIdle();
    });
    const accept = (): void => {
      if (this.#closing) socket.destroy();
      else this.emit("connection", socket);
    };
    this.#machine.schedule.runOn(this.#machine, 0, "input", accept, socket);
  }

  /** Calls the callback of `close` once the server is closing and its last connection has ended. */
  #finishCloseIfIdle(): void {
    const closed = this.#onClosed;
    if (!this.#closing || this.#openConnections > 0 || closed === undefined) return;
    this.#onClosed = undefined;
    this.#machine.schedule.runOn(this.#machine, 0, "input", closed);
  }
}

/** Resets the ends that the machine `at` has of its connections with `peer`. */
export function resetConnections(at: Machine, peer: Machine): void {
  for (const socket of currentNetwork().exitListenersOf(at))
    if (socket instanceof Socket) socket.resetIfConnectedTo(peer);
}

export function createServer(): Server {
  return new Server();
}

export function connect({ port }: { readonly port: number }): Socket {
  const machine = currentMachine();
  const to = currentNetwork().machineAt(port);
  const socket = new Socket(machine, to);
  socket.dial(port);
  return socket;
}
