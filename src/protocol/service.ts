/**
 * The protocol between front-ends and order replicas, and the replies to reads (protocol/reads/read-request.ts has the
 * requests). Commands, replies and rows are sent in the market's encoding, which is opaque here. Each message is a batch of
 * requests or replies, because one turn of the event loop serves many clients.
 */

import type { Codec, CodecValue } from "../lib/codec.ts";
import { boolean, bytes, choice, listUntilEnd, optionalAtEnd, record, varint } from "../lib/codec.ts";
import { type FailureCode, failures } from "../lib/failure.ts";
import { frame } from "../lib/net/frame.ts";
import { type Position, position, type ReplicaId, replicaId, type Term } from "../lib/units.ts";
import { appliedChange, awaitedPosition, awaitedPositionRequest, feedItems, followRequest } from "./feed.ts";
import {
  acknowledgement,
  announcement,
  announcementsEnd,
  invalidation,
  leaseEnd,
  leaseGrant,
  leaseRecall,
  leaseRequest,
  preAcknowledgedInvalidation,
  surrender,
  surrenderRequest,
} from "./lease.ts";

const failureCode = choice(Object.keys(failures) as FailureCode[]);

/** Front-end → leader: append this command to the log. The front-end chooses `correlationId`, and the outcome repeats it. */
const submission = record("a submission", { correlationId: varint(), command: bytes });

export type Submission = CodecValue<typeof submission>;

/** Leader → front-end: the outcome of a submission. */
export type SubmissionOutcome =
  | { readonly kind: "reply"; readonly correlationId: number; readonly reply: Uint8Array }
  | { readonly kind: "failed"; readonly correlationId: number; readonly code: FailureCode };

const submissionOutcome: Codec<SubmissionOutcome> = {
  write: (body, outcome) => {
    body.varint(outcome.correlationId);
    if (outcome.kind === "reply") {
      body.u8(0);
      body.bytes(outcome.reply);
    } else {
      body.u8(1);
      failureCode.write(body, outcome.code);
    }
  },
  read: (body) => {
    const correlationId = body.varint();
    if (body.u8() === 0) return { kind: "reply", correlationId, reply: body.bytes() };
    return { kind: "failed", correlationId, code: failureCode.read(body) };
  },
};

/** Replica or catalog → front-end: the reply to a read request. */
export type ReadReply =
  | {
      readonly kind: "rows";
      readonly correlationId: number;
      readonly position: Position;
      /** Set if more of the requested rows exist than fit into one reply. The reply then has at least one row. */
      readonly more: boolean;
      /**
       * Set if a search stopped early. Orders numbered below this value have not been searched yet, so there may be
       * more matches even if this reply has none.
       */
      readonly next?: number;
      /** The number of rows, followed by the rows in their binary encoding. */
      readonly rows: Uint8Array;
    }
  | { readonly kind: "failed"; readonly correlationId: number; readonly code: FailureCode };

/** On the wire, the field `more` is 0 (false), 1 (true) or this value, which means that a `next` field follows. */
const moreWithNext = 2;

const readReply: Codec<ReadReply> = {
  write: (body, reply) => {
    body.varint(reply.correlationId);
    if (reply.kind === "failed") {
      body.u8(1);
      failureCode.write(body, reply.code);
      return;
    }
    body.u8(0);
    body.varint(reply.position);
    body.u8(reply.next === undefined ? Number(reply.more) : moreWithNext);
    if (reply.next !== undefined) body.varint(reply.next);
    body.bytes(reply.rows);
  },
  read: (body) => {
    const correlationId = body.varint();
    if (body.u8() !== 0) return { kind: "failed", correlationId, code: failureCode.read(body) };
    const at = position(body.varint());
    const more = body.u8();
    const next = more === moreWithNext ? { next: body.varint() } : {};
    return { kind: "rows", correlationId, position: at, more: more !== 0, ...next, rows: body.bytes() };
  },
};

/**
 * Tells a front-end which rules version the market has adopted. The front-end must not send commands or queries of
 * later versions.
 */
const rulesNotice = record("a message", {
  version: varint(),
  /**
   * Whether the market may still have stored replies whose idempotency keys are in the old format of rules version 1.
   */
  earlierKeys: boolean,
});
export type RulesNotice = CodecValue<typeof rulesNotice>;

const accessSettingsNotice = record("a message", { changed: varint(), level: varint(), rules: varint() });
export type AccessSettingsNotice = CodecValue<typeof accessSettingsNotice>;

/** The access settings of a market whose settings were never changed. Such a market requires no API keys. */
export const openAccessNotice: AccessSettingsNotice = { changed: 0, level: 0, rules: 1 };

/**
 * Returns the newer of two notices about the market's access settings. A replica that lags may send an outdated one.
 */
export const newerAccessNotice = (
  known: AccessSettingsNotice,
  received = openAccessNotice,
): AccessSettingsNotice => (received.changed > known.changed ? received : known);

/** The leader's id, encoded as 0 if no leader is known. */
const leaderIdCodec: Codec<ReplicaId | undefined> = {
  write: (body, leader) => body.varint(leader ?? 0),
  read: (body) => {
    const leader = body.varint();
    return leader === 0 ? undefined : replicaId(leader);
  },
};

/** The version of this protocol. Front-ends of the previous release need it in every `leadership` frame. */
export const latestProtocol = 7;

/** Replica → front-end: says who the leader is. It is sent after connecting, and whenever one of its fields changes. */
const leadership = record("a message", {
  term: varint<Term>(),
  leader: leaderIdCodec,
  /** Whether the sender itself is the leader and accepts submissions. */
  leading: boolean,
  /** The rules version that the market has adopted. */
  rules: optionalAtEnd(rulesNotice),
  /**
   * The sender's `latestProtocol`. It can be encoded only if the previous field, `rules`, is present.
   */
  protocol: optionalAtEnd(varint()),
  /**
   * Set if a feature has background work for front-ends. It can be encoded only if the previous field, `protocol`, is
   * present.
   */
  hasWork: optionalAtEnd(boolean),
  /**
   * Set if the leader cannot commit at present, for example because disks are full. It can be encoded only if the
   * previous field, `hasWork`, is present.
   */
  stalled: optionalAtEnd(boolean),
  /**
   * The market's access settings (`AccessControlRules` in market/core/feature.ts), which catalogs receive too. They can be
   * encoded only if the previous field, `stalled`, is present.
   */
  gate: optionalAtEnd(accessSettingsNotice),
  /**
   * Set if the market has bundles or locations. An order line can then draw on several stocks, so the number of lines
   * is a poor estimate of an order's cost. It can be encoded only if the previous field, `gate`, is present.
   */
  hasParts: optionalAtEnd(boolean),
  /**
   * Set if front-ends have background work (`hasWork`), but the market has not changed for some seconds. It can be
   * encoded only if the previous field, `hasParts`, is present.
   */
  isIdle: optionalAtEnd(boolean),
});
export type LeadershipNotice = CodecValue<typeof leadership>;

/**
 * All frames between front-ends, replicas and catalogs. In `leadership`, bytes after the known fields are
 * ignored, so that later versions can add fields.
 */
export const serviceFrames = {
  submissions: frame(16, listUntilEnd(submission)),
  leadership: { kind: 18, ...leadership },
  outcomes: frame(19, listUntilEnd(submissionOutcome)),
  readReplies: frame(20, listUntilEnd(readReply)),
  leaseRequest,
  leaseGrant,
  leaseRecall,
  leaseEnd,
  surrenderRequest,
  surrender,
  invalidation,
  acknowledgement,
  announcement,
  coveredInvalidation: preAcknowledgedInvalidation,
  announcementsEnd,
  follow: followRequest,
  reportAwaited: awaitedPositionRequest,
  awaited: awaitedPosition,
  feedItems,
  change: appliedChange,
  /** Front-end → replica: wakes an idle replica, because requests are waiting and the leader is silent. */
  wake: frame(90, record("a message", {})),
  /**
   * Front-end → leader: asks the leader to trace the submission with this `correlationId`, which follows in the next
   * frame. `request` is its trace number in that front-end.
   */
  traced: frame(91, record("a message", { correlationId: varint(), request: varint() })),
} as const;
