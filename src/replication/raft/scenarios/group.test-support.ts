/**
 * A simulated Raft group that a scenario file controls step by step. Messages wait until they are delivered or dropped,
 * writes wait until they are persisted, and time stands still until it is advanced.
 */
import { assert, present } from "../../../lib/assert.ts";
import { frontendId, logIndex, type ReplicaId, replicaId, term } from "../../../lib/units.ts";
import { describeEffect, describeInput, describeMembers, describeMessage } from "../describe.test-support.ts";
import type { Effect, HardState, Input } from "../effect.ts";
import { type LogBase, LogView, type TermRun, zeroBase } from "../log-view.ts";
import {
  bootstrapMembership,
  decodeMembership,
  type Membership,
  type MembershipChange,
} from "../membership.ts";
import type { MembershipRun } from "../membership-history.ts";
import type { Entry, Message } from "../message.ts";
import { createRaft, type Raft } from "../raft.ts";
import { step } from "../step.ts";

type WriteEffect = Effect & { readonly kind: "persist" | "reset" };
type FetchEffect = Effect & { readonly kind: "fetch" };

class SimulatedReplica {
  readonly id: ReplicaId;
  raft: Raft | undefined;
  incarnation = 0;
  hardState: HardState = { term: term(0), votedFor: undefined };
  /** The last compacted entry on this replica's simulated disk. `entries[0]` is the entry after it. */
  base: LogBase = zeroBase;
  /** The membership that was in force at the entry `base`. */
  members: Membership | undefined;
  entries: Entry[] = [];
  doubtful = false;
  recovering = false;
  stateMachineReady = true;
  writes: WriteEffect[] = [];
  /** While true, writes become durable only by the scenario's explicit `persist` command. */
  diskHangs = false;
  fetches: FetchEffect[] = [];

  constructor(id: ReplicaId, members: Membership | undefined) {
    this.id = id;
    this.members = members;
  }
}

/** What a replica has lost when it restarts. */
export interface RestartDamage {
  /** How many entries are lost from the end of the log, as in a torn write. */
  readonly lost: number;
  /**
   * `wiped` is true if the replica loses its log, term and vote. `stateless`, below, is true if it loses its state
   * machine's data.
   */
  readonly wiped: boolean;
  readonly stateless: boolean;
}

/** Selects messages by sender, receiver and kind; `undefined` matches any. */
export interface MessageFilter {
  readonly from: number | undefined;
  readonly to: number | undefined;
  readonly kind: string | undefined;
}

export class ScenarioGroup {
  readonly #nodes: readonly SimulatedReplica[];
  readonly #tailBytes: number;
  readonly #leaseMs: number;
  readonly #cutLinks = new Set<string>();
  #queuedMessages: Message[] = [];
  #now = 0;
  #traceLines: string[] = [];

  /** `size` is the number of members. `spare` is the number of extra replicas that run but are not members yet. */
  constructor(size: number, spare: number, tailBytes: number, leaseMs: number) {
    this.#tailBytes = tailBytes;
    this.#leaseMs = leaseMs;
    const ids = Array.from({ length: size + spare }, (_, i) => replicaId(i + 1));
    const members = bootstrapMembership(ids.slice(0, size));
    this.#nodes = ids.map((id) => new SimulatedReplica(id, id <= size ? members : undefined));
    for (const node of this.#nodes) this.#start(node);
  }

  /** Returns the trace lines that were printed since the last call. */
  takeOutput(): string[] {
    const output = this.#traceLines;
    this.#traceLines = [];
    return output;
  }

  campaign(id: number): void {
    const node = this.#node(id);
    present(node.raft, "it runs").electionAt = this.#now;
    this.#step(node, { kind: "tick" });
  }

  tick(ms: number, ids: readonly number[]): void {
    this.#now += ms;
    for (const node of this.#runningNodes(ids)) this.#step(node, { kind: "tick" });
  }

  propose(id: number, text: string, bytes: number): void {
    const payload = new Uint8Array(Math.max(bytes, text.length));
    new TextEncoder().encodeInto(text, payload);
    this.#step(this.#node(id), { kind: "propose", payload });
  }

  changeMembership(id: number, change: MembershipChange): void {
    this.#step(this.#node(id), { kind: "change-membership", change });
  }

  read(id: number, read: number): void {
    this.#step(this.#node(id), { kind: "read", id: read });
  }

  reportPeerGone(id: number, peer: number): void {
    this.#step(this.#node(id), { kind: "peer-gone", peer: replicaId(peer) });
  }

  /** A client requests a new lease (`fresh`) from this node, or renews one. Its front-end's id is `holder` too. */
  requestLease(id: number, holder: number, fresh: boolean): void {
    this.#step(this.#node(id), { kind: "lease", holder, fresh, frontend: frontendId(holder) });
  }

  surrender(id: number, frontend: number, ofTerm: number): void {
    this.#step(this.#node(id), {
      kind: "lease-surrendered",
      frontend: frontendId(frontend),
      term: term(ofTerm),
    });
  }

  /** Gives this input to the replicas `ids`, or to all that run. */
  signal(kind: "send-rosters" | "stopping", ids: readonly number[]): void {
    for (const node of this.#runningNodes(ids)) this.#step(node, { kind });
  }

  acknowledgeLease(id: number, holder: number, through: number): void {
    this.#step(this.#node(id), { kind: "lease-acknowledged", holder, through: logIndex(through) });
  }

  endLease(id: number, holder: number): void {
    this.#step(this.#node(id), { kind: "lease-ended", holder });
  }

  /** Compacts the log of the replica `id` up to `index`, as if its store had durably applied those entries. */
  compact(id: number, index: number): void {
    const node = this.#node(id);
    const base = this.#entryIdAt(node, index);
    node.members = present(node.raft, "it runs").log.membersAt(base.index);
    node.entries = node.entries.slice(index - node.base.index);
    node.base = base;
    this.#step(node, { kind: "compacted", base });
  }

  /**
   * Installs a snapshot from the replica `source` on the replica `id`. It includes every entry that `source` has
   * delivered.
   */
  restore(id: number, source: number): void {
    const from = this.#node(source);
    const { delivered } = present(from.raft, "it runs");
    this.#step(this.#node(id), { kind: "restored", base: this.#entryIdAt(from, delivered) });
  }

  /**
   * Delivers the queued messages that match `link`, but not the replies that they cause. Returns how many messages
   * matched.
   */
  deliver(link: MessageFilter): number {
    const messages = this.#takeMessages(link);
    for (const message of messages) {
      const node = this.#node(message.to);
      if (node.raft === undefined) this.#print(`${message.to} is down: ${describeMessage(message)}`);
      else this.#step(node, { kind: "message", message });
    }
    return messages.length;
  }

  /**
   * Simulates a slow replica: delivers the messages from and to `id` that are still queued from the last tick, and
   * completes its writes. The id 0 means that no replica is slow.
   */
  deliverLate(id: number): void {
    if (id === 0) return;
    this.deliver({ from: id, to: undefined, kind: undefined });
    this.deliver({ from: undefined, to: id, kind: undefined });
    this.persist(id, this.#node(id).writes.length);
  }

  /** Duplicate the waiting messages, as a network may. */
  duplicateMessages(link: MessageFilter): void {
    this.#queuedMessages.push(...this.#queuedMessages.filter((message) => matchesFilter(message, link)));
  }

  drop(link: MessageFilter): void {
    for (const message of this.#takeMessages(link)) this.#print(`lost: ${describeMessage(message)}`);
  }

  cut(from: number, to: number): void {
    this.#cutLinks.add(`${from}->${to}`);
  }

  heal(): void {
    this.#cutLinks.clear();
  }

  /** Make the oldest `count` writes of a node durable. */
  persist(id: number, count: number): void {
    const node = this.#node(id);
    for (const write of node.writes.splice(0, count)) {
      if (write.hardState !== undefined) node.hardState = write.hardState;
      if (write.kind === "reset") {
        node.base = write.base;
        node.members = undefined;
        node.entries = [];
      } else {
        const kept = (write.entries[0]?.index ?? Number.POSITIVE_INFINITY) - node.base.index - 1;
        node.entries = [...node.entries.slice(0, kept), ...write.entries];
      }
      this.#step(node, { kind: "persisted", ticket: write.ticket });
    }
  }

  setDiskHangs(id: number, hangs: boolean): void {
    this.#node(id).diskHangs = hangs;
  }

  completeFetches(id: number): void {
    const node = this.#node(id);
    for (const { peer, from } of node.fetches.splice(0)) {
      const at = from - node.base.index - 1;
      const entries = at < 0 ? [] : node.entries.slice(at, at + 2);
      this.#step(node, { kind: "fetched", peer, from, entries });
    }
  }

  crash(id: number): void {
    const node = this.#node(id);
    node.raft = undefined;
    node.writes = [];
    node.fetches = [];
  }

  restart(id: number, { lost, wiped, stateless }: RestartDamage): void {
    const node = this.#node(id);
    if (wiped) {
      node.base = zeroBase;
      node.members = undefined;
      node.entries = [];
      node.hardState = { term: term(0), votedFor: undefined };
      node.recovering = true;
    }
    if (stateless) node.stateMachineReady = false;
    if (lost > 0) {
      node.entries = node.entries.slice(0, -lost);
      node.doubtful = true;
    }
    this.#start(node);
  }

  /**
   * Delivers messages and completes writes among the replicas `ids` (all, if empty) until nothing is left to do. The
   * clock does not advance.
   */
  stabilize(ids: readonly number[]): void {
    for (let turns = 0; ; turns++) {
      assert(turns < 1_000, "it comes to rest");
      let moved = 0;
      for (const node of this.#runningNodes(ids)) {
        const writes = node.diskHangs ? 0 : node.writes.length;
        moved += writes + node.fetches.length;
        this.persist(node.id, writes);
        this.completeFetches(node.id);
      }
      for (const node of this.#runningNodes(ids)) {
        for (const peer of this.#runningNodes(ids)) {
          moved += this.deliver({ from: node.id, to: peer.id, kind: undefined });
        }
      }
      if (moved === 0) return;
    }
  }

  printStatus(): void {
    for (const { id, raft, doubtful, recovering, incarnation } of this.#nodes) {
      if (raft === undefined) {
        this.#print(`${id} is down`);
        continue;
      }
      const { role, log, commit, durable, delivered, stateMachineReady } = raft;
      const terms: (number | string)[] = log.base.index > 0 ? [`..${log.base.index}:${log.base.term}`] : [];
      for (let i = log.base.index + 1; i <= log.lastIndex; i++) terms.push(log.termAt(logIndex(i)) ?? -1);
      const marks = `${doubtful ? ", doubtful" : ""}${recovering ? ", recovering" : ""}${stateMachineReady ? "" : ", stateless"}`;
      const indexes = `durable ${durable}, commit ${commit}, delivered ${delivered}`;
      this.#print(
        `${id}.${incarnation} ${role} of term ${raft.term}${marks}, log [${terms.join(" ")}], ${indexes}`,
      );
    }
  }

  /** Prints the replication progress that the leader `id` has recorded for each follower. */
  printProgress(id: number): void {
    for (const [peer, progress] of present(this.#node(id).raft?.leaderState, "it leads").progress) {
      const { mode, match, next, inFlight, inFlightBytes } = progress;
      this.#print(
        `${peer} ${mode} match=${match} next=${next} in flight: ${inFlight.length}, ${inFlightBytes} bytes`,
      );
    }
  }

  /** Prints the membership according to each running replica's log. */
  printMembers(): void {
    for (const { id, raft } of this.#nodes)
      if (raft !== undefined) this.#print(`${id} members ${describeMembers(raft.log.members)}`);
  }

  printQueuedMessages(): void {
    for (const message of this.#queuedMessages) this.#print(describeMessage(message));
  }

  #start(node: SimulatedReplica): void {
    const runs: TermRun[] = [];
    const memberships: MembershipRun[] = [];
    if (node.members !== undefined) memberships.push({ from: node.base.index, members: node.members });
    for (const entry of node.entries) {
      if (entry.kind === "membership")
        memberships.push({ from: entry.index, members: decodeMembership(entry.payload) });
      if (runs.at(-1)?.term !== entry.term) runs.push({ from: entry.index, term: entry.term });
    }
    node.incarnation++;
    const { id, hardState, doubtful, recovering, stateMachineReady, incarnation, base, entries } = node;
    const knownReplicas = this.#nodes.map((each) => each.id);
    const log = new LogView(
      base,
      runs,
      memberships,
      logIndex(base.index + entries.length),
      entries,
      this.#tailBytes,
    );
    const config = { id, knownReplicas, incarnation, random: () => 0.5, leaseMs: this.#leaseMs };
    const restored = { hardState, log, commit: logIndex(0), doubtful, recovering, stateMachineReady };
    node.raft = createRaft(config, restored, this.#now);
  }

  #entryIdAt(node: SimulatedReplica, index: number): LogBase {
    const of = present(node.raft, "it runs").log.termAt(logIndex(index));
    return { index: logIndex(index), term: present(of, `the term of ${index}`) };
  }

  #node(id: number): SimulatedReplica {
    return present(this.#nodes[id - 1], `node ${id}`);
  }

  #runningNodes(ids: readonly number[]): readonly SimulatedReplica[] {
    return this.#nodes.filter(({ id, raft }) => raft !== undefined && (ids.length === 0 || ids.includes(id)));
  }

  #takeMessages(link: MessageFilter): Message[] {
    const taken = this.#queuedMessages.filter((message) => matchesFilter(message, link));
    this.#queuedMessages = this.#queuedMessages.filter((message) => !matchesFilter(message, link));
    return taken;
  }

  #step(node: SimulatedReplica, input: Input): void {
    const raft = present(node.raft, `node ${node.id} runs`);
    if (input.kind === "restored") node.stateMachineReady = true;
    if (input.kind !== "tick") this.#print(`${node.id} <- ${describeInput(input)}`);
    for (const effect of step(raft, this.#now, input)) {
      if (effect.kind === "send") this.#send(effect.message);
      else this.#print(`  ${node.id} ${describeEffect(effect, raft)}`);
      if (effect.kind === "persist" || effect.kind === "reset") node.writes.push(effect);
      if (effect.kind === "fetch") node.fetches.push(effect);
      if (effect.kind === "doubt-cleared") node.doubtful = false;
      if (effect.kind === "recovered") node.recovering = false;
    }
    if (!node.recovering && raft.recovery !== undefined) this.#step(node, { kind: "recovered" });
  }

  #send(message: Message): void {
    if (!this.#cutLinks.has(`${message.from}->${message.to}`)) this.#queuedMessages.push(message);
  }

  #print(line: string): void {
    this.#traceLines.push(line);
  }
}

function matchesFilter(message: Message, { from, to, kind }: MessageFilter): boolean {
  return (
    (from === undefined || message.from === from) &&
    (to === undefined || message.to === to) &&
    (kind === undefined || message.kind === kind)
  );
}
