/** A feature's table in a replica's memory. It keeps the table's index and the state hash up to date. */
import { HashSum } from "../../lib/hash128.ts";
import { KeyedRows, type KeyPrefix, sortOrderOf } from "./keyed-rows.ts";
import { type KeyPart, keyOf, type Table, type TableIndex } from "./table.ts";

/** The read-only view of a table. Commands change rows with `putRow` and `removeRows` (transaction.ts). */
export type ReadableRows<Row> = Pick<KeyedRows<Row>, "size" | "get" | "all" | "groups">;

export class MemoryTable<Row, Index> {
  readonly #rows: KeyedRows<Row>;
  readonly #storage: Index | undefined;
  readonly #index: TableIndex<Row> | undefined;
  /**
   * Used if the table's primary key has two columns. For each value of the first column, this is the sum of the hashes
   * of its rows. Deleting all those rows can then update the state hash in one step.
   */
  readonly #groupHashes = new Map<KeyPart, HashSum>();

  constructor(table: Table<Row, Index>, rows: readonly Row[]) {
    const storage = table.storage?.();
    this.#storage = storage;
    this.#rows = new KeyedRows(table, storage ? rows.toSorted(sortOrderOf(table)) : rows, storage);
    this.#index = table.index?.(this.#rows.all());
    if (table.key.length > 1) for (const row of rows) this.#groupHash(row)?.add(table.hash(row));
  }

  get rows(): ReadableRows<Row> {
    return this.#rows;
  }

  get index(): Index {
    return this.#storage ?? (this.#index as Index);
  }

  put(row: Row, stateHash: HashSum): void {
    this.#updateHashAndIndex(this.#rows.set(row), row, stateHash);
  }

  remove(key: KeyPrefix, stateHash: HashSum): void {
    const [first, second] = key;
    const before = this.#rows.get(first, second);
    const group = second === undefined ? this.#rows.groups.get(first) : undefined;
    this.#rows.delete(key);
    if (before !== undefined) this.#updateHashAndIndex(before, undefined, stateHash);
    else if (group !== undefined) {
      stateHash.subtract((this.#groupHashes.get(first) as HashSum).value());
      if (this.#index !== undefined) for (const row of group.values()) this.#index.replace(row, undefined);
    }
    if (!this.#rows.groups.has(first)) this.#groupHashes.delete(first);
  }

  #updateHashAndIndex(before: Row | undefined, after: Row | undefined, stateHash: HashSum): void {
    const { table } = this.#rows;
    const groupHash = this.#groupHash((after ?? before) as Row);
    if (before !== undefined) {
      const hash = table.hash(before);
      stateHash.subtract(hash);
      groupHash?.subtract(hash);
    }
    if (after !== undefined) {
      const hash = table.hash(after);
      stateHash.add(hash);
      groupHash?.add(hash);
    }
    this.#index?.replace(before, after);
  }

  #groupHash(row: Row): HashSum | undefined {
    const [first, second] = keyOf(this.#rows.table, row);
    if (second === undefined) return undefined;
    if (!this.#groupHashes.has(first)) this.#groupHashes.set(first, new HashSum());
    return this.#groupHashes.get(first);
  }
}
