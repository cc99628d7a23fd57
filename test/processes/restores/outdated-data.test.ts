/**
 * Tests that `up --archive` refuses an outdated data directory: one that lacks orders which the archive has. The tests
 * in test/operators cover many more cases, without real processes.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import type { Market } from "../../../lab/harness/market.ts";
import { bazaar } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { refuseCopyBesideOriginal } from "../../../src/cli/startup/copied-data.ts";
import { fullTest } from "../../../src/lib/depth.test-support.ts";
import { readCluster } from "../../../src/processes/supervisor/data-directory/data-directory.ts";
import { decideStart } from "../../../src/recovery/entrances/decide-start.ts";
import {
  PostgresCluster,
  skipWithoutPostgres,
} from "../../../src/replication/external/postgres/postgres-cluster.test-support.ts";
import { findStartupRefusal } from "../../operators/commands.ts";
import { waitForArchiveReport, waitUntilArchiveCaughtUp } from "../archive.test-support.ts";
import { joinMarket, readMarketSecret, startFirstHost } from "../hosts.test-support.ts";
import { registerCleanup, startMarket, temporaryDirectory } from "../market.test-support.ts";
import { recoverBy } from "../recover.test-support.ts";

const placeOrder = async ({ url }: Market) =>
  dataOf(await call(`${url}/orders`, { body: { name: "FishCo", quantity: 1 } })).number;

async function assertStartRefused(market: Market): Promise<string> {
  await assert.rejects(market.up(), /exited with 2/);
  await market.stop();
  return market.supervisorOutput;
}

function replaceDirectory(directory: string, by: string): void {
  rmSync(directory, { recursive: true });
  renameSync(by, directory);
}

/**
 * Places an order, copies the data directory to a directory named `snapshot`, places a second order, and stops the
 * market. The copy is then outdated.
 */
async function createOutdatedSnapshot(market: Market, atSnapshot?: () => void): Promise<void> {
  await placeOrder(market);
  await waitUntilArchiveCaughtUp(market);
  await market.stop();
  cpSync(market.data, market.file("snapshot"), { recursive: true });
  atSnapshot?.();
  await market.up();
  await placeOrder(market);
  await waitUntilArchiveCaughtUp(market);
  await market.stop();
}

test("a market refuses to start from a data directory that lacks orders which its archive has", async (t) => {
  const archive = temporaryDirectory(t);
  const options = { standalone: true, words: ["--archive", archive] };
  const unreadable = join(archive, "a".repeat(32), "market.json");
  const market = await startMarket(t, options);
  await createOutdatedSnapshot(market);

  await t.test("a copy does not start beside its original, even without the archive", async () => {
    refuseCopyBesideOriginal(market.file("snapshot"));
    // Without their marker, these are no samples.
    for (const data of [market.data, market.file("snapshot")]) rmSync(join(data, "sample"));
    const { code, stderr } = await bazaar("up", "--data", market.file("snapshot"), "--port", "0");
    assert.equal(code, 2);
    assert.match(stderr, /snapshot is a copy of .*--staging.*rename or delete/s);
    symlinkSync(market.data, market.file("link"));
    refuseCopyBesideOriginal(market.file("link"));
  });

  await t.test(
    "an outdated copy of the data directory is refused, and `recover` restores every order",
    async () => {
      renameSync(market.data, market.file("old"));
      renameSync(market.file("snapshot"), market.data);
      renameSync(archive, `${archive}.away`);
      assert.match(await assertStartRefused(market), /were copied since the market's last start/);
      renameSync(`${archive}.away`, archive);
      const said = await assertStartRefused(market);
      assert.match(said, new RegExp(`${market.clusterName}  1 order until 2`));
      const words = ["--data", market.data, "--standalone", ...options.words];
      assert.match((await market.run("status")).stderr, / 1 order until[\s\S]*bazaar recover/);
      assert.match(
        (await bazaar("recover", ...words)).stdout,
        /Keeps 2 orders. Loses 0.*Continue from the log.*Keeps 1 order. Loses 1 order/s,
      );
      assert.equal((await bazaar("recover", ...words, "--choose", "continue-0")).code, 1);
      const restored = await recoverBy("restore-archive", { keeps: 2, loses: 0 }, ...words);
      assert.equal(restored, join(market.data, "restored"));
      await market.up();
      assert.equal(await placeOrder(market), 2);
      for (const data of [market.data, restored])
        assert.equal((await bazaar("status", "--data", data)).code, 0);
      const healthCheck = join(import.meta.dirname, "../../../deploy/health-check.mjs");
      execFileSync(process.execPath, [healthCheck], { env: { BAZAAR_DATA: market.data } });
      await market.stop();

      // A script may put the restored directory in place of the old one.
      renameSync(restored, market.file("restored"));
      assert.match(await assertStartRefused(market), /the restored market cannot be found/);
      replaceDirectory(market.data, market.file("restored"));
      await market.up();
      assert.deepEqual((await waitUntilArchiveCaughtUp(market)).warnings, []);
      await market.stop();
    },
  );

  await t.test(
    "after a market is restored from its archive and takes an order, its old data directory is refused without --ignore-archived",
    async () => {
      const successor = market.clusterName;
      replaceDirectory(market.data, market.file("old"));
      const said = await assertStartRefused(market);
      assert.match(said, new RegExp(`${successor}  1 order until 2`));
      // For the next subtest, which needs no start of its own.
      mkdirSync(join(unreadable, ".."));
      symlinkSync(unreadable, unreadable);
      await market.up({
        ...options,
        words: [...options.words, "--ignore-archived", successor],
      });
    },
  );

  await t.test(
    "an unreadable folder in the archive is the only warning in `status`, `doctor` and the metrics, until it can be checked",
    async () => {
      await waitForArchiveReport(
        market,
        ({ isRestorable, warnings }) => isRestorable && warnings?.length === 1,
      );
      for (const subcommand of ["status", "doctor"])
        assert.match((await market.run(subcommand)).stdout, /was not checked for changes/);
      assert.match((await call(`${market.url}/metrics`)).body, /^bazaar_archive_warnings\S* 1$/m);
      rmSync(unreadable);
      await waitForArchiveReport(market, ({ warnings }) => warnings?.length === 0);
      assert.deepEqual((await waitUntilArchiveCaughtUp(market)).warnings, []);
    },
  );
});

fullTest(
  "a market whose copy has written to the archive continues by choice, and is archived beside it",
  async (t) => {
    const archive = temporaryDirectory(t);
    const market = await startMarket(t, { standalone: true, words: ["--archive", archive] });
    await waitUntilArchiveCaughtUp(market);
    await market.stop();
    const copy = await startMarket(t, {
      standalone: true,
      words: ["--archive", archive],
      prepare: (data) => cpSync(market.data, data, { recursive: true }),
    });
    await market.up({ standalone: true });
    for (const each of [copy, copy, market, market, market, market]) await placeOrder(each);
    await waitUntilArchiveCaughtUp(copy);
    await Promise.all([copy.stop(), market.stop()]);
    await assert.rejects(market.up({ standalone: true, words: ["--archive", archive] }), /exited with 2/);
    await market.stop();
    await recoverBy("continue", { keeps: 4, loses: 2 }, "--data", market.data, "--archive", archive);
    await market.up();
    assert.deepEqual((await waitUntilArchiveCaughtUp(market)).warnings, []);
    const { stderr } = await bazaar("restore", archive, "--check");
    for (const history of [/ 4 orders/, / 2 orders/]) assert.match(stderr, history);
  },
);

test("a data directory with a lagging or empty replica is not refused as outdated if another replica has all archived orders", async (t) => {
  const archive = temporaryDirectory(t);
  const market = await startMarket(t, { catalogs: 0, words: ["--archive", archive] });
  await market.killAndKeepDown("order-1");
  await eventually("an order", () =>
    placeOrder(market).then(
      () => true,
      () => false,
    ),
  );
  await waitUntilArchiveCaughtUp(market);
  await market.stop();
  rmSync(market.replicaDirectory("order-2"), { recursive: true });
  assert.equal(await findStartupRefusal(market.data, archive), undefined);
  rmSync(market.replicaDirectory("order-3"), { recursive: true });
  assert.match(`${await findStartupRefusal(market.data, archive)}`, /\d orders? until/);
});

fullTest(
  "after two of three replicas' folders are lost, a choice and the usual start serve every order",
  async (t) => {
    const market = await startMarket(t, { catalogs: 0 });
    await placeOrder(market);
    await market.untilHealthy();
    await market.stop();
    for (const name of ["order-1", "order-2"]) rmSync(market.replicaDirectory(name), { recursive: true });
    await recoverBy("restore-log", { keeps: 1, loses: 0 }, "--data", market.data);
    await market.up();
    assert.equal(await placeOrder(market), 1);
  },
);

test("with the log in PostgreSQL, an outdated data directory is refused only if PostgreSQL was also restored to an older state", {
  skip: skipWithoutPostgres,
}, async (t) => {
  const postgres = await PostgresCluster.start("single");
  registerCleanup(t, () => postgres.close());
  const url = `${postgres.url("sale")}&replication=external`;
  const run = (program: string, ...words: string[]) =>
    execFileSync(program, ["-d", url.replace(/\?.*/, ""), ...words]);
  const location = temporaryDirectory(t);
  const words = ["--archive", location];
  const a = await startFirstHost(t, url, { words, environment: { PGSSLROOTCERT: "authority.pem" } });
  for (const text of [a.supervisorOutput, (await a.run("doctor")).stdout])
    assert.match(text, /PGSSLROOTCERT.*sslrootcert=/s);
  await createOutdatedSnapshot(a, () => run("pg_dump", "--format=custom", "--file", a.file("dump")));
  replaceDirectory(a.data, a.file("snapshot"));
  await decideStart(
    { data: a.data, location, name: "stocks", ignored: [], engineUrl: url },
    readCluster(a.data, { engine: "postgres" }),
    () => {},
  );
  run("pg_restore", "--clean", "--single-transaction", a.file("dump"));
  const said = await assertStartRefused(a);
  assert.match(said, / 1 order until/);
  await assert.rejects(
    joinMarket(t, "b", url, readMarketSecret(a), { words }),
    /exited with 2[\s\S]* 1 order until/,
  );
  const data = await recoverBy(
    "restore-archive",
    { keeps: 2, loses: 0 },
    "--data",
    a.data,
    "--log",
    url,
    ...words,
  );
  const start = { data, location, name: "stocks", ignored: [], engineUrl: url };
  await decideStart(start, readCluster(data, { engine: "postgres" }), assert.fail);

  // This is what a crash right after the swap leaves.
  rmSync(join(a.data, "successor"));
  await a.up();
  assert.equal(await placeOrder(a), 2);
  assert.equal(a.replicaDirectory("order-1"), join(data, "order-1"));
});
