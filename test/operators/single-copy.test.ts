/**
 * Tests the procedures that rescue a market with a single replica. test/processes/restores/printed-recovery.test.ts runs the
 * same steps as real commands.
 */
import assert from "node:assert/strict";
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { repairAdvice } from "../../src/cli/diagnosis/repair-advice.ts";
import { makeClusterStatus } from "../../src/health/cluster.test-support.ts";
import { present } from "../../src/lib/assert.ts";
import type { CommandFailure } from "../../src/lib/command-line/command-failure.ts";
import { readMarketOrigin } from "../../src/processes/inspection/market-origin.ts";
import { listReplicaLogs } from "../../src/processes/inspection/replica-logs.ts";
import { readCluster } from "../../src/processes/supervisor/data-directory/data-directory.ts";
import { decideStart } from "../../src/recovery/entrances/decide-start.ts";
import { FullCopyWriter } from "../../src/storage/archive/objects/full-copy.ts";
import { MemoryObjects } from "../../src/storage/archive/objects/objects.test-support.ts";
import { backUpWithLog } from "../../src/storage/backup/back-up-with-log.ts";
import { executeSql } from "../../src/storage/sqlite/databases.test-support.ts";
import { storeFile } from "../../src/storage/sqlite/file/damage.ts";
import { temporaryDirectory } from "../processes/market.test-support.ts";
import { BoxOffice } from "./box-office.ts";
import { runRecover } from "./commands.ts";
import { OperatorWorld } from "./world.ts";

test("a single-replica market can be recovered when its log is compacted and its database lacks the newest order", async (t) => {
  const world = new OperatorWorld(temporaryDirectory(t));
  const market = world.addEmptyDirectory();
  await world.run(market, ["sold", "archive", "compact"]);
  await world.run(market, ["sold", "crash"]);
  const data = market.path;

  await t.test(
    "a backup that keeps its temporary files on another disk contains every order, and deletes those files afterwards",
    async () => {
      const [log, otherDisk] = [present((await listReplicaLogs(data))[0], "the log"), temporaryDirectory(t)];
      const output = new FullCopyWriter(new MemoryObjects());
      t.after(() => output.discard());
      const { orders } = await backUpWithLog(log, otherDisk, readMarketOrigin(data), output, t.signal);
      assert.deepEqual([orders, globSync(join(otherDisk, "*"))], [2, []]);
    },
  );

  await t.test(
    "if such a backup meets damage, it names the replica's own file, and says what to do",
    async (subtest) => {
      const log = present((await listReplicaLogs(data))[0], "the log");
      const toggleDamage = () =>
        executeSql(storeFile(log.directory), "UPDATE answer_blocks SET checksum = ~checksum");
      const output = new FullCopyWriter(new MemoryObjects());
      t.after(() => output.discard());
      toggleDamage();
      subtest.after(toggleDamage);
      await assert.rejects(
        backUpWithLog(log, temporaryDirectory(t), readMarketOrigin(data), output, t.signal),
        (error: CommandFailure) => {
          assert.match(error.message, /order-1.orders.sqlite is damaged/);
          return /start the market/.test(error.advice.join());
        },
      );
    },
  );

  await t.test(
    "`check --deep` advises `repair` if one of several replicas is damaged, and `restore` if the only replica is damaged",
    async () => {
      const three = makeClusterStatus();
      const one = { ...three, processes: three.processes.filter(({ name }) => name === "order-1") };
      const advice = async (cluster: typeof three) =>
        (await repairAdvice(data, cluster, ["order-1"]))
          .join("\n")
          .match(/(?<=^ {4}bazaar )\w+|--keep-log/gm);
      assert.deepEqual(await advice(one), ["down", "restore", "--keep-log", "up"]);
      assert.deepEqual(await advice(three), ["repair"]);
    },
  );

  await t.test(
    "--auto-restore rebuilds a database that has corrupt pages without losing an order",
    async () => {
      const file = storeFile(join(data, "order-1"));
      writeFileSync(file, readFileSync(file).fill(0x5a, 4_096, 3 * 4_096));
      const said: string[] = [];
      const start = { data, location: world.archive, name: "seats", ignored: [], autoRestores: true };
      await decideStart(start, readCluster(data, {}), (line) => said.push(line));
      assert.match(said.join("\n"), /is damaged.*Rebuilding the database/s);
      const office = await BoxOffice.open(data);
      const orders = await office.orderNumbersBySeat();
      await office.close();
      assert.deepEqual([...orders.keys()], ["seat 0", "seat 1"]);
    },
  );

  for (const [lost, action] of [
    ["orders.sqlite*", "continue"],
    ["log", "restore-disk"],
  ])
    await t.test(
      `after the loss of ${lost}, \`recover\` offers ${action}, which keeps every order`,
      async () => {
        for (const path of globSync(`${data}/order-1/${lost}`)) rmSync(path, { recursive: true });
        const { choices, choose } = await runRecover(data, world.archive);
        assert.deepEqual(
          choices.map((each) => [each.action, each.keeps.orders, each.loses.orders]),
          [[action, 2, 0]],
        );
        const office = await BoxOffice.open((await choose(present(choices[0], "the choice"))) ?? data);
        try {
          assert.equal((await office.orderNumbersBySeat()).size, 2);
        } finally {
          await office.close();
        }
      },
    );
});
