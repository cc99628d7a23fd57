/**
 * Replica 1 of a group whose other members are played by the test: the test sends messages to replica 1 and checks
 * its replies.
 */
import assert from "node:assert/strict";
import { logIndex, replicaId, term } from "../../lib/units.ts";
import type { Effect, Input } from "./effect.ts";
import { LogView, type TermRun, zeroBase } from "./log-view.ts";
import { bootstrapMembership } from "./membership.ts";
import { type Entry, type Message, unknownRoster } from "./message.ts";
import { createRaft, type Raft } from "./raft.ts";
import { step } from "./step.ts";

interface ReplicaOptions {
  readonly term?: number;
  readonly votedFor?: number;
  /** The initial log, given as the term of each entry. */
  readonly log?: readonly number[];
  readonly members?: number;
  readonly leaseMs?: number;
  readonly isCommonStart?: boolean;
  readonly recovering?: boolean;
}

type MessageKind = Message["kind"];
type MessageOfKind<K extends MessageKind> = Message & { readonly kind: K };
type MessageFields<K extends MessageKind> = Partial<{
  [Name in Exclude<
    keyof MessageOfKind<K>,
    "kind" | "from" | "to" | "incarnation" | "term"
  >]: MessageOfKind<K>[Name];
}>;

export function entry(index: number, ofTerm: number): Entry {
  return {
    index: logIndex(index),
    term: term(ofTerm),
    kind: "command",
    payload: new Uint8Array([index, ofTerm]),
  };
}

const defaultFieldsByKind = {
  "vote-request": { pre: false, lastIndex: logIndex(0), lastTerm: term(0), transfer: false },
  "vote-reply": {
    pre: false,
    requestIncarnation: 1,
    ballot: "granted",
    leasesDrained: false,
    roster: unknownRoster,
  },
  append: {
    prevIndex: logIndex(0),
    prevTerm: term(0),
    entries: [],
    commit: logIndex(0),
    base: logIndex(0),
    round: 1,
    caughtUpIncarnation: 0,
    roster: unknownRoster,
  },
  received: { round: 0, readiness: "ready", diskSpace: "available", knowsMembers: true },
  accepted: { round: 0, readiness: "ready", diskSpace: "available", knowsMembers: true, match: logIndex(0) },
  rejected: {
    round: 0,
    readiness: "ready",
    diskSpace: "available",
    knowsMembers: true,
    prevIndex: logIndex(0),
    hintIndex: logIndex(0),
    hintTerm: term(0),
  },
  "timeout-now": {},
  quiesce: { commit: logIndex(0) },
  wake: {},
  "recover-request": {},
  "recover-grant": { requestIncarnation: 1, index: logIndex(0) },
  "stale-incarnation": { newestKnown: 1 },
} satisfies { [K in MessageKind]: Required<MessageFields<K>> };

/** The size of the in-memory entry cache: enough for about 200 of the tests' entries. */
const tailBytes = 100_000;

/**
 * A single Raft core under test, with id 1. The test controls its clock, its incoming messages, and when its disk
 * writes complete.
 */
export class Replica {
  readonly raft: Raft;
  now = 0;
  /** Whether writes become durable at once. */
  fastDisk = true;
  #effects: Effect[] = [];
  #pendingTickets: number[] = [];

  constructor(start: ReplicaOptions = {}) {
    const entries = (start.log ?? []).map((ofTerm, i) => entry(i + 1, ofTerm));
    const runs: TermRun[] = entries.map((each) => ({ from: each.index, term: each.term }));
    const lastTerm = entries.at(-1)?.term ?? 0;
    const members = Array.from({ length: start.members ?? 3 }, (_, i) => replicaId(i + 1));
    const memberships = [{ from: logIndex(0), members: bootstrapMembership(members) }];
    const votedFor = start.votedFor === undefined ? undefined : replicaId(start.votedFor);
    this.raft = createRaft(
      {
        id: replicaId(1),
        knownReplicas: members,
        incarnation: 1,
        random: () => 0.5,
        leaseMs: start.leaseMs ?? 0,
        isCommonStart: start.isCommonStart,
      },
      {
        hardState: { term: term(start.term ?? lastTerm), votedFor },
        log: new LogView(zeroBase, runs, memberships, logIndex(entries.length), entries, tailBytes),
        commit: logIndex(0),
        doubtful: false,
        recovering: start.recovering ?? false,
        stateMachineReady: true,
      },
      0,
    );
  }

  input(input: Input): void {
    const effects = step(this.raft, this.now, input);
    this.#effects.push(...effects);
    for (const effect of effects) if ("ticket" in effect) this.#pendingTickets.push(effect.ticket);
    if (this.fastDisk) this.completeWrites();
  }

  completeWrites(): void {
    const ticket = this.#pendingTickets.at(-1);
    this.#pendingTickets = [];
    if (ticket !== undefined) this.input({ kind: "persisted", ticket });
  }

  tick(ms: number): void {
    this.now += ms;
    this.input({ kind: "tick" });
  }

  receive<K extends MessageKind>(kind: K, from: number, ofTerm: number, fields: MessageFields<K> = {}): void {
    const envelope = { kind, from: replicaId(from), to: replicaId(1), incarnation: 1, term: term(ofTerm) };
    this.input({
      kind: "message",
      message: { ...defaultFieldsByKind[kind], ...fields, ...envelope } as unknown as Message,
    });
  }

  /** Returns the effects that the Raft core has emitted since the last call. */
  takeEffects(): readonly Effect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  takeSentMessages<K extends MessageKind>(kind: K): readonly MessageOfKind<K>[] {
    return this.takeEffects().flatMap((effect) =>
      effect.kind === "send" && effect.message.kind === kind ? [effect.message as MessageOfKind<K>] : [],
    );
  }

  get entryTerms(): readonly number[] {
    return Array.from(
      { length: this.raft.log.lastIndex },
      (_, i) => this.raft.log.termAt(logIndex(i + 1)) ?? -1,
    );
  }

  /** Become a candidate for the next term, after a successful pre-vote. */
  becomeCandidate(): void {
    this.tick(1_000);
    this.receive("vote-reply", 2, this.raft.term + 1, { pre: true });
    if (this.raft.config.knownReplicas.length > 3)
      this.receive("vote-reply", 3, this.raft.term + 1, { pre: true });
    assert.equal(this.raft.role, "candidate");
  }

  becomeLeader(): void {
    this.becomeCandidate();
    this.receive("vote-reply", 2, this.raft.term);
    if (this.raft.config.knownReplicas.length > 3) this.receive("vote-reply", 3, this.raft.term);
    assert.equal(this.raft.role, "leader");
  }

  propose(): void {
    this.input({ kind: "propose", payload: new Uint8Array([1]) });
  }
}

/** Sends the leader `replica` an acknowledgement of its whole log from the follower with the id `from`. */
export function acknowledge(replica: Replica, from: number): void {
  const match = replica.raft.log.lastIndex;
  const round = replica.raft.leaderState?.round ?? 0;
  replica.receive("accepted", from, replica.raft.term, { match, round });
}
