/** Tests an archive in a directory. test/archive tests archives in S3 and on several hosts. */
import assert from "node:assert/strict";
import {
  cpSync,
  existsSync,
  globSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { call, dataOf, metricTotal } from "../../../lab/harness/http.ts";
import { bazaar, commandLineIncludes } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { parseSegmentKey } from "../../../src/storage/archive/objects/segment.ts";
import { markOf } from "../../../src/storage/archive/timelines/marks.ts";
import {
  checkRestoreAfterTotalLoss,
  restoreAndStart,
  waitForArchiveReport,
  waitUntilArchiveCaughtUp,
} from "../archive.test-support.ts";
import { Ledger } from "../ledger.test-support.ts";
import { runSuccessfully, startMarket, temporaryDirectory } from "../market.test-support.ts";

test("a market that loses all its data under load is restored from its archive with every archived order", async (t) => {
  const archive = temporaryDirectory(t);
  const market = await startMarket(t, { catalogs: 0, words: ["--archive", archive] });
  const original = market.clusterName;
  const restored = await checkRestoreAfterTotalLoss(t, [market], archive);

  await restored.stop();
  await restored.up({ standalone: true, words: ["--archive", archive] });
  await waitUntilArchiveCaughtUp(restored);
  assert.deepEqual(readdirSync(archive).sort(), [original, restored.clusterName].sort());
  const { code, stdout, stderr } = await bazaar("restore", archive, "--check");
  assert.equal(code, 0, stderr);
  assert.match(stdout, new RegExp(`^Checking .*${restored.clusterName}, which replaced:\\n.*${original} `));
  const unnamed = await bazaar("restore", archive, "--data", restored.file("unnamed"));
  assert.equal(unnamed.code, 2);
  assert.match(unnamed.stderr, new RegExp(`has 2 markets.*\\n.*${restored.clusterName} .*\\n.*${original} `));
  const again = await bazaar("restore", join(archive, restored.clusterName), "--check");
  assert.equal(again.code, 0, again.stderr);
});

test("a point-in-time restore undoes a mistaken price import, but does not bring back revoked API keys or erased customers", async (t) => {
  const archive = temporaryDirectory(t);
  const market = await startMarket(t, { standalone: true, words: ["--archive", archive] });
  const buy = async (customer: string) =>
    dataOf(await call(`${market.url}/orders`, { body: { name: "FishCo", quantity: 1, customer } }));
  const json = async (subcommand: string, ...words: string[]) =>
    JSON.parse((await market.run(subcommand, ...words, "--json")).stdout);
  await waitUntilArchiveCaughtUp(market);
  await buy("ann");
  await buy("bob");
  const leaked = await json("key", "add", "leaked", "--scope", "admin");
  const { price } = dataOf(await call(`${market.url}/stocks/FishCo`));
  const moment = new Date().toISOString();

  writeFileSync(market.file("wrong.csv"), "name,price\nFishCo,0.01\n");
  await runSuccessfully(market, "import", market.file("wrong.csv"));
  await buy("=cheap");
  await buy("ann");
  await call(`${market.url}/orders/1/cancel`, { body: {} });
  await runSuccessfully(market, "forget-customer", "ann", "--force");
  await runSuccessfully(market, "key", "revoke", `${leaked.id}`);
  await runSuccessfully(market, "access", "private");
  await market.stop();

  const { market: earlier, said } = await restoreAndStart(t, [archive, "--until", moment]);
  assert.match(said, /2 orders\naccess +private\n.*dropped +2 later orders/s);
  assert.equal((await call(`${earlier.url}/stocks/FishCo`)).status, 401);
  await runSuccessfully(earlier, "key", "add", "new", "--scope", "checkout");
  const keys = (await earlier.run("key", "list")).stdout;
  assert.match(keys, /revoked.*leaked/);
  const column = keys.indexOf("STATUS");
  assert.match(
    keys,
    new RegExp(`^\\d{${column - 1}} active`, "m"),
    "the long id of a new key fits its column",
  );
  assert.match((await earlier.run("export", "items")).stdout, new RegExp(`FishCo,.*\\b${price}`));
  const orders = (await earlier.run("export", "orders")).stdout;
  assert.match(orders, /cancelled.*bob/);
  assert.doesNotMatch(orders, /ann|cheap/);
  const dropped = readFileSync(join(earlier.data, "dropped-orders.csv"), "utf8");
  assert.match(dropped, /^order_number.*\r\n2,.*'=cheap.*\r\n3,.*\r\n$/);
  assert.doesNotMatch(dropped, /ann/);
  assert.match(readFileSync(join(earlier.data, "dropped-returns.csv"), "utf8"), /\n1,.*cancelled/);
  const undone = await bazaar(
    "restore",
    archive,
    "--until",
    moment,
    "--undo",
    "1",
    "--data",
    market.file("undone"),
  );
  assert.match(undone.stdout, /because of --undo: 1, such as order 1\./, undone.stderr);
  assert.equal(await earlier.findReplicaDifferences("--deep"), "");

  await t.test("the numbers of orders that a restore dropped are not reused", async () => {
    await runSuccessfully(earlier, "access", "open");
    const orders = `${earlier.url}/orders`;
    assert.equal((await call(`${orders}?after=3`)).status, 200);
    assert.equal(dataOf(await call(orders, { body: { name: "FishCo", quantity: 1 } })).number, 1_000_004);
    assert.equal((await call(`${orders}/2`)).status, 404);
    assert.equal((await call(`${orders}/2/cancel`, { body: {} })).status, 404);
    assert.equal((await earlier.process("order-1")).orders, 3);
    await runSuccessfully(earlier, "backup", earlier.file("with-gap"));
    assert.match((await bazaar("restore", earlier.file("with-gap"), "--check")).stdout, / 3 orders/);
    assert.equal(await earlier.findReplicaDifferences("--deep"), "");
  });

  await t.test(
    "`restore --check` detects a damaged archive, and reports the last time to which it can be restored",
    async () => {
      const last = globSync(join(archive, "*/log/*/*/*.gz")).sort().at(-1) ?? "";
      writeFileSync(last, readFileSync(last).subarray(0, -1));
      const { code, stdout, stderr } = await bazaar("restore", archive, "--check");
      assert.equal(code, 3);
      assert.match(stdout, /^damaged +log\//m);
      const until = /--until (\S+Z)/.exec(stderr)?.[1] ?? assert.fail(stderr);
      const partly = await bazaar("restore", archive, "--until", until, "--data", market.file("partly"));
      assert.equal(partly.code, 0, partly.stderr);
      assert.match(partly.stderr, /Warning: The archive cannot be read beyond/);
    },
  );
});

test("orders continue while the archive is unavailable, and the archive catches up afterwards", async (t) => {
  const archive = join(temporaryDirectory(t), "archive");
  const market = await startMarket(t, {
    standalone: true,
    logKeep: 0.0625,
    logSegment: 0.0625,
    words: ["--archive", archive],
  });
  const sell = async () =>
    dataOf(await call(`${market.url}/orders`, { body: { name: "FishCo", quantity: 1, type: "sell" } }));
  const restorable = async () =>
    /(\d+) orders/.exec((await bazaar("restore", archive, "--check")).stdout)?.[1];
  await waitUntilArchiveCaughtUp(market);
  renameSync(archive, `${archive}.away`);
  await sell();
  await waitForArchiveReport(market, ({ problem }) => problem);
  assert.match(
    (await market.run("status")).stdout,
    /^The archive is not written: .* does not exist: mount its volume/m,
  );
  assert.match((await market.run("doctor")).stdout, /The archive is not written/);
  assert.equal(await metricTotal(market.url, "bazaar_archive_failing", 1), 1);
  assert.doesNotMatch((await call(`${market.url}/cluster`)).body, /archive/);
  await sell();
  renameSync(`${archive}.away`, archive);
  await waitUntilArchiveCaughtUp(market);
  assert.equal(await restorable(), "2");

  // Create a gap in the archive: move it away, and place orders until the log has dropped entries that were never
  // archived.
  renameSync(archive, `${archive}.away`);
  const timeline = await market.watch();
  const { lastIndex = 0 } = await market.process("order-1");
  const ledger = new Ledger(market);
  while (!timeline.eventsOfKind("order-1", "log-compacted").some(({ through }) => through > lastIndex + 1))
    await ledger.placeOrders(5);
  const { orders } = await market.process("order-1");
  await market.stop();
  assert.match(market.supervisorOutput, /lacks the market's newest changes/);
  await market.up();
  assert.equal(existsSync(archive), false);
  renameSync(`${archive}.away`, archive);
  await waitForArchiveReport(market, ({ gaps, isRestorable }) => isRestorable && gaps?.length === 1);
  assert.equal(await restorable(), `${orders}`);
  assert.match((await market.run("status")).stdout, /^The archive has a gap/m);
});

test("the archive's maintenance process has ended when the market has stopped, even if it hangs", async (t) => {
  const directory = temporaryDirectory(t);
  const [hook, pidFile] = [join(directory, "hang.cjs"), join(directory, "pid")];
  writeFileSync(
    hook,
    `if (process.argv.includes("archive-upkeep")) {
      require("fs").writeFileSync(${JSON.stringify(pidFile)}, String(process.pid));
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000);
    }`,
  );
  const market = await startMarket(t, {
    standalone: true,
    words: ["--archive", join(directory, "archive")],
    environment: { NODE_OPTIONS: `--require ${hook}` },
  });
  const pid = await eventually("the maintenance", () => existsSync(pidFile) && Number(readFileSync(pidFile)));
  // The id alone does not tell: a dead process keeps it until it is reaped, and another one can then get it.
  const isRunning = () => commandLineIncludes(pid, "archive-upkeep");
  assert.ok(isRunning());
  await market.stop();
  assert.ok(!isRunning());
});

test("the operator removes the timeline that data which was put back has abandoned", async (t) => {
  const [archive, older] = [join(temporaryDirectory(t), "archive"), temporaryDirectory(t)];
  const market = await startMarket(t, { standalone: true, words: ["--archive", archive] });
  const sell = () => call(`${market.url}/orders`, { body: { name: "FishCo", quantity: 1, type: "sell" } });
  await waitUntilArchiveCaughtUp(market);
  await market.stop();
  cpSync(market.data, older, { recursive: true });
  await market.up();
  await Promise.all([sell(), sell()]);
  await market.stop();
  rmSync(market.data, { recursive: true });
  cpSync(older, market.data, { recursive: true });
  const last =
    parseSegmentKey(globSync("*/log/*/*/*.gz", { cwd: archive }).sort().at(-1)?.slice(33) ?? "") ??
    assert.fail();
  await market.up({
    standalone: true,
    words: [
      "--archive",
      archive,
      "--ignore-archived",
      `${readdirSync(archive).find((name) => name.length === 32)}@${last.last}`,
    ],
  });
  await sell();
  await waitUntilArchiveCaughtUp(market);
  const remove = (...flags: string[]) => market.run("archive", "remove", markOf(last), ...flags);
  assert.match((await remove()).stderr, /its market may still run/);
  assert.match((await remove("--quiet-for", "0", "--dry-run")).stdout, /2 orders.*Nothing was removed/s);
  assert.match((await remove("--quiet-for", "0")).stdout, /The timeline is removed/);
  assert.match((await bazaar("restore", archive, "--check")).stdout, /items, 1 order/);
});
