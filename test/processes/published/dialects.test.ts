/**
 * Tests that `up --dialect NAME` imitates the HTTP API of a published course system, as that system's documents
 * describe it.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { call } from "../../../lab/harness/http.ts";
import { bazaar } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { dialectNames } from "../../../src/protocol/dialects.ts";
import { requestTimeouts } from "../../../src/protocol/request-deadlines.ts";
import { countOrders } from "../../proof/large-market.ts";
import { isFullDepth, leaseTimeoutMs, startMarket } from "../market.test-support.ts";
import { killLeaderAndAwaitOrders, ShopCommand, waitForOrderCount } from "../visitor.test-support.ts";
import { assertDocumentedReply, examplesByDialect } from "./documented-calls.test-support.ts";
import { publishedClients } from "./published-clients.test-support.ts";

for (const dialect of dialectNames) {
  // Unless the tests run at full depth, failover is tested only for the `asterix` dialect, because demo.test.ts and
  // package.test.ts cover the other dialects.
  const hasFailover = isFullDepth || dialect === "asterix";
  test(`with --dialect ${dialect}, the market gives the replies that the published system documents`, async (t) => {
    const market = await startMarket(t, {
      orders: hasFailover ? 3 : 1,
      catalogs: 1,
      words: ["--dialect", dialect],
    });
    const { url } = market;
    const { contentType, calls, leaderless } = examplesByDialect[dialect];
    const { resource } = await market.status();
    for (const call of calls) {
      await t.test(
        `in a published system's API, the request ${call.ask} gets status ${call.status}`,
        async () => {
          const held = async (): Promise<void> =>
            assertDocumentedReply(url, call, contentType, (await market.process(await market.leader())).port);
          if (call.kept === undefined) return await held();
          // Retry, because the front-end caches a read only while it has a lease, which it may briefly lose on a busy
          // machine.
          const isHeld = () =>
            held().then(
              () => true,
              () => false,
            );
          await eventually(`${call.kept} to be cached`, isHeld, leaseTimeoutMs);
        },
      );
    }

    await t.test(
      "a client that is written like the published system's own client runs successfully from start to end",
      () => publishedClients[dialect](url),
    );

    const missing = await call(`${url}/api/orders/999`);
    assert.equal(missing.status, 404, "the API is complete under /api");
    assert.match(missing.body, /order-not-found/);

    const does = hasFailover ? "survives a killed leader" : "places orders";
    await t.test(
      `\`bazaar shop\`, using the published system's own API, ${does}, and learns the outcome of every order`,
      async (t) => {
        const before = await countOrders(market);
        // Buy few units at a time, because the book market has only 35 copies.
        const visitor = new ShopCommand(t, market, "--dialect", dialect, "--quantity", "1", "--rate", "10");
        await waitForOrderCount(market, before + 2);
        if (hasFailover) await killLeaderAndAwaitOrders(market, 1);
        const { ordersUnknown, ordersPlaced } = await visitor.stopAndVerify();
        assert.deepEqual([ordersUnknown, ordersPlaced], [0, (await countOrders(market)) - before]);
      },
    );

    for (const name of hasFailover ? await market.followers() : ["order-1"])
      await market.killAndKeepDown(name);
    // Wait until the front-end has had no leader for a while. Before that, it would hold an order back in the hope of a
    // new leader, instead of refusing it.
    const isLost = async (): Promise<boolean> => {
      const { headers } = await call(`${url}/api/${resource}?consistency=stale`);
      return Number(headers.get("age")) * 1_000 >= requestTimeouts.leaderlessMs;
    };
    await eventually("no leader to be known for long", isLost);
    for (const call of leaderless) {
      await t.test(
        `in a published system's API, the request ${call.ask} gets status ${call.status} while there is no leader`,
        async () => {
          await assertDocumentedReply(url, call, contentType, undefined);
        },
      );
    }
  });
}

test("`verify` accepts a history that `shop --alone` recorded while the market restocked automatically", async (t) => {
  const items = ["tux", "fox"].map((name) => ({ name, price: 1, quantity: 100 }));
  const restock = { every: 1, when: 0, to: 100 };
  const market = await startMarket(t, {
    ...{ standalone: true, words: ["--dialect", "toystore"] },
    definition: { name: "toys", resource: "products", sides: ["buy"], restock, items },
  });
  for (const [item, ...words] of [
    ["tux", "--url", market.url, "--dialect", "toystore"],
    ["fox", "--data", market.data],
  ] as const) {
    const record = market.file(`${item}.jsonl`);
    const load = [
      "--items",
      item,
      "--sides",
      "buy",
      "--quantity",
      "50",
      "--rate",
      "20",
      "--iterations",
      "10",
    ];
    const shopped = await bazaar(
      "shop",
      "--real-shop",
      ...words,
      ...load,
      "--alone",
      "--record",
      record,
      "--json",
    );
    assert.ok(JSON.parse(shopped.stdout).ordersPlaced > 2, "more was sold than there was at first");
    const { code, stdout } = await bazaar("verify", record);
    assert.equal(code, 0, stdout);
    assert.match(stdout, /^ok: .*, values exact\n/);
  }
});
