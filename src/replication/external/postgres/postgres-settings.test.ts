/** Tests the PostgreSQL driver against a real server whose role has settings that conflict with what the driver needs. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Client } from "pg";
import { logIndex } from "../../../lib/units.ts";
import { firstChunk, firstRecord, openTestEngine, until } from "../port/driver.test-support.ts";
import { PostgresCluster, skipWithoutPostgres as skip } from "./postgres-cluster.test-support.ts";

const conflictingRoleSettings = [
  "client_min_messages = error",
  "synchronous_commit = off",
  "default_transaction_isolation = serializable",
  "bytea_output = escape",
  "standard_conforming_strings = off",
  "client_encoding = LATIN1",
  "search_path = other, pg_catalog",
];

test("the PostgreSQL driver works even if its database role has unusual default settings", {
  skip,
}, async (t) => {
  const cluster = await PostgresCluster.start("single");
  t.after(() => cluster.close());
  const server = cluster.server("single");
  const sql = (text: string) => cluster.query(server, `SET synchronous_commit = local; ${text}`);
  const count = async (text: string): Promise<number> => (await cluster.query(server, text)).length;
  await sql(`
    CREATE ROLE market LOGIN PASSWORD 'x'; GRANT CREATE ON DATABASE postgres TO market;
    CREATE SCHEMA other; GRANT USAGE ON SCHEMA other TO market;
    ${conflictingRoleSettings.map((setting) => `ALTER ROLE market SET ${setting};`).join("")}`);
  const url = `postgres://market:x@127.0.0.1:${server.port}/postgres`;
  const external = `${url}?replication=external`;

  await t.test(
    "binary and non-ASCII data is read back unchanged, despite the PostgreSQL role's encoding and escaping settings",
    async (t) => {
      const engine = openTestEngine(t, external);
      assert.ok(await engine.write(firstRecord, firstChunk));
      const [chunk] = await engine.chunks(logIndex(0), 1);
      assert.deepEqual([...(chunk?.payloads[0] ?? [])], [...(firstChunk.payloads[0] ?? [])]);
      await engine.putRecord("a\\", "é € \\'");
      assert.deepEqual(await engine.records("a\\"), new Map([["a\\", "é € \\'"]]));
    },
  );

  await t.test(
    "a conflicting write returns false instead of failing, even if the PostgreSQL role defaults to serializable isolation",
    async (t) => {
      const rival = new Client({ connectionString: url });
      await rival.connect();
      t.after(() => rival.end());
      await rival.query("BEGIN; UPDATE bazaar.state SET sequence = 2");
      const write = openTestEngine(t, external).write({ ...firstRecord, sequence: 2 }, undefined);
      await until(
        async () => (await count("SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock'")) > 0,
      );
      await rival.query("COMMIT");
      assert.equal(await write, false);
    },
  );

  await t.test("the driver reconnects after the server ends an idle session", async (t) => {
    const engine = openTestEngine(
      t,
      `${external}&application_name=idle&options=-c%20idle_session_timeout%3D500`,
    );
    await engine.read();
    await until(
      async () => (await count("SELECT FROM pg_stat_activity WHERE application_name = 'idle'")) === 0,
    );
    await assert.doesNotReject(engine.read());
  });

  const setStandbys = async (names: string): Promise<void> => {
    await cluster.query(server, `ALTER SYSTEM SET synchronous_standby_names = '${names}'`);
    await cluster.query(server, "SELECT pg_reload_conf()");
    await until(
      async () => (await count(`SELECT WHERE current_setting('synchronous_standby_names') = '${names}'`)) > 0,
    );
    // Force a checkpoint: commits start to wait for standbys only after the checkpointer has read the new setting.
    await cluster.query(server, "CHECKPOINT");
  };
  const waiting = "FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
  // Shadow PostgreSQL's `set_config` with a no-op, so that the driver's session-wide settings are lost, as they would
  // be behind a connection pooler.
  await sql("CREATE FUNCTION other.set_config(text, text, boolean) RETURNS text LANGUAGE sql AS 'SELECT $2'");
  await setStandbys("nobody");

  await t.test(
    "a PostgreSQL request fails if its wait for synchronous replication is cancelled, even when PostgreSQL warnings are turned off",
    async (t) => {
      const engine = openTestEngine(t, url);
      for (const ask of [
        () => engine.write({ ...firstRecord, sequence: 3 }, undefined),
        () => engine.read(),
        () => engine.chunks(logIndex(0), 1),
        () => engine.removeChunks(logIndex(1)),
        () => engine.putRecord("b", ""),
        () => engine.addRecord("b", ""),
        () => engine.records(""),
        () => engine.removeRecord("b"),
      ])
        await Promise.all([
          assert.rejects(ask(), /the write may not be durable: canceling wait for synchronous replication/),
          until(async () => (await count(`SELECT pg_cancel_backend(pid) ${waiting}`)) > 0),
        ]);
    },
  );

  await t.test(
    "a write that is waiting for a standby fails if synchronous_standby_names is cleared meanwhile",
    async (t) => {
      const write = openTestEngine(t, url).write({ ...firstRecord, sequence: 4 }, undefined);
      await Promise.all([
        assert.rejects(write, /has no synchronous standby/),
        until(async () => (await count(`SELECT ${waiting}`)) > 0).then(() => setStandbys("")),
      ]);
    },
  );
});
