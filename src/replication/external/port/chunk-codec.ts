/**
 * The storage formats of entry chunks and of the log's control record in etcd or PostgreSQL. Future versions must still
 * be able to read both.
 */

import { ByteReader, ByteWriter, DecodeError } from "../../../lib/bytes.ts";
import { bytes, type Codec, list, record, varint } from "../../../lib/codec.ts";
import { frontendId, type LogIndex, logIndex, replicaId, type Term, term } from "../../../lib/units.ts";
import type { Chunk, LogRecord } from "./engine.ts";

const chunkFormatVersion = 1;
const recordFormatVersion = 1;

const chunkCodec: Codec<Chunk> = record("a chunk", {
  first: varint<LogIndex>(),
  term: varint<Term>(),
  bytesBefore: varint(),
  payloads: list(bytes),
});

export function encodeChunk(chunk: Chunk): Uint8Array {
  const writer = new ByteWriter(chunk.payloads.reduce((sum, { length }) => sum + length + 8, 64));
  writer.u8(chunkFormatVersion);
  chunkCodec.write(writer, chunk);
  return writer.finish();
}

/** Decodes a stored chunk. Throws `DecodeError` if it is malformed. */
export function decodeChunk(encoded: Uint8Array): Chunk {
  const reader = new ByteReader(encoded);
  const format = reader.u8();
  if (format !== chunkFormatVersion)
    throw new DecodeError(`a stored batch of log entries has the unknown format version ${format}`);
  const chunk = chunkCodec.read(reader);
  reader.end();
  return chunk;
}

/** The text of each decoded record. Engines compare records as text, and writers order the fields differently. */
const storedTexts = new WeakMap<LogRecord, string>();

/** Encodes the log's control record as JSON, so that operators can read it with etcdctl or psql. */
export function encodeRecord(record: LogRecord): string {
  return storedTexts.get(record) ?? JSON.stringify({ format: recordFormatVersion, ...record });
}

/** Decodes the log's stored control record. Throws `DecodeError` if it is malformed. */
export function decodeRecord(text: string): LogRecord {
  let fields: Record<string, unknown>;
  try {
    fields = JSON.parse(text);
  } catch (error) {
    throw new DecodeError(`the log's control record in etcd or PostgreSQL is not valid JSON: ${error}`);
  }
  if (fields.format !== recordFormatVersion)
    throw new DecodeError(`the log's control record has the unknown format version ${fields.format}`);
  const count = (name: string, from: Record<string, unknown> = fields): number => {
    const value = from[name];
    if (typeof value !== "number" || !Number.isSafeInteger(value) || value < 0)
      throw new DecodeError(`the field ${name} of the log's control record must be a non-negative integer`);
    return value;
  };
  const base = fields.base as Record<string, unknown>;
  const { roster } = fields;
  const decoded: LogRecord = {
    ...(Array.isArray(roster) && roster.every(Number.isSafeInteger) && { roster: roster.map(frontendId) }),
    ...(fields.successor !== undefined && { successor: replicaId(count("successor")) }),
    ...(typeof fields.cluster === "string" && { cluster: fields.cluster }),
    ...(typeof fields.replacedBy === "string" && { replacedBy: fields.replacedBy }),
    sequence: count("sequence"),
    term: term(count("term")),
    leader: fields.leader === undefined ? undefined : replicaId(count("leader")),
    incarnation: count("incarnation"),
    last: logIndex(count("last")),
    released: logIndex(count("released")),
    leasesEnded: fields.leasesEnded === true,
    base: { index: logIndex(count("index", base)), term: term(count("term", base)) },
    bytes: count("bytes"),
    baseBytes: count("baseBytes"),
  };
  storedTexts.set(decoded, text);
  return decoded;
}
