/**
 * Damages the database or the log in every way, in markets with one and with three replicas. Running the commands that
 * the error messages suggest must give a working market with every acknowledged order, including one that is in no
 * backup and no archive. Most combinations run only at full depth.
 */
import assert from "node:assert/strict";
import {
  closeSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { eventually } from "../../../lab/harness/wait.ts";
import { readUsedSegments } from "../../../lab/torture/log-damage.ts";
import { ResizableDisk, whyCannotMount } from "../../../lab/torture/resizable-disk.ts";
import { present } from "../../../src/lib/assert.ts";
import { fullTest } from "../../../src/lib/depth.test-support.ts";
import { hasEtcd, startEtcd } from "../../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { openDatabase } from "../../../src/storage/sqlite/databases.test-support.ts";
import { damageMarkPath, quarantineStore, storeFile } from "../../../src/storage/sqlite/file/damage.ts";
import { prepareColumn, selectValue } from "../../../src/storage/sqlite/tables/statements.ts";
import { alterDatabase } from "../database-damage.test-support.ts";
import { isFullDepth, registerCleanup, temporaryDirectory } from "../market.test-support.ts";
import { archiveDirectory, backupFiles, Operator } from "./printed-recovery.test-support.ts";

/** Overwrites the root page of a table or an index. */
function corruptRootPage(replica: string, name: string): void {
  const file = storeFile(replica);
  const database = openDatabase(file);
  const page = selectValue(database, "SELECT rootpage FROM sqlite_schema WHERE name = ?", name) as number;
  database.close();
  writeFileSync(file, readFileSync(file).fill(0x5a, (page - 1) * 4_096, page * 4_096));
}

/**
 * Corrupts a page of old orders in the running first replica's database, once only a scrub will read that page again.
 * The first write after a start reads the orders that the stored revenue sums and search index lack, which in so small
 * a market may be all. It would end the replica at that page, so this first waits until a new order is in the file.
 */
async function corruptOldOrdersPage(operator: Operator): Promise<void> {
  assert.ok(await operator.placeOrders());
  const file = storeFile(firstReplicaDirectory(operator));
  const database = openDatabase(file, { readOnly: true });
  const countOrders = prepareColumn(database, "SELECT count(*) FROM orders");
  await eventually("the new order in the file", () => countOrders.get() === operator.orders.length, 60_000);
  const offset = selectValue(
    database,
    "SELECT pgoffset FROM dbstat WHERE name = 'orders' AND pagetype = 'leaf' ORDER BY path LIMIT 1, 1",
  ) as number;
  database.close();
  const descriptor = openSync(file, "r+");
  writeSync(descriptor, Buffer.alloc(4_096, 0x5a), 0, 4_096, present(offset, "a second page of orders"));
  closeSync(descriptor);
}

const damageKinds = {
  "a bad page": (replica) => corruptRootPage(replica, "items"),
  "a missing database": (replica) => {
    for (const file of globSync(`${storeFile(replica)}*`)) rmSync(file);
  },
  "an altered row": (replica) =>
    alterDatabase(storeFile(replica), "UPDATE orders SET at = at - 1 WHERE number = 0"),
  "a damaged log": (replica) => {
    const { path, bytes } = present(readUsedSegments(replica)[0], "a segment");
    writeFileSync(path, bytes.fill(0x5a, 100, 110));
  },
  "a missing log": (replica) => rmSync(join(replica, "log"), { recursive: true }),
  "a damaged last record": (replica) => {
    const { path, bytes, end } = present(readUsedSegments(replica).at(-1), "a segment");
    writeFileSync(path, bytes.fill(0x5a, end - 8, end));
  },
} satisfies Record<string, (replica: string) => void>;

const archiveFlag = `--archive ${archiveDirectory}`;
const marketSetups = {
  "a standalone market": { copies: 1, flags: `--standalone ${archiveFlag}`, victims: [1] },
  "the only replica": { copies: 1, flags: archiveFlag, victims: [1] },
  "one of three replicas": { copies: 3, flags: archiveFlag, victims: [3] },
  "all three replicas": { copies: 3, flags: archiveFlag, victims: [1, 2, 3] },
} as const;

/**
 * A test case has these elements:
 * - the kind of damage;
 * - the market's setup;
 * - whether the log was compacted;
 * - `from`: the subcommand whose output suggests how to recover;
 * - `commands`: the subcommands that it must suggest.
 *
 * If `from` and `commands` are absent, the market must recover by itself.
 */
type RecoveryCase = readonly [
  keyof typeof damageKinds,
  keyof typeof marketSetups,
  "compacted" | "whole",
  from?: "up" | "status" | "check",
  commands?: string,
];

const recoveryCases: readonly RecoveryCase[] = [
  ["a bad page", "a standalone market", "compacted", "up", "restore up"],
  ["a damaged last record", "a standalone market", "compacted"],
  ["a bad page", "a standalone market", "whole"],
  ["a bad page", "the only replica", "compacted", "up", "restore up"],
  ["a bad page", "one of three replicas", "compacted"],
  ["a bad page", "all three replicas", "compacted", "up", "restore up"],
  ["a bad page", "all three replicas", "whole"],
  ["a missing database", "a standalone market", "compacted", "up", "restore up"],
  ["a missing database", "a standalone market", "whole"],
  ["a missing database", "one of three replicas", "compacted"],
  ["a missing database", "all three replicas", "compacted", "up", "restore up"],
  ["an altered row", "a standalone market", "compacted", "check", "down restore up"],
  ["an altered row", "a standalone market", "whole", "check", "down restore up"],
  ["an altered row", "the only replica", "compacted", "check", "down restore up"],
  ["an altered row", "one of three replicas", "compacted", "check", "repair"],
  ["an altered row", "all three replicas", "compacted", "check", "down restore up"],
  ["a damaged log", "a standalone market", "compacted", "up", "backup restore up"],
  ["a damaged log", "the only replica", "compacted", "status", "down backup restore up"],
  ["a damaged log", "one of three replicas", "compacted"],
  ["a damaged log", "all three replicas", "compacted", "status", "down backup restore up"],
  ["a missing log", "a standalone market", "compacted", "up", "backup restore up"],
  ["a missing log", "one of three replicas", "compacted"],
  ["a missing log", "all three replicas", "compacted", "status", "down backup restore up"],
  ["a damaged last record", "one of three replicas", "compacted"],
  ["a damaged last record", "all three replicas", "compacted"],
];

for (const [damage, market, log, from, commands = ""] of isFullDepth
  ? recoveryCases
  : recoveryCases.slice(0, 2)) {
  test(`all orders are recovered when ${market} has ${damage} and a ${log} log (the operator runs: ${commands || "no command"})`, async (t) => {
    const { copies, flags, victims } = marketSetups[market];
    const operator = await Operator.withPreparedMarket(t, { copies, isCompacted: log === "compacted" });
    for (const id of victims) damageKinds[damage](join(operator.data, `order-${id}`));
    await operator.up(flags, from === "status" ? /^front-ends/m : undefined);
    if (from === "up") {
      const failure = await operator.waitForUpFailure();
      if (market === "a standalone market")
        assert.match((await operator.run("status")).stderr, /up --data \S+ --standalone/);
      await operator.runSuggestedCommands(failure);
    }
    if (from === "status") await operator.runSuggestedCommands(await operator.waitForStatus(/^ {4}bazaar/m));
    if (from === "check") await operator.runSuggestedCommands((await operator.run("check", "--deep")).stdout);
    assert.equal(operator.followedSubcommands.join(" "), commands);
    await operator.assertMarketIntact();
    assert.doesNotMatch(operator.upOutput, /created with/);
    const warns = /the last acknowledged changes may be lost/.test(operator.upOutput);
    assert.equal(warns, damage === "a damaged last record" && victims.length === copies);
  });
}

/** One case for each message that leads with `recover`. */
const casesForRecover: readonly RecoveryCase[] = [
  ["a bad page", "a standalone market", "compacted", "up"],
  ["a damaged log", "a standalone market", "compacted", "up"],
  ["a missing log", "all three replicas", "compacted", "status"],
];

for (const [damage, market, , from] of casesForRecover)
  fullTest(
    `the advice leads with \`recover\`, which keeps all orders after ${damage} in ${market}`,
    async (t) => {
      const { copies, flags, victims } = marketSetups[market];
      const operator = await Operator.withPreparedMarket(t, { copies, isCompacted: true });
      for (const id of victims) damageKinds[damage](join(operator.data, `order-${id}`));
      await operator.up(flags, from === "status" ? /^front-ends/m : undefined);
      const advice = await (from === "up"
        ? operator.waitForUpFailure()
        : operator.waitForStatus(/^ {4}bazaar/m));
      const firstRemedy = /(?<=bazaar )(recover|restore|backup)/;
      assert.equal(firstRemedy.exec(advice)?.[0], "recover", advice);
      await operator.stop();
      if (damage === "a bad page")
        assert.equal(firstRemedy.exec((await operator.run("status")).stderr)?.[0], "recover");
      const recover = (...words: string[]) => operator.run("recover", ...flags.split(" "), ...words);
      const { stdout, stderr } = await recover();
      const choice = present(/--choose (\S+)/.exec(stdout)?.[1], `a choice in: ${stdout}${stderr}`);
      const chosen = await recover("--choose", choice, "--quiet-for", "0");
      assert.equal(chosen.code, 0, chosen.stderr);
      await operator.up(flags);
      await operator.assertMarketIntact();
    },
  );

const singleCompactedShape = { copies: 1, isCompacted: true } as const;
const standaloneFlags = marketSetups["a standalone market"].flags;
const firstReplicaDirectory = ({ data }: Operator): string => join(data, "order-1");

fullTest(
  "`up --auto-restore` rebuilds a damaged database from the archive, and starts without further commands",
  async (t) => {
    const operator = await Operator.withPreparedMarket(t, singleCompactedShape);
    damageKinds["a bad page"](firstReplicaDirectory(operator));
    await operator.up(`${standaloneFlags} --auto-restore`);
    assert.match(operator.upOutput, /orders\.sqlite is damaged.*\nRebuilding the database/);
    await operator.assertMarketIntact();
  },
);

fullTest(
  "`check --deep` finds a corrupt database page in a running standalone market, and prints the recovery commands",
  async (t) => {
    const operator = await Operator.withPreparedMarket(t, singleCompactedShape);
    await operator.up(standaloneFlags);
    await corruptOldOrdersPage(operator);
    const checked = await operator.run("check", "--deep");
    assert.equal(checked.code, 3, JSON.stringify(checked) + operator.upOutput);
    assert.match(checked.stdout, /is damaged.*--keep-log/s);
    assert.doesNotMatch(checked.stdout, /0{32}|recomputed|DIFFERENT|exited/);
    await operator.runSuggestedCommands(checked.stdout);
    await operator.assertMarketIntact();
  },
);

fullTest(
  "`check --deep` finds a corrupt database page in one of three replicas, and prints the repair",
  async (t) => {
    const operator = await Operator.withPreparedMarket(t, { copies: 3, isCompacted: true });
    await operator.up("");
    await operator.assertMarketIntact();
    await corruptOldOrdersPage(operator);
    const { code, stdout } = await operator.run("check", "--deep");
    assert.equal(code, 3, stdout + operator.upOutput);
    await operator.runSuggestedCommands(stdout);
    assert.deepEqual(operator.followedSubcommands, ["repair"]);
    await operator.assertMarketIntact();
  },
);

fullTest(
  "when a damaged database prevents the archive's full copy, `doctor` reports the database rather than the archive",
  async (t) => {
    const operator = await Operator.withPreparedMarket(t, singleCompactedShape);
    damageKinds["an altered row"](firstReplicaDirectory(operator));
    await operator.up(`--standalone --archive ${temporaryDirectory(t)}`);
    await eventually("the full copy to fail", () => /database is damaged/.test(operator.upOutput), 60_000);
    const { stdout } = await operator.run("doctor");
    assert.match(stdout, /processes: No database can be copied\n.*nothing can be restored.*\n.*check --deep/);
    const { stderr } = await operator.run("archive", "copy");
    assert.match(stderr, /gets no full copy: .*database is damaged/);
    assert.doesNotMatch(stdout + operator.upOutput, /is not written|lacks the last/);
  },
);

fullTest(
  "without an archive, the suggested commands repair a damaged index from the table's rows, and a lost database from a backup",
  async (t) => {
    const operator = await Operator.withPreparedMarket(t, singleCompactedShape);
    corruptRootPage(firstReplicaDirectory(operator), "order_runs");
    await operator.up("--standalone");
    await operator.runSuggestedCommands(await operator.waitForUpFailure());
    await operator.assertMarketIntact();
    await operator.stop();
    damageKinds["a missing database"](firstReplicaDirectory(operator));
    await operator.up("--standalone");
    await operator.runSuggestedCommands(await operator.waitForUpFailure());
    await operator.assertMarketIntact();
    assert.equal(operator.followedSubcommands.join(" "), "backup restore up restore up");
  },
);

fullTest(
  "if the only replica's directory is deleted, the suggested commands restore the market from a backup",
  async (t) => {
    const operator = await Operator.withPreparedMarket(t, singleCompactedShape);
    rmSync(firstReplicaDirectory(operator), { recursive: true });
    await operator.up("--standalone");
    await operator.runSuggestedCommands(await operator.waitForUpFailure());
    operator.orders = operator.orders.slice(1);
    await operator.assertMarketIntact();
  },
);

fullTest(
  "a restored market that loses its database can rebuild it from the backup it was restored from, but not from an older one",
  async (t) => {
    const operator = await Operator.withPreparedMarket(t, singleCompactedShape);
    operator.data = join(temporaryDirectory(t), "data");
    await operator.run("restore", backupFiles.recent);
    await operator.up("--standalone");
    assert.ok(await operator.placeOrders());
    await operator.stop();
    damageKinds["a missing database"](firstReplicaDirectory(operator));
    for (const source of [archiveDirectory, backupFiles.early])
      assert.match((await operator.run("restore", source, "--keep-log")).stderr, /has no copy of the market/);
    await operator.up("--standalone");
    await operator.runSuggestedCommands(await operator.waitForUpFailure());
    await operator.assertMarketIntact();
  },
);

fullTest(
  "`restore --keep-log` is refused and changes nothing if the existing log does not continue the backup's history",
  async (t) => {
    const operator = await Operator.withPreparedMarket(t, singleCompactedShape);
    const [snapshot, ofFork] = [
      join(temporaryDirectory(t), "data"),
      join(temporaryDirectory(t), "fork.backup"),
    ];
    const refuses = async (why: RegExp, ...words: string[]): Promise<void> => {
      const { code, stderr } = await operator.run("restore", ...words, "--keep-log");
      assert.match(stderr, why);
      assert.notEqual(code, 0);
      assert.deepEqual(globSync("{*.set-aside-*,*.tmp}", { cwd: firstReplicaDirectory(operator) }), []);
    };
    await refuses(/the log begins only at entry/, backupFiles.early);
    await refuses(/have been compacted away/, join(firstReplicaDirectory(operator), "log"));
    await refuses(/cannot be combined with/, archiveDirectory, "--until", "2020-01-01");
    cpSync(operator.data, snapshot, { recursive: true });
    await operator.up(standaloneFlags);
    await operator.placeOrders();
    await operator.run("backup", ofFork);
    await refuses(/is in use/, archiveDirectory);
    await operator.stop();
    rmSync(operator.data, { recursive: true });
    operator.data = snapshot;
    await refuses(/the log ends at entry \d+ already/, ofFork);
    await operator.up("--standalone");
    await operator.placeOrders(100);
    await operator.stop();
    await refuses(/another history/, ofFork);
    const parted = join(temporaryDirectory(t), "data");
    cpSync(snapshot, parted, { recursive: true });
    damageKinds["a damaged log"](firstReplicaDirectory(operator));
    await refuses(/is lost or damaged, so it cannot be kept/, backupFiles.recent);
    // Unlike a backup, the archive has a state from before the fork. Its later sales then stop the start.
    operator.data = parted;
    assert.equal((await operator.run("restore", archiveDirectory, "--keep-log")).code, 0);
    const { stdout } = await operator.run("recover", "--archive", archiveDirectory);
    assert.match(stdout, /The archive has changes that .*A start is refused/s);
  },
);

fullTest(
  "with the log in etcd, `status` suggests `restore --keep-log` when the only replica's database is damaged",
  async (t) => {
    if (!hasEtcd) return t.skip("etcd is not installed");
    const url = (await startEtcd(t, 1)).url();
    const operator = await Operator.withPreparedMarket(t, singleCompactedShape);
    operator.data = join(temporaryDirectory(t), "data");
    await operator.run("restore", backupFiles.recent, "--log", url);
    await operator.up(`--log ${url}`);
    assert.ok(await operator.placeOrders());
    await operator.stop();
    damageKinds["a bad page"](firstReplicaDirectory(operator));
    await operator.up(`--log ${url}`, /^front-ends/m);
    await operator.waitForStatus(/--keep-log/);
    await operator.stop();
    assert.match(
      (await operator.run("restore", backupFiles.recent, "--keep-log")).stderr,
      /Pass the same --log/,
    );
    await operator.run("restore", backupFiles.recent, "--keep-log", "--log", url);
    await operator.up(`--log ${url}`);
    await operator.assertMarketIntact();
  },
);

const interruptedRebuildStates: Record<string, (replica: string) => unknown> = {
  "it marked the old database": (replica) => writeFileSync(damageMarkPath(replica), "replaced"),
  "it renamed the old database, but not SQLite's log": (replica) => {
    renameSync(storeFile(replica), `${storeFile(replica)}.set-aside-1`);
    writeFileSync(`${storeFile(replica)}-wal`, "frames");
  },
  "it set the old database aside": quarantineStore,
};

for (const [step, leave] of Object.entries(interruptedRebuildStates)) {
  fullTest(
    `\`up --auto-restore\` completes a database rebuild that was interrupted after ${step}`,
    async (t) => {
      const operator = await Operator.withPreparedMarket(t, singleCompactedShape);
      const scratch = join(firstReplicaDirectory(operator), "rebuild.tmp");
      mkdirSync(scratch);
      cpSync(storeFile(firstReplicaDirectory(operator)), storeFile(scratch));
      leave(firstReplicaDirectory(operator));
      await operator.up(`${standaloneFlags} --auto-restore`);
      await operator.assertMarketIntact();
      assert.equal(existsSync(scratch), false);
    },
  );
}

for (const copies of isFullDepth ? ([1, 3] as const) : []) {
  test(`when the disk of a market with ${copies === 1 ? "one copy" : "three copies"} is full, \`backup\` still saves every order, and \`up\` explains what to do`, {
    skip: whyCannotMount,
  }, async (t) => {
    const disk = new ResizableDisk(64);
    registerCleanup(t, disk.unmount);
    const elsewhere = temporaryDirectory(t);
    const operator = await Operator.withPreparedMarket(t, { copies, isCompacted: true });
    const flags = copies === 1 ? "--standalone" : "";
    cpSync(operator.data, join(disk.path, "data"), { recursive: true });
    rmSync(operator.data, { recursive: true });
    operator.data = join(disk.path, "data");
    await operator.up(flags);
    assert.ok(await operator.placeOrders());
    disk.fill(0);
    // The log has preallocated space, so it still accepts some orders that the database can no longer store.
    await operator.placeOrders(20);
    const count = new RegExp(`: ${operator.orders.length} orders`);
    assert.match((await operator.run("backup", join(elsewhere, "running.backup"))).stderr, count);
    await operator.stop();
    disk.fill(0);
    await operator.up(flags);
    assert.match(await operator.waitForUpFailure(), /The disk is full.*`bazaar backup FILE`/s);
    assert.match((await operator.run("backup", join(elsewhere, "stopped.backup"))).stderr, count);
    operator.data = join(elsewhere, "data");
    await operator.run("restore", join(elsewhere, "stopped.backup"));
    await operator.up(flags);
    await operator.assertMarketIntact();
  });
}
