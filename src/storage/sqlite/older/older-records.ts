/** SQL functions that encode an older file's rows of the journal, of stored replies and of holds, as today's files have them. */
import type { DatabaseSync } from "node:sqlite";
import { schema } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import { ByteReader, ByteWriter } from "../../../lib/bytes.ts";
import type { Codec } from "../../../lib/codec.ts";
import type { Table } from "../../../market/tables/table.ts";
import { type AnswerColumns, answerFromColumns, hashFromBlob } from "../tables/columns.ts";
import { layoutOfFields, rowFromValues } from "../tables/described-tables.ts";
import { appendRecord, encodeBriefly } from "../tables/record-blocks.ts";

/** Changes and replies were JSON, except those of holds in format 6. */
function parseColumn(codec: Codec<unknown>, column: unknown): unknown {
  if (typeof column === "string") return JSON.parse(column);
  const reader = new ByteReader(column as Uint8Array);
  const value = codec.read(reader);
  reader.end();
  return value;
}

function blockOfOne(codec: Codec<unknown>, row: unknown): Uint8Array {
  const block = new ByteWriter(0);
  appendRecord(block, 1, encodeBriefly(codec, row));
  return block.peek();
}

interface OlderRecords {
  readonly columns: readonly string[];
  /** Today's columns, with `?` for the encoded value. */
  readonly select: string;
  encode(values: readonly unknown[]): Uint8Array;
}

const blockColumns = "position AS last, position AS first, ? AS records";

const journal: OlderRecords = {
  columns: ["position", "at", "entries"],
  select: blockColumns,
  encode([position, at, column]) {
    const entries = parseColumn(present(schema.journalRow.fields?.entries, "entries"), column);
    return blockOfOne(schema.journalRow, { position, at, entries });
  },
};

const answers: OlderRecords = {
  columns: ["position", "key", "place", "body", "tick", "order_number", "cancelled_number", "reply"],
  select: blockColumns,
  encode([position, key, place, body, tick, order_number, cancelled_number, column]) {
    const id = {
      kind: "key",
      key: hashFromBlob(key as Uint8Array),
      ...(place !== null && { place: Number(place) }),
    } as const;
    const reply = column instanceof Uint8Array ? JSON.stringify(parseColumn(schema.reply, column)) : column;
    const columns = { position, body, tick, order_number, cancelled_number, reply } as AnswerColumns;
    return blockOfOne(schema.answer, answerFromColumns(id, columns));
  },
};

/** The columns of holds that were not named after their fields. */
const holdColumns = {
  ...{ extended_at: "extended.at", ended: "end.how", ended_position: "end.position" },
  ...{ ended_at: "end.at", ended_tick: "end.tick", order_number: "end.order" },
};

function rowsOf(table: Table): OlderRecords {
  const { columns } = layoutOfFields({ ...table, ...(table.name === "holds" && { columns: holdColumns }) });
  return {
    columns: columns.map(({ name }) => name),
    select: "position, ? AS bytes",
    encode: (values) => encodeBriefly(table.row, rowFromValues(columns, values)),
  };
}

/** Wraps a query for a table's older rows, if today's table has them encoded. */
export function selectEncoded(database: DatabaseSync, name: string, older: string): string {
  const table = schema.tables.find((each) => each.name === name && each.storage);
  const records = table ? rowsOf(table) : { journal, answers }[name];
  if (records === undefined) return older;
  database.function(`encode_${name}`, { varargs: true }, (...values) => records.encode(values));
  const call = `encode_${name}(${records.columns.map((column) => `"${column}"`).join()})`;
  return `SELECT ${records.select.replace("?", call)} FROM (${older})`;
}
