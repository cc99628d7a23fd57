/** Tests what an operator sees of the rebuild of older databases. test/damage tries its failures without processes. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { call } from "../../../lab/harness/http.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { executeSql, openDatabase } from "../../../src/storage/sqlite/databases.test-support.ts";
import { newStoreFile } from "../../../src/storage/sqlite/file/damage.ts";
import { lockDirectory } from "../../../src/storage/sqlite/file/directory-lock.ts";
import { formatOf } from "../../damage/older-files.test-support.ts";
import { startMarket } from "../market.test-support.ts";
import {
  assertRecordedReplies,
  assertReplicasAgree,
  databasePath,
  unpackReleasedData,
  waitForNewestRules,
} from "../released.test-support.ts";

const replicas = ["order-1", "order-2", "order-3"];

test("a market is live while its replicas wait to rebuild, and loses nothing if they are stopped or killed meanwhile", async (t) => {
  using held = new DisposableStack();
  const turn = { release: (): void => undefined };
  held.defer(() => turn.release());
  const prepare = (data: string): void => {
    unpackReleasedData(14, data);
    Object.assign(turn, lockDirectory(join(data, "rebuild-lock")));
  };
  const options = { catalogs: 0, isReadyWhen: /^front-ends/m };
  const market = await startMarket(t, { ...options, prepare }, { awaitsLeader: false });
  const formats = () => replicas.map((name) => formatOf(databasePath(market.data, name)));
  const isLive = async () => {
    const [url] = await market.frontendUrls();
    return (await call(`${url}/livez`).catch(() => undefined))?.status === 200;
  };
  await eventually("the front-end to be live", isLive, 60_000);
  await market.stop();
  assert.deepEqual(formats(), [6, 6, 6]);

  // This reader keeps order-3 from replacing its file.
  const reader = held.use(openDatabase(databasePath(market.data, "order-3")));
  reader.exec("SELECT * FROM state");
  turn.release();
  await market.up(options);
  const hasNewFile = () => existsSync(newStoreFile(market.replicaDirectory("order-3")));
  await eventually("order-3 to rebuild", hasNewFile, 60_000);
  await market.killAndKeepDown("order-3");
  assert.deepEqual([hasNewFile(), formats()[2]], [true, 6]);
  reader.close();
  await market.start("order-3");
  await market.untilHealthy();
  assert.deepEqual([hasNewFile(), formats()], [false, [7, 7, 7]]);
  assert.match(market.supervisorOutput, /order-3: rebuilds its database for this version: \d+ of about/);
  await market.stop();

  await market.up({ catalogs: 0 });
  await waitForNewestRules(market);
  await assertRecordedReplies(market, 14);
  await assertReplicasAgree(market);
});

test("a replica whose older database has a damaged order fails, and `repair` replaces that database", async (t) => {
  const prepare = (data: string): void => {
    unpackReleasedData(14, data);
    executeSql(databasePath(data, "order-2"), "UPDATE orders SET at = at + 1 WHERE number = 1");
  };
  const market = await startMarket(t, { catalogs: 0, prepare }, { awaitsLeader: false });
  assert.match((await market.process("order-2")).failure ?? "", /cannot be rebuilt.*repair order-2/);
  await market.leader();
  const { code, stderr } = await market.run("repair", "order-2");
  assert.equal(code, 0, stderr);
  await waitForNewestRules(market);
  await assertRecordedReplies(market, 14);
  await assertReplicasAgree(market);
});
