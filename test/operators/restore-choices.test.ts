/** Tests the restores of `recover` beside a market that still sells, after a failure, and when the log cannot be replayed. */

import assert from "node:assert/strict";
import { globSync, rmSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { present } from "../../src/lib/assert.ts";
import { longTest } from "../../src/lib/depth.test-support.ts";
import {
  isBeingRestored,
  readCluster,
} from "../../src/processes/supervisor/data-directory/data-directory.ts";
import { beginLog, readLogRecord } from "../../src/processes/supervisor/hosts/shared-market.ts";
import { carryOut } from "../../src/recovery/carry-out/carry-out.ts";
import { planRecovery } from "../../src/recovery/plan/plan.ts";
import { surveySources } from "../../src/recovery/survey/survey-sources.ts";
import { skipWithoutEtcd } from "../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { startEtcd } from "../processes/disposable-hosts.test-support.ts";
import { temporaryDirectory } from "../processes/market.test-support.ts";
import { seatsMarket } from "./box-office.ts";
import { findStartupRefusal, runRecover } from "./commands.ts";
import { OperatorWorld, withoutRestore } from "./world.ts";

/** A market with 3 orders shares its folder with a copy that has 2. An empty directory is offered both. */
async function setUpFork(t: TestContext) {
  const world = new OperatorWorld(temporaryDirectory(t));
  const market = world.addEmptyDirectory();
  await world.run(market, ["sold", "archive"]);
  const copy = world.copy(market);
  await world.run(market, ["sold", "sold", "archive"], [], () => world.run(copy, ["sold", "archive"]));
  await world.recover(market, withoutRestore);
  const { choices, choose } = await runRecover(world.addEmptyDirectory().path, world.archive);
  const keeping = (orders: number) =>
    present(
      choices.find(({ keeps }) => keeps.orders === orders),
      "a choice",
    );
  return { world, keeping, choose, sell: () => world.run(market, ["sold", "archive"]) };
}

test("a history that still grows is not restored, even in a forked folder", async (t) => {
  const { keeping, choose, sell } = await setUpFork(t);
  let outcome: string | undefined;
  void choose(keeping(3), 75)
    .catch(String)
    .then((result) => {
      outcome = `${result}`;
    });
  while (outcome === undefined) await sell();
  assert.match(outcome, /a running market still writes/);
});

test("a restore does not give up an order that was archived after the count", async (t) => {
  const { world, keeping, choose, sell } = await setUpFork(t);
  await sell();
  const restored = present(await choose(keeping(2)), "a directory");
  assert.match(
    `${await findStartupRefusal(restored, world.archive)}`,
    / {2}1 order and 3 other changes until/,
  );
});

test("after the wrong history was restored, `recover` lists the right one, and the way back works", async (t) => {
  const { world, keeping, choose } = await setUpFork(t);
  const wrong = await runRecover(present(await choose(keeping(2)), "a directory"), world.archive);
  const back = present(
    wrong.otherChoices?.find(({ keeps }) => keeps.orders === 3),
    "the way back",
  );
  assert.match(
    wrong.text,
    new RegExp(`given them up:.*${keeping(3).source} [^\\n]* 3 orders.*To go back.*${back.id}`, "s"),
  );
  assert.match(wrong.text, /Keeps 3 orders. Loses 1 order.*\n *Brings back 2 orders/);
  assert.doesNotMatch(wrong.text, /empty/);
  const restored = present(await wrong.choose(back), "a directory");
  assert.equal(await findStartupRefusal(restored, world.archive), undefined);
});

test("without a database, a log that was trimmed past the archive leaves the archive to restore", async (t) => {
  const world = new OperatorWorld(temporaryDirectory(t));
  const market = world.addEmptyDirectory();
  await world.run(market, ["sold", "archive"]);
  const archived = globSync(`${world.archive}/*/log/*/*/*`);
  await world.run(market, ["sold", "sold", "compact"]);
  for (const path of globSync([`${market.path}/order-1/orders.sqlite*`, `${world.archive}/*/log/*/*/*`]))
    if (!archived.includes(path)) rmSync(path);
  const { choices, choose } = await runRecover(market.path, world.archive);
  assert.deepEqual(
    choices.map(({ action, keeps, loses }) => [action, keeps.orders, loses.isExact]),
    [["restore-archive", 1, false]],
  );
  const restored = present(await choose(present(choices[0], "the choice")), "a directory");
  assert.equal(await findStartupRefusal(restored, world.archive), undefined);
});

longTest("a restore that loses the swap can be repeated in its directory", async (t) => {
  if (skipWithoutEtcd) return t.skip(skipWithoutEtcd);
  const [world, urlOf] = [new OperatorWorld(temporaryDirectory(t)), await startEtcd(t)];
  await world.run(world.addEmptyDirectory(), ["sold", "archive"]);
  const { path: data } = world.addEmptyDirectory();
  const restore = async (url: string, meanwhile?: () => Promise<void>): Promise<unknown> => {
    const start = { data, location: world.archive, name: seatsMarket.name, ignored: [], engineUrl: url };
    const target = { log: { engine: "etcd", url }, host: { name: "a", number: 1 }, orders: "1" } as const;
    const survey = await surveySources(start, {
      by: "recover",
      cluster: readCluster(data, target.log),
      say: () => {},
    });
    await meanwhile?.();
    return await carryOut(
      present(planRecovery(survey.facts).choices[0], "a restore"),
      survey,
      target,
      () => {},
      0,
    );
  };
  await assert.rejects(
    restore(urlOf("taken"), () => beginLog(urlOf("taken"), "a".repeat(32))),
    /was not replaced/,
  );
  assert.ok(isBeingRestored(data));
  assert.equal(await restore(urlOf("free")), data);
  const { file } = present(readCluster(data, { engine: "etcd" }), "the restored market");
  assert.equal((await readLogRecord(urlOf("free")))?.cluster, file.cluster);
});
