/**
 * Encodes Raft messages as frames between replicas. A frame omits the sender, the sender's incarnation and the
 * receiver, because the connection's handshake (the hello frame) has established them.
 */
import { present } from "../../lib/assert.ts";
import { type ByteReader, DecodeError } from "../../lib/bytes.ts";
import {
  boolean,
  bytes,
  type Codec,
  choice,
  constant,
  type Fields,
  list,
  listUntilEnd,
  record,
  varint,
} from "../../lib/codec.ts";
import { frame, type OutgoingFrame } from "../../lib/net/frame.ts";
import { type FrontendId, type LogIndex, logIndex, type ReplicaId, type Term } from "../../lib/units.ts";
import { decodeMembership } from "../raft/membership.ts";
import { type Entry, type Message, unknownFrontend, unknownRoster } from "../raft/message.ts";

const number = varint();
const index = varint<LogIndex>();
const term = varint<Term>();

/** Entries fill the rest of the frame. Their indexes are not sent, because they directly follow `prevIndex`. */
const entriesCodec = listUntilEnd(
  record("an entry", {
    index: constant(logIndex(0)),
    term,
    kind: choice(["command", "membership"]),
    payload: bytes,
  }),
);

const appendReplyFields = {
  round: number,
  readiness: choice(["ready", "not-ready", "recovering"]),
  diskSpace: choice(["available", "reserve", "full"]),
  knowsMembers: boolean,
};

type EnvelopeFieldName = "kind" | "from" | "to" | "incarnation" | "term";

/**
 * For each kind of Raft message: the type code of its frame, and the codecs of the fields that follow the term.
 *
 * A message with a roster has a second frame, in which the roster follows the term. Replicas before rules 15 know only
 * the first frame, which stands for `unknownRoster`.
 */
const messageFormats: {
  readonly [Kind in Message["kind"]]: readonly [
    frame: number,
    Fields<Omit<Extract<Message, { kind: Kind }>, EnvelopeFieldName | "roster">>,
    frameWithRoster?: number,
  ];
} = {
  "vote-request": [32, { pre: boolean, lastIndex: index, lastTerm: term, transfer: boolean }],
  "vote-reply": [
    33,
    {
      pre: boolean,
      requestIncarnation: number,
      ballot: choice(["granted", "doubtful", "refused", "abstained"]),
      leasesDrained: boolean,
    },
    44,
  ],
  append: [
    34,
    {
      prevIndex: index,
      prevTerm: term,
      commit: index,
      base: index,
      round: number,
      caughtUpIncarnation: number,
      entries: entriesCodec,
    },
    45,
  ],
  accepted: [35, { ...appendReplyFields, match: index }],
  rejected: [36, { ...appendReplyFields, prevIndex: index, hintIndex: index, hintTerm: term }],
  "timeout-now": [37, {}],
  received: [38, appendReplyFields],
  "recover-request": [39, {}],
  "recover-grant": [40, { requestIncarnation: number, index }],
  "stale-incarnation": [41, { newestKnown: number }],
  quiesce: [42, { commit: index }],
  wake: [43, {}],
};

const formatsByFrameKind = new Map(
  Object.entries(messageFormats).flatMap(([kind, [code, fields, codeWithRoster]]) => {
    const format = (frameKind: number, roster: object) => {
      const content: Codec<object> = record(kind, { kind: constant(kind), term, ...roster, ...fields });
      return [frameKind, frame(frameKind, content)] as const;
    };
    if (codeWithRoster === undefined) return [format(code, {})];
    return [
      format(code, { roster: constant(unknownRoster) }),
      format(codeWithRoster, { roster: list(varint<FrontendId>()) }),
    ];
  }),
);

/** Returns the frame type (type code and encoder) for sending this Raft message. */
export function frameForMessage(message: Message): OutgoingFrame<Message> {
  const [code, , codeWithRoster = code] = messageFormats[message.kind];
  const hasRoster = "roster" in message && !message.roster.includes(unknownFrontend);
  return present(formatsByFrameKind.get(hasRoster ? codeWithRoster : code), message.kind);
}

export interface Sender {
  readonly id: ReplicaId;
  readonly incarnation: number;
}

/** Throws `DecodeError` if the frame is not a valid Raft message. */
export function readMessage(kind: number, body: ByteReader, from: Sender, to: ReplicaId): Message {
  const content = formatsByFrameKind.get(kind)?.read(body);
  if (content === undefined) throw new DecodeError(`unknown frame kind ${kind}`);
  const message = Object.assign(content, { from: from.id, to, incarnation: from.incarnation }) as Message;
  return message.kind === "append" ? { ...message, entries: indexAndValidateEntries(message) } : message;
}

/**
 * Assigns the received entries their indexes, counting from `prevIndex`. Also throws `DecodeError` for a malformed
 * membership entry, because the Raft core assumes that those are valid.
 */
function indexAndValidateEntries({
  prevIndex,
  entries,
}: Extract<Message, { kind: "append" }>): readonly Entry[] {
  if (entries.length > Number.MAX_SAFE_INTEGER - prevIndex)
    throw new DecodeError("the index of a received log entry exceeds the largest safe integer");
  return entries.map(({ term, kind, payload }, i) => {
    if (kind === "membership") decodeMembership(payload);
    return { index: logIndex(prevIndex + 1 + i), term, kind, payload };
  });
}
