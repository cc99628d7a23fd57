/** Tests the etcd driver against real etcd servers that are full, paused, or compacted by others. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { makeCertificate, skipWithoutOpenssl } from "../../../lib/certificate.test-support.ts";
import { choosePort } from "../../../lib/net/choose-port.test-support.ts";
import { logIndex } from "../../../lib/units.ts";
import { firstChunk, firstRecord, openTestEngine, until } from "../port/driver.test-support.ts";
import { EtcdClient } from "./etcd-client.ts";
import { skipWithoutEtcd as skip, startEtcd } from "./etcd-cluster.test-support.ts";

test("the driver compacts etcd's history, unless its URL has `compaction=external`", {
  skip,
}, async (t) => {
  const cluster = await startEtcd(t, 1);
  const client = new EtcdClient(cluster.options);
  t.after(() => client.close());
  const readHistory = () => client.call("/v3/kv/range", { key: "eA==", revision: "1" });
  const [external, engine] = [
    openTestEngine(t, `${cluster.url()}?compaction=external`),
    openTestEngine(t, cluster.url()),
  ];
  await external.write(firstRecord, firstChunk);
  await external.removeChunks(logIndex(1));
  assert.deepEqual(await external.chunks(logIndex(0), 1), []);
  await readHistory();
  await engine.removeChunks(logIndex(1));
  await assert.rejects(readHistory(), /has been compacted/);
  await assert.doesNotReject(engine.removeChunks(logIndex(1)), "nothing to compact is no failure");
});

test("the errors for a full etcd quota and for an oversized request tell the operator how to fix them", {
  skip,
}, async (t) => {
  const cluster = await startEtcd(t, 1, ["--quota-backend-bytes", "500000", "--max-request-bytes", "200000"]);
  const engine = openTestEngine(t, cluster.url());
  for (const bytes of [300_000, 1_000_000])
    await assert.rejects(
      engine.putRecord("a", "x".repeat(bytes)),
      /(too large|than max); .*--max-request-bytes/,
    );
  const fill = until(() => engine.putRecord("a", "x".repeat(100_000)).then(() => false));
  const etcdctl = `etcdctl --endpoints 'http://127.0.0.1:${cluster.members[0]?.port}'`;
  const full = new RegExp(
    `etcdserver: mvcc: database space exceeded; .*${etcdctl} compact.*${etcdctl} alarm disarm`,
  );
  await assert.rejects(fill, full);
  await assert.rejects(engine.write(firstRecord, undefined), full);
});

test("a watch moves to another etcd server when its server stops answering", { skip }, async (t) => {
  const cluster = await startEtcd(t, 3);
  const [first, ...others] = cluster.members;
  const watching = openTestEngine(t, cluster.url(), 1_000);
  const writing = openTestEngine(
    t,
    `etcd://${others.map(({ port }) => `127.0.0.1:${port}`).join(",")}`,
    1_000,
  );
  let [written, seen] = [0, 0];
  watching.watch(({ sequence }) => {
    seen = sequence;
  });
  const writeUntilSeen = (after: number): Promise<void> =>
    until(async () => {
      await writing.write({ ...firstRecord, sequence: written + 1 }, undefined).catch(() => undefined);
      written = (await writing.read().catch(() => undefined))?.sequence ?? written;
      return seen > after;
    });
  await writeUntilSeen(0);
  first?.process?.kill("SIGSTOP");
  await assert.rejects(watching.read(), new RegExp(`does not answer at 127.0.0.1:${first?.port}: timed out`));
  await writeUntilSeen(written + 1);
});

test("the etcd driver connects with TLS, and verifies the certificate, if its URL has a `tls` or `ca` parameter", {
  skip: skip || skipWithoutOpenssl,
}, async (t) => {
  const { cert, key } = makeCertificate(t);
  const port = await choosePort();
  const cluster = await startEtcd(t, 1);
  const plain = openTestEngine(t, `${cluster.url()}?tls=true`);
  await assert.rejects(plain.read(), /does not answer/);
  const [member] = cluster.members;
  assert.ok(member);
  await cluster.kill(member);
  const urls = `http://127.0.0.1:${member.port},https://127.0.0.1:${port}`;
  cluster.startMember(member, ["--listen-client-urls", urls, "--cert-file", cert, "--key-file", key]);
  await cluster.waitUntilReady();
  await assert.rejects(
    openTestEngine(t, `etcd://localhost:${port}?tls=require`).read(),
    /self-signed certificate; .*ca=FILE/,
  );
  assert.equal(await openTestEngine(t, `etcd://localhost:${port}?ca=${cert}`).read(), undefined);
});
