/**
 * The simulated network. It delivers data between machines after a random delay, in order on each channel, and models
 * cut links, ended processes and power failures. It guarantees only what TCP does: data in flight may be lost when a
 * connection ends, a cut link gives no error, and the connections of a paused process stay open.
 */

import type { EventEmitter } from "node:events";
import { assert, present } from "../../../src/lib/assert.ts";
import { systemError } from "./crash-files.ts";
import type { Machine } from "./machine.ts";
import type { Schedule } from "./schedule.ts";

/** Conditions that apply to all messages. */
export interface NetworkConditions {
  /** Minimum and maximum delay of a message, in milliseconds. */
  fastMs: number;
  slowMs: number;
  /** The probability that a message gets an extra delay. `delayMs` is the longest such delay. */
  delayChance: number;
  delayMs: number;
  /** The probability that a packet is lost, so that TCP retransmits it and the message arrives `resendMs` later. */
  lossChance: number;
  /**
   * The probabilities that a Raft message is lost, duplicated or reordered. Raft must tolerate this, although TCP would
   * prevent it.
   */
  dropChance: number;
  duplicateChance: number;
  reorderChance: number;
  /** Maximum additional delay of a duplicate. */
  lateMs: number;
  /** Probability that one write arrives in two pieces. */
  splitChance: number;
}

const normalConditions: Readonly<NetworkConditions> = {
  fastMs: 0.05,
  slowMs: 0.6,
  delayChance: 0,
  delayMs: 0,
  lossChance: 0,
  dropChance: 0,
  duplicateChance: 0,
  reorderChance: 0,
  lateMs: 0,
  splitChance: 0.02,
};

const resendMs = 200;

/** One direction of a connection; data arrives in order. */
export const openChannel = (from: Machine, to: Machine) => ({
  from,
  to,
  /** Arrival time of the last message; later messages do not arrive earlier. */
  lastArrivalMs: 0,
  /** Messages that wait until a cut is healed. */
  blockedMessages: [] as (() => void)[],
});
export type Channel = ReturnType<typeof openChannel>;

export interface HttpRequest {
  readonly method: string;
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

export interface HttpReply {
  readonly status: number;
  readonly headers: ReadonlyMap<string, string>;
  readonly body: string;
}

/** An HTTP request, or with `reply` the answer to it. */
export interface HttpPayload {
  readonly kind: "http";
  readonly request: HttpRequest;
  readonly reply?: HttpReply;
  /** Whether the receiver will never read this message, because the client has given up. */
  isDiscarded(): boolean;
}

/** A message's content: bytes that were written to a socket, or an HTTP message. `destroy` breaks its connection. */
export type Payload = ({ readonly kind: "bytes"; readonly bytes: Uint8Array } | HttpPayload) & {
  readonly socket: { readonly destroyed: boolean; destroy(): unknown };
};

/** An observer of the network. It sees each message that has a payload, and can drop it. */
export interface NetworkTap {
  /** Called when a message is sent. Returns the function that the network calls on arrival, in place of `arrive`. */
  sent(channel: Channel, payload: Payload, arrive: () => void): () => void;
  /**
   * Called when a message starts to travel, with its arrival time. `message` is the function that `sent` returned. On a
   * cut link, this is called only after the link is healed.
   */
  departed?(message: () => void, arrivesMs: number): void;
}

/** A listener that is notified when a machine's process has ended. */
export interface ExitListener {
  ended(): void;
}

export class Network {
  readonly schedule: Schedule;
  readonly conditions: NetworkConditions;
  readonly #normalConditions: NetworkConditions;
  /** Open servers by port. */
  readonly listening = new Map<number, { readonly machine: Machine; readonly server: unknown }>();
  readonly #cuts = new Map<Machine, Set<Machine>>();
  readonly #blockedChannels = new Set<Channel>();
  readonly #exitListeners = new Map<Machine, Set<ExitListener>>();
  readonly #extraDelayMsByMachine = new Map<Machine, number>();
  #delayedLink: { readonly from: Machine; readonly to: Machine; readonly untilMs: number } | undefined;

  /** `normal` overrides the fault-free network conditions, which by default are those of a data center. */
  constructor(schedule: Schedule, normal: Partial<NetworkConditions> = {}) {
    this.schedule = schedule;
    this.#normalConditions = { ...normalConditions, ...normal };
    this.conditions = { ...this.#normalConditions };
  }

  tap: NetworkTap | undefined;
  /** The number of times that cut links were healed. */
  healCount = 0;
  /** The longest delay of any message so far. */
  slowestMs = 0;
  /** The machine that owns each port, with or without a server. */
  readonly ports = new Map<number, Machine>();

  machineAt(port: number): Machine {
    return present(this.ports.get(port), `a machine that has port ${port}`);
  }

  cut(from: Machine, to: Machine): void {
    const cuts = this.#cuts.get(from) ?? new Set();
    this.#cuts.set(from, cuts.add(to));
  }

  /** Cuts the links, in both directions, between the machines in `these` and all other `machines`. */
  partition(these: readonly Machine[], machines: readonly Machine[]): void {
    for (const other of machines) {
      if (these.includes(other)) continue;
      for (const one of these) {
        this.cut(one, other);
        this.cut(other, one);
      }
    }
  }

  isCut(from: Machine, to: Machine): boolean {
    return this.#cuts.get(from)?.has(to) === true;
  }

  /** Delay everything that a machine sends or receives. */
  slowDownMachine(machine: Machine, ms: number): void {
    this.#extraDelayMsByMachine.set(machine, ms);
  }

  /**
   * Holds back the messages from one machine to another until `ms` milliseconds from now. Only one such lag exists at a
   * time, so this replaces any earlier one.
   */
  delayLink(from: Machine, to: Machine, ms: number): void {
    this.#delayedLink = { from, to, untilMs: this.schedule.now + ms };
  }

  /** Heal all cuts. TCP retransmits the held messages after a random time. */
  heal(): void {
    this.healCount++;
    this.#cuts.clear();
    this.#extraDelayMsByMachine.clear();
    const held = [...this.#blockedChannels];
    this.#blockedChannels.clear();
    for (const channel of held) {
      this.schedule.after(this.schedule.random() * resendMs, () => this.#releaseChannel(channel));
    }
  }

  reset(): void {
    Object.assign(this.conditions, this.#normalConditions);
    this.heal();
  }

  /**
   * Sends a message over a channel, in order. On arrival, `deliver` runs as a simulator event that belongs to no
   * machine.
   */
  carry(channel: Channel, deliver: () => void, payload?: Payload): void {
    const arrive = (payload && this.tap?.sent(channel, payload, deliver)) ?? deliver;
    if (channel.blockedMessages.length > 0 || this.isCut(channel.from, channel.to)) {
      channel.blockedMessages.push(arrive);
      this.#blockedChannels.add(channel);
      return;
    }
    const at = Math.max(channel.lastArrivalMs, this.schedule.now + this.#delayMs(channel));
    channel.lastArrivalMs = at;
    this.tap?.departed?.(arrive, at);
    this.slowestMs = Math.max(this.slowestMs, at - this.schedule.now);
    this.schedule.after(at - this.schedule.now, arrive);
  }

  /** Deliver out of order: the message neither waits for earlier ones nor delays later ones. */
  carryUnordered(channel: Channel, arrive: () => void, lateMs = 0): void {
    if (this.isCut(channel.from, channel.to)) return;
    const delayMs = lateMs + this.#delayMs(channel);
    this.slowestMs = Math.max(this.slowestMs, delayMs);
    this.schedule.after(delayMs, arrive);
  }

  /** Sends a Raft message, which may be lost, duplicated or reordered. Returns the number of copies sent: 0, 1 or 2. */
  carryLossy(channel: Channel, arrive: () => void): number {
    const { schedule } = this;
    const { dropChance, duplicateChance, reorderChance, lateMs } = this.conditions;
    if (dropChance > 0 && schedule.chance(dropChance)) return 0;
    const isDoubled = duplicateChance > 0 && schedule.chance(duplicateChance);
    if (isDoubled) this.carryUnordered(channel, arrive, schedule.random() * lateMs);
    if (schedule.chance(reorderChance)) this.carryUnordered(channel, arrive);
    else this.carry(channel, arrive);
    return isDoubled ? 2 : 1;
  }

  addExitListener(machine: Machine, one: ExitListener): void {
    const attached = this.#exitListeners.get(machine) ?? new Set();
    this.#exitListeners.set(machine, attached.add(one));
  }

  removeExitListener(machine: Machine, one: ExitListener): void {
    this.#exitListeners.get(machine)?.delete(one);
  }

  /** The open connections of a machine's process. */
  exitListenersOf(machine: Machine): readonly ExitListener[] {
    return [...(this.#exitListeners.get(machine) ?? [])];
  }

  /** Closes a machine's ports and connections, as the operating system does when a process ends. */
  processEnded(machine: Machine): void {
    for (const [port, { machine: owner }] of this.listening)
      if (owner === machine) this.listening.delete(port);
    const attached = this.exitListenersOf(machine);
    this.#exitListeners.delete(machine);
    for (const one of attached) one.ended();
  }

  /** As in Node, the server later emits an error if the port is taken. Otherwise `listening` is called. */
  listen(port: number, machine: Machine, server: EventEmitter, listening?: () => void): void {
    assert(port > 0, "every simulated server has a port of its own");
    const isTaken = this.listening.has(port);
    if (!isTaken) this.listening.set(port, { machine, server });
    const refuse = (): boolean => server.emit("error", systemError("EADDRINUSE", `listen ${port}`));
    this.schedule.runOn(machine, 0, "input", isTaken ? refuse : () => listening?.());
  }

  unlisten(port: number, server: unknown): void {
    if (this.listening.get(port)?.server === server) this.listening.delete(port);
  }

  #delayMs({ from, to }: Channel): number {
    const { schedule, conditions } = this;
    let ms = conditions.fastMs + schedule.random() * (conditions.slowMs - conditions.fastMs);
    if (conditions.delayChance > 0 && schedule.chance(conditions.delayChance))
      ms += schedule.random() * conditions.delayMs;
    if (conditions.lossChance > 0 && schedule.chance(conditions.lossChance)) ms += resendMs;
    if (this.#delayedLink?.from === from && this.#delayedLink.to === to)
      ms += Math.max(0, this.#delayedLink.untilMs - schedule.now);
    return ms + (this.#extraDelayMsByMachine.get(from) ?? 0) + (this.#extraDelayMsByMachine.get(to) ?? 0);
  }

  #releaseChannel(channel: Channel): void {
    // The link may have been cut again meanwhile.
    if (this.isCut(channel.from, channel.to)) {
      this.#blockedChannels.add(channel);
      return;
    }
    for (const arrive of channel.blockedMessages.splice(0)) this.carry(channel, arrive);
  }
}
