/** Gives a test a temporary directory and SQLite stores in it, and removes them afterwards. */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type FailureCode, OperatingFailure } from "../../lib/failure.ts";
import type { Store } from "../store/port.ts";
import { appendEntryRange, sampleRows } from "../store/sample-entries.test-support.ts";
import { type OpenedStore, openSqliteStore, type SqliteStoreOptions } from "./open-sqlite-store.ts";
import type { SqliteStore } from "./sqlite-store.ts";

export const sampleIdentity = { cluster: "sample", replica: 1 };

export class Scratch {
  dir = "";
  readonly #stores: Store[] = [];
  readonly failures: OperatingFailure[] = [];

  begin(): void {
    this.dir = mkdtempSync(join(tmpdir(), "bazaar-store-"));
    this.failures.length = 0;
  }

  get file(): string {
    return join(this.dir, "orders.sqlite");
  }

  async open(options: Partial<SqliteStoreOptions> = {}): Promise<SqliteStore> {
    return (await this.openWithDetails(options)).store;
  }

  async openWithDetails(options: Partial<SqliteStoreOptions> = {}): Promise<OpenedStore> {
    const opened = await openSqliteStore({
      dir: this.dir,
      identity: sampleIdentity,
      create: false,
      onFatal: (failure) => this.failures.push(failure),
      ...options,
    });
    this.#stores.push(opened.store);
    return opened;
  }

  async end(): Promise<void> {
    for (const store of this.#stores.splice(0)) await store.close();
    rmSync(this.dir, { recursive: true, force: true });
  }
}

/**
 * A cache of database files, keyed by the number of sample entries in them. Each is built only once, because starting a
 * store's threads is slow.
 */
const filledFiles = new Map<number, Buffer>();

/** Creates a closed database with this many sample log entries in the scratch directory. */
export async function createFilledDatabase(scratch: Scratch, entryCount: number): Promise<void> {
  const filled = filledFiles.get(entryCount);
  if (filled !== undefined) {
    writeFileSync(scratch.file, filled);
    return;
  }
  const store = await scratch.open();
  appendEntryRange(sampleRows(), 0, entryCount, [store]);
  await store.close();
  filledFiles.set(entryCount, readFileSync(scratch.file));
}

export const failsWith = (code: FailureCode, message: RegExp) => (error: unknown) => {
  assert.ok(error instanceof OperatingFailure, String(error));
  assert.equal(error.code, code);
  assert.match(error.message, message);
  return true;
};

export const failsWithWrongData = (message: RegExp) => failsWith("wrong-data", message);
