/**
 * Records what the client library sends from a page in a real browser, and compares it with what the simulated buyers
 * of `rehearse` and of the benchmark `crowd` send. A relay before the market does the recording.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingMessage, request, type Server, type ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { build } from "esbuild";
import type { Page } from "playwright-core";
import { Crowd } from "../../../bench/browsers.ts";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { createBuyerApi } from "../../../lab/rehearse/buyer-api.ts";
import { root } from "../../../scripts/check.ts";
import { signBuyerToken } from "../../../src/client/index.ts";
import { portOf } from "../../../src/lib/net/server-socket.ts";
import { launchChromium, skipWithoutChromium } from "../browser.test-support.ts";
import { registerCleanup, shareMarket } from "../market.test-support.ts";

const operatorToken = "sesame";
const market = shareMarket({
  standalone: true,
  words: ["--access", "shop", "--allow-origin", "*"],
  environment: { BAZAAR_TOKEN: operatorToken },
});

const post = async (path: string, body: object): Promise<ReturnType<typeof dataOf>> =>
  dataOf(await call(market().url + path, { token: operatorToken, body }));

async function listen(t: TestContext, server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  registerCleanup(t, () => server.close().closeAllConnections());
  return `http://127.0.0.1:${portOf(server)}`;
}

/** The headers that the market reads, or that change what a cache does. A browser's version decides the others. */
const relevantHeaders =
  /^(authorization|content-.*|idempotency-key|origin|x-.*|access-control-.*|cache-control|pragma|cookie)$/;

function describeRequest({ method, url, headers }: IncomingMessage, body: string): string {
  const names = Object.keys(headers).filter((name) => relevantHeaders.test(name));
  const content = headers["access-control-request-headers"] ?? Object.keys(JSON.parse(body || "{}")).sort();
  return `${method} ${url} [${names.sort()}] ${content}`;
}

/** Starts a relay that records requests. Like a badly configured proxy, it declares every reply fresh for an hour. */
async function startRelay(t: TestContext): Promise<{ readonly url: string; readonly seen: string[] }> {
  const seen: string[] = [];
  const forward = async (incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> => {
    const [{ method, headers }, body] = [incoming, await text(incoming)];
    seen.push(describeRequest(incoming, body));
    request(market().url + incoming.url, { method, headers }, (reply) =>
      reply.pipe(
        outgoing.writeHead(reply.statusCode ?? 502, { ...reply.headers, "cache-control": "max-age=3600" }),
      ),
    ).end(body);
  };
  const relay = createServer((incoming, outgoing) => void forward(incoming, outgoing));
  return { url: await listen(t, relay), seen };
}

/** Opens a page that has the global `BazaarClient`. */
async function openShopPage(t: TestContext): Promise<Page> {
  const contents = `import { BazaarClient } from "./src/client/index.ts"; Object.assign(window, { BazaarClient });`;
  const { outputFiles } = await build({ stdin: { contents, resolveDir: root }, bundle: true, write: false });
  const shop = createServer((_, response) => response.setHeader("content-type", "text/html").end());
  const browser = await launchChromium();
  registerCleanup(t, () => browser.close());
  const page = await browser.newPage();
  await page.goto(await listen(t, shop));
  await page.evaluate(outputFiles[0]?.text ?? "");
  return page;
}

test("the client in a page", { skip: skipWithoutChromium }, async (t) => {
  await post("/sales", { name: "drop", items: ["GameStart"] });
  await post("/sales/drop/pause", {});
  const secret = String((await post("/keys", { name: "web", scopes: ["checkout"] })).secret);
  const token = await signBuyerToken({ secret, customer: "ada" });
  const page = await openShopPage(t);
  /** Runs a script with a new `client`, whose requests are never repeated, and returns them with the script's result. */
  const inPage = async (script: string): Promise<{ readonly seen: string[]; readonly result: unknown }> => {
    const { url, seen } = await startRelay(t);
    const options = JSON.stringify({ url, token, resource: "stocks", attemptTimeoutMs: 30_000 });
    const result = await page.evaluate(`(async (client) => { ${script} })(new BazaarClient(${options}))`);
    return { seen, result };
  };
  const wish = { name: "FishCo", quantity: 1 };
  const { seen: real } = await inPage(`
    const enough = new AbortController();
    let polls = 0;
    const onProgress = () => ++polls === 3 && enough.abort();
    await client.waitInQueue("drop", { onProgress, signal: enough.signal }).catch(() => {});
    for (const _ of [1, 2]) await client.hold(${JSON.stringify(wish)});`);

  await t.test("sends one preflight for all polls, and one for all holds", () => {
    const methods = real.map((line) => line.split(" ")[0]);
    assert.deepEqual(methods, ["OPTIONS", "POST", "POST", "POST", "OPTIONS", "POST", "POST"]);
  });

  await t.test("sends what a rehearsal's buyers send", async (t) => {
    const { url, seen } = await startRelay(t);
    const api = createBuyerApi([url], 8, t.signal);
    const poll = { path: "-/sales/drop/queue", token, browser: "ada", isPoll: true } as const;
    const joined = await api.call<{ ticket: string }>({ ...poll, body: {} });
    assert.ok(joined.error === undefined);
    for (const _ of [1, 2]) await api.call({ ...poll, body: { ticket: joined.data.ticket } });
    for (const _ of [1, 2]) await api.call({ path: "holds", token, browser: "ada", body: wish });
    assert.deepEqual(seen, real);
  });

  await t.test("sends what the benchmark's browsers send", async (t) => {
    const { url, seen } = await startRelay(t);
    const crowd = new Crowd(secret, async ({ method, path, headers, body }) => {
      const [reply] = await once(request(url + path, { method, headers }).end(body), "response");
      return await text(reply);
    });
    t.after(() => crowd.close());
    await crowd.join(1);
    await eventually("three polls", () => crowd.counts.polls >= 3 || undefined);
    assert.deepEqual(seen.slice(0, 4), real.slice(0, 4));
  });

  await t.test("gets no stale reply, even if a proxy lets the browser cache replies", async () => {
    const { result } = await inPage(`
      const read = async () => (await client.item("FishCo")).item.held;
      const before = await read();
      await client.hold(${JSON.stringify(wish)});
      return (await read()) - before;`);
    assert.equal(result, 1);
  });

  await t.test("can send tracing headers, which cost no further preflights", async () => {
    const { seen, result } = await inPage(`
      const plain = fetch;
      const traced = { traceparent: "00-1-2-01", tracestate: "a=b", baggage: "c=d", "sentry-trace": "1-2" };
      window.fetch = (url, init) => plain(url, { ...init, headers: { ...init.headers, ...traced } });
      await client.queue("drop");
      return (await client.queue("drop")).kind;`);
    assert.deepEqual([result, seen.length], ["waiting", 3]);
  });
});
