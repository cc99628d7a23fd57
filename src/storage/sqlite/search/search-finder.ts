/**
 * Scans the search index for orders and journal rows. The results may include rows that do not match, so the caller
 * must check each. Use it within one transaction.
 */

import { isAscii } from "node:buffer";
import type { DatabaseSync } from "node:sqlite";
import { present } from "../../../lib/assert.ts";
import type { OrderNumber } from "../../../lib/units.ts";
import type { JournalRow } from "../../../market/changes/change.ts";
import { foldForSearch, searchPattern } from "../../../market/values/search-text.ts";
import type { OrderFilter } from "../../store/port.ts";
import { type FindOrders, iterateInChunks, numbersPerChunk } from "../indexes/order-finder.ts";
import { readJournalRow } from "../tables/journal-rows.ts";
import { prepare, prepareColumn } from "../tables/statements.ts";
import { readRowsFrom, type StateBounds } from "../tables/tables.ts";
import { customerHash, searchIndexCoverageReader } from "./search-tables.ts";

/** How many blocks of the search index (rows of `order_texts`) one query reads. */
const blocksPerRead = 8;

interface SearchBlock {
  readonly first: number;
  readonly next: number;
  readonly items: string;
  /** The searchable texts of the block's orders, one line per order. Null if they were not asked for. */
  readonly texts: Uint8Array | null;
}

/**
 * Scans consecutive index blocks, and returns the numbers of the orders that may match. The blocks cover the orders
 * from `first` (inclusive) to `next` (exclusive).
 */
type BlockScan = (blocks: readonly SearchBlock[], first: number, next: number) => readonly number[];

const ordersWithMatchingLine = (
  first: number,
  lines: string,
  matches: (line: string) => boolean,
): readonly number[] =>
  lines.split("\n").flatMap((line, i) => (line !== "" && matches(line) ? first + i : []));

function itemScanner(ids: ReadonlySet<number>): BlockScan {
  if (ids.size === 0) return () => [];
  const pattern = new RegExp(` (?:${[...ids].join("|")})\\b`);
  const matches = (lines: string): boolean => pattern.test(lines);
  return (blocks) =>
    blocks.flatMap(({ first, items }) =>
      matches(items) ? ordersWithMatchingLine(first, items, matches) : [],
    );
}

function textScanner(pattern: RegExp): BlockScan {
  const matches = (lines: string): boolean => pattern.test(lines);
  return (blocks) =>
    blocks.flatMap(({ first, texts }) => {
      if (texts === null) return [];
      const bytes = Buffer.from(texts.buffer, texts.byteOffset, texts.length);
      const lines = isAscii(bytes) ? bytes.toString("latin1") : foldForSearch(bytes.toString());
      return matches(lines) ? ordersWithMatchingLine(first, lines, matches) : [];
    });
}

function orderNumberScanner(number: number): BlockScan {
  return (blocks) =>
    Number.isInteger(number) && blocks.some(({ first, next }) => number >= first && number < next)
      ? [number]
      : [];
}

export interface SearchFinder {
  readonly ofSearch: FindOrders<NonNullable<OrderFilter["search"]>>;
  readonly ofUsedItem: FindOrders<number>;
}

export function searchFinder(database: DatabaseSync): SearchFinder {
  const extent = searchIndexCoverageReader(database);
  const selectNumbers = prepareColumn(
    database,
    `SELECT number FROM orders WHERE number > +? AND number < +? ORDER BY number DESC LIMIT ${numbersPerChunk}`,
  );
  const allOrders = iterateInChunks<undefined>((_, ...range) => selectNumbers.all(...range) as OrderNumber[]);
  const selectBlocks = prepare<[{ withTexts: number; below: number }], SearchBlock>(
    database,
    "SELECT first, next, items, iif($withTexts, texts, NULL) AS texts " +
      `FROM order_texts WHERE first < +$below ORDER BY first DESC LIMIT ${blocksPerRead}`,
  );
  // An ASCII text is already folded, so SQLite can rule it out if it lacks a word of the search text.
  const selectEvents = prepare<[number, number, string], { number: number; text: string }>(
    database,
    "SELECT number, text FROM order_events CROSS JOIN event_texts USING (position) " +
      "WHERE number >= +? AND number < +? AND (instr(text, ?) OR length(text) < octet_length(text))",
  );
  const journalAfter = database.prepare("SELECT 1 FROM journal WHERE last > +? LIMIT 1");

  function* find(
    scans: readonly BlockScan[],
    after: number,
    before: number,
    withTexts = false,
  ): Iterable<OrderNumber> {
    yield* allOrders(undefined, Math.max(after, extent().nextOrder - 1), before);
    for (let below = before; below > after + 1;) {
      const blocks = selectBlocks.all({ withTexts: Number(withTexts), below });
      const [next, first] = [blocks[0]?.next, blocks.at(-1)?.first];
      if (next === undefined || first === undefined) return;
      // Always include the oldest order of these blocks as a candidate, so that the caller can end a page there even if
      // nothing matches.
      const found = new Set(scans.flatMap((scan) => scan(blocks, first, next))).add(first);
      yield* [...found]
        .filter((number) => number > after && number < before)
        .sort((a, b) => b - a) as OrderNumber[];
      below = first;
    }
  }

  return {
    ofUsedItem: (id, after, before) => find([itemScanner(new Set([id]))], after, before),
    ofSearch({ text, items }, after, before) {
      // If the search index does not cover the newest changes to orders yet, any order might match. Return all orders
      // as candidates.
      if (journalAfter.get(extent().position) !== undefined) return allOrders(undefined, after, before);
      const pattern = searchPattern(text);
      const [word = ""] = text.split(/[^!-~]/).sort((a, b) => b.length - a.length);
      const scanEvents: BlockScan = (_, first, next) =>
        selectEvents
          .all(first, next, word)
          .flatMap((row) => (pattern.test(foldForSearch(row.text)) ? row.number : []));
      return find(
        [textScanner(pattern), scanEvents, itemScanner(items), orderNumberScanner(Number(text))],
        after,
        before,
        true,
      );
    },
  };
}

/**
 * Returns a function that yields the journal rows that may mention a customer, oldest first. It searches after the
 * position `after`, and within `bounds`.
 */
export function customerJournalFinder(
  database: DatabaseSync,
): (customer: string, after: number, bounds: StateBounds) => Iterable<JournalRow> {
  const extent = searchIndexCoverageReader(database);
  const selectPositions = prepareColumn<number[], number>(
    database,
    "SELECT position FROM journal_customers WHERE position > +? AND position <= +? AND hash = +? ORDER BY position",
  );
  return function* (customer, after, bounds) {
    for (const position of selectPositions.all(after, bounds.position, customerHash(customer)))
      yield present(readJournalRow(database, position), "a customer's change");
    yield* readRowsFrom(database, "journal", Math.max(after, extent().position), bounds);
  };
}
