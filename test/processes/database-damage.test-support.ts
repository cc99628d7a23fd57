/** Ways to damage a replica's database file, and a scenario that checks that the replica recovers from them. */
import assert from "node:assert/strict";
import { readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { call, dataOf } from "../../lab/harness/http.ts";
import type { Market } from "../../lab/harness/market.ts";
import { present } from "../../src/lib/assert.ts";
import { openDatabase } from "../../src/storage/sqlite/databases.test-support.ts";
import { assertReplicasAgree, type RecoveryFixture } from "./recovery.test-support.ts";

export const replicaDatabasePath = (market: Market, name: string): string =>
  join(market.replicaDirectory(name), "orders.sqlite");

/**
 * Runs the SQL statement `change`, if given. Then checkpoints the database, so that all its data is in the main file.
 */
export function alterDatabase(file: string, change?: string): void {
  const database = openDatabase(file);
  try {
    if (change !== undefined) assert.ok(database.prepare(change).run().changes > 0, "something was altered");
    database.exec("PRAGMA wal_checkpoint(TRUNCATE)");
  } finally {
    database.close();
  }
}

interface DatabaseDamage {
  readonly name: string;
  readonly inflict: (file: string) => void;
  /** Whether the replica can detect this damage. If so, the test expects the damage to be reported. */
  readonly isNoticed: boolean;
}

export const databaseDamages: readonly DatabaseDamage[] = [
  {
    name: "the whole file is overwritten with garbage",
    inflict: (file) => writeFileSync(file, readFileSync(file).fill(0xa5)),
    isNoticed: true,
  },
  { name: "the file is deleted", inflict: (file) => rmSync(file), isNoticed: false },
  {
    name: "pages in the middle are overwritten with garbage",
    inflict: (file) => writeFileSync(file, readFileSync(file).fill(0x5a, 4_096, 3 * 4_096)),
    isNoticed: true,
  },
  {
    name: "the file is truncated to half its length",
    inflict: (file) => truncateSync(file, Math.floor(readFileSync(file).length / 2)),
    isNoticed: true,
  },
];

/**
 * Damages a stopped follower's database and restarts it. Asserts that it reports detectable damage, rebuilds the
 * database, and agrees with the other replicas. `copies` is the expected number of snapshots copied from peers.
 */
export async function checkRecoveryFromDatabaseDamage(
  { inflict, isNoticed }: DatabaseDamage,
  { market, ledger }: RecoveryFixture,
  copies: number,
): Promise<void> {
  const timeline = await market.watch();
  await ledger.placeOrders(100, { wide: true });
  await market.untilHealthy();
  const victim = present((await market.followers())[0], "a follower");
  await market.killAndKeepDown(victim);
  const file = replicaDatabasePath(market, victim);
  alterDatabase(file);
  inflict(file);
  const started = timeline.eventsOfKind(victim, "recovery-started").length;
  const copied = timeline.eventsOfKind(victim, "snapshot-installed").length;
  assert.equal(dataOf(await call(`${market.url}/stocks/FishCo`)).name, "FishCo");
  await ledger.placeOrders(5);
  const finished = isNoticed ? timeline.next(victim, "recovery-finished") : undefined;
  await market.start(victim);
  await assertReplicasAgree(market, ledger);
  const reports = timeline.eventsOfKind(victim, "recovery-started").slice(started);
  assert.deepEqual(
    reports.map(({ what }) => what),
    isNoticed ? ["store"] : [],
  );
  if (finished !== undefined) {
    assert.match(reports[0]?.reason ?? "", /orders\.sqlite.*\. It was quarantined as .*\.set-aside-\d/);
    assert.equal((await finished).what, "store");
  }
  assert.equal(timeline.eventsOfKind(victim, "snapshot-installed").length - copied, copies);
}
