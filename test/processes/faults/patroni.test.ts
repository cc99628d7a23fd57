/** Tests `doctor` and the metrics with a real Patroni, which lists only live standbys in synchronous_standby_names. */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, realpathSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { collectOutput, hasExited } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { findProgram } from "../../../scripts/debian-tools.ts";
import { present } from "../../../src/lib/assert.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import {
  EtcdCluster,
  skipWithoutEtcd,
} from "../../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { openTestEngine } from "../../../src/replication/external/port/driver.test-support.ts";
import { skipWithoutPostgres } from "../../../src/replication/external/postgres/postgres-cluster.test-support.ts";
import {
  findPostgresPrograms,
  userForPostgres,
} from "../../../src/replication/external/postgres/postgres-programs.test-support.ts";
import { registerCleanup, startMarket, temporaryDirectory } from "../market.test-support.ts";

const skip =
  skipWithoutEtcd || skipWithoutPostgres || (!findProgram("patroni") && "Patroni is not installed");
const timeoutMs = 120_000;

interface PatroniServer {
  readonly name: string;
  readonly address: string;
  readonly child: ChildProcess;
}

async function stop({ child }: PatroniServer): Promise<void> {
  if (hasExited(child)) return;
  child.kill("SIGTERM");
  await once(child, "exit");
}

/** Starts a server with the settings that the manual names, and a short loop. */
async function startPatroni(t: TestContext, name: string, etcd: EtcdCluster): Promise<PatroniServer> {
  const [directory, runAs] = [temporaryDirectory(t), userForPostgres()];
  if (runAs) chownSync(directory, runAs.uid, runAs.gid);
  const [address, api] = [`127.0.0.1:${await choosePort()}`, `127.0.0.1:${await choosePort()}`];
  // Patroni needs all programs of PostgreSQL, and the path may have links to only some.
  const programs = dirname(realpathSync(join(findPostgresPrograms() ?? "", "initdb")));
  const settings = {
    ...{ scope: "shop", name, watchdog: { mode: "off" } },
    restapi: { listen: api, connect_address: api },
    etcd3: { host: `127.0.0.1:${present(etcd.members[0], "a member").port}` },
    bootstrap: {
      dcs: { loop_wait: 1, synchronous_mode: true, synchronous_mode_strict: true },
      initdb: ["no-sync", { locale: "C" }, { auth: "scram-sha-256" }],
    },
    postgresql: {
      ...{ listen: address, connect_address: address, bin_dir: programs },
      ...{ data_dir: join(directory, "data"), pgpass: join(directory, "pgpass") },
      authentication: {
        superuser: { username: "shop", password: "sesame" },
        replication: { username: "standby", password: "sesame" },
      },
      basebackup: ["no-sync", { checkpoint: "fast" }],
      parameters: { unix_socket_directories: directory, fsync: "off", shared_buffers: "16MB" },
    },
  };
  writeFileSync(join(directory, "patroni.yml"), JSON.stringify(settings));
  const server = { name, address, child: spawn("patroni", ["patroni.yml"], { ...runAs, cwd: directory }) };
  const output = collectOutput(server.child);
  registerCleanup(t, () => stop(server));
  await eventually(`${name} to run`, () => output.stderr.includes("no action. I am"), timeoutMs).catch(
    ({ message }: Error) => assert.fail(`${message}\n${output.stderr}`),
  );
  return server;
}

test("`doctor` and the metrics show the loss of either of Patroni's two standbys", { skip }, async (t) => {
  const etcd = await EtcdCluster.start(1);
  registerCleanup(t, () => etcd.close());
  const primary = await startPatroni(t, "a", etcd);
  const standbys = [await startPatroni(t, "b", etcd), await startPatroni(t, "c", etcd)];
  const url = `postgres://shop:sesame@${primary.address}/postgres`;
  const engine = openTestEngine(t, url);
  const synchronous = async (): Promise<string | undefined> => {
    const servers = await engine.servers?.().catch(() => undefined);
    return servers?.absent?.length === 0 ? servers.standbys?.[0] : undefined;
  };
  await eventually("a synchronous standby", synchronous, timeoutMs);
  const market = await startMarket(t, { orders: 1, catalogs: 0, words: ["--log", url] });

  /** test/alerts/cases.yml has the alert for these counts: up, down, unknown and needed. */
  const expect = async (counts: string, finding: RegExp): Promise<void> => {
    const isCounted = async (): Promise<boolean> => {
      const text = await (await fetch(`${market.url}/metrics`)).text();
      return (
        Array.from(text.matchAll(/^bazaar_engine_servers\S* (\d+)$/gm), ([, n]) => n).join(" ") === counts
      );
    };
    await eventually(`the counts ${counts}`, isCounted, timeoutMs);
    const findings = (await market.run("doctor")).stdout.match(/^\w+ +engine: .*/gm) ?? [];
    assert.match(findings.join("\n"), finding);
  };
  for (const losesSynchronous of [true, false]) {
    await expect("2 0 1 2", /^notice[^\n]*$/);
    const name = await eventually("a synchronous standby", synchronous, timeoutMs);
    const lost = present(
      standbys.find((one) => !hasExited(one.child) && (one.name === name) === losesSynchronous),
      "a standby",
    );
    await stop(lost);
    await expect("2 0 0 2", /^warning +engine: PostgreSQL has no spare standby/);
    if (losesSynchronous) standbys.push(await startPatroni(t, "d", etcd));
  }
});
