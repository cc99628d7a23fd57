/**
 * Stores records as one array per field, for sending them to another thread. `postMessage` writes and looks up the field
 * names of each object, which takes longer than copying the values. The receiver also needs only one object at a time.
 */

export interface ColumnarRecords {
  readonly count: number;
  /** The values of each field that any record has. A value is `undefined` where a record lacks the field. */
  readonly columns: ReadonlyMap<string, readonly unknown[]>;
}

export function toColumns(records: readonly object[]): ColumnarRecords {
  const count = records.length;
  const columns = new Map<string, unknown[]>();
  for (let i = 0; i < count; i++) {
    const record = records[i] as Readonly<Record<string, unknown>>;
    for (const field in record) {
      let column = columns.get(field);
      if (column === undefined) {
        // An array with holes would be sent with the index of each value.
        column = [...new Array<unknown>(count)];
        columns.set(field, column);
      }
      column[i] = record[field];
    }
  }
  return { count, columns };
}

/** Yields the records in their original order, without the fields that were `undefined`. */
export function* fromColumns({ count, columns }: ColumnarRecords): Iterable<object> {
  const fields = Array.from(columns, ([name, values]) => ({ name, values }));
  for (let i = 0; i < count; i++) {
    const record: Record<string, unknown> = {};
    for (const { name, values } of fields) if (values[i] !== undefined) record[name] = values[i];
    yield record;
  }
}
