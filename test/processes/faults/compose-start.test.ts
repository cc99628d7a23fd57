/** Runs the command for which the hosts of deploy/compose.yaml wait, against real etcd members. It needs no container. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { parse } from "yaml";
import { waitForExit } from "../../../lab/harness/processes.ts";
import { root } from "../../../scripts/check.ts";
import { present } from "../../../src/lib/assert.ts";
import {
  EtcdCluster,
  skipWithoutEtcd as skip,
} from "../../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";

interface Service {
  readonly command: readonly string[];
  readonly depends_on?: object;
}

const services: Readonly<Record<string, Service>> = parse(
  readFileSync(join(root, "deploy/compose.yaml"), "utf8"),
  { merge: true },
).services;

test("a host of compose.yaml waits for two etcd members, and starts while the third is being replaced", {
  skip,
}, async (t) => {
  for (const host of ["bazaar-1", "bazaar-2", "bazaar-3"])
    assert.deepEqual(services[host]?.depends_on, {
      "etcd-majority": { condition: "service_completed_successfully" },
    });
  const { command, depends_on } = present(services["etcd-majority"], "the service");
  assert.equal(depends_on, undefined);

  const etcd = await EtcdCluster.start(3);
  registerCleanup(t, () => etcd.close());
  const [replaced, ...others] = etcd.members;
  await etcd.wipe(present(replaced, "a member"));
  for (const member of others) await etcd.kill(member);
  const [program = "", ...words] = command.map((word) =>
    word.replace(/etcd-(\d):2379/g, (_, digit) => `127.0.0.1:${etcd.members[digit - 1]?.port}`),
  );
  const run = (...flags: readonly string[]) => waitForExit(spawn(program, [...words, ...flags]));
  const waiting = run();
  etcd.startMember(present(others[0], "a member"));
  assert.notEqual((await run("--command-timeout=2s")).code, 0, "one member is no majority");
  etcd.startMember(present(others[1], "a member"));
  const { code, stderr } = await waiting;
  assert.equal(code, 0, stderr);
  await startMarket(t, { orders: 1, catalogs: 0, words: ["--log", etcd.url()] });
});
