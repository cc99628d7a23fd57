/** Destroys all three hosts of a market whose archive is in S3. Empty hosts must continue it without any command. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { dataOf } from "../../lab/harness/http.ts";
import { bazaar } from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { seededRandom } from "../../src/lib/random.ts";
import { skipWithoutEtcd } from "../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { skipWithoutPostgres } from "../../src/replication/external/postgres/postgres-cluster.test-support.ts";
import {
  DisposableHosts,
  recoveryTimeoutMs,
  Shop,
  type StartEngine,
  startEtcd,
  startPostgres,
} from "../processes/disposable-hosts.test-support.ts";
import { skipWithoutS3, startS3 } from "./seaweed.ts";

interface BatchAnswer {
  readonly error?: { readonly code: number };
}

const seed = Number(process.env.BAZAAR_TEST_SEED ?? 1);
const timedOrders = Number(process.env.BAZAAR_TEST_ORDERS ?? 1_000);
const rounds = 8;
const firstNames = ["a", "b", "c"];

async function startHosts(t: TestContext, startEngine: StartEngine): Promise<DisposableHosts> {
  await startS3(t);
  const hosts = new DisposableHosts(t, (await startEngine(t))(), "s3://shop/archive");
  await hosts.start(firstNames);
  return hosts;
}

for (const [engine, startEngine, skipWithoutEngine] of [
  ["etcd", startEtcd, skipWithoutEtcd],
  ["PostgreSQL", startPostgres, skipWithoutPostgres],
] as const) {
  const skip = skipWithoutS3 || skipWithoutEngine;

  test(`on ${engine}, no order is lost although all hosts are destroyed again and again`, {
    skip,
  }, async (t) => {
    t.diagnostic(`BAZAAR_TEST_SEED=${seed}`);
    const random = seededRandom(seed);
    const hosts = await startHosts(t, startEngine);
    const shop = await Shop.open(t, hosts, 4);
    await hosts.untilTrimmed();
    let [names, recoveryMs] = [firstNames, 0];
    for (let round = 0; round < rounds; round++) {
      await hosts.destroy();
      // All names are kept, all are new, or each is drawn.
      const newShare = [0, 1, 0.5][round % 3] ?? 0;
      names = names.map((name, i) => (random() < newShare ? `host-${round}-${i}` : name));
      const startedMs = performance.now();
      await hosts.start(names);
      if (round % 2 === 0) {
        await shop.untilMoreOrders(1);
        recoveryMs = performance.now() - startedMs;
        await shop.untilMoreOrders(Math.floor(random() * 400));
      } else if (round % 4 === 1) await sleep(random() * recoveryMs);
      else {
        const isUnderWay = (): boolean => /rebuilding the database|ready in/.test(hosts.output);
        await eventually("a rebuild", isUnderWay, recoveryTimeoutMs);
        await sleep(random() * 1_500);
      }
    }
    await hosts.destroy();
    const { data } = await hosts.start(firstNames);
    await shop.untilMoreOrders(50);
    await shop.verify();
    assert.ok(shop.deliveriesOfFirstOrder <= 2, "the webhook's cursor was lost");
    const agree = async (): Promise<boolean> => {
      const { code, stdout, stderr } = await bazaar("check", "--deep", "--data", data);
      assert.notEqual(code, 3, stdout + stderr);
      return code === 0;
    };
    await eventually("all replicas to be compared", agree, recoveryTimeoutMs);
    t.diagnostic(`${shop.acknowledged} orders`);
  });

  test(`on ${engine}, new hosts take orders again; the time is printed`, { skip }, async (t) => {
    const hosts = await startHosts(t, startEngine);
    const sale = { name: "FishCo", quantity: 1, type: "sell" };
    const orders = Array.from({ length: Math.min(1_000, timedOrders / 100) }, (_, i) =>
      i % 2 === 0 ? sale : { ...sale, type: "buy" },
    );
    for (let placed = 0; placed < timedOrders; placed += orders.length) {
      const isDecided = async (): Promise<boolean> => {
        const answer = await hosts.ask("/orders/batch", { body: { orders }, key: `batch-${placed}` });
        const errors = Object.values(dataOf(answer)).flatMap((each) => (each as BatchAnswer).error ?? []);
        for (const error of errors) assert.ok(error.code >= 500, JSON.stringify(error));
        return errors.length === 0;
      };
      await eventually("a whole batch", isDecided, recoveryTimeoutMs);
    }
    await hosts.untilTrimmed();
    await hosts.destroy();
    const startedMs = performance.now();
    await hosts.start(["d", "e", "f"]);
    assert.equal(dataOf(await hosts.ask("/orders", { body: sale, key: "after" })).number, timedOrders);
    t.diagnostic(
      `${timedOrders} orders: served again after ${((performance.now() - startedMs) / 1_000).toFixed(1)} s`,
    );
  });
}
