/** Named databases on a real server. They are copied as a provider's snapshot is: exactly, and without Bazaar's drivers. */
import assert from "node:assert/strict";
import { EtcdClient } from "../../../src/replication/external/etcd/etcd-client.ts";
import { EtcdCluster } from "../../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { PostgresCluster } from "../../../src/replication/external/postgres/postgres-cluster.test-support.ts";
import { recoveryTimeoutMs } from "../../processes/disposable-hosts.test-support.ts";

export interface Databases {
  url(name: string): string;
  /** Copies one moment of a database, which may be in use, to a name that has none. */
  copy(from: string, to: string): Promise<void>;
  drop(name: string): Promise<void>;
  close(): Promise<void>;
}

export async function startPostgresDatabases(): Promise<Databases> {
  const postgres = await PostgresCluster.start("primary", "standby");
  const query = (text: string) => postgres.query(postgres.server("primary"), text);
  return {
    url: (name) => postgres.url(name),
    async copy(from, to) {
      const tables = await query(`SELECT tablename AS name FROM pg_tables WHERE schemaname = '${from}'`);
      assert.notEqual(tables.length, 0);
      const copies = tables.map(
        ({ name }) => `
          CREATE TABLE ${to}.${name} (LIKE ${from}.${name} INCLUDING ALL);
          INSERT INTO ${to}.${name} TABLE ${from}.${name};`,
      );
      await query(`BEGIN ISOLATION LEVEL REPEATABLE READ; CREATE SCHEMA ${to}; ${copies.join("")} COMMIT`);
    },
    async drop(name) {
      await query(`DROP SCHEMA ${name} CASCADE`);
    },
    close: () => postgres.close(),
  };
}

const concurrentPutsMax = 32;

export async function startEtcdDatabases(): Promise<Databases> {
  const etcd = await EtcdCluster.start(1);
  const client = new EtcdClient({ ...etcd.options, timeoutMs: recoveryTimeoutMs });
  const rangeOf = (name: string) => ({ key: btoa(`${name}/`), range_end: btoa(`${name}/\xff`) });
  return {
    url: (name) => `${etcd.url()}/${name}`,
    async copy(from, to) {
      const { kvs } = await client.call("/v3/kv/range", rangeOf(from));
      // A snapshot keeps each key's version, which is the number of its writes.
      const puts = (kvs as readonly Record<"key" | "value" | "version", string>[]).flatMap(
        ({ key, value, version }) =>
          Array(Number(version)).fill({ key: btoa(atob(key).replace(from, to)), value }),
      );
      while (puts.length > 0)
        await Promise.all(puts.splice(0, concurrentPutsMax).map((put) => client.call("/v3/kv/put", put)));
    },
    async drop(name) {
      await client.call("/v3/kv/deleterange", rangeOf(name));
    },
    close() {
      client.close();
      return etcd.close();
    },
  };
}
