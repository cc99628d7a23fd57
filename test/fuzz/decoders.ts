/**
 * Fuzz targets for the decoders of messages and files. A decoder must either accept its input or throw `DecodeError`.
 * It must not throw any other error, nor trust a length in the input when it loops or allocates memory. Accepted data
 * must be usable: a decoded state can be restored, and a decoded entry can be applied.
 */

import * as fc from "fast-check";
import { openShop, Shop } from "../../src/app/fixture.test-support.ts";
import { decodeBatch, decodeCommand, decodeReply, restoreMarket, schema } from "../../src/app/schema.ts";
import { ByteReader } from "../../src/lib/bytes.ts";
import { readMessage } from "../../src/lib/net/frame.ts";
import { replicaId } from "../../src/lib/units.ts";
import { counters } from "../../src/market/state/market.ts";
import { encodeState, readState } from "../../src/market/state/state-codec.ts";
import { cancellationRow, itemsTable, orderRow } from "../../src/market/tables/rows.ts";
import { copyReplies, copyRequests } from "../../src/protocol/copy.ts";
import { readHello } from "../../src/protocol/hello.ts";
import { serviceFrames } from "../../src/protocol/service.ts";
import { readMessage as readRaftMessage } from "../../src/replication/embedded/message-codec.ts";
import { checkRange } from "../../src/storage/state-copy/copied-row-checks.ts";
import {
  buildSampleHistory,
  encodeTableRows,
  encodeWith,
  helloFrames,
  replyFrames,
  requestFrames,
} from "./corpus.ts";
import { feedToConnection, withLengthPrefix } from "./framing.ts";
import { mutationsOfCorpus, splitPositions } from "./mutations.ts";
import { defineCaseTarget, type Target, tryDecode } from "./target.ts";

function readItemRows(bytes: Uint8Array): void {
  const reader = new ByteReader(bytes);
  for (let left = reader.varint(); left > 0; left--) itemsTable.row.read(reader);
  reader.end();
}

const { submissions, outcomes, feedItems, change } = serviceFrames;

/**
 * The decoder for each kind of frame. It also decodes nested payloads that the wire layer passes on as opaque bytes.
 */
const frameReaders = new Map<number, (body: ByteReader) => unknown>([
  ...Object.values(serviceFrames).map(({ kind, read }) => [kind, read] as const),
  [submissions.kind, (body) => submissions.read(body).map(({ command }) => decodeCommand(command))],
  [
    outcomes.kind,
    (body) => outcomes.read(body).map((outcome) => outcome.kind === "reply" && decodeReply(outcome.reply)),
  ],
  [feedItems.kind, (body) => readItemRows(feedItems.read(body).rows)],
  [change.kind, (body) => readItemRows(change.read(body).rows)],
]);

/** Decodes a frame's body according to its kind, as the receiving end of a connection does. */
function readFrame(kind: number, body: ByteReader): void {
  const read = frameReaders.get(kind);
  if (read === undefined) readMessage(copyRequests, kind, body);
  else read(body);
}

/**
 * Generates random varints and byte strings like the fields of Raft messages. Their number and order are random too, so
 * that fields added to the codec later are also covered.
 */
const randomRaftFields = fc
  .array(
    fc.oneof(
      { weight: 4, arbitrary: fc.nat(3) },
      { weight: 3, arbitrary: fc.nat(300) },
      { weight: 1, arbitrary: fc.maxSafeNat() },
      { weight: 1, arbitrary: fc.uint8Array({ maxLength: 20 }) },
    ),
    { maxLength: 14 },
  )
  .map((values) =>
    encodeWith((writer) => {
      for (const value of values) {
        if (typeof value === "number") writer.varint(value);
        else writer.bytes(value);
      }
    }),
  );

const randomRaftMessage = fc.tuple(fc.integer({ min: 30, max: 48 }), randomRaftFields).map(([kind, body]) => {
  return Uint8Array.of(kind, ...body);
});

/** Decodes a frame as a Raft message. Throws `DecodeError` if it is invalid. */
export function readRaftFrame(kind: number, body: ByteReader): void {
  readRaftMessage(kind, body, { id: replicaId(2), incarnation: 1 }, replicaId(3));
}

function decodeAndApply(reader: ByteReader): void {
  const { commands } = decodeBatch(reader.raw(reader.remaining));
  // Leave out `found`, the command that creates a market, because this market already exists.
  openShop().run(commands.filter(({ kind }) => kind !== "found"));
}

function decodeAndRestore(reader: ByteReader): void {
  const state = readState(schema, reader);
  reader.end();
  const shop = new Shop(restoreMarket(state));
  Array.from(encodeState(schema, state, 1_000));
  shop.run([{ kind: "tick" }]);
}

/** Decodes one table row. The first byte selects the table. */
function readRow(reader: ByteReader): void {
  const readers = [itemsTable.row.read, orderRow.read, cancellationRow.read, schema.answer.read];
  readers[reader.u8() % readers.length]?.(reader);
}

export function decoderTargets(): Target[] {
  const past = buildSampleHistory();
  const now = counters(past.shop.market);
  const { items, orders, cancellations, answers, state } = encodeTableRows(past.shop);
  const tagged = [items, orders, cancellations, answers].map((rows, i) =>
    Uint8Array.of(i, ...rows.subarray(1)),
  );
  const requests = requestFrames(past);
  const replies = replyFrames(past);
  const sent = requests.map(withLengthPrefix);
  const streams = fc.tuple(mutationsOfCorpus([...sent, Buffer.concat(sent)]), splitPositions);
  const messages = fc.oneof(randomRaftMessage, mutationsOfCorpus([Uint8Array.of(34, 5, 9, 4, 8, 0, 1, 1)]));
  const decoder = (
    name: string,
    count: number,
    given: readonly Uint8Array[] | fc.Arbitrary<Uint8Array>,
    read: (reader: ByteReader) => unknown,
  ): Target =>
    defineCaseTarget(
      name,
      "frames",
      count,
      given instanceof fc.Arbitrary ? given : mutationsOfCorpus(given),
      (bytes) => {
        return tryDecode(() => read(new ByteReader(bytes))) !== undefined;
      },
    );
  /** Adapts a decoder that takes bytes to one that takes a reader. */
  const all =
    (decode: (bytes: Uint8Array) => unknown) =>
    (reader: ByteReader): unknown =>
      decode(reader.raw(reader.remaining));
  return [
    decoder("wire/hello", 40_000, helloFrames("a-cluster"), (reader) => readHello(reader, "a-cluster")),
    decoder("wire/frames", 160_000, [...requests, ...replies], (reader) => readFrame(reader.u8(), reader)),
    decoder("wire/copy-answers", 40_000, replies, (reader) => readMessage(copyReplies, reader.u8(), reader)),
    defineCaseTarget("wire/framing", "frames", 80_000, streams, ([bytes, at]) =>
      feedToConnection(bytes, at, readFrame),
    ),
    decoder("log/messages", 160_000, messages, (reader) => readRaftFrame(reader.u8(), reader)),
    decoder("market/commands", 60_000, past.commands, all(decodeCommand)),
    decoder("market/entries", 100_000, past.batches, decodeAndApply),
    decoder("market/replies", 80_000, past.replies, all(decodeReply)),
    decoder("market/rows", 60_000, tagged, readRow),
    decoder("market/states", 60_000, [state], decodeAndRestore),
    decoder(
      "order/copied-orders",
      40_000,
      [orders, answers],
      all((rows) => checkRange("orders", rows, 0, now)),
    ),
    decoder(
      "order/copied-cancellations",
      20_000,
      [cancellations, answers],
      all((rows) => checkRange("cancellations", rows, 0, now)),
    ),
    decoder(
      "order/copied-answers",
      40_000,
      [answers, orders],
      all((rows) => checkRange("answers", rows, 0, now)),
    ),
  ];
}
