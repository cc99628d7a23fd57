/**
 * The part of the schema that is needed to store a market's state: the tables, codecs and hash functions of all
 * features. `assembleSchema` (market/core/schema.ts) builds it from the list of features.
 */
import type { Codec } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { AnyChange, ChangeKind, ChangeRow, JournalRow } from "../changes/change.ts";
import type { PersonalFieldLookup } from "../changes/erased-rows.ts";
import type { StockMovement } from "../items/item-stock.ts";
import type { Rules } from "../rules.ts";
import type { Table } from "../tables/table.ts";
import type { StoredReply } from "./reply.ts";

export interface StateSchema extends PersonalFieldLookup {
  /** The newest version of the rules that this program knows. */
  readonly latestRules: number;
  /** Returns the values of all rules under this version. Throws for an unknown version. */
  rulesOf(version: number): Rules;
  /** All tables in order: items, sessions, and then `featureTables`. */
  readonly tables: readonly Table[];
  readonly featureTables: readonly Table[];
  tableNamed(name: string): Table;
  readonly answer: Codec<StoredReply>;
  answerHash(answer: StoredReply): Hash128;
  readonly journalRow: Codec<JournalRow>;
  journalHash(row: JournalRow): Hash128;
  readonly changeRow: Codec<ChangeRow>;
  stockMovements(change: AnyChange): readonly StockMovement[];
  kindOfChange(change: AnyChange): ChangeKind;
}
