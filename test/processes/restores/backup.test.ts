/**
 * Tests `export`, `backup` and `restore` while orders continue and leaders are killed. Every replica must export the
 * same bytes. A backup must contain every order acknowledged before it began. A restored market must work, without the
 * orders placed after the backup.
 */
import assert from "node:assert/strict";
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { test } from "node:test";
import { type Answer, call, dataOf } from "../../../lab/harness/http.ts";
import type { Market } from "../../../lab/harness/market.ts";
import { bazaar } from "../../../lab/harness/processes.ts";
import { isFullDepth, runSuccessfully, startMarket } from "../market.test-support.ts";
import { waitForOrderCount } from "../visitor.test-support.ts";

async function placeOrder(market: Market, key?: string): Promise<Answer> {
  const body = { name: "FishCo", quantity: 1, customer: "Ada" };
  return await call(`${market.url}/orders`, { body, ...(key !== undefined && { key }) });
}

function requiredHeader(answer: Answer, name: string): string {
  return answer.headers.get(name) ?? assert.fail(`no ${name} in ${answer.body}`);
}

const replyPosition = (answer: Answer): number => Number(requiredHeader(answer, "bazaar-position"));

/** Returns the CSV export of the replica `name`: all orders as they were at log position `position`. */
async function exportOrdersThrough(market: Market, name: string, position: number | string): Promise<string> {
  const { code, stdout, stderr } = await market.run("export", name, "--through", `${position}`);
  assert.equal(code, 0, stderr);
  return stdout;
}

test("a backup taken under load and during a failover restores every order acknowledged before it began", async (t) => {
  const market = await startMarket(t, { catalogs: 0 });
  const early = await placeOrder(market, "early");
  // Export at a position slightly after the last order, which the log will reach through ticks alone. An idle replica
  // is slow to write ticks to its database, so `export` must make it flush them.
  assert.match(await exportOrdersThrough(market, "order-1", replyPosition(early) + 4), /FishCo/);
  const ordersMin = isFullDepth ? 400 : 100;
  const shopping = market.run("shop", "--iterations", `${isFullDepth ? 150 : 40}`, "--clients", "8");
  await waitForOrderCount(market, ordersMin / 2);
  await market.killOrPauseLeader("kill");
  const cancelled = await call(`${market.url}/orders/0/cancel`, { body: {} });
  assert.equal(cancelled.status, 200);
  await waitForOrderCount(market, ordersMin);

  await t.test(
    "every replica exports identical bytes for the same log position, even after it was killed or while it is stopped",
    async () => {
      const { processes } = await market.untilHealthy();
      const through = Math.max(
        ...processes.map(({ role, position = 0 }) => (role === "order" ? position : 0)),
      );
      const replicas = ["order-1", "order-2", "order-3", "leader"];
      const [first = "", ...others] = await Promise.all(
        replicas.map((name) => exportOrdersThrough(market, name, through)),
      );
      for (const [i, other] of others.entries()) assert.ok(other === first, `${replicas[i + 1]} differs`);
      const [header = "", ...rows] = first.trimEnd().split("\r\n");
      assert.match(header, /^order_number,line,position,at,/);
      assert.ok(rows.length >= ordersMin, `${rows.length} rows`);
      const numbers = rows.map((row) => Number(row.split(",")[0]));
      assert.deepEqual(numbers, [...rows.keys()], "these orders have one line each, and none is missing");

      const at = replyPosition(cancelled);
      const statusAt = async (position: number) =>
        (await exportOrdersThrough(market, "order-3", position)).split("\r\n")[1]?.split(",")[5];
      assert.deepEqual([await statusAt(at - 1), await statusAt(at)], ["filled", "cancelled"]);
      await market.killAndKeepDown("order-2");
      assert.ok((await exportOrdersThrough(market, "order-2", through)) === first);
      await market.start("order-2");
      const later = await market.run("export", "order-2", "--through", "99999999");
      assert.equal(later.code, 1);
      assert.match(later.stderr, /reached position \d+, but the export needs position 99999999/);
    },
  );

  const acknowledged = await placeOrder(market);
  const file = market.file("market.bak");
  const taking = market.run("backup", file);
  await market.killOrPauseLeader("kill");
  const { code, stderr } = await taking;
  assert.equal(code, 0, stderr);
  const [, orders = "", position = ""] = /(\d+) orders, as of position (\d+)/.exec(stderr) ?? [];
  assert.ok(Number(orders) > Number(dataOf(acknowledged).number), stderr);
  assert.equal((await shopping).code, 0);
  const late = await placeOrder(market);
  const before = await exportOrdersThrough(market, "order-1", position);
  await market.stop();

  const directory = market.file("restored");
  const restored = await bazaar("restore", file, "--data", directory);
  assert.equal(restored.code, 0, restored.stderr);
  assert.match(restored.stderr, /whatever was erased, revoked or written off after 2.* repeat those changes/);
  assert.match(restored.stdout, /Settings are not restored.*BAZAAR_DATA.*give to --config/);
  const next = await startMarket(t, { catalogs: 1, prepare: (data) => renameSync(directory, data) });
  assert.ok(
    (await exportOrdersThrough(next, "order-1", position)) === before,
    "the same orders, byte by byte",
  );

  const repeated = await placeOrder(next, "early");
  assert.deepEqual(dataOf(repeated), dataOf(early));
  assert.equal(repeated.headers.get("idempotent-replayed"), "true");
  const lost = await placeOrder(next, requiredHeader(late, "idempotency-key"));
  assert.match(lost.body, /"idempotency-key-expired"/);
  for (const path of ["stocks", "stocks/FishCo", "orders", "orders/0"]) {
    const read = await call(`${next.url}/${path}?atLeast=${replyPosition(late)}`);
    assert.equal(read.status, 410, read.body);
  }
  const first = await placeOrder(next);
  assert.equal(dataOf(first).number, Number(orders));
  const known = await call(`${next.url}/orders?customer=Ada&atLeast=${replyPosition(first)}`);
  assert.match(known.body, new RegExp(`^{"data":\\[{"number":${orders},`));
  // Check that the restored replicas agree and survive a restart, although their databases came from a backup, not the
  // log.
  await next.untilHealthy();
  assert.equal(await next.findReplicaDifferences("--deep"), "");
  await next.kill("order-1", "order-2", "order-3");
  await next.untilHealthy();
  // A replica that loses its data now needs a copy of a peer's state, because no log has the entries before the
  // restore.
  await next.killAndKeepDown("order-1");
  rmSync(next.replicaDirectory("order-1"), { recursive: true });
  await next.start("order-1");
  await next.untilHealthy();
  assert.equal((await call(`${next.url}/orders/${orders}`)).status, 200);
});

test("`backup` overwrites an existing file only with --force, and an interrupted `restore` can be run again", async (t) => {
  const market = await startMarket(t, { standalone: true });
  await placeOrder(market, "mine");
  const file = market.file("one.bak");
  await runSuccessfully(market, "backup", file);
  assert.equal(statSync(file).mode & 0o777, 0o600);
  const bytes = readFileSync(file);
  const again = await market.run("backup", file);
  assert.equal(again.code, 2);
  assert.match(again.stderr, /exists already/);
  assert.deepEqual(readFileSync(file), bytes);
  await placeOrder(market);
  await runSuccessfully(market, "backup", file, "--force", "--from", "order-1");
  assert.notDeepEqual(readFileSync(file), bytes);
  assert.match((await market.run("backup", "-")).stdout, /^bazaar backup 2\n/);
  assert.equal((await market.run("backup", market.file("none/two.bak"))).code, 1);
  await market.stop();
  assert.equal((await market.run("backup", market.file("two.bak"))).code, 4, "nothing runs");
  const backups = readdirSync(market.directory).filter((name) => name.includes("bak"));
  assert.deepEqual(backups, ["one.bak"]);

  const full = await market.run("restore", file);
  assert.equal(full.code, 2);
  assert.match(full.stderr, /already contains a market/);
  const cut = market.file("cut.bak");
  cpSync(file, cut);
  truncateSync(cut, bytes.length - 40);
  const directory = market.file("restored");
  const refused = await bazaar("restore", cut, "--data", directory);
  assert.equal(refused.code, 3, refused.stderr);
  assert.equal(readdirSync(market.directory).includes("restored"), false, "nothing was made");
  const something = await bazaar("restore", file, "--data", market.directory);
  assert.equal(something.code, 2, something.stderr);
  assert.match(something.stderr, /is not empty/);

  mkdirSync(`${directory}/order-1`, { recursive: true });
  writeFileSync(`${directory}/restoring`, "");
  writeFileSync(`${directory}/order-1/orders.sqlite`, "half of a database");
  const started = await bazaar("up", "--data", directory, "--port", "0");
  assert.equal(started.code, 2);
  assert.match(started.stderr, /A restore into .* was interrupted/);
  // Unless the tests run at full depth, restore only one replica to save time. The previous test already restores
  // three.
  const replicas = isFullDepth ? 3 : 1;
  const restored = await bazaar("restore", file, "--data", directory, "--orders", `${replicas}`);
  assert.equal(restored.code, 0, restored.stderr);
  const next = await startMarket(t, {
    catalogs: 0,
    standalone: replicas === 1,
    prepare: (data) => renameSync(directory, data),
  });
  assert.equal((await placeOrder(next, "mine")).headers.get("idempotent-replayed"), "true");
  assert.equal((await next.processes("order")).length, replicas);
});
