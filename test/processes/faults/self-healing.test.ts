/** Tests that real replicas find silent damage in their databases and heal without a command, and so does the archive. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { call, dataOf } from "../../../lab/harness/http.ts";
import type { Market, MarketOptions } from "../../../lab/harness/market.ts";
import { bazaar } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { fullTest } from "../../../src/lib/depth.test-support.ts";
import { readLoggedEvents } from "../../../src/processes/supervisor/children/logged-events.ts";
import {
  hasPostgres,
  PostgresCluster,
} from "../../../src/replication/external/postgres/postgres-cluster.test-support.ts";
import { openDatabase } from "../../../src/storage/sqlite/databases.test-support.ts";
import { drawFlips, flipBit } from "../../damage/bit-flips.ts";
import { waitUntilArchiveCaughtUp } from "../archive.test-support.ts";
import { alterDatabase, replicaDatabasePath } from "../database-damage.test-support.ts";
import { registerCleanup, runSuccessfully, startMarket, temporaryDirectory } from "../market.test-support.ts";
import {
  assertReplicasAgree,
  makePreferredReplicaLeader,
  startRecoveryFixture,
} from "../recovery.test-support.ts";

/** Without its seal, the start cannot verify a database, and so scrubs it at once. */
const unseal = "DELETE FROM state_seal";
const alterOrder = "UPDATE orders SET at = at - 1 WHERE number = 7";

/** For each replica that is to be damaged, SQL statements or functions that alter its database file. */
type Damage = Readonly<Record<string, readonly (string | ((file: string) => void))[]>>;

async function restartWithDamage(market: Market, damage: Damage): Promise<void> {
  await market.untilHealthy();
  await market.stop();
  for (const [name, steps] of Object.entries(damage)) {
    const file = replicaDatabasePath(market, name);
    for (const step of steps)
      if (typeof step === "string") alterDatabase(file, step);
      else step(file);
  }
  const startedPids = (name: string): readonly number[] =>
    readLoggedEvents(join(market.data, "logs")).flatMap(({ process, event }) =>
      process === name && event.kind === "process-started" ? event.pid : [],
    );
  const earlierStarts = Object.keys(damage).map((name) => [name, startedPids(name).length] as const);
  await market.up();
  // A replica may have met its damage, and been restarted, before the market is ready.
  for (const [name, count] of earlierStarts)
    market.expectExit(await eventually(`the start of ${name}`, () => startedPids(name)[count]));
}

/** Waits until the replicas `names` have rebuilt their databases, and asserts that no other replica has. */
async function waitUntilHealed(
  market: Market,
  names: readonly string[],
  meanwhile?: () => Promise<void>,
): Promise<void> {
  const wasQuarantined = (name: string): boolean =>
    existsSync(`${replicaDatabasePath(market, name)}.set-aside-1`);
  const isDone = async (): Promise<boolean> => {
    await meanwhile?.();
    return names.every(wasQuarantined);
  };
  await eventually(`${names.join(" and ")} to rebuild`, isDone, 180_000);
  await market.untilHealthy();
  assert.deepEqual(["order-1", "order-2", "order-3"].filter(wasQuarantined), names);
}

/** Waits for the full copy that a rebuild requests. Then replaces the market by one that is restored from its archive. */
async function stopAndRestore(t: TestContext, market: Market, archive: string): Promise<Market> {
  await eventually(
    "a new full copy",
    () => !existsSync(join(market.data, "archive-notes", "copy-request")),
    120_000,
  );
  await market.stop();
  const prepare = async (data: string): Promise<void> => {
    const { code, stderr } = await bazaar("restore", archive, "--data", data, "--orders", "1");
    assert.equal(code, 0, stderr);
  };
  return await startMarket(t, { standalone: true, prepare });
}

async function checkHealing(t: TestContext, damage: Damage, options?: MarketOptions): Promise<void> {
  const archive = temporaryDirectory(t);
  const words = [...(options?.words ?? []), "--archive", archive];
  const { market, ledger } = await startRecoveryFixture(t, { ...options, words });
  await ledger.placeOrders(50);
  await waitUntilArchiveCaughtUp(market);
  await restartWithDamage(market, damage);
  await waitUntilHealed(market, Object.keys(damage), () => ledger.placeOrders(1).then(() => sleep(1_000)));
  await assertReplicasAgree(market, ledger);
  const listOrders = async ({ url }: Market) => dataOf(await call(`${url}/orders?limit=1000`));
  const orders = await listOrders(market);
  assert.deepEqual(await listOrders(await stopAndRestore(t, market, archive)), orders);
}

/** The replica `name` believes in a stock of 10 instead of 2, and so accepts an order of 5 that the others refuse. */
async function checkDivergence(
  t: TestContext,
  name: string,
  meanwhile?: (market: Market) => Promise<unknown>,
): Promise<void> {
  const archive = temporaryDirectory(t);
  const definition = { name: "shop", resource: "items", items: [{ name: "Lamp", price: 1, quantity: 2 }] };
  const market = await startMarket(t, { catalogs: 0, definition, words: ["--archive", archive] });
  const order = (quantity: number) => call(`${market.url}/orders`, { body: { name: "Lamp", quantity } });
  await eventually("a full copy", async () =>
    (await market.processes("order")).some((row) => row.archive?.isRestorable),
  );
  await restartWithDamage(market, { [name]: ["UPDATE items SET quantity = 10", unseal] });
  await makePreferredReplicaLeader(market);
  assert.equal((await order(5)).status === 200, name === "order-3");
  await meanwhile?.(market);
  await waitUntilHealed(market, [name]);
  assert.match(market.describe(), /differs from that of the majority/);
  assert.equal(dataOf(await order(1)).number, 0);
  const restored = await stopAndRestore(t, market, archive);
  assert.equal(dataOf(await call(`${restored.url}/items/Lamp`)).quantity, 1);
}

test("a leader that oversells in a quiet market is outvoted, and the archive restores to its end", (t) =>
  checkDivergence(t, "order-3"));

fullTest(
  "the archive restores to its end although a full copy was requested while a follower had diverged",
  (t) => checkDivergence(t, "order-1", (market) => market.run("archive", "copy")),
);

fullTest("two replicas with an altered order heal one after the other, and lose no order", (t) =>
  checkHealing(t, { "order-1": [alterOrder, unseal], "order-3": [alterOrder, unseal] }),
);

fullTest("a start finds an altered item, and the regular first scrub finds a lost block of an index", (t) =>
  checkHealing(t, {
    "order-1": ["DELETE FROM answer_blocks"],
    "order-2": ["UPDATE items SET quantity = quantity + 8"],
  }),
);

/** Flips a drawn bit in the pages of `table`, and leaves the seal. A flip that SQL cannot see is undone, and the next is drawn. */
function flipDrawnBit(t: TestContext, file: string, table: string): void {
  const seed = Number(process.env.BAZAAR_TEST_SEED ?? 1);
  const readRows = (): unknown => {
    const database = openDatabase(file);
    try {
      return database.prepare(`SELECT * FROM ${table}`).all();
    } catch (error) {
      return error;
    } finally {
      database.close();
    }
  };
  const intact = readRows();
  for (const flip of drawFlips(file, seed, 1_000).filter(({ tree }) => tree === table)) {
    flipBit(file, flip);
    if (!isDeepStrictEqual(readRows(), intact)) {
      t.diagnostic(`BAZAAR_TEST_SEED=${seed}: ${JSON.stringify(flip)}`);
      return;
    }
    flipBit(file, flip);
  }
  assert.fail(`no drawn flip changes ${table}`);
}

for (const [first, second] of [
  ["items", "orders"],
  ["answers", "order_runs"],
] as const)
  fullTest(
    `replicas with a drawn bit flipped in ${first} and ${second} heal, and the archive restores`,
    (t) =>
      checkHealing(t, {
        "order-1": [(file) => flipDrawnBit(t, file, first)],
        "order-3": [(file) => flipDrawnBit(t, file, second)],
      }),
  );

fullTest("a replica heals when the log is in PostgreSQL", async (t) => {
  if (!hasPostgres) return t.skip("PostgreSQL is not installed");
  const postgres = await PostgresCluster.start("single");
  registerCleanup(t, () => postgres.close());
  await checkHealing(
    t,
    { "order-2": [alterOrder, unseal] },
    { words: ["--log", `${postgres.url("sale")}&replication=none`] },
  );
});

test("a standalone market with an altered order keeps serving, and points to `recover`, which repairs it", async (t) => {
  const { market, ledger } = await startRecoveryFixture(t, { standalone: true });
  await ledger.placeOrders(50);
  await restartWithDamage(market, { "order-1": [alterOrder, unseal] });
  await eventually("the finding", () => /A scrub found damage/.test(market.supervisorOutput));
  const advice = /The database of order-1 is damaged.*bazaar down.*bazaar recover/s;
  const { stdout } = await market.run("status");
  assert.match(stdout, advice);
  assert.match(stdout, /^last scrub: order-1 at \d{4}-/m);
  assert.match((await market.run("doctor")).stdout, /The database of order-1 is damaged.*recover/s);
  const metrics = (await call(`${market.url}/metrics`)).body;
  assert.match(metrics, /^bazaar_store_damaged\S* 1$/m);
  assert.match(metrics, /^bazaar_store_scrub_finished_timestamp_seconds\S* \d{10}/m);
  assert.doesNotMatch((await call(`${market.url}/cluster`)).body, /scrub|recentHashes/);
  await ledger.placeOrders(1);

  await market.stop();
  const { plan } = JSON.parse((await market.run("recover", "--standalone", "--json")).stdout);
  await runSuccessfully(market, "recover", "--standalone", "--choose", plan.choices[0].id);
  await market.up();
  await assertReplicasAgree(market, ledger);
});
