/**
 * The SQL tables of a replica's database. People query them too, so whatever they may search for is a plain column.
 * Lists are JSON. Hashes and idempotency keys are hexadecimal text, or 16-byte blobs for which `hex()` returns the same
 * text. The tables that features declare are generated in described-tables.ts. Four choices are for speed:
 *
 * - The indexes of items, customers, references and keys consist of sorted runs, which are written sequentially
 *   (`sorted-runs.ts`). For queries by hand there is the view `order_items`; the others can be found by a scan.
 * - The indexes of keys contain only four bytes of each. An idempotency key may be used again after it has expired; the
 *   newest stored reply then counts.
 * - A cancellation is a separate row, so that orders are never rewritten. The view `order_states` joins orders with
 *   their cancellations, and shows the status.
 * - `market` is separate from `state`, because every transaction rewrites `state`, and the market's definition may be
 *   long.
 *
 * Data that came with later rules versions is in tables of its own, which are added to older files. An older program
 * writes complete rows to the original tables, so those tables must not get new columns.
 *
 * A row in `copying` marks that another replica's state is being copied. Until that state is installed, `orders`,
 * `cancellations` and `answers` may have more rows than `state` covers. The hash in `copying` is the sum of the hashes
 * of their rows.
 */

import { schema } from "../../../app/schema.ts";
import { createTableSql } from "./described-tables.ts";

/**
 * The database's `application_id`: "BAZA" in ASCII. It identifies a Bazaar database, for example to the Unix tool
 * `file`.
 */
export const applicationId = 0x42415a41;

/**
 * The versions of the database's file format. A file is upgraded only when the market has rules that older programs
 * refuse anyway (`file-upgrades.ts`). So an upgrade of Bazaar can be reverted until the market adopts newer rules.
 * - `firstRules` is for rules version 1, and has SQL indexes. So has `indexed`, which the next transaction upgrades.
 * - `orderRuns` finds orders through sorted runs. A file that starts as a copy of another replica gets it at once.
 * - `keyRuns` is for rules version 12. It also finds keys through sorted runs, and stores holds in binary.
 */
export const fileFormats = { firstRules: 3, indexed: 4, orderRuns: 5, keyRuns: 6 } as const;

/**
 * The legacy lookups of orders by customer and by reference, and of replies by idempotency key. At first they are views
 * over all rows. An upgrade of the file turns them into tables, which cover only the rows from before the upgrade.
 */
const legacyIndexesSql = `
CREATE VIEW IF NOT EXISTS customer_orders AS
  SELECT customer, number FROM orders WHERE customer IS NOT NULL;
CREATE VIEW IF NOT EXISTS reference_orders AS
  SELECT reference, number FROM orders WHERE reference IS NOT NULL;
CREATE VIEW IF NOT EXISTS answer_keys AS
  SELECT substr(key, 1, 4) AS prefix, position FROM answers;
`;

/** The indexes that consist of sorted runs, named after the rows that they find. */
export const runIndexes = ["order", "answer", "journal", "change"] as const;
export type RunIndex = (typeof runIndexes)[number];

/**
 * A checksum has its block's id. A trigger deletes it, because older programs know no checksums, and use the ids of
 * deleted blocks again.
 */
const runTablesSql = (index: RunIndex): string => `
CREATE TABLE IF NOT EXISTS ${index}_runs (
  id INTEGER PRIMARY KEY,
  level INTEGER NOT NULL,
  live INTEGER NOT NULL,
  first INTEGER NOT NULL,
  next INTEGER NOT NULL
) STRICT;
CREATE TABLE IF NOT EXISTS ${index}_blocks (
  id INTEGER PRIMARY KEY,
  run INTEGER NOT NULL,
  hash INTEGER NOT NULL,
  place INTEGER NOT NULL,
  entries BLOB NOT NULL
) STRICT;
CREATE UNIQUE INDEX IF NOT EXISTS ${index}_blocks_by_place ON ${index}_blocks (run, hash, place);
CREATE TABLE IF NOT EXISTS ${index}_checksums (
  id INTEGER PRIMARY KEY,
  checksum INTEGER NOT NULL
) STRICT;
CREATE TRIGGER IF NOT EXISTS ${index}_block_deleted AFTER DELETE ON ${index}_blocks
  BEGIN DELETE FROM ${index}_checksums WHERE id = old.id; END;
`;

/**
 * The tables that were added in rules version 4:
 * - `clock` holds the time against which sale dates are checked.
 * - `journal` records the changes that commands made, for the change feed.
 * - `returns` duplicates the returns in the journal, so that they can be looked up by order number.
 * - `erasures` lists the positions of the journal rows that erase customers.
 */
const clockAndJournalTablesSql = `
CREATE TABLE IF NOT EXISTS clock (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  at INTEGER NOT NULL
) STRICT;
CREATE TABLE IF NOT EXISTS journal (
  position INTEGER PRIMARY KEY,
  at INTEGER NOT NULL,
  entries TEXT NOT NULL
) STRICT;
CREATE TABLE IF NOT EXISTS returns (
  position INTEGER PRIMARY KEY,
  number INTEGER NOT NULL,
  at INTEGER NOT NULL,
  lines TEXT NOT NULL,
  restocked INTEGER NOT NULL
) STRICT;
CREATE INDEX IF NOT EXISTS returns_by_order ON returns (number);
CREATE TABLE IF NOT EXISTS erasures (
  position INTEGER PRIMARY KEY
) STRICT;
`;

/**
 * Tables for data that only some orders have. `order_events` indexes the journal rows that contain an
 * order's events. `refunds` holds a copy of each refund in the journal that involved no return of goods.
 * payment-index.ts explains `payment_events`.
 */
const detailTablesSql = `
CREATE TABLE IF NOT EXISTS order_details (
  number INTEGER PRIMARY KEY,
  details TEXT NOT NULL
) STRICT;
CREATE TABLE IF NOT EXISTS refunds (
  position INTEGER PRIMARY KEY,
  at INTEGER NOT NULL,
  refund_minor INTEGER NOT NULL
) STRICT;
CREATE INDEX IF NOT EXISTS negative_refunds ON refunds (position) WHERE refund_minor < 0;
CREATE TABLE IF NOT EXISTS payment_events (
  number INTEGER NOT NULL,
  position INTEGER NOT NULL,
  digest INTEGER,
  PRIMARY KEY (number, position)
) STRICT, WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS payment_events_by_digest ON payment_events (digest, number) WHERE digest IS NOT NULL;
CREATE INDEX IF NOT EXISTS payment_events_by_position ON payment_events (position);
CREATE TABLE IF NOT EXISTS order_events (
  number INTEGER NOT NULL,
  position INTEGER NOT NULL,
  PRIMARY KEY (number, position)
) STRICT, WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS order_events_by_position ON order_events (position);
`;

/** See change-index.ts. */
const changeIndexSql = `
CREATE TABLE IF NOT EXISTS change_hours (
  first INTEGER PRIMARY KEY,
  last INTEGER NOT NULL,
  hour INTEGER NOT NULL
) STRICT;
CREATE INDEX IF NOT EXISTS change_hours_by_hour ON change_hours (hour, last);
CREATE TABLE IF NOT EXISTS change_mark (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  position INTEGER NOT NULL
) STRICT;
`;

/**
 * The legacy index of the journal by the `key` that some changes have, such as a hold's id. It ends where the file got
 * the format `keyRuns`. Rows written before rules version 8 may be missing from it.
 */
const journalKeysSql = `
CREATE TABLE IF NOT EXISTS journal_keys (
  word INTEGER NOT NULL,
  position INTEGER NOT NULL,
  PRIMARY KEY (word, position)
) STRICT, WITHOUT ROWID;
`;

/**
 * The tables of three more indexes over orders: by customer spelling, by time and by fulfillment state (see
 * customer-spellings.ts, clock-steps.ts and fulfillment-index.ts).
 */
const orderIndexesSql = `
CREATE TABLE IF NOT EXISTS order_fulfillment (
  number INTEGER PRIMARY KEY,
  state TEXT,
  changed INTEGER
) STRICT;
CREATE INDEX IF NOT EXISTS order_fulfillment_by_state ON order_fulfillment (state);
CREATE INDEX IF NOT EXISTS order_fulfillment_by_change ON order_fulfillment (changed) WHERE changed IS NOT NULL;
CREATE TABLE IF NOT EXISTS clock_steps (
  number INTEGER PRIMARY KEY
) STRICT;
CREATE TABLE IF NOT EXISTS customer_spellings (
  hash INTEGER NOT NULL,
  number INTEGER NOT NULL,
  PRIMARY KEY (hash, number)
) STRICT, WITHOUT ROWID;
`;

/** The tables of the search index (see search-tables.ts). */
const searchIndexSql = `
CREATE TABLE IF NOT EXISTS order_texts (
  first INTEGER PRIMARY KEY,
  next INTEGER NOT NULL,
  items TEXT NOT NULL,
  texts BLOB NOT NULL
) STRICT;
CREATE TABLE IF NOT EXISTS event_texts (
  position INTEGER PRIMARY KEY,
  text TEXT NOT NULL
) STRICT;
CREATE TABLE IF NOT EXISTS journal_customers (
  position INTEGER NOT NULL,
  hash INTEGER NOT NULL,
  PRIMARY KEY (position, hash)
) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS search_mark (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  position INTEGER NOT NULL
) STRICT;
`;

/** The tables of the stored revenue sums (see revenue-tables.ts). */
const revenueSumsSql = `
CREATE TABLE IF NOT EXISTS sales_mark (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  next_order INTEGER NOT NULL,
  returns INTEGER NOT NULL,
  cancellations INTEGER NOT NULL
) STRICT;
CREATE TABLE IF NOT EXISTS sales_totals (
  quarter INTEGER PRIMARY KEY,
  revenue_minor ANY NOT NULL,
  orders ANY NOT NULL,
  units ANY NOT NULL,
  returned_minor ANY NOT NULL,
  returned_units ANY NOT NULL
) STRICT;
CREATE TABLE IF NOT EXISTS cash_mark (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  next_order INTEGER NOT NULL,
  returns INTEGER NOT NULL,
  cancellations INTEGER NOT NULL,
  refunds INTEGER NOT NULL
) STRICT;
CREATE TABLE IF NOT EXISTS cash_totals (
  quarter INTEGER PRIMARY KEY,
  sums BLOB NOT NULL
) STRICT;
CREATE TABLE IF NOT EXISTS tax_sums_mark (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  next_order INTEGER NOT NULL,
  returns INTEGER NOT NULL,
  cancellations INTEGER NOT NULL,
  refunds INTEGER NOT NULL
) STRICT;
CREATE TABLE IF NOT EXISTS tax_sums (
  quarter INTEGER NOT NULL,
  label TEXT NOT NULL,
  included INTEGER NOT NULL,
  collected_minor ANY NOT NULL,
  refunded_minor ANY NOT NULL,
  taxable_collected_minor ANY NOT NULL,
  taxable_refunded_minor ANY NOT NULL,
  undetermined ANY NOT NULL,
  PRIMARY KEY (quarter, label, included)
) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS item_sales (
  id INTEGER PRIMARY KEY,
  level INTEGER NOT NULL,
  span INTEGER NOT NULL,
  sums BLOB NOT NULL
) STRICT;
CREATE INDEX IF NOT EXISTS item_sales_by_span ON item_sales (level, span);
`;

/** See state-seal.ts. */
const stateSealSql = `
CREATE TABLE IF NOT EXISTS state_seal (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  rows_hash TEXT NOT NULL,
  definition_hash TEXT NOT NULL,
  frame_hash TEXT NOT NULL
) STRICT;
CREATE TRIGGER IF NOT EXISTS state_written AFTER INSERT ON state
  BEGIN DELETE FROM state_seal; END;
`;

/**
 * SQL that creates the tables that were added after the first file format, if the file lacks them.
 *
 * All orders of a batch store their replies under one idempotency key, so the table `batches` records each order's
 * index in its batch.
 */
export const laterTablesSql = `
CREATE TABLE IF NOT EXISTS rules (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  version INTEGER NOT NULL,
  earlier_keys_until INTEGER NOT NULL
) STRICT;
CREATE TABLE IF NOT EXISTS skus (
  sku TEXT PRIMARY KEY,
  item INTEGER NOT NULL UNIQUE
) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS batches (
  position INTEGER PRIMARY KEY,
  place INTEGER NOT NULL
) STRICT;
${runIndexes.map(runTablesSql).join("")}${legacyIndexesSql}${clockAndJournalTablesSql}${detailTablesSql}${journalKeysSql}${orderIndexesSql}${searchIndexSql}${changeIndexSql}${revenueSumsSql}${stateSealSql}${schema.tables.map(createTableSql).join("")}`;

/**
 * The index of stored replies by idempotency key, in files without runs of keys. It is dropped while a state is copied
 * into an empty database, and rebuilt afterwards.
 */
export const answersByKeySql = "CREATE INDEX IF NOT EXISTS answers_by_key ON answers (substr(key, 1, 4))";

export const allTablesSql = `
CREATE TABLE market (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  cluster TEXT NOT NULL,
  replica INTEGER NOT NULL,
  definition TEXT
) STRICT;
CREATE TABLE state (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  log_index INTEGER NOT NULL,
  log_term INTEGER NOT NULL,
  position INTEGER NOT NULL,
  ticks INTEGER NOT NULL,
  next_order INTEGER NOT NULL,
  next_item INTEGER NOT NULL,
  hash TEXT NOT NULL,
  hashes TEXT NOT NULL
) STRICT;
CREATE TABLE copying (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  hash TEXT NOT NULL
) STRICT;
CREATE TABLE orders (
  number INTEGER PRIMARY KEY,
  position INTEGER NOT NULL,
  side TEXT NOT NULL,
  shape TEXT NOT NULL,
  lines TEXT NOT NULL,
  total_minor INTEGER NOT NULL,
  reference TEXT,
  customer TEXT,
  at INTEGER NOT NULL
) STRICT;
CREATE INDEX orders_by_reference ON orders (reference) WHERE reference IS NOT NULL;
CREATE INDEX orders_by_customer ON orders (customer) WHERE customer IS NOT NULL;
CREATE TABLE cancellations (
  position INTEGER PRIMARY KEY,
  number INTEGER NOT NULL UNIQUE,
  at INTEGER NOT NULL
) STRICT;
CREATE VIEW order_states AS
  SELECT orders.*, iif(cancellations.number IS NULL, 'filled', 'cancelled') AS status,
    cancellations.position AS cancelled_position, cancellations.at AS cancelled_at
  FROM orders LEFT JOIN cancellations ON cancellations.number = orders.number;
CREATE TABLE item_orders (
  item INTEGER NOT NULL,
  first INTEGER NOT NULL,
  numbers TEXT NOT NULL,
  PRIMARY KEY (item, first)
) STRICT, WITHOUT ROWID;
CREATE VIEW order_items AS
  SELECT item, value AS number FROM item_orders, json_each(item_orders.numbers);
CREATE TABLE answers (
  position INTEGER PRIMARY KEY,
  key BLOB NOT NULL,
  body BLOB NOT NULL,
  tick INTEGER NOT NULL,
  order_number INTEGER,
  cancelled_number INTEGER,
  reply TEXT
) STRICT;
${answersByKeySql};
CREATE TABLE session_answers (
  session INTEGER NOT NULL,
  sequence INTEGER NOT NULL,
  position INTEGER NOT NULL,
  body BLOB NOT NULL,
  tick INTEGER NOT NULL,
  order_number INTEGER,
  cancelled_number INTEGER,
  reply TEXT,
  PRIMARY KEY (session, sequence)
) STRICT, WITHOUT ROWID;
${laterTablesSql}`;
