/** Tests what `doctor` says about the login of real etcd and PostgreSQL servers. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Market } from "../../../lab/harness/market.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { root } from "../../../scripts/check.ts";
import { present } from "../../../src/lib/assert.ts";
import {
  EtcdCluster,
  skipWithoutEtcd,
} from "../../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { openTestEngine } from "../../../src/replication/external/port/driver.test-support.ts";
import {
  PostgresCluster,
  skipWithoutPostgres,
} from "../../../src/replication/external/postgres/postgres-cluster.test-support.ts";
import { codeBlock } from "../guide-reader.test-support.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";

const small = { orders: 1, catalogs: 0 };
const doctor = async (market: Market): Promise<string> => (await market.run("doctor")).stdout;

test("every etcdctl command of the manual names its endpoints", () => {
  const commands = globSync("docs/**/*.md", { cwd: root }).flatMap(
    (page) => readFileSync(join(root, page), "utf8").match(/\betcdctl \S+/g) ?? [],
  );
  assert.deepEqual(new Set(commands), new Set(["etcdctl --endpoints"]));
});

test("`doctor` warns of an etcd that needs no login, until the manual's commands have secured it", {
  skip: skipWithoutEtcd,
}, async (t) => {
  const etcd = await EtcdCluster.start(1, ["--bcrypt-cost", "4"]);
  registerCleanup(t, () => etcd.close());
  const endpoint = `http://127.0.0.1:${present(etcd.members[0], "a member").port}`;
  const environment = { BAZAAR_LOG_PASSWORD: "sesame" };
  const market = await startMarket(t, { ...small, environment, words: ["--log", etcd.url("shop@")] });
  const before = await doctor(market);
  assert.match(before, /^warning +engine: etcd needs no login/m);
  assert.ok(before.includes(`etcdctl --endpoints '${endpoint}' --user root auth enable`), before);
  assert.doesNotMatch(
    before,
    /next start/,
    "only the market has the password, and not the shell of `doctor`",
  );

  const commands = codeBlock("reference/configuration", "auth enable")
    .replace(/^ETCD=.*/, `ETCD=${endpoint}`)
    .replace(/user add \w+/g, "$&:sesame");
  execFileSync("sh", ["-ec", commands], { stdio: "pipe" });
  await assert.rejects(openTestEngine(t, etcd.url()).read(), /user name is empty/);
  assert.doesNotMatch(await doctor(market), /needs no login/);
  await market.untilHealthy();
});

test("`doctor` warns of a PostgreSQL that needs no login, for as long as it needs none", {
  skip: skipWithoutPostgres,
}, async (t) => {
  const postgres = await PostgresCluster.start("single");
  registerCleanup(t, () => postgres.close());
  const server = postgres.server("single");
  const market = await startMarket(t, {
    ...small,
    words: ["--log", `${postgres.url("shop")}&replication=none`],
  });
  const warns = async (): Promise<boolean> =>
    /^warning +engine: PostgreSQL needs no login/m.test(await doctor(market));
  for (const method of ["trust", "scram-sha-256"]) {
    writeFileSync(join(server.directory, "pg_hba.conf"), `host all all 127.0.0.1/32 ${method}\n`);
    await postgres.query(server, "SELECT pg_reload_conf()");
    await eventually(
      `the finding for ${method}`,
      async () => (await warns()) === (method === "trust"),
      60_000,
    );
  }
});
