/**
 * Tests that a market which crashed under a released version loses nothing in an upgrade. Its last commands are only in
 * the log, so today's code must decide them again, and as that release's rules did.
 */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { Market } from "../../../lab/harness/market.ts";
import { oldestServedRules } from "../../../src/market/versions.ts";
import { lockDirectory } from "../../../src/storage/sqlite/file/directory-lock.ts";
import { isFullDepth, startMarket, temporaryDirectory } from "../market.test-support.ts";
import { emptyDirectory } from "../recovery.test-support.ts";
import {
  assertRecordedReplies,
  assertReplicasAgree,
  deleteDatabase,
  type ReleasedFormat,
  readOrderRows,
  replicaRulesVersions,
  unpackReleasedData,
  waitForNewestRules,
} from "../released.test-support.ts";

const formats = Array.from({ length: 14 }, (_, i): ReleasedFormat => `${i + 1}-crashed`);
/** Their rules decide the recorded requests as those of formats 3 and 12 do, so only the full depth starts them. */
const repetitiveFormats: readonly ReleasedFormat[] = ["4-crashed", "11-crashed"];
const previousFormat: ReleasedFormat = "14-crashed";
const replicas = ["order-1", "order-2", "order-3"];

function open(t: TestContext, format: ReleasedFormat, damage: (data: string) => void): Promise<Market> {
  const prepare = (data: string): void => {
    unpackReleasedData(format, data);
    damage(data);
  };
  return startMarket(t, { catalogs: 0, prepare }, { awaitsLeader: false });
}

/** Starts are costly, so only the full depth tries each of these by itself. */
const damages: Readonly<Record<string, (data: string) => void>> = {
  "all its files": () => undefined,
  "no database": (data) => {
    for (const replica of replicas) deleteDatabase(data, replica);
  },
  "a replica's directory deleted": (data) => rmSync(join(data, "order-1"), { recursive: true }),
};

for (const format of formats) {
  test(`the databases of format ${format} lack all but the first orders`, (t) => {
    const data = join(temporaryDirectory(t), "data");
    unpackReleasedData(format, data);
    assert.deepEqual(
      replicas.map((replica) => readOrderRows(data, replica).length),
      [1, 2, 2],
    );
  });

  if (!isFullDepth && repetitiveFormats.includes(format)) continue;

  test(`format ${format} answers as its release did, with one database behind the log, one lost, and one replica missing`, async (t) => {
    const lock = { release: (): void => undefined };
    const market = await open(t, format, (data) => {
      deleteDatabase(data, "order-1");
      // The lock keeps this replica from starting.
      Object.assign(lock, lockDirectory(join(data, "order-3")));
    });
    await assertRecordedReplies(market, format, { hasOlderRules: true });
    assert.deepEqual(await replicaRulesVersions(market), [oldestServedRules, oldestServedRules]);
    assert.equal(await market.findReplicaDifferences("--deep"), "");
    if (!isFullDepth && format !== formats[0] && format !== previousFormat) return;

    await market.killAndKeepDown("order-3");
    lock.release();
    emptyDirectory(market.replicaDirectory("order-3"));
    await market.start("order-3");
    await waitForNewestRules(market);
    await assertRecordedReplies(market, format);
    await assertReplicasAgree(market);
  });

  for (const [name, damage] of isFullDepth ? Object.entries(damages) : [])
    test(`format ${format} with ${name} answers as its release did`, async (t) => {
      const market = await open(t, format, damage);
      await waitForNewestRules(market);
      await assertRecordedReplies(market, format);
      await assertReplicasAgree(market);
    });
}
