/** Runs a copy of published/client.mjs against each system, as published and safe, while servers fail. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import type { Market } from "../../../lab/harness/market.ts";
import { collectOutput } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import { type DialectName, dialectNames } from "../../../src/protocol/dialects.ts";
import { runSuccessfully, startMarket, temporaryDirectory } from "../market.test-support.ts";

async function runClient(t: TestContext, ...words: readonly string[]) {
  const copy = join(temporaryDirectory(t), "client.mjs");
  copyFileSync(join(import.meta.dirname, "../../../published/client.mjs"), copy);
  const child = spawn(process.execPath, [copy, ...words]);
  const output = collectOutput(child);
  const [code] = await once(child, "close");
  return { code, output: output.stdout + output.stderr };
}

/** Passes requests on to the market, each after `before` has finished. `statuses` collects the market's answers. */
async function openRelay(
  t: TestContext,
  market: Market,
  before: (method: string, path: string) => Promise<void>,
  rewrite = (body: string): string => body,
) {
  const statuses: number[] = [];
  const relay = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method = "", url = "" } = request;
    const body = await text(request);
    await before(method, url);
    const reply = await fetch(market.url + url, {
      method,
      ...(body !== "" && {
        body: rewrite(body),
        headers: { "content-type": `${request.headers["content-type"]}` },
      }),
    });
    statuses.push(reply.status);
    response.writeHead(reply.status).end(await reply.text());
  };
  const server = createServer((request, response) => void relay(request, response)).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, statuses };
}

/** Starts the system with `--exact`, but on free ports. Pygmy gets a third catalog. */
async function startAsPublished(t: TestContext, system: DialectName): Promise<Market> {
  const others = system === "pygmy" ? ["catalog-2", "catalog-3"] : ["order-3"];
  const addresses: Record<string, string> = {};
  const port = await choosePort();
  for (const name of ["catalog-1", "order-1", "order-2", ...others])
    addresses[name] = `127.0.0.1:${await choosePort()}`;
  const file = join(temporaryDirectory(t), "addresses.json");
  writeFileSync(file, JSON.stringify({ ...addresses, "frontend-1": `127.0.0.1:${port}` }));
  return await startMarket(t, {
    words: ["--protocol", system, "--exact", "--addresses", file],
    port,
  });
}

const isOrder = (method: string, path: string): boolean => method === "POST" || path.startsWith("/buy");

/** Raises each of the client's orders above the stock. Asterix refuses that with the status 500. */
async function assertRefusalIsCounted(t: TestContext, market: Market): Promise<void> {
  const raise = (body: string): string => JSON.stringify({ ...JSON.parse(body), type: "buy", quantity: 1e9 });
  const { url } = await openRelay(t, market, async () => undefined, raise);
  const { code, output } = await runClient(t, "asterix", "--url", url, "--p", "1", "--rounds", "2");
  assert.match(output, / -> 500 [\s\S]*Failed requests: 0\. .*unknown outcome: 0\. Refused orders: 2\./);
  assert.equal(code, 0);
}

for (const system of dialectNames)
  for (const isSafe of [false, true])
    test(`the client passes against ${system} ${isSafe ? "on Bazaar's protocol" : "as published"} while an order server is killed, and counts each failure`, async (t) => {
      const market = await (isSafe
        ? startMarket(t, { words: ["--dialect", system] }, { awaitsLeader: false })
        : startAsPublished(t, system));
      assert.ok(market.supervisorOutput.includes(`client.mjs ${system} --url '${market.url}'\n`));
      /** The places of the orders in `statuses`. */
      const orders: number[] = [];
      let isKilled = false;
      const { url, statuses } = await openRelay(t, market, async (method, path): Promise<void> => {
        if (!isOrder(method, path)) return;
        // Flask refuses to buy back what nobody has bought, so the first orders may all be refused.
        if (!isKilled && orders.length >= 4 && orders.some((at) => statuses[at] === 200)) {
          isKilled = true;
          await market.killAndKeepDown(system === "pygmy" && !isSafe ? "order-1" : await market.leader());
        }
        orders.push(statuses.length);
      });
      const { code, output } = await runClient(t, system, "--url", url, "--p", "1", "--rounds", "30");
      assert.equal(code, 0, output);
      assert.ok(isKilled && orders.length >= 15, output);
      assert.match(output, /^ok: /m);
      const failures = statuses.filter((status) => status >= 500).length;
      assert.match(
        output,
        new RegExp(`^Confirmed orders: [1-9]\\d*\\. Failed requests: ${failures}\\.`, "m"),
      );
      const failedOrders = output.match(/^(POST|GET \/buy).* -> 5\d\d /gm)?.length ?? 0;
      assert.ok(output.includes(`unknown outcome: ${failedOrders}.`), output);
      // Only Asterix's documents promise to hide a crash from clients.
      if (isSafe || system === "asterix") assert.equal(failures, 0, output);
      t.diagnostic(output.trim().split("\n").at(-1) ?? "");
      if (isSafe) return;
      if (system === "asterix") await assertRefusalIsCounted(t, market);
      for (const { name } of await market.processes("order")) await market.killAndKeepDown(name);
      const unserved = await runClient(t, system, "--url", market.url, "--p", "1", "--rounds", "2");
      assert.match(unserved.output, /^PROBLEM: no order was confirmed, and \d failed\./m);
      assert.equal(unserved.code, 1);
    });

test("the client reports its order when two leaders have given one number to two orders", async (t) => {
  const market = await startAsPublished(t, "toystore");
  // The leader is paused with another client's order, and never hears of its successor's.
  await runSuccessfully(market, "cut", "order-3", "order-2");
  await runSuccessfully(market, "cut", "order-3", "order-1");
  await market.pause("order-3");
  const other = fetch(`http://127.0.0.1:${(await market.process("order-3")).port}/orders`, {
    method: "POST",
    body: '{"name": "tux", "qty": 9}',
  });
  const leads = async (name: string): Promise<void> => {
    const { port } = await market.process(name);
    await eventually(
      `${name} leads`,
      async () => (await (await fetch(`${market.url}/send_leader_info`)).text()).includes(`${port}`),
      30_000,
    );
  };
  await leads("order-2");
  let queries = 0;
  const { url } = await openRelay(t, market, async (_, path) => {
    // The client repeats its query until the front-end has chosen the old leader again.
    if (path !== "/orders/0" || ++queries > 1) return;
    await market.resume("order-3");
    assert.deepEqual(await (await other).json(), { data: { order_number: 0 } });
    await market.killAndKeepDown("order-2");
  });
  const { code, output } = await runClient(t, "toystore", "--url", url, "--p", "1", "--rounds", "1");
  assert.match(output, /^PROBLEM: order 0 was confirmed as buy [1-5] of \w+; the server has buy 9 of tux$/m);
  assert.equal(code, 1);
});

test("the client refuses wrong arguments, and fails if no system answers", async (t) => {
  for (const words of ["", "shop", "flask --p 2", "flask --rounds x", "flask --url here", "flask --fast"]) {
    const { code, output } = await runClient(t, ...words.split(" "));
    assert.equal(code, 2, output);
    assert.match(output, /^Usage: /m);
    assert.doesNotMatch(output, /TypeError/);
  }
  const help = await runClient(t, "--help");
  assert.deepEqual([help.code, help.output.startsWith("Usage: ")], [0, true]);
  const { code, output } = await runClient(
    t,
    "flask",
    "--url",
    `http://127.0.0.1:${await choosePort()}`,
    "--rounds",
    "1",
  );
  assert.match(output, /no answer: ECONNREFUSED[\s\S]*PROBLEM: no look-up found an item/);
  assert.equal(code, 1);
});
