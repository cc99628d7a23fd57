/** Tests the PostgreSQL driver behind PgBouncer, configured to reset a session's settings after each transaction. */
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { choosePort } from "../../../lib/net/choose-port.test-support.ts";
import { firstRecord, openTestEngine, until } from "../port/driver.test-support.ts";
import { PostgresCluster, skipWithoutPostgres } from "./postgres-cluster.test-support.ts";
import { userForPostgres } from "./postgres-programs.test-support.ts";

/** The path of PgBouncer, if it is installed. Debian puts it in /usr/sbin, outside an ordinary user's PATH. */
const pgBouncerPath = ["pgbouncer", "/usr/sbin/pgbouncer"].find((one) => spawnSync(one, ["-V"]).status === 0);
const skip = skipWithoutPostgres || (pgBouncerPath === undefined && "PgBouncer is not installed");

test("behind PgBouncer, requests fail while the synchronous standby is dead, and leave no commit waiting in PostgreSQL", {
  skip,
}, async (t) => {
  const cluster = await PostgresCluster.start("a", "b");
  t.after(() => cluster.close());
  const [primary, port] = [cluster.server("a"), await choosePort()];
  await cluster.query(
    primary,
    `CREATE ROLE market LOGIN SUPERUSER PASSWORD 'x';
    ALTER ROLE market SET client_min_messages = error; ALTER ROLE market SET synchronous_commit = off`,
  );
  const file = join(primary.directory, "pgbouncer.ini");
  const lines = [
    ...["[databases]", `postgres = host=127.0.0.1 port=${primary.port} user=market password=x`],
    ...[
      "[pgbouncer]",
      "listen_addr = 127.0.0.1",
      `listen_port = ${port}`,
      "unix_socket_dir =",
      "auth_type = any",
    ],
    ...["pool_mode = transaction", "server_reset_query_always = 1"],
  ];
  writeFileSync(file, `${lines.join("\n")}\n`, { mode: 0o644 });
  const pooler = spawn(pgBouncerPath ?? "", [file], { ...userForPostgres(), stdio: "ignore" });
  t.after(() => pooler.kill("SIGKILL"));
  const url = `postgres://market@127.0.0.1:${port}/postgres`;
  const engine = openTestEngine(t, url);
  await until(() => engine.write(firstRecord, undefined).catch(() => false));
  await cluster.kill(cluster.server("b"));

  const waiting = "FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
  await Promise.all([
    assert.rejects(engine.write({ ...firstRecord, sequence: 2 }, undefined), /the write may not be durable/),
    until(async () => (await cluster.query(primary, `SELECT pg_cancel_backend(pid) ${waiting}`)).length > 0),
  ]);
  await assert.rejects(openTestEngine(t, url, 1_000).read(), /did not answer/);
  await until(async () => (await cluster.query(primary, `SELECT ${waiting}`)).length === 0);
});
