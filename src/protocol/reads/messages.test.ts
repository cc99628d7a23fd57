import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { ByteReader, ByteWriter, DecodeError } from "../../lib/bytes.ts";
import { anyCharacter } from "../../lib/characters.test-support.ts";
import { failures } from "../../lib/failure.ts";
import type { Frame } from "../../lib/net/frame.ts";
import { readMessage } from "../../lib/net/frame.ts";
import { itemId, logIndex, orderNumber, position, replicaId, term } from "../../lib/units.ts";
import { copyReplies, copyRequests } from "../copy.ts";
import { helloFrame, readHello } from "../hello.ts";
import { serviceFrames } from "../service.ts";
import type { Freshness, Query, ReadRequest } from "./read-request.ts";
import { readRequests } from "./read-request.ts";

interface Sample {
  readonly frame: Frame<unknown>;
  readonly value: unknown;
  readonly kind: number;
  readonly hex: string;
}

function sample<T>(frame: Frame<T>, value: T, kind: number, hex: string): Sample {
  return { frame, value, kind, hex };
}

const singleReadRequest = (
  query: Query,
  freshness: Freshness = { kind: "stale" },
): readonly ReadRequest[] => [{ correlationId: 1, freshness, query }];

const sampleRows = Uint8Array.of(1, 2, 3);
const [index, at] = [logIndex(7), position(12)];
const leadershipNotice = { term: term(7), leader: replicaId(3), leading: true };
const ordersQuery = {
  kind: "orders",
  item: "i",
  customer: "c",
  reference: "r",
  after: 1,
  before: 200,
} as const;
const service = serviceFrames;

/**
 * Sample messages with their expected encoding. Processes of different versions work together during an upgrade, so
 * these bytes must never change.
 */
const samples: readonly Sample[] = [
  sample(
    service.submissions,
    [
      { correlationId: 300, command: sampleRows },
      { correlationId: 301, command: sampleRows },
    ],
    16,
    "ac0203010203ad0203010203",
  ),
  sample(
    service.outcomes,
    [
      { kind: "reply", correlationId: 300, reply: sampleRows },
      { kind: "failed", correlationId: 301, code: "not-leader" },
    ],
    19,
    "ac020003010203ad020101",
  ),
  sample(readRequests, singleReadRequest({ kind: "position" }, { kind: "latest" }), 17, "010005"),
  sample(
    readRequests,
    singleReadRequest({ kind: "item", item: "Lamp" }, { kind: "at-least", position: position(7) }),
    17,
    "01010700044c616d70",
  ),
  sample(readRequests, singleReadRequest({ kind: "item", item: 2 }), 17, "01020102"),
  sample(
    readRequests,
    singleReadRequest({ kind: "items", topic: "t", q: "é", after: 3, limit: 9 }),
    17,
    "0102020101740102c3a90309",
  ),
  sample(readRequests, singleReadRequest({ kind: "items", after: 0, limit: 9 }), 17, "01020200000009"),
  sample(readRequests, singleReadRequest({ kind: "sku", sku: "s" }), 17, "0102060173"),
  sample(readRequests, singleReadRequest({ kind: "order", number: 0 }), 17, "01020300"),
  sample(
    readRequests,
    singleReadRequest({ kind: "hold", hold: [1, 2, 3, 0xffff_ffff] }),
    17,
    "010208010000000200000003000000ffffffff",
  ),
  sample(readRequests, singleReadRequest({ kind: "orders", limit: 5 }), 17, "010204000000000005"),
  sample(
    readRequests,
    singleReadRequest({ ...ordersQuery, withinMs: 70, limit: 5 }),
    17,
    "01020746010169010163010172010101c80105",
  ),
  sample(
    readRequests,
    singleReadRequest({ kind: "changes", after: 3, limit: 5, withinMs: 70, order: orderNumber(0) }),
    17,
    "01027800000305460200",
  ),
  sample(
    readRequests,
    singleReadRequest({ kind: "sales-report", bounds: [4, 200], withinMs: 70 }),
    17,
    "01020e0204c80146",
  ),
  sample(
    readRequests,
    singleReadRequest({ kind: "stock-work", orders: new Uint8Array([7]) }),
    17,
    "01020f0107",
  ),
  sample(
    readRequests,
    singleReadRequest({ kind: "waiting-list-work", orders: new Uint8Array([7]) }),
    17,
    "0102700107",
  ),
  sample(
    service.readReplies,
    [
      { kind: "rows", correlationId: 1, position: position(9), more: false, rows: sampleRows },
      { kind: "rows", correlationId: 2, position: position(9), more: true, rows: sampleRows },
      { kind: "rows", correlationId: 3, position: position(9), more: true, next: 5, rows: sampleRows },
      { kind: "failed", correlationId: 4, code: "unavailable" },
    ],
    20,
    "01000900030102030200090103010203030009020503010203040100",
  ),
  sample(service.leadership, { term: term(7), leader: undefined, leading: false }, 18, "070000"),
  sample(
    service.leadership,
    { ...leadershipNotice, rules: { version: 2, earlierKeys: false } },
    18,
    "0703010200",
  ),
  sample(
    service.leadership,
    { ...leadershipNotice, rules: { version: 2, earlierKeys: true }, protocol: 2 },
    18,
    "070301020102",
  ),
  sample(service.follow, { knownRules: 2 }, 27, "02"),
  sample(service.reportAwaited, {}, 15, ""),
  sample(service.awaited, { position: position(300) }, 31, "ac02"),
  sample(service.wake, {}, 90, ""),
  sample(service.announcement, { session: 3, number: 4, keys: [itemId(5), "a"] }, 80, "03040005010161"),
  sample(
    service.coveredInvalidation,
    { index: logIndex(7), position: at, scope: { kind: "items", items: [itemId(5)] } },
    81,
    "070c0005",
  ),
  sample(service.announcementsEnd, { session: 3, through: 4 }, 82, "0304"),
  sample(service.leaseRequest, { request: 4, session: 0 }, 21, "0400"),
  sample(
    service.leaseGrant,
    { request: 4, term: term(2), session: 3, remainingMs: 212.5, start: at },
    22,
    "04020394fc0c0c",
  ),
  sample(service.leaseRecall, { session: 3 }, 23, "03"),
  sample(service.leaseEnd, { session: 3 }, 24, "03"),
  sample(service.surrenderRequest, { term: term(5) }, 83, "05"),
  sample(service.surrender, { term: term(5) }, 84, "05"),
  sample(
    service.invalidation,
    { index, position: at, scope: { kind: "items", items: [itemId(1), itemId(300)] } },
    25,
    "070c0001ac02",
  ),
  sample(service.invalidation, { index, position: at, scope: { kind: "lists", items: [] } }, 25, "070c01"),
  sample(service.invalidation, { index, position: at, scope: { kind: "all" } }, 25, "070c02"),
  sample(service.acknowledgement, { session: 3, index }, 26, "0307"),
  sample(service.feedItems, { index, position: at, last: true, rows: sampleRows }, 28, "070c0103010203"),
  sample(service.change, { index, position: at, rows: sampleRows }, 29, "070c03010203"),
  sample(copyRequests.begin, { atLeast: index }, 48, "07"),
  sample(copyRequests.more, {}, 49, ""),
  sample(copyRequests.orders, { cursor: 300 }, 50, "ac02"),
  sample(copyRequests.answers, { cursor: 7 }, 51, "07"),
  sample(copyRequests.cancellations, { cursor: 7 }, 55, "07"),
  sample(copyRequests.journal, { cursor: 7 }, 57, "07"),
  sample(copyRequests.rules, {}, 56, ""),
  sample(copyRequests.archived, {}, 58, ""),
  sample(copyReplies.archived, { keys: sampleRows }, 58, "03010203"),
  sample(copyReplies.state, { index, term: term(2), more: true, bytes: sampleRows }, 52, "07020103010203"),
  sample(copyReplies.rows, { rows: sampleRows }, 53, "03010203"),
  sample(copyReplies.refused, { code: "unavailable" }, 54, "0b756e617661696c61626c65"),
  sample(serviceFrames.traced, { correlationId: 1, request: 2 }, 91, "0102"),
  sample(copyReplies.rules, { version: 2 }, 56, "02"),
];

function encodeBody<T>({ write }: Pick<Frame<T>, "write">, value: T): Uint8Array {
  const body = new ByteWriter();
  write(body, value);
  return body.finish();
}

/** Whether the frame's decoder accepts this body. Any error but a `DecodeError` fails the test. */
function decodesWithoutError(
  { kind, read }: Pick<Frame<unknown>, "kind" | "read">,
  body: Uint8Array,
): boolean {
  try {
    read(new ByteReader(body));
    return true;
  } catch (error) {
    assert.ok(error instanceof DecodeError, `frame ${kind} throws ${error}`);
    return false;
  }
}

test("every message is encoded exactly as in released versions, and can be decoded again", () => {
  for (const { frame, value, kind, hex } of samples) {
    const body = encodeBody(frame, value);
    assert.deepEqual([frame.kind, Buffer.from(body).toString("hex")], [kind, hex]);
    assert.deepEqual(frame.read(new ByteReader(body)), value);
    for (let length = 0; length < body.length; length++) decodesWithoutError(frame, body.subarray(0, length));
  }
  const frames = [serviceFrames, copyRequests, copyReplies].flatMap((each) => Object.values(each));
  const tried = new Set(samples.map(({ frame }) => frame));
  assert.deepEqual(
    frames.filter((frame) => !tried.has(frame)),
    [],
  );
});

test("the handshake is encoded as in released versions, and is refused if its cluster or protocol version differs", () => {
  const hello = { cluster: "c", role: "copier", name: "order-1", id: 1, incarnation: 300 } as const;
  const body = encodeBody(helloFrame, hello);
  assert.equal(Buffer.from(body).toString("hex"), "03016306636f70696572076f726465722d3101ac02");
  assert.deepEqual(readHello(new ByteReader(body), "c"), hello);
  assert.throws(() => readHello(new ByteReader(body), "d"), DecodeError);
  assert.throws(() => readHello(new ByteReader(Uint8Array.of(4, ...body.subarray(1))), "c"), DecodeError);
});

test("`readMessage` decodes a message by its frame kind, and refuses an unknown kind or trailing bytes", () => {
  assert.deepEqual(readMessage(copyRequests, 50, new ByteReader(Uint8Array.of(9))), {
    kind: "orders",
    cursor: 9,
  });
  assert.throws(() => readMessage(copyRequests, 52, new ByteReader(Uint8Array.of(9))), DecodeError);
  assert.throws(() => readMessage(copyRequests, 50, new ByteReader(Uint8Array.of(9, 0))), DecodeError);
});

test("decoding random bytes as any message throws no error other than DecodeError", async () => {
  const frames = samples.map(({ frame }) => frame);
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), (noise) => {
      for (const frame of frames) decodesWithoutError(frame, noise);
    }),
  );
});

const arbitraryCount = fc.maxSafeNat();
const arbitraryBytes = fc.uint8Array({ maxLength: 200 });
const correlationId = { correlationId: arbitraryCount };
const failedReplyFields = {
  kind: fc.constant("failed"),
  ...correlationId,
  code: fc.constantFrom(...Object.keys(failures)),
};
const arbitraryText = fc.string({ unit: anyCharacter, maxLength: 40 });
const kind = <K extends string>(name: K) => fc.constant(name);
const rowsReplyFields = {
  kind: kind("rows"),
  ...correlationId,
  position: arbitraryCount,
  rows: arbitraryBytes,
};
const orderFilterFields = {
  item: arbitraryText,
  customer: arbitraryText,
  reference: arbitraryText,
  after: arbitraryCount,
  before: arbitraryCount,
  withinMs: arbitraryCount,
};
const arbitraryQuery = fc.oneof(
  fc.record({ kind: kind("item"), item: fc.oneof(arbitraryText, arbitraryCount) }),
  fc.record(
    {
      kind: kind("items"),
      topic: arbitraryText,
      q: arbitraryText,
      after: arbitraryCount,
      limit: arbitraryCount,
    },
    { requiredKeys: ["kind", "after", "limit"] },
  ),
  fc.record(
    { kind: kind("orders"), ...orderFilterFields, limit: arbitraryCount },
    { requiredKeys: ["kind", "limit"] },
  ),
);
const arbitraryFreshness = fc.oneof(
  fc.constantFrom({ kind: "latest" }, { kind: "stale" }),
  fc.record({ kind: kind("at-least"), position: arbitraryCount }),
);

test("random batches of requests and replies are unchanged after encoding and decoding", async () => {
  const messages: readonly (readonly [Frame<unknown>, fc.Arbitrary<unknown>])[] = [
    [serviceFrames.submissions, fc.record({ ...correlationId, command: arbitraryBytes })],
    [
      serviceFrames.outcomes,
      fc.oneof(
        fc.record({ kind: kind("reply"), ...correlationId, reply: arbitraryBytes }),
        fc.record(failedReplyFields),
      ),
    ],
    [readRequests, fc.record({ ...correlationId, freshness: arbitraryFreshness, query: arbitraryQuery })],
    [
      serviceFrames.readReplies,
      fc.oneof(
        fc.record({ ...rowsReplyFields, more: fc.boolean() }),
        fc.record({ ...rowsReplyFields, more: fc.constant(true), next: arbitraryCount }),
        fc.record(failedReplyFields),
      ),
    ],
  ];
  for (const [frame, message] of messages) {
    await fc.assert(
      fc.property(fc.array(message), (batch) => {
        // fast-check creates objects without a prototype, which strict equality does not accept.
        assert.deepEqual(frame.read(new ByteReader(encodeBody(frame, batch))), structuredClone(batch));
      }),
    );
  }
});
