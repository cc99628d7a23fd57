/** Tests what `up --archive` does when the data directory has been lost, but the archive still has the market. */

import assert from "node:assert/strict";
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import type { Market } from "../../../lab/harness/market.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { decideStart } from "../../../src/recovery/entrances/decide-start.ts";
import { EtcdCluster, hasEtcd } from "../../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { compareWhileRunning } from "../../../src/storage/archive/comparison/record-findings.ts";
import { openArchive } from "../../../src/storage/archive/objects/location.ts";
import { findArchivedMarket } from "../../../src/storage/archive/reading/find-market.ts";
import { acknowledgeWarnings, openArchiveNotes } from "../../../src/storage/archive/shipping/local-notes.ts";
import { backdateArchive, waitUntilArchiveCaughtUp } from "../archive.test-support.ts";
import {
  isFullDepth,
  registerCleanup,
  runSuccessfully,
  startMarket,
  temporaryDirectory,
} from "../market.test-support.ts";

const placeOrder = async ({ url }: Market) =>
  dataOf(await call(`${url}/orders`, { body: { name: "FishCo", quantity: 1 } })).number;
type StartContext = Parameters<typeof decideStart>[0] & { readonly location: string };

const runStartGuard = (start: StartContext) => decideStart(start, undefined, assert.fail);
const runAutoRestore = (start: StartContext) =>
  decideStart({ ...start, autoRestores: true }, undefined, () => {});

test("when a market's data directory is lost but its archive exists, `up` does not silently create a new empty market", async (t) => {
  const archive = join(temporaryDirectory(t), "archive");
  const small = { orders: 1, catalogs: 0 };
  const market = await startMarket(t, { standalone: true, words: ["--archive", archive] });
  const id = market.clusterName;
  const emptyStart = (location = archive): StartContext => ({
    data: temporaryDirectory(t),
    location,
    name: "stocks",
    ignored: [],
  });
  const copyOfArchive = (): string => {
    const copy = temporaryDirectory(t);
    cpSync(archive, copy, { recursive: true });
    return copy;
  };
  assert.doesNotMatch(market.supervisorOutput, /was not checked|could not be compared/);
  await waitUntilArchiveCaughtUp(market);

  await t.test(
    "a market refuses to start with an empty data directory once its archive contains an open hold",
    async () => {
      // The log follows a full copy within a second. Until then, the entries between them may be anybody's changes.
      await eventually("the log to reach the full copy", async () => {
        const { copies, segments } = (await findArchivedMarket(join(archive, id))).inventory;
        return copies.every(({ index }) => segments.some(({ last }) => last >= index));
      });
      await runStartGuard(emptyStart());
      const withoutLog = copyOfArchive();
      rmSync(join(withoutLog, id, "log"), { recursive: true });
      await assert.rejects(
        runStartGuard(emptyStart(withoutLog)),
        /0 orders until.*No new market was created/s,
      );
      dataOf(await call(`${market.url}/holds`, { body: { name: "FishCo", quantity: 1 } }));
      await waitUntilArchiveCaughtUp(market);
      await assert.rejects(runStartGuard(emptyStart()), /0 orders and open holds/);
    },
  );

  let orders = 0;
  await t.test(
    "--auto-restore refuses to restore a market that is still writing to its archive",
    async () => {
      let outcome: string | undefined;
      void runAutoRestore(emptyStart())
        .catch(String)
        .then((result) => {
          outcome = `${result}`;
        });
      for (; outcome === undefined; orders++) {
        await placeOrder(market);
        await waitUntilArchiveCaughtUp(market);
      }
      assert.match(outcome, /a running market still writes/);
    },
  );
  await market.stop();
  rmSync(market.data, { recursive: true });
  backdateArchive(archive);

  await t.test(
    "after the data directory is lost, `up` with the same flags is refused, and the error points to `recover`",
    async () => {
      await assert.rejects(market.up(), /exited with 2/);
      await market.stop();
      assert.match(
        market.supervisorOutput,
        new RegExp(`${id}  "stocks", ${orders} orders? .*until 2.*Z, created new`),
      );
      assert.match(market.supervisorOutput, /bazaar recover/);
      assert.equal(existsSync(join(market.data, "cluster.json")), false);
      const said: string[] = [];
      await decideStart({ ...emptyStart(), name: "toys" }, undefined, (line) => said.push(line));
      assert.match(said.join("\n"), /^The archive has markets with other names than "toys": "stocks".*$/);
      await runStartGuard({ ...emptyStart(), ignored: [id] });
      await assert.rejects(
        runStartGuard({ ...emptyStart(), ignored: ["0".repeat(32)] }),
        /No new market was created/,
      );
      await assert.rejects(runStartGuard(emptyStart(join(archive, id))), /No new market was created/);
    },
  );

  await t.test(
    "a damaged archive blocks a fresh start, and --auto-restore refuses to restore only part of it",
    async () => {
      for (const [pattern, refusal] of [
        ["log/*/*/*", /cannot be restored beyond/],
        ["copies/*/part-*", /no full copy/],
        ["{copies/*/part-*,market.json}", /BAZAAR_TOKEN is unknown/],
      ] as const) {
        const damaged = copyOfArchive();
        for (const path of globSync(join(damaged, id, pattern))) truncateSync(path, 5);
        await assert.rejects(runStartGuard(emptyStart(damaged)), /an unknown number of orders/);
        await assert.rejects(runAutoRestore(emptyStart(damaged)), refusal);
      }
    },
  );

  await t.test(
    "--auto-restore fails if the archive is empty or missing, or if a manual restore was left unfinished",
    async () => {
      await assert.rejects(runAutoRestore(emptyStart(temporaryDirectory(t))), /never creates one/);
      await assert.rejects(runAutoRestore(emptyStart(`${archive}.missing`)), /cannot read the archive/);
      const start = emptyStart();
      writeFileSync(join(start.data, "restoring"), "");
      await assert.rejects(runAutoRestore(start), /interrupted/);
    },
  );

  await t.test(
    "the operator is warned once if another market's data appears in an archive that looked empty at startup",
    async () => {
      const start = emptyStart(temporaryDirectory(t));
      const notes = openArchiveNotes(start.data);
      const acknowledged = async (): Promise<number> => {
        const origin = { market: "stocks", cluster: "0".repeat(32), secret: "", restorations: [] };
        await compareWhileRunning(openArchive(start.location, {}), start.location, notes, origin);
        return (await acknowledgeWarnings(notes)).length;
      };
      await runStartGuard(start);
      assert.equal(await acknowledged(), 0);
      cpSync(archive, start.location, { recursive: true });
      assert.deepEqual([await acknowledged(), await acknowledged()], [1, 0]);
    },
  );

  // This subtest runs only in the full test suite, because others cover most of it. The subtest above raises the same
  // warning, and outdated-data.test.ts checks that the archive is read again later.
  if (isFullDepth) {
    await t.test(
      "a new market that started while its archive was not mounted warns of overselling when it later finds another market's orders there",
      async (t) => {
        const mount = market.file("mount");
        const options = { standalone: true, words: ["--archive", join(mount, "shop")] };
        await assert.rejects(startMarket(t, options), /No new market was created/);
        // Under an empty mount point, the archive looks like a new one.
        mkdirSync(mount);
        const second = await startMarket(t, options);
        await second.stop();
        rmSync(join(mount, "shop"), { recursive: true });
        await second.up();
        await eventually("the warning", () => /was not checked for changes/.test(second.supervisorOutput));
        await placeOrder(second);
        renameSync(copyOfArchive(), join(mount, "shop"));
        await eventually(
          "the alarm",
          () => /so units may be sold twice/.test(second.supervisorOutput),
          90_000,
        );
        assert.match((await second.run("doctor")).stdout, new RegExp(`may be sold twice\\n.*${id}`));
      },
    );
  }

  await t.test(
    "on an empty etcd, --create-on refuses a market that the archive has, and only `--log` with `--auto-restore` restores it",
    { skip: !hasEtcd && "etcd is not installed" },
    async (t) => {
      const etcd = await EtcdCluster.start(1);
      registerCleanup(t, () => etcd.close());
      const url = `etcd://${etcd.options.endpoints.map(({ host, port }) => `${host}:${port}`)}/shop`;
      const words = ["--archive", copyOfArchive(), "--host-name", "a", "--auto-restore"];
      const options = { ...small, environment: { BAZAAR_SECRET: "ab".repeat(32) } };
      await assert.rejects(
        startMarket(t, { ...options, words: [...words, "--join", url, "--create-on", "a"] }),
        /No new market was created/,
      );
      assert.equal(
        await placeOrder(await startMarket(t, { ...options, words: [...words, "--log", url] })),
        orders,
      );
    },
  );

  await t.test(
    "`--auto-restore` recovers every order, even if its previous attempt failed or the data is lost a second time",
    async () => {
      const damaged = copyOfArchive();
      for (const path of globSync(`${damaged}/*/log/*/*/*`)) truncateSync(path, 5);
      await assert.rejects(runAutoRestore({ ...emptyStart(damaged), data: market.data }));
      assert.ok(existsSync(join(market.data, "restoring")));
      await market.up({
        ...small,
        words: ["--archive", archive, "--auto-restore", "--market", "stocks", "--allow-private-webhooks"],
      });
      assert.match(market.supervisorOutput, /has no protection/);
      await eventually("the warning", () => /was restored automatically/.test(market.supervisorOutput));
      assert.equal(await placeOrder(market), orders);
      for (const [path, body] of [
        ["sales", { name: "drop", items: ["BoarCo"] }],
        ["webhooks", { url: `${market.url}/livez` }],
      ] as const)
        dataOf(await call(`${market.url}/${path}`, { body }));
      await runSuccessfully(market, "key", "add", "web", "--scope", "checkout");
      await waitUntilArchiveCaughtUp(market);
      await market.stop();
      rmSync(market.data, { recursive: true });
      backdateArchive(archive);
      await assert.rejects(
        runStartGuard(emptyStart()),
        new RegExp(`${orders + 1} orders.*restored from position \\d+ of ${id}`),
      );
      await market.up();
      assert.equal(await placeOrder(market), orders + 1);
    },
  );

  await t.test(
    "`status` and `doctor` list the sales, webhooks and API keys that a restore paused, until they are resumed",
    async () => {
      for (const subcommand of ["status", "doctor"]) {
        const { stdout } = await market.run(subcommand);
        for (const pattern of [/sale resume drop/g, /webhook resume \d/g, /Keys are suspended/g])
          assert.equal(stdout.match(pattern)?.length, 1, stdout);
      }
      assert.doesNotMatch((await call(`${market.url}/cluster`)).body, /drop|webhook/);
      dataOf(await call(`${market.url}/sales/drop/resume`, { body: {} }));
      assert.doesNotMatch(JSON.stringify(await market.status()), /sale resume/);
    },
  );
});
