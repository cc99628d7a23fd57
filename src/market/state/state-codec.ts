/** Encoding of the whole market state, which one replica sends to another. */

import { type ByteReader, ByteWriter, DecodeError } from "../../lib/bytes.ts";
import { integer, list, record, varint } from "../../lib/codec.ts";
import { type ItemId, type OrderNumber, type Position, type Ticks, ticks } from "../../lib/units.ts";
import { marketDefinition } from "../definition/definition-codec.ts";
import { itemsTable, sessionsTable } from "../tables/rows.ts";
import { rowsByTableName, rowsIn, type Table } from "../tables/table.ts";
import { hash, rulesVersion } from "../values/field-codecs.ts";
import { requestLimits } from "../values/request-limits.ts";
import type { MarketState } from "./state.ts";
import { stateProblem } from "./state-checks.ts";
import type { StateSchema } from "./state-schema.ts";

/**
 * The highest position that a decoded state may have. It is far beyond any real market; a higher one could soon exceed
 * the safe integers.
 */
const positionMax = 2 ** 52;

/**
 * The values of an encoded state's first byte, which identifies its format. Unknown values are refused.
 *
 * The format depends on the market's rules version, so that older releases can still read the state:
 * - `firstRules`, for rules version 1, omits the rules version;
 * - `withRules` includes it;
 * - `withTime`, from rules version 4, also includes the market's time.
 */
const stateFormatVersions = { firstRules: 2, withRules: 3, withTime: 4 } as const;

const rulesVersionCodec = ({ latestRules }: StateSchema) =>
  record("rules", { rules: rulesVersion(2, latestRules), earlierKeysUntil: varint<Ticks>() });

const countersCodec = record("counters", {
  position: integer<Position>(0, positionMax, "a position"),
  ticks: varint<Ticks>(),
  nextOrder: varint<OrderNumber>(),
  nextItem: integer<ItemId>(1, requestLimits.itemsMax + 1, "the next item's id"),
  hash,
  hashes: list(
    record("a published hash", { position: varint<Position>(), hash }),
    0,
    127,
    "a number of hashes",
  ),
});

/** Returns the tables that an encoded state has under this rules version, in the order in which they are written. */
function encodedTablesOf(
  { featureTables, answer }: StateSchema,
  rules: number,
): readonly Pick<Table, "name" | "row">[] {
  const known = featureTables.filter(({ since }) => since <= rules);
  return [itemsTable, sessionsTable, { name: "sessionAnswers", row: answer }, ...known];
}

/** Exactly `length` rows, which may be iterable only once. */
export type CountedRows = Iterable<unknown> & { readonly length: number };

/**
 * Encodes a state in chunks of about `partBytes`, whose concatenation is the input of `readState`. The chunks are
 * generated on demand, so that a caller can write each before the next. With `rowsOf`, the rows need not be in
 * `state`, nor in memory at once.
 */
export function* encodeState(
  schema: StateSchema,
  state: MarketState,
  partBytes: number,
  rowsOf = (table: Pick<Table, "name" | "row">): CountedRows => rowsIn(state, table),
): Generator<Uint8Array, void> {
  const writer = new ByteWriter(partBytes + 1_024);
  const { counters } = state;
  const { firstRules, withRules, withTime } = stateFormatVersions;
  const hasTime = schema.rulesOf(counters.rules).keepsJournal;
  writer.u8(counters.rules === 1 ? firstRules : hasTime ? withTime : withRules);
  if (counters.rules !== 1) rulesVersionCodec(schema).write(writer, counters);
  if (hasTime) writer.varint(counters.time);
  marketDefinition.write(writer, state.definition);
  countersCodec.write(writer, counters);
  for (const table of encodedTablesOf(schema, counters.rules)) {
    const rows = rowsOf(table);
    writer.varint(rows.length);
    for (const row of rows) {
      if (writer.length >= partBytes) yield writer.finish();
      table.row.write(writer, row);
    }
  }
  yield writer.finish();
}

/**
 * Decodes a state, and throws `DecodeError` if it is inconsistent. So a damaged state is refused on arrival, instead of
 * breaking an invariant later. Rows keep their order.
 */
export function readState(schema: StateSchema, reader: ByteReader): MarketState {
  const version = reader.u8();
  const { firstRules, withTime } = stateFormatVersions;
  if (version < firstRules || version > withTime) {
    throw new DecodeError(`unknown state version ${version}; expected ${firstRules} to ${withTime}`);
  }
  const rules =
    version === firstRules
      ? { rules: 1, earlierKeysUntil: ticks(0) }
      : rulesVersionCodec(schema).read(reader);
  const time = version === withTime ? reader.varint() : 0;
  const definition = marketDefinition.read(reader);
  const counters = { ...countersCodec.read(reader), ...rules, time };
  const state = {
    definition,
    counters,
    ...rowsByTableName(schema.featureTables, () => []),
    ...rowsByTableName(encodedTablesOf(schema, counters.rules), ({ row }) => list(row).read(reader)),
  } as MarketState;
  const problem = stateProblem(schema, state);
  if (problem !== undefined) throw new DecodeError(problem);
  return state;
}
