/** Unpacks the databases that releases wrote, and rebuilds them without threads. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { globSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { TestContext } from "node:test";
import { formatHash } from "../../src/lib/hash128.ts";
import { openDatabase } from "../../src/storage/sqlite/databases.test-support.ts";
import { openForReading, type ReplicaIdentity } from "../../src/storage/sqlite/file/database.ts";
import { type RebuildOptions, rebuildOlderFile } from "../../src/storage/sqlite/rebuild-older-file.ts";
import { scrub } from "../../src/storage/sqlite/scrub.ts";
import { fileFormat } from "../../src/storage/sqlite/tables/sql-schema.ts";
import { prepare, prepareArrays, selectValue } from "../../src/storage/sqlite/tables/statements.ts";
import { readRowsFrom } from "../../src/storage/sqlite/tables/tables.ts";

const released = join(import.meta.dirname, "../released");
export const releasedFolders = globSync("format-*", { cwd: released });

export function scratchDirectory(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-older-"));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Returns the databases of all replicas in a folder of test/released. */
export function unpackDatabases(t: TestContext, folder: string, directory = scratchDirectory(t)): string[] {
  execFileSync("tar", ["xzf", join(released, folder, "data.tar.gz"), "-C", directory, "--no-same-owner"]);
  return globSync(join(directory, "rel/**/orders.sqlite")).sort();
}

export const unpackDatabase = (...source: Parameters<typeof unpackDatabases>): string =>
  unpackDatabases(...source).at(-1) as string;

export function identityOf(file: string): ReplicaIdentity {
  using database = openDatabase(file, { readOnly: true });
  return { ...(prepare(database, "SELECT cluster, replica FROM market").get() as ReplicaIdentity) };
}

export function formatOf(file: string): unknown {
  using database = openDatabase(file, { readOnly: true });
  return selectValue(database, "PRAGMA user_version");
}

/** Reads the columns that every format has, without the reader of older layouts. */
export function commonRows(file: string): readonly unknown[] {
  using database = openDatabase(file, { readOnly: true });
  const answers =
    selectValue(database, "PRAGMA user_version") === fileFormat
      ? Array.from(readRowsFrom(database, "answers", 0), ({ position, id, body, tick, outcome }) => [
          ...[position, id.kind === "key" && formatHash(id.key), formatHash(body), tick],
          outcome.kind === "order" ? outcome.number : null,
        ])
      : prepareArrays(
          database,
          "SELECT position, lower(hex(key)), lower(hex(body)), tick, order_number FROM answers",
        ).all();
  const others = [
    "SELECT log_index, log_term, position, ticks, next_order, next_item, hash, hashes FROM state",
    "SELECT * FROM market",
    "SELECT * FROM sessions",
    "SELECT * FROM cancellations",
    "SELECT number, position, side, total_minor, reference, customer, at FROM orders",
  ].map((sql) => database.prepare(sql).all());
  return [...others, answers];
}

/** Returns the reported lines. */
export function rebuild(file: string, options: Partial<RebuildOptions> = {}): readonly string[] {
  const lines: string[] = [];
  const identity = options.identity ?? identityOf(file);
  rebuildOlderFile({ file, identity, create: false, checkpointPages: 100, ...options }, (line) =>
    lines.push(line),
  );
  return lines;
}

export const newFilesBeside = (file: string): readonly string[] =>
  readdirSync(dirname(file)).filter((name) => name.startsWith("orders.sqlite.new"));

/** Asserts that the file has today's format and these `commonRows`, and that a scrub finds nothing. */
export function assertRebuilt(file: string, rows: readonly unknown[], message?: string): void {
  using database = openForReading(file);
  assert.deepEqual(
    [formatOf(file), scrub(database).problems, newFilesBeside(file), commonRows(file)],
    [fileFormat, [], [], rows],
    message ?? file,
  );
}
