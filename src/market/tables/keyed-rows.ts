/** `KeyedRows` stores the rows of one table by key. `ChangeSet` collects the net effect of changes to tables. */
import { type KeyPart, keyOf, type RowStorage, type Table } from "./table.ts";

/** A full key, or the first part of a two-part key, which matches all rows with that prefix. */
export type KeyPrefix = readonly [KeyPart, KeyPart?];

const compareKeyParts = (a: KeyPart = 0, b: KeyPart = 0): number => (a < b ? -1 : Number(a > b));

/** Compares rows with the table's `compare` function, or else by key. */
export function sortOrderOf<Row>(table: Table<Row>): (a: Row, b: Row) => number {
  const byKey = (a: Row, b: Row): number => {
    const [first, second] = [keyOf(table, a), keyOf(table, b)];
    return compareKeyParts(first[0], second[0]) || compareKeyParts(first[1], second[1]);
  };
  return table.compare ?? byKey;
}

export class KeyedRows<Row> {
  readonly table: Table<Row>;
  /** The rows, if the table's key has one part. */
  readonly #rows: RowStorage<Row>;
  /** The rows, if the table's key has two parts. */
  readonly #groups = new Map<KeyPart, Map<KeyPart, Row>>();
  #groupedRowCount = 0;

  constructor(
    table: Table<Row>,
    rows: Iterable<Row> = [],
    storage: RowStorage<Row> = new Map<KeyPart, Row>(),
  ) {
    this.#rows = storage;
    this.table = table;
    for (const row of rows) this.set(row);
  }

  get size(): number {
    return this.#rows.size + this.#groupedRowCount;
  }

  /**
   * For a two-part key, the rows by its first part and then by its second. The iteration order may differ between
   * replicas.
   */
  get groups(): ReadonlyMap<KeyPart, ReadonlyMap<KeyPart, Row>> {
    return this.#groups;
  }

  get(first: KeyPart, second?: KeyPart): Row | undefined {
    return second === undefined ? this.#rows.get(first) : this.#groups.get(first)?.get(second);
  }

  /** Yields the rows in an order that differs between replicas, so no decision may depend on it. */
  *values(): Generator<Row, void> {
    yield* this.#rows.values();
    for (const group of this.#groups.values()) yield* group.values();
  }

  /** Returns the matching rows in the table's sort order. If they all name one `customer`, pass it to save time. */
  all(matches: (row: Row) => boolean = () => true, customer?: string): Row[] {
    const candidates = customer === undefined ? undefined : this.#rows.candidatesFor?.(customer);
    return [...(candidates ?? this.values())].filter(matches).sort(sortOrderOf(this.table));
  }

  /** Stores a row, and returns the row that it replaces. */
  set(row: Row): Row | undefined {
    const [first, second] = keyOf(this.table, row);
    const before = this.get(first, second);
    if (second === undefined) this.#rows.set(first, row);
    else {
      const group = this.#groups.get(first) ?? new Map<KeyPart, Row>();
      this.#groups.set(first, group.set(second, row));
      if (before === undefined) this.#groupedRowCount++;
    }
    return before;
  }

  delete([first, second]: KeyPrefix): void {
    const group = this.#groups.get(first);
    if (group === undefined) return void this.#rows.delete(first);
    if (second === undefined) this.#groupedRowCount -= group.size;
    else if (group.delete(second)) this.#groupedRowCount--;
    if (second === undefined || group.size === 0) this.#groups.delete(first);
  }
}

/**
 * What changed in one table. To apply it, first delete the keys in `removed`, and then insert or replace the `rows`.
 */
export interface TableChanges<Row = unknown> {
  readonly table: string;
  readonly removed: readonly KeyPrefix[];
  readonly rows: readonly Row[];
}

/** Collects changes of tables. A row that changes several times is listed once. */
export class ChangeSet {
  readonly #tables = new Map<Table, { readonly removed: KeyPrefix[]; readonly rows: KeyedRows<unknown> }>();

  #changesOf(table: Table): { readonly removed: KeyPrefix[]; readonly rows: KeyedRows<unknown> } {
    let found = this.#tables.get(table);
    if (found === undefined) {
      found = { removed: [], rows: new KeyedRows(table) };
      this.#tables.set(table, found);
    }
    return found;
  }

  /** Records a new or changed row. Returns true if this change set did not list the row yet. */
  put<Row>(table: Table<Row>, row: Row): boolean {
    return this.#changesOf(table).rows.set(row) === undefined;
  }

  remove(table: Table, key: KeyPrefix): void {
    const { removed, rows } = this.#changesOf(table);
    removed.push(key);
    rows.delete(key);
  }

  list(): TableChanges[] {
    return Array.from(this.#tables, ([{ name }, { removed, rows }]) => ({
      table: name,
      removed,
      rows: [...rows.values()],
    }));
  }
}
