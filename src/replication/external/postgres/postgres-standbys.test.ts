import assert from "node:assert/strict";
import { test } from "node:test";
import { openTestEngine, until } from "../port/driver.test-support.ts";
import { PostgresCluster, skipWithoutPostgres as skip } from "./postgres-cluster.test-support.ts";
import { countPostgresServers } from "./postgres-standbys.ts";

test("each form of synchronous_standby_names gives the servers that are up, down, unknown and needed", () => {
  for (const [standbys, connected, own, expected] of [
    ["ANY 1 (a, b, c)", ["b"], "a", [2, 1, 0, 2]],
    ["ANY 1 (a, b, c)", ["b", "barman"], "", [2, 1, 1, 2]],
    ["ANY 1 (b, c, d)", ["b", "c"], "main", [3, 0, 0, 2]],
    ["ANY 1 (b, c)", ["b"], "main", [2, 0, 0, 2]],
    ["b", ["b", "pg_basebackup", "pg_receivewal"], "main", [2, 0, 0, 2]],
    ['first 2 ("B, 1", "c""")', ["b, 1", 'C"'], "", [3, 0, 0, 3]],
    ["2(b,c,d)", ["b", "c", "d"], "", [4, 0, 0, 3]],
    ["b", ["b", "c"], "", [2, 0, 1, 2]],
    ["*", ["b"], "", [2, 0, 0, 2]],
  ] as const) {
    const { up, down, unknown, needed } = countPostgresServers({ standbys, own, connected });
    assert.deepEqual([up, down, unknown, needed], expected, standbys);
  }
});

test("a user without privileges sees each standby go, even the last one", { skip }, async (t) => {
  const cluster = await PostgresCluster.start("a", "b", "c");
  t.after(() => cluster.close());
  await cluster.query(cluster.server("a"), "CREATE ROLE plain LOGIN PASSWORD 'plain'");
  const engine = openTestEngine(t, cluster.url("shop").replace(/\/\/.*@/, "//plain:plain@"));
  await until(async () => (await engine.servers?.())?.up === 3);
  assert.partialDeepStrictEqual(await engine.servers?.(), { down: 0, needed: 2, standbys: ["b", "c"] });
  for (const [name, up] of [
    ["b", 2],
    ["c", 1],
  ] as const) {
    await cluster.kill(cluster.server(name));
    await until(async () => (await engine.servers?.())?.up === up);
    assert.partialDeepStrictEqual(await engine.servers?.(), { down: 3 - up, unknown: 0, needed: 2 });
  }
});
