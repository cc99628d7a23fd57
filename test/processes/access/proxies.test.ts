/**
 * Tests the nginx and Caddy configurations in deploy/ as reverse proxies for a `shop` market and an `open` one. Only
 * their addresses, certificates and idle timeout are changed.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { get } from "node:https";
import { connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { type TestContext, test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { httpLimits } from "../../../src/api/http/request/limits.ts";
import { readEventStream, stockEvent } from "../../../src/api/routes/live/page.test-support.ts";
import { importLimits } from "../../../src/imports/findings/limits.ts";
import { makeCertificate, skipWithoutOpenssl } from "../../../src/lib/certificate.test-support.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import { portOf } from "../../../src/lib/net/server-socket.ts";
import { stdoutOf } from "../access.test-support.ts";
import { collectPageErrors, launchChromium, skipWithoutChromium } from "../browser.test-support.ts";
import { callOverHttps, type SecureAnswer, type SecureRequest, shopHostname } from "../https.test-support.ts";
import { isFullDepth, registerCleanup, shareMarket } from "../market.test-support.ts";
import { type ProxyName, skipWithoutProxy, startProxy } from "../proxy.test-support.ts";

const operatorToken = "sesame";
const market = shareMarket({
  ...{ standalone: true, environment: { BAZAAR_TOKEN: operatorToken } },
  words: ["--access", "shop", "--trust-proxy", "127.0.0.1"],
});

/** Has no token, and trusts no proxy. */
const openMarket = shareMarket({ standalone: true, words: ["--access", "open"] });

const idleSeconds = 2;

/** Returns the proxy's configuration from deploy/, with the test's ports, certificate and idle timeout. */
function adaptProxyConfig(
  name: ProxyName,
  port: number,
  upstream: number,
  { cert, key }: { cert: string; key: string },
): string {
  let site = readFileSync(
    new URL(`../../../deploy/${name === "nginx" ? "nginx.conf" : "Caddyfile"}`, import.meta.url),
    "utf8",
  );
  const replace = (pattern: RegExp, by: string): void => {
    assert.match(site, pattern);
    site = site.replace(pattern, by);
  };
  const idle = /(?<=keepalive(?:_timeout)? )\d+(?=s)/;
  assert.ok(Number(idle.exec(site)?.[0]) * 1_000 < httpLimits.keepAliveMs);
  replace(idle, `${idleSeconds}`);
  replace(/127\.0\.0\.1:8000/, `127.0.0.1:${upstream}`);
  if (name === "nginx") {
    replace(/listen 443/, `listen 127.0.0.1:${port}`);
    replace(/\S+fullchain\.pem/, cert);
    replace(/\S+privkey\.pem/, key);
  } else replace(/^shop\.example \{/m, `https://:${port} {\nbind 127.0.0.1\ntls ${cert} ${key}`);
  return site;
}

/** Starts a TCP relay in front of the market, which counts the connections that the proxy opens. */
async function startCountingRelay(t: TestContext): Promise<{ port: number; accepted: number; open: number }> {
  const server = createServer({ noDelay: true }, (socket) => {
    relay.accepted++;
    relay.open++;
    pipeline(
      socket,
      connect({ port: market().port, host: "127.0.0.1", noDelay: true }),
      socket,
      () => relay.open--,
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  registerCleanup(t, () => server.close());
  const relay = { port: portOf(server), accepted: 0, open: 0 };
  return relay;
}

function parseOkReply({ status, body }: SecureAnswer) {
  assert.equal(status, 200, body.slice(0, 500));
  return JSON.parse(body);
}

async function setRateLimitPerAddress(requestsPerAddress: number): Promise<void> {
  dataOf(
    await call(`${market().url}/access`, {
      method: "PATCH",
      body: { requestsPerAddress },
      token: operatorToken,
    }),
  );
}

test("behind nginx with a bare proxy_pass, a visitor may not administer an open market", {
  skip: skipWithoutProxy("nginx"),
}, async (t) => {
  const port = await choosePort();
  await startProxy(
    t,
    "nginx",
    port,
    `server { listen 127.0.0.1:${port}; location / { proxy_pass ${openMarket().url}; } }`,
  );
  assert.equal((await call(`http://127.0.0.1:${port}/stocks`)).status, 200);
  assert.equal((await call(`http://127.0.0.1:${port}/orders`)).status, 401);
});

for (const name of ["nginx", "caddy"] as const) {
  test(`behind ${name} with the configuration in deploy/, a visitor of an open market can shop but not administer`, {
    skip: skipWithoutProxy(name) || skipWithoutOpenssl,
  }, async (t) => {
    const files = makeCertificate(t, shopHostname);
    const port = await choosePort();
    await startProxy(t, name, port, adaptProxyConfig(name, port, openMarket().port, files));
    const visit = (request: string, body?: object, headers: Record<string, string> = {}) => {
      const [method = "", path = ""] = request.split(" ");
      return callOverHttps(`https://127.0.0.1:${port}/bazaar${path}`, {
        ...{
          method,
          ca: readFileSync(files.cert),
          headers: { "content-type": "application/json", ...headers },
        },
        ...(body && { body: JSON.stringify(body) }),
      });
    };
    const draft = { name: `draft-${name}`, quantity: 1 };
    dataOf(
      await call(`${openMarket().url}/stocks`, {
        method: "POST",
        body: { ...draft, priceMinor: 5, hidden: true },
      }),
    );
    dataOf(await call(`${openMarket().url}/stocks/${draft.name}`));
    assert.equal((await visit(`GET /stocks/${draft.name}`)).status, 404);
    assert.equal((await visit("POST /orders", draft)).status, 404);

    const customer = "ada@example.org";
    const { number, secret } = parseOkReply(
      await visit("POST /orders", { name: "FishCo", quantity: 1, customer }),
    ).data;
    assert.equal(parseOkReply(await visit(`GET /orders/${number}`)).data.customer, undefined);
    assert.equal(parseOkReply(await visit(`GET /orders/${number}?secret=${secret}`)).data.customer, customer);

    const { secret: key } = JSON.parse(
      await stdoutOf(openMarket(), "key", "add", name, "--scope", "admin", "--json"),
    );
    for (const [request, body] of [
      ["GET /to-ship"],
      ["GET /orders?format=csv"],
      ["PATCH /stocks/FishCo", { priceMinor: 1 }],
      ["POST /customers/forget", { customer: "nobody" }],
    ] as const) {
      const refusal = await visit(request, body);
      assert.equal(refusal.status, 401, request);
      assert.match(refusal.body, /came through a proxy.*bazaar key add.*Authorization: Bearer/);
      assert.equal((await visit(request, body, { authorization: `Bearer ${key}` })).status, 200, request);
    }
  });

  test(`the market works behind ${name} with the configuration in deploy/`, {
    skip: skipWithoutProxy(name) || skipWithoutOpenssl,
  }, async (t) => {
    const files = makeCertificate(t, shopHostname);
    const [port, relay] = [await choosePort(), await startCountingRelay(t)];
    await startProxy(t, name, port, adaptProxyConfig(name, port, relay.port, files));
    const origin = `https://127.0.0.1:${port}`;
    const ca = readFileSync(files.cert);
    const asStranger = (path: string, request: SecureRequest = {}) =>
      callOverHttps(`${origin}/bazaar${path}`, { ca, ...request });
    const asShop = (path: string, body?: string, headers: object = { "content-type": "application/json" }) =>
      asStranger(path, {
        headers: { authorization: `Bearer ${operatorToken}`, ...headers },
        ...(body !== undefined && { body }),
      });
    const order = JSON.stringify({ name: "FishCo", quantity: 1 });
    const csv = { "content-type": "text/csv" };

    await t.test(
      "the proxy reuses its connections to the market, and closes idle ones before the market does",
      async () => {
        for (let i = 0; i < 10; i++) parseOkReply(await asShop("/orders", order));
        assert.ok(relay.accepted < 5, `${relay.accepted} connections`);
        await eventually("the proxy to close it", () => relay.open === 0, httpLimits.keepAliveMs / 3);
      },
    );

    await t.test("the proxy forwards URL-encoded item names and the Host header unchanged", async () => {
      const item = `${name} 1/2%?`;
      parseOkReply(await asShop("/stocks", JSON.stringify({ name: item, priceMinor: 5, quantity: 1 })));
      for (const base of ["/stocks", "/api/-/items"])
        assert.equal(parseOkReply(await asStranger(`${base}/${encodeURIComponent(item)}`)).data.name, item);
      assert.equal((await asStranger("/orders", { body: order })).status, 401);
      assert.equal((await asStranger("/cluster")).status, 401);
      // This tests the Host header: the market accepts a POST without a Content-Type only if its Origin matches Host.
      const { number } = parseOkReply(await asShop("/orders", order)).data;
      parseOkReply(await asShop(`/orders/${number}/cancel`, "", { origin }));
    });

    await t.test(
      "a large CSV import passes through the proxy, and its export is streamed back complete",
      async () => {
        const rows = Array.from(
          { length: isFullDepth ? 5_000 : 2_000 },
          (_, i) => `${name}-${i},1.50,3,${"x".repeat(1_000)}\n`,
        );
        parseOkReply(
          await asShop("/stocks/import?similar=new", `name,price,quantity,ignored\n${rows.join("")}`, csv),
        );
        const { headers, body } = await asShop("/stocks?format=csv");
        assert.equal(headers["transfer-encoding"], "chunked");
        assert.equal(body.match(new RegExp(`${name}-\\d+,`, "g"))?.length, rows.length);
        const largest = await asShop("/stocks/import", "\n".padStart(importLimits.fileBytes, "x"), csv);
        assert.match(largest.body, /^\{"error"/, "the market itself judges a file of the largest size");
      },
    );

    await t.test(
      "through the proxy, a long poll of the change feed returns at its timeout or with the next change",
      async () => {
        const after = (await asShop("/orders", order)).headers["bazaar-position"];
        const waiting = asShop(`/changes?after=${after}&wait=30`);
        assert.deepEqual(parseOkReply(await asShop(`/changes?after=${after}&wait=1`)).data, []);
        parseOkReply(await asShop("/orders", order));
        const { data, next } = parseOkReply(await waiting);
        assert.equal(data[0].kind, "order-placed");
        if (isFullDepth)
          assert.deepEqual(parseOkReply(await asShop(`/changes?after=${next}&wait=30`)).data, []);
      },
    );

    await t.test(
      "the proxy forwards live stock events without buffering, and closes the stream when the client disconnects",
      async () => {
        const item = `live-${name}`;
        parseOkReply(await asShop("/stocks", JSON.stringify({ name: item, priceMinor: 5, quantity: 2 })));
        const page = await readEventStream(
          get(`${origin}/bazaar/live?name=${item}`, { ca, servername: shopHostname }),
        );
        assert.deepEqual(await page.next(), stockEvent(item, 2));
        parseOkReply(await asShop("/orders", JSON.stringify({ name: item, quantity: 1 })));
        assert.deepEqual(await page.next(), stockEvent(item, 1));
        page.close();
        await eventually("the stream to close", async () =>
          /^bazaar_live_pages\{.*\} 0$/m.test((await asShop("/metrics")).body),
        );
      },
    );

    await t.test(
      "the API reference sends its example requests under the proxy's path prefix",
      { skip: skipWithoutChromium },
      async (t) => {
        const browser = await launchChromium();
        t.after(() => browser.close());
        const page = await browser.newPage({ ignoreHTTPSErrors: true });
        const wrong: string[] = [];
        collectPageErrors(page, origin, wrong);
        for (const base of isFullDepth ? ["", "/api", "/api/-"] : [name === "nginx" ? "/api/-" : ""]) {
          await page.goto(`${origin}/bazaar${base}/openapi.html`);
          // Use XPath, because `getByRole` is very slow on this long page.
          const form = page.locator('//h3[.="GET /stocks/{name}"]/following::form[1]');
          await form.getByRole("button", { name: "Send" }).click();
          assert.match(
            (await form.locator("[aria-live]").filter({ hasText: /\w/ }).textContent()) ?? "",
            /^200 /,
          );
        }
        assert.deepEqual(
          wrong.filter((line) => !line.includes("favicon.ico")),
          [],
        );
      },
    );

    await t.test(
      "through the proxy's HTTP/2, a browser with more than six live stock streams can still send requests",
      { skip: skipWithoutChromium },
      async (t) => {
        const { number } = parseOkReply(await asShop("/orders", order)).data;
        const browser = await launchChromium();
        t.after(() => browser.close());
        const page = await browser.newPage({ ignoreHTTPSErrors: true, bypassCSP: true });
        await page.goto(`${origin}/bazaar/livez`);
        await page.evaluate(`window.live = new Set();
        for (let i = 0; i < 8; i++) new EventSource("live?name=FishCo").onmessage = () => live.add(i);`);
        await eventually("an event in each stream", async () => (await page.evaluate("live.size")) === 8);
        // The market compares this request's Origin with Host, so the proxy must derive Host from HTTP/2's
        // `:authority`.
        const cancel = `fetch("orders/${number}/cancel", { method: "POST", headers: { authorization: "Bearer ${operatorToken}" } })`;
        assert.equal(await page.evaluate(`${cancel}.then(({ status }) => status)`), 200);
      },
    );

    await t.test(
      "behind the proxy, rate limits apply per real client address, and a forged X-Forwarded-For has no effect",
      async (t) => {
        await setRateLimitPerAddress(1);
        t.after(() => setRateLimitPerAddress(100));
        const statuses = async (from: (i: number) => string, forged: (i: number) => string) => {
          const requests = Array.from({ length: 20 }, (_, i) =>
            asStranger("/stocks/FishCo", {
              localAddress: from(i),
              headers: { "x-forwarded-for": forged(i) },
            }),
          );
          return new Set((await Promise.all(requests)).map(({ status }) => status));
        };
        await eventually("the limit", async () =>
          (
            await statuses(
              () => "127.0.0.2",
              (i) => `192.0.2.${i}`,
            )
          ).has(429),
        );
        const subnet = name === "nginx" ? 1 : 2;
        assert.deepEqual(
          await statuses(
            (i) => `127.0.${subnet}.${i + 1}`,
            () => "127.0.0.2",
          ),
          new Set([200]),
        );
      },
    );
  });
}
