import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { logIndex } from "../../../lib/units.ts";
import { describeLogConformance } from "../../log/conformance.test-support.ts";
import { bytes, type LogGroup, readCommittedEntries, text } from "../../log/group.test-support.ts";
import { openLogGroup } from "../log-group.test-support.ts";
import { assertComparesRecords, openTestEngine, firstRecord as record } from "../port/driver.test-support.ts";
import { hasPostgres, PostgresCluster } from "./postgres-cluster.test-support.ts";
import { PostgresEngine } from "./postgres-engine.ts";

if (hasPostgres) {
  let cluster: PostgresCluster;
  let groups = 0;
  before(async () => {
    cluster = await PostgresCluster.start("a", "b", "c");
  });
  after(() => cluster.close());

  const openGroup = (): Promise<LogGroup> => {
    const schema = `group-${++groups}`;
    return openLogGroup(() => {
      const engine = new PostgresEngine(cluster.optionsFor(), schema);
      return { engine, cut: () => void engine.close() };
    });
  };

  test("a write is refused if another record has the expected sequence number", (t) =>
    assertComparesRecords(openTestEngine(t, cluster.url("compared"))));

  describeLogConformance("the log on PostgreSQL", openGroup);

  test("all replicas still read the same committed entries after the PostgreSQL primary dies and a standby is promoted", async () => {
    const group = await openGroup();
    let appended = 0;
    const append = setInterval(() => {
      const leader = group.leader();
      try {
        leader?.append(bytes(`entry ${appended++}`), leader.leadership.term, appended);
      } catch {
        // Appends are expected to fail during a change of leader, or while the leader is waiting for PostgreSQL.
      }
    }, 10);
    try {
      const delivered: string[] = [];
      const deliverMore = async (count: number): Promise<void> => {
        const goal = delivered.length + count;
        const [member] = group.members();
        assert.ok(member);
        for await (const batch of member.committed(logIndex(delivered.length))) {
          delivered.push(...batch.map(({ payload }) => text(payload)));
          if (delivered.length >= goal) break;
        }
      };
      await deliverMore(50);
      await cluster.kill(cluster.server("a"));
      await cluster.promote(cluster.server("b"), cluster.server("c"));
      await deliverMore(50);
      for (const member of group.members()) {
        const entries = await readCommittedEntries(member, delivered.length);
        assert.deepEqual(
          entries.map(({ payload }) => text(payload)),
          delivered,
        );
      }
    } finally {
      clearInterval(append);
      await group.close();
    }
  });

  test("a PostgreSQL server is refused if no synchronous standby confirms its commits, unless the URL says replication=external", async () => {
    const single = await PostgresCluster.start("single");
    try {
      const server = single.server("single");
      const setStandbys = async (names: string): Promise<void> => {
        await single.query(server, `ALTER SYSTEM SET synchronous_standby_names = '${names}'`);
        await single.query(server, "SELECT pg_reload_conf()");
        const isSet = "SELECT current_setting('synchronous_standby_names') = $1 AS done";
        while (!(await single.query(server, isSet, [names]))[0]?.done) await sleep(10);
      };
      const refused = new PostgresEngine(single.optionsFor(), "shop");
      await assert.rejects(refused.read(), /synchronous_standby_names, or add replication=external/);
      const external = new PostgresEngine(single.optionsFor(undefined, { isStandbyOptional: true }), "shop");
      assert.equal(await external.read(), undefined);
      assert.equal(await external.write(record, undefined), true);

      // Simulate a deposed primary: the server answers, but no standby confirms its commits.
      await setStandbys("nobody");
      assert.equal((await single.query(server, "SELECT FROM shop.state")).length, 1);
      for (const ask of [
        () => refused.read(),
        () => refused.chunks(logIndex(0), 1),
        () => refused.records(""),
        () => refused.write({ ...record, sequence: 2 }, undefined),
      ])
        await assert.rejects(ask(), /did not answer within 1000 ms/);
      const { endpoints } = cluster.optionsFor();
      const several = new PostgresEngine(
        single.optionsFor(undefined, { endpoints: [...single.optionsFor().endpoints, ...endpoints] }),
        "several",
      );
      await assert.rejects(several.read(), /did not answer/);
      assert.equal(await several.read(), undefined, "the next server is used after a failure");
      const waiting = "SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
      while ((await single.query(server, waiting)).length > 0) await sleep(10);

      // Cancel the commit while it waits for a standby, as an operator might. PostgreSQL then reports success with a
      // warning, which `PostgresEngine` must treat as a failure.
      const patient = new PostgresEngine(single.optionsFor(undefined, { timeoutMs: 60_000 }), "shop");
      const write = assert.rejects(
        patient.write({ ...record, sequence: 3 }, undefined),
        /the write may not be durable/,
      );
      const cancel = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
      while ((await single.query(server, cancel)).length === 0) await sleep(10);
      await write;

      // Clear the list of synchronous standbys, as failover managers do when the last standby is lost.
      await setStandbys("");
      await assert.rejects(patient.read(), /has no synchronous standby/);
      assert.equal((await external.read())?.sequence, 3);
      for (const engine of [refused, external, patient, several]) await engine.close();
    } finally {
      await single.close();
    }
  });
} else {
  test("the log on PostgreSQL passes the conformance suite", {
    skip: "PostgreSQL is not installed",
  }, () => {});
}
