/** Tests a market whose log is on real PostgreSQL servers. */

import assert from "node:assert/strict";
import { test } from "node:test";
import {
  hasPostgres,
  PostgresCluster,
} from "../../../src/replication/external/postgres/postgres-cluster.test-support.ts";
import { isFullDepth, registerCleanup, startMarket } from "../market.test-support.ts";
import { awaitMoreOrders, ShopCommand } from "../visitor.test-support.ts";

const skip = hasPostgres ? false : "PostgreSQL is not installed";

test("a market with its log on PostgreSQL keeps every order when the primary dies", { skip }, async (t) => {
  const postgres = await PostgresCluster.start("a", "b", "c");
  registerCleanup(t, () => postgres.close());
  const market = await startMarket(t, { catalogs: 1, words: ["--log", postgres.url("sale")] });
  const shop = new ShopCommand(t, market, ...(isFullDepth ? [] : ["--rate", "30"]));
  await awaitMoreOrders(market, 6);
  await postgres.kill(postgres.server("a"));
  await postgres.promote(postgres.server("b"), postgres.server("c"));
  await awaitMoreOrders(market, 20);
  assert.equal((await shop.stopAndVerify()).everyOrderQueried, true);
  await market.untilHealthy();
  assert.equal(await market.findReplicaDifferences(), "");

  const other = { orders: 1, catalogs: 0 };
  await assert.rejects(
    startMarket(t, { ...other, words: ["--log", postgres.url("sale")] }),
    /belongs to the market "stocks"[\s\S]*\?name=NAME/,
  );
});

test("a PostgreSQL server without a standby is refused with instructions", { skip }, async (t) => {
  const postgres = await PostgresCluster.start("single");
  registerCleanup(t, () => postgres.close());
  const single = { orders: 1, catalogs: 0 };
  await assert.rejects(
    startMarket(t, { ...single, words: ["--log", postgres.url("sale")] }),
    /has no synchronous standby[\s\S]*set synchronous_standby_names, or add replication=external/,
  );
  const market = await startMarket(t, {
    ...single,
    words: ["--log", `${postgres.url("sale")}&replication=none`],
  });
  assert.match((await market.run("doctor")).stdout, /^notice +engine: PostgreSQL has no standby/m);
});
