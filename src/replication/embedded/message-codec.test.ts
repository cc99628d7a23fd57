import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { ByteReader, ByteWriter, DecodeError } from "../../lib/bytes.ts";
import { frontendId, logIndex, replicaId, term } from "../../lib/units.ts";
import { applyChange, bootstrapMembership, encodeMembership } from "../raft/membership.ts";
import { type DiskSpace, type Entry, type Message, type Readiness, unknownRoster } from "../raft/message.ts";
import { frameForMessage, readMessage } from "./message-codec.ts";

const sender = { id: replicaId(2), incarnation: 7 };
const receiverId = replicaId(3);

/** Generates small numbers, and also large ones, so that varints of any length occur. */
const arbitraryNumber = fc.oneof(fc.nat(300), fc.maxSafeNat());
const arbitraryIndex = arbitraryNumber.map(logIndex);
const arbitraryTerm = arbitraryNumber.map(term);
const envelopeFields = {
  from: fc.constant(sender.id),
  to: fc.constant(receiverId),
  incarnation: fc.constant(sender.incarnation),
  term: arbitraryTerm,
};
const replyFields = {
  round: arbitraryNumber,
  diskSpace: fc.constantFrom<DiskSpace[]>("available", "reserve", "full"),
  readiness: fc.constantFrom<Readiness[]>("ready", "not-ready", "recovering"),
  knowsMembers: fc.boolean(),
};
const arbitraryRoster = fc.oneof(
  fc.constant(unknownRoster),
  fc.array(fc.integer({ min: 1, max: 2 ** 47 }).map(frontendId), { maxLength: 3 }),
);
const arbitraryCommand = fc.tuple(fc.constant("command" as const), fc.uint8Array({ maxLength: 40 }));
const arbitraryMembership = fc
  .tuple(fc.uniqueArray(fc.integer({ min: 1, max: 20 }), { minLength: 1, maxLength: 7 }), fc.string())
  .map(([ids, address]) => {
    const [voters, added] = [bootstrapMembership(ids.slice(1).map(replicaId)), replicaId(ids[0] ?? 1)];
    if (voters.length === 0)
      return ["membership" as const, encodeMembership(bootstrapMembership([added]))] as const;
    const members = applyChange(voters, { kind: "add", id: added, address });
    return ["membership" as const, encodeMembership(members ?? voters)] as const;
  });
const arbitraryEntries = fc.array(fc.tuple(arbitraryTerm, fc.oneof(arbitraryCommand, arbitraryMembership)), {
  maxLength: 5,
});

type GeneratedEntry = readonly [Entry["term"], readonly [Entry["kind"], Uint8Array]];

function entriesAfterIndex(prevIndex: number, drawn: readonly GeneratedEntry[]): Entry[] {
  return drawn.map(([ofTerm, [kind, payload]], i) => {
    return { index: logIndex(prevIndex + 1 + i), term: ofTerm, kind, payload };
  });
}

const arbitraryMessagesByKind = {
  "vote-request": fc.record({
    kind: fc.constant("vote-request"),
    ...envelopeFields,
    pre: fc.boolean(),
    lastIndex: arbitraryIndex,
    lastTerm: arbitraryTerm,
    transfer: fc.boolean(),
  }),
  "vote-reply": fc.record({
    kind: fc.constant("vote-reply"),
    ...envelopeFields,
    pre: fc.boolean(),
    requestIncarnation: arbitraryNumber,
    ballot: fc.constantFrom("granted", "doubtful", "refused", "abstained"),
    leasesDrained: fc.boolean(),
    roster: arbitraryRoster,
  }),
  append: fc
    .record({
      kind: fc.constant("append"),
      ...envelopeFields,
      prevIndex: arbitraryNumber.map((n) => logIndex(Math.min(n, Number.MAX_SAFE_INTEGER - 5))),
      prevTerm: arbitraryTerm,
      entries: arbitraryEntries,
      commit: arbitraryIndex,
      base: arbitraryIndex,
      round: arbitraryNumber,
      caughtUpIncarnation: arbitraryNumber,
      roster: arbitraryRoster,
    })
    .map((each) => ({ ...each, entries: entriesAfterIndex(each.prevIndex, each.entries) })),
  received: fc.record({ kind: fc.constant("received"), ...envelopeFields, ...replyFields }),
  accepted: fc.record({
    kind: fc.constant("accepted"),
    ...envelopeFields,
    ...replyFields,
    match: arbitraryIndex,
  }),
  rejected: fc.record({
    kind: fc.constant("rejected"),
    ...envelopeFields,
    ...replyFields,
    prevIndex: arbitraryIndex,
    hintIndex: arbitraryIndex,
    hintTerm: arbitraryTerm,
  }),
  quiesce: fc.record({ kind: fc.constant("quiesce"), ...envelopeFields, commit: arbitraryIndex }),
  wake: fc.record({ kind: fc.constant("wake"), ...envelopeFields }),
  "timeout-now": fc.record({ kind: fc.constant("timeout-now"), ...envelopeFields }),
  "recover-request": fc.record({ kind: fc.constant("recover-request"), ...envelopeFields }),
  "recover-grant": fc.record({
    kind: fc.constant("recover-grant"),
    ...envelopeFields,
    requestIncarnation: arbitraryNumber,
    index: arbitraryIndex,
  }),
  "stale-incarnation": fc.record({
    kind: fc.constant("stale-incarnation"),
    ...envelopeFields,
    newestKnown: arbitraryNumber,
  }),
} as const satisfies { readonly [Kind in Message["kind"]]: fc.Arbitrary<Extract<Message, { kind: Kind }>> };

const anyMessage: fc.Arbitrary<Message> = fc.oneof(...Object.values(arbitraryMessagesByKind));

function encode(message: Message): Uint8Array {
  const body = new ByteWriter();
  frameForMessage(message).write(body, message);
  return body.finish();
}

function decode(kind: number, bytes: Uint8Array): Message {
  return readMessage(kind, new ByteReader(bytes), sender, receiverId);
}

/** Decodes a message, or returns `undefined` on a `DecodeError`. Any other exception fails the test. */
function decodeIfValid(kind: number, bytes: Uint8Array): Message | undefined {
  try {
    return decode(kind, bytes);
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

for (const [kind, arbitrary] of Object.entries(arbitraryMessagesByKind)) {
  test(`a Raft ${kind} message is unchanged after encoding and decoding`, async () => {
    await fc.assert(
      fc.property(arbitrary as fc.Arbitrary<Message>, (message) => {
        assert.deepEqual(decode(frameForMessage(message).kind, encode(message)), { ...message });
      }),
    );
  });
}

test("a roster that includes the unknown front-end is sent in the frames that replicas before rules 15 read", () => {
  const envelope = { from: sender.id, to: receiverId, incarnation: sender.incarnation, term: term(5) };
  const roster = [frontendId(9), ...unknownRoster];
  const vote = { pre: false, requestIncarnation: 6, ballot: "granted", leasesDrained: true } as const;
  const indexes = { prevIndex: logIndex(8), prevTerm: term(4), commit: logIndex(7), base: logIndex(1) };
  const append = { ...indexes, round: 2, caughtUpIncarnation: 3, entries: [] };
  const cases = [
    [{ ...envelope, kind: "vote-reply", ...vote, roster }, 33, [5, 0, 6, 0, 1]],
    [{ ...envelope, kind: "append", ...append, roster }, 34, [5, 8, 4, 7, 1, 2, 3]],
  ] as const;
  for (const [message, kind, bytes] of cases) {
    assert.deepEqual([frameForMessage(message).kind, [...encode(message)]], [kind, bytes]);
    assert.deepEqual(decode(kind, new Uint8Array(bytes)), { ...message, roster: unknownRoster });
  }
});

test("a truncated Raft message fails to decode, unless it is an append message cut between two entries", async () => {
  let refused = 0;
  await fc.assert(
    fc.property(anyMessage, (message) => {
      const bytes = encode(message);
      for (let length = 0; length < bytes.length; length++) {
        const cut = decodeIfValid(frameForMessage(message).kind, bytes.subarray(0, length));
        if (cut === undefined) {
          refused++;
          continue;
        }
        // An append message has no entry count, because the frame's length implies it. So a cut between two entries
        // leaves a valid message.
        assert.ok(message.kind === "append" && cut.kind === "append", `${length} bytes of a ${message.kind}`);
        assert.ok(cut.entries.length < message.entries.length);
        assert.deepEqual(cut, { ...message, entries: message.entries.slice(0, cut.entries.length) });
      }
    }),
  );
  assert.ok(refused > 0);
});

test("a Raft message with trailing bytes fails to decode, unless they form further entries of an append message", async () => {
  await fc.assert(
    fc.property(anyMessage, fc.uint8Array({ minLength: 1, maxLength: 9 }), (message, more) => {
      const longer = decodeIfValid(
        frameForMessage(message).kind,
        new Uint8Array([...encode(message), ...more]),
      );
      assert.ok(longer === undefined || longer.kind === "append");
    }),
  );
});

test("decoding random bytes either yields a Raft message or throws DecodeError, and never another error", async () => {
  const kinds = fc.oneof(fc.integer({ min: 32, max: 45 }), fc.nat(255));
  const bytes = fc.oneof(
    fc.uint8Array({ maxLength: 60 }),
    fc.array(fc.constantFrom(0, 1, 0x7f, 0x80, 0xff), { maxLength: 60 }).map((each) => new Uint8Array(each)),
  );
  let valid = 0;
  let refused = 0;
  await fc.assert(
    fc.property(kinds, bytes, (kind, body) => {
      if (decodeIfValid(kind, body) === undefined) refused++;
      else valid++;
    }),
    { numRuns: 2_000 },
  );
  assert.ok(valid > 0 && refused > 0, `${valid} valid, ${refused} refused`);
});

test("an append message fails to decode if an entry's index would exceed the largest safe integer", () => {
  const body = new ByteWriter();
  for (const field of [1, Number.MAX_SAFE_INTEGER, 1, 0, 0, 1, 0]) body.varint(field);
  const append = 34;
  const empty = decode(append, body.copy());
  assert.ok(empty.kind === "append" && empty.entries.length === 0);
  body.varint(1);
  body.bytes(new Uint8Array(3));
  assert.throws(() => decode(append, body.finish()), DecodeError);
});
