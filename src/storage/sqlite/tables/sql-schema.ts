/**
 * The SQL tables of a replica's database. People query them too, so orders and items have plain columns.
 * Lists are JSON. Hashes and idempotency keys are hexadecimal text, or 16-byte blobs for which `hex()` returns the same
 * text. The tables that features declare are generated in described-tables.ts. These choices are for speed:
 *
 * - The journal, the replies under idempotency keys, and holds are stored encoded (record-blocks.ts).
 * - The indexes of items, customers, references and keys consist of sorted runs, which are written sequentially
 *   (`sorted-runs.ts`). Queries by hand must scan.
 * - The indexes of keys contain only four bytes of each. An idempotency key may be used again after it has expired; the
 *   newest stored reply then counts.
 * - A cancellation is a separate row, so that orders are never rewritten. The view `order_states` joins orders with
 *   their cancellations, and shows the status.
 * - `market` is separate from `state`, because every transaction rewrites `state`, and the market's definition may be
 *   long.
 */

import { schema } from "../../../app/schema.ts";
import { createTableSql } from "./described-tables.ts";
import { blockTableSql } from "./record-blocks.ts";

/**
 * The database's `application_id`: "BAZA" in ASCII. It identifies a Bazaar database, for example to the Unix tool
 * `file`.
 */
export const applicationId = 0x42415a41;

/** The database's `user_version`. Any change to a released table needs a new one, which older/older-layout.ts explains. */
export const fileFormat = 7;

/** The indexes that consist of sorted runs, named after the rows that they find. */
export const runIndexes = ["order", "answer", "journal", "change"] as const;
export type RunIndex = (typeof runIndexes)[number];

/**
 * The view must be declared before the tables. If a view comes first in SQLite's hash of tables, which begins with one
 * of the last declarations, `integrity_check` skips the free list (`aRoot[0]` in `sqlite3BtreeIntegrityCheck`).
 */
const viewSql = `
CREATE VIEW order_states AS
  SELECT orders.*, iif(cancellations.number IS NULL, 'filled', 'cancelled') AS status,
    cancellations.position AS cancelled_position, cancellations.at AS cancelled_at
  FROM orders LEFT JOIN cancellations ON cancellations.number = orders.number;
`;

/**
 * `state.time` is the time against which sale dates are checked. state-seal.ts explains `state_seal`.
 *
 * A row in `copying` marks that another replica's state is being copied. Until that state is installed, the append-only
 * tables may have more rows than `state` covers. The hash in `copying` is the sum of the hashes of their rows.
 *
 * During a rolling upgrade, the previous release's supervisor reads `market`, `state`, `copying` and the times of
 * `orders` without checking the format. So their columns must keep their names and meanings.
 */
const stateSql = `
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
  hashes TEXT NOT NULL,
  rules INTEGER NOT NULL,
  earlier_keys_until INTEGER NOT NULL,
  time INTEGER NOT NULL
) STRICT;
CREATE TABLE state_seal (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  rows_hash TEXT NOT NULL,
  definition_hash TEXT NOT NULL,
  frame_hash TEXT NOT NULL
) STRICT;
CREATE TABLE copying (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  hash TEXT NOT NULL
) STRICT;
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
`;

/**
 * The append-only tables. `journal` records the changes that commands made, for the change feed. `answers` has the
 * replies that are stored under idempotency keys.
 */
const historySql = `
CREATE TABLE orders (
  number INTEGER PRIMARY KEY,
  position INTEGER NOT NULL,
  side TEXT NOT NULL,
  shape TEXT NOT NULL,
  lines TEXT NOT NULL,
  total_minor INTEGER NOT NULL,
  reference TEXT,
  customer TEXT,
  at INTEGER NOT NULL,
  details TEXT
) STRICT;
CREATE TABLE cancellations (
  position INTEGER PRIMARY KEY,
  number INTEGER NOT NULL UNIQUE,
  at INTEGER NOT NULL
) STRICT;
${blockTableSql("journal")}${blockTableSql("answers")}`;

/**
 * The indexes of the journal. They list the positions of returns, of erasures, of refunds that involved no return of
 * goods, and of each order's events. payment-index.ts explains `payment_events`.
 */
const journalIndexesSql = `
CREATE TABLE returns (
  position INTEGER PRIMARY KEY,
  number INTEGER NOT NULL
) STRICT;
CREATE INDEX returns_by_order ON returns (number);
CREATE TABLE erasures (
  position INTEGER PRIMARY KEY
) STRICT;
CREATE TABLE refunds (
  position INTEGER PRIMARY KEY,
  refund_minor INTEGER NOT NULL
) STRICT;
CREATE INDEX negative_refunds ON refunds (position) WHERE refund_minor < 0;
CREATE TABLE payment_events (
  number INTEGER NOT NULL,
  position INTEGER NOT NULL,
  digest INTEGER,
  PRIMARY KEY (number, position)
) STRICT, WITHOUT ROWID;
CREATE INDEX payment_events_by_digest ON payment_events (digest, number) WHERE digest IS NOT NULL;
CREATE INDEX payment_events_by_position ON payment_events (position);
CREATE TABLE order_events (
  number INTEGER NOT NULL,
  position INTEGER NOT NULL,
  PRIMARY KEY (number, position)
) STRICT, WITHOUT ROWID;
CREATE INDEX order_events_by_position ON order_events (position);
`;

const runTablesSql = (index: RunIndex): string => `
CREATE TABLE ${index}_runs (
  id INTEGER PRIMARY KEY,
  level INTEGER NOT NULL,
  live INTEGER NOT NULL,
  first INTEGER NOT NULL,
  next INTEGER NOT NULL
) STRICT;
CREATE TABLE ${index}_blocks (
  id INTEGER PRIMARY KEY,
  run INTEGER NOT NULL,
  hash INTEGER NOT NULL,
  place INTEGER NOT NULL,
  checksum INTEGER NOT NULL,
  entries BLOB NOT NULL
) STRICT;
CREATE UNIQUE INDEX ${index}_blocks_by_place ON ${index}_blocks (run, hash, place);
`;

/** See change-index.ts. */
const changeIndexSql = `
CREATE TABLE change_hours (
  first INTEGER PRIMARY KEY,
  last INTEGER NOT NULL,
  hour INTEGER NOT NULL
) STRICT;
CREATE INDEX change_hours_by_hour ON change_hours (hour, last);
CREATE TABLE change_mark (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  position INTEGER NOT NULL
) STRICT;
`;

/**
 * The tables of three more indexes over orders: by customer spelling, by time and by fulfillment state (see
 * customer-spellings.ts, clock-steps.ts and fulfillment-index.ts).
 */
const orderIndexesSql = `
CREATE TABLE order_fulfillment (
  number INTEGER PRIMARY KEY,
  state TEXT,
  changed INTEGER
) STRICT;
CREATE INDEX order_fulfillment_by_state ON order_fulfillment (state);
CREATE INDEX order_fulfillment_by_change ON order_fulfillment (changed) WHERE changed IS NOT NULL;
CREATE TABLE clock_steps (
  number INTEGER PRIMARY KEY
) STRICT;
CREATE TABLE customer_spellings (
  hash INTEGER NOT NULL,
  number INTEGER NOT NULL,
  PRIMARY KEY (hash, number)
) STRICT, WITHOUT ROWID;
`;

/** The tables of the search index (see search-tables.ts). */
const searchIndexSql = `
CREATE TABLE order_texts (
  first INTEGER PRIMARY KEY,
  next INTEGER NOT NULL,
  items TEXT NOT NULL,
  texts BLOB NOT NULL
) STRICT;
CREATE TABLE event_texts (
  position INTEGER PRIMARY KEY,
  text TEXT NOT NULL
) STRICT;
CREATE TABLE journal_customers (
  position INTEGER NOT NULL,
  hash INTEGER NOT NULL,
  PRIMARY KEY (position, hash)
) STRICT, WITHOUT ROWID;
CREATE TABLE search_mark (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  position INTEGER NOT NULL
) STRICT;
`;

/** The tables of the stored revenue sums (see revenue-tables.ts). */
const revenueSumsSql = `
CREATE TABLE revenue_mark (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  next_order INTEGER NOT NULL,
  returns INTEGER NOT NULL,
  cancellations INTEGER NOT NULL,
  refunds INTEGER NOT NULL
) STRICT;
CREATE TABLE sales_totals (
  quarter INTEGER PRIMARY KEY,
  revenue_minor ANY NOT NULL,
  orders ANY NOT NULL,
  units ANY NOT NULL,
  returned_minor ANY NOT NULL,
  returned_units ANY NOT NULL
) STRICT;
CREATE TABLE cash_totals (
  quarter INTEGER PRIMARY KEY,
  sums BLOB NOT NULL
) STRICT;
CREATE TABLE tax_sums (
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
CREATE TABLE item_sales (
  id INTEGER PRIMARY KEY,
  level INTEGER NOT NULL,
  span INTEGER NOT NULL,
  sums BLOB NOT NULL
) STRICT;
CREATE INDEX item_sales_by_span ON item_sales (level, span);
`;

export const allTablesSql = [
  viewSql,
  stateSql,
  ...schema.tables.map(createTableSql),
  historySql,
  journalIndexesSql,
  ...runIndexes.map(runTablesSql),
  changeIndexSql,
  orderIndexesSql,
  searchIndexSql,
  revenueSumsSql,
].join("");
