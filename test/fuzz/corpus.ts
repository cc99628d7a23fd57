/**
 * The fuzzer's seed corpus: valid encodings of every binary format, which it then mutates. They come from a small
 * market that contains every kind of row.
 */

import {
  acknowledgement,
  at,
  goods,
  idempotencyKeyId,
  named,
  openShop,
  order,
  requestIdInSession,
  type Shop,
  tick,
} from "../../src/app/fixture.test-support.ts";
import type { Command } from "../../src/app/schema.ts";
import { encodeBatch, encodeCommand, encodeReply, latestRules, schema } from "../../src/app/schema.ts";
import { ByteWriter } from "../../src/lib/bytes.ts";
import type { FailureCode } from "../../src/lib/failure.ts";
import type { OutgoingFrame } from "../../src/lib/net/frame.ts";
import { itemId, logIndex, orderNumber, position, replicaId, term } from "../../src/lib/units.ts";
import { marketState } from "../../src/market/state/market.ts";
import { encodeState } from "../../src/market/state/state-codec.ts";
import { cancellationRow, itemsTable, orderRow } from "../../src/market/tables/rows.ts";
import { copyReplies, copyRequests } from "../../src/protocol/copy.ts";
import { helloFrame } from "../../src/protocol/hello.ts";
import { readRequests } from "../../src/protocol/reads/read-request.ts";
import { serviceFrames } from "../../src/protocol/service.ts";

export function encodeWith(write: (writer: ByteWriter) => void): Uint8Array {
  const writer = new ByteWriter(256);
  write(writer);
  return writer.finish();
}

/** Encodes a frame in the form that decoders receive: one byte for its kind, then its body. */
function encodeFrame<T>({ kind, write }: OutgoingFrame<T>, content: T): Uint8Array {
  return encodeWith((writer) => {
    writer.u8(kind);
    write(writer, content);
  });
}

const sampleCommands: readonly Command[] = [
  order(requestIdInSession(0), "buy", named("Lamp", 2)),
  { ...order(idempotencyKeyId(1), "sell", named("Rope", 40, 100)), reference: "r-1", customer: "größer" },
  order(requestIdInSession(1), "buy", named("Lamp", 1, 500), {
    item: { kind: "id", id: itemId(2) },
    quantity: 3,
  }),
  order(requestIdInSession(2), "buy", named("Unknown", 1)),
  order(idempotencyKeyId(2), "buy", named("Lamp", 40)),
  {
    kind: "add-item",
    id: requestIdInSession(3),
    item: { name: "New", title: "Brand", topic: "t", priceMinor: 7, quantity: 9 },
  },
  { kind: "add-item", id: idempotencyKeyId(3), item: { name: "lamp", priceMinor: 1, quantity: 1 } },
  {
    kind: "change-item",
    id: requestIdInSession(4),
    item: { kind: "id", id: itemId(1) },
    priceMinor: 9,
    delta: -1,
    title: "T",
    topic: "t",
  },
  { kind: "change-item", id: idempotencyKeyId(4), item: { kind: "name", name: "Rope" }, delta: 7 },
  { kind: "cancel", id: requestIdInSession(5), order: orderNumber(0) },
  { kind: "cancel", id: idempotencyKeyId(5), order: orderNumber(1) },
  { kind: "cancel", id: idempotencyKeyId(6), order: orderNumber(1) },
  acknowledgement(4, [1, 3]),
  { kind: "open-session" },
  tick,
  tick,
  tick,
];

export interface SampleHistory {
  readonly shop: Shop;
  readonly batches: readonly Uint8Array[];
  readonly commands: readonly Uint8Array[];
  readonly replies: readonly Uint8Array[];
}

/** Runs the sample commands on a new market. Returns that market, with the encoded commands, batches and replies. */
export function buildSampleHistory(): SampleHistory {
  const shop = openShop();
  const encoded = sampleCommands.map(encodeCommand);
  const replies = sampleCommands.map((command) => encodeReply(shop.runOne(command)));
  replies.push(...sampleCommands.slice(0, 2).map((command) => encodeReply(shop.runOne(command))));
  const batches = [
    encodeBatch(at, [encodeCommand({ kind: "found", rules: latestRules, definition: goods })]),
    encodeBatch(at, encoded),
    encodeBatch(at, encoded.slice(0, 2)),
    encodeBatch(0, []),
  ];
  return { shop, batches, commands: encoded, replies };
}

function encodeRowsWithCount<T>(rows: readonly T[], write: (writer: ByteWriter, row: T) => void): Uint8Array {
  return encodeWith((writer) => {
    writer.varint(rows.length);
    for (const row of rows) write(writer, row);
  });
}

/** Encodes the rows of each table, and the whole state, as replicas send them to each other. */
export function encodeTableRows({ market, orders, cancellations, repliesByKey: keyAnswers }: Shop) {
  const state = marketState(market);
  return {
    items: encodeRowsWithCount(state.items, itemsTable.row.write),
    orders: encodeRowsWithCount(orders, orderRow.write),
    cancellations: encodeRowsWithCount(cancellations, cancellationRow.write),
    answers: encodeRowsWithCount(keyAnswers, schema.answer.write),
    state: Buffer.concat([...encodeState(schema, state, 100_000)]) as Uint8Array,
  };
}

export function helloFrames(cluster: string): Uint8Array[] {
  const common = { cluster, id: 1, incarnation: 3 };
  return (["order", "frontend", "catalog", "copier"] as const).map((role) =>
    encodeWith((writer) => helloFrame.write(writer, { ...common, role, name: `${role}-1` })),
  );
}

/** Returns sample encoded frames of the requests that front-ends, catalogs and snapshot copiers send to a replica. */
export function requestFrames({ commands: encoded }: Pick<SampleHistory, "commands">): Uint8Array[] {
  const filter = { item: "Lamp", customer: "c", reference: "r" } as const;
  const queries = [
    { kind: "position" },
    { kind: "item", item: "Lamp" },
    { kind: "item", item: 2 },
    { kind: "items", topic: "Home", q: "a", after: 0, limit: 100 },
    { kind: "order", number: 1 },
    { kind: "orders", ...filter, after: 1, before: 9, limit: 10 },
  ] as const;
  const reads = [{ kind: "latest" } as const, { kind: "at-least", position: position(3) } as const].map(
    (freshness) => queries.map((query, correlationId) => ({ correlationId, freshness, query })),
  );
  const submissions = encoded.map((command, correlationId) => ({ correlationId, command }));
  return [
    encodeFrame(serviceFrames.submissions, submissions),
    ...reads.map((some) => encodeFrame(readRequests, some)),
    encodeFrame(serviceFrames.leaseRequest, { request: 1, session: 0 }),
    encodeFrame(serviceFrames.acknowledgement, { session: 1, index: logIndex(9) }),
    encodeFrame(serviceFrames.leaseEnd, { session: 1 }),
    encodeFrame(serviceFrames.follow, { knownRules: latestRules }),
    encodeFrame(serviceFrames.awaited, { position: position(7) }),
    encodeFrame(copyRequests.begin, { atLeast: logIndex(1) }),
    encodeFrame(copyRequests.more, {}),
    encodeFrame(copyRequests.orders, { cursor: 0 }),
    encodeFrame(copyRequests.cancellations, { cursor: 0 }),
    encodeFrame(copyRequests.answers, { cursor: 0 }),
  ];
}

/** Returns sample encoded frames of the replies and notifications that replicas and catalogs send. */
export function replyFrames({ replies, shop }: Pick<SampleHistory, "replies" | "shop">): Uint8Array[] {
  const { items, orders, state } = encodeTableRows(shop);
  const failed: FailureCode = "unavailable";
  const here = { index: logIndex(7), position: position(12) };
  const outcomes = replies.map((reply, correlationId) => ({ kind: "reply", correlationId, reply }) as const);
  const rows = { kind: "rows", position: here.position } as const;
  const readReplies = [
    { ...rows, correlationId: 1, more: false, rows: items },
    { ...rows, correlationId: 2, more: true, rows: orders },
    { kind: "failed", correlationId: 3, code: failed } as const,
  ];
  const grant = { request: 4, term: term(2), session: 3, remainingMs: 212.5, start: here.position };
  const scope = { kind: "items", items: [itemId(1), itemId(3)] } as const;
  const leadership = { term: term(4), leader: replicaId(3), leading: true };
  return [
    encodeFrame(serviceFrames.leadership, leadership),
    encodeFrame(serviceFrames.outcomes, [...outcomes, { kind: "failed", correlationId: 99, code: failed }]),
    encodeFrame(serviceFrames.readReplies, readReplies),
    encodeFrame(serviceFrames.leaseGrant, grant),
    encodeFrame(serviceFrames.leaseRecall, { session: 3 }),
    encodeFrame(serviceFrames.invalidation, { ...here, scope }),
    encodeFrame(serviceFrames.feedItems, { ...here, last: true, rows: items }),
    encodeFrame(serviceFrames.change, { ...here, rows: items }),
    encodeFrame(copyReplies.state, { index: here.index, term: term(2), more: false, bytes: state }),
    encodeFrame(copyReplies.rows, { rows: orders }),
    encodeFrame(copyReplies.refused, { code: failed }),
  ];
}
