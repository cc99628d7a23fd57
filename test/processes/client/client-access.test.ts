/**
 * Tests the client library against a market in `shop` access mode: with API keys, as a buyer, over TLS, and in a
 * browser.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, request, type Server } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { setDefaultCACertificates } from "node:tls";
import { build } from "esbuild";
import { eventually } from "../../../lab/harness/wait.ts";
import { root } from "../../../scripts/check.ts";
import { BazaarClient, type ClientOptions, type Scope, signBuyerToken } from "../../../src/client/index.ts";
import { makeCertificate } from "../../../src/lib/certificate.test-support.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import { launchChromium, skipWithoutChromium } from "../browser.test-support.ts";
import { registerCleanup, shareMarket } from "../market.test-support.ts";

const operatorToken = "the-operator's-token";
const pagePort = await choosePort();
const market = shareMarket({
  standalone: true,
  definition: {
    name: "tea-shop",
    resource: "teas",
    currency: "EUR",
    items: ["Assam", "Sencha", "Oolong"].map((name) => ({ name, price: 2, quantity: 100 })),
  },
  words: ["--access", "shop", "--allow-origin", `http://127.0.0.1:${pagePort}`],
  environment: { BAZAAR_TOKEN: operatorToken },
});

function createClient(t: TestContext, options: Partial<ClientOptions> = {}): BazaarClient {
  const client = new BazaarClient({ url: market().url, ...options });
  registerCleanup(t, () => client.close());
  return client;
}

async function addKey(
  t: TestContext,
  scope: Scope,
): Promise<{ readonly id: number; readonly secret: string }> {
  const added = await createClient(t, { token: operatorToken }).addKey({ name: scope, scopes: [scope] });
  assert.ok(added.kind === "added");
  return { id: added.apiKey.id, secret: added.secret };
}

async function listen(t: TestContext, server: Server, port = 0): Promise<number> {
  await once(server.listen(port, "127.0.0.1"), "listening");
  registerCleanup(t, () => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

test("with the client library, an admin manages API keys and access settings, and the change feed reports these changes", async (t) => {
  const admin = createClient(t, { token: operatorToken });
  const { id, secret } = await addKey(t, "read");
  const reader = createClient(t, { token: secret });
  assert.partialDeepStrictEqual(await admin.keys(), [
    { id, name: "read", scopes: ["read"], status: "active" },
  ]);
  assert.equal(await reader.resource(), "teas");
  await assert.rejects(reader.keys(), { code: "not-authorised", status: 403 });
  const access = { ...(await admin.access()), kind: "shop", secondsPerItem: 1_000 };
  assert.partialDeepStrictEqual(await admin.changeAccess({ secondsPerItem: 1_000 }), { access });
  assert.partialDeepStrictEqual(await admin.revokeKey(id), { apiKey: { id, status: "revoked" } });
  assert.partialDeepStrictEqual(await admin.resumeKey(id), { kind: "refused", reason: "key-revoked" });
  await assert.rejects(reader.item("Assam"), { code: "not-authorised", status: 401 });
  assert.partialDeepStrictEqual((await admin.changes({ after: id - 1 })).changes, [
    { kind: "key-added", key: { id, status: "active" }, by: { key: "BAZAAR_TOKEN" } },
    { kind: "access-changed", access },
    { kind: "key-changed", key: { id, status: "revoked" } },
  ]);
});

test("the change feed attributes each stock change to the API key that made it, and includes its note", async (t) => {
  const { id, secret } = await addKey(t, "stock");
  const stock = createClient(t, { token: secret });
  const checkout = createClient(t, { token: (await addKey(t, "checkout")).secret });
  await stock.addItem({ name: "Mate", sku: "m-1", priceMinor: 300, quantity: 5, note: "new" });
  assert.partialDeepStrictEqual(await checkout.item("Mate"), { item: { quantity: 5 } });
  await stock.changeItem("Mate", { delta: -1, note: "wet" });
  await stock.importItems("name,price\nMate,4\n", { note: "price list", similar: "new" });
  for (const name of ["Mate", { sku: "m-1" }])
    assert.partialDeepStrictEqual(await checkout.item(name), { item: { quantity: 4, priceMinor: 400 } });
  assert.equal((await checkout.item("no such")).kind, "missing");
  const bought = await checkout.order({ name: "Mate", quantity: 2 });
  assert.ok(bought.kind === "placed");
  await checkout.returnUnits(bought.order.number, { lines: [{ line: 0, quantity: 1 }], note: "too bitter" });
  assert.equal(
    (await checkout.cancelOrder(bought.order.number, { note: "unpaid" }, "cancel-1")).key,
    "cancel-1",
  );
  assert.equal((await checkout.cancelOrder(bought.order.number, "cancel-2")).key, "cancel-2");
  const { changes } = await createClient(t, { token: operatorToken }).changes({ after: id });
  assert.partialDeepStrictEqual(changes, [
    { kind: "item-added", by: { key: "stock", keyId: id }, note: "new" },
    { note: "wet" },
    { note: "price list" },
    { kind: "units-returned", by: { key: "checkout" }, note: "too bitter" },
    { kind: "order-cancelled", note: "unpaid" },
  ]);
});

test("the client returns a refusal when a buyer holds too many units, but waits and retries when the buyer is rate-limited", async (t) => {
  const { secret } = await addKey(t, "checkout");
  const buyer = createClient(t, { token: await signBuyerToken({ secret, customer: "ada" }) });
  assert.equal((await buyer.hold({ name: "Assam", quantity: 8, expiresIn: 20 })).kind, "held");
  const greedy = await buyer.hold({ name: "Assam", quantity: 3 });
  assert.ok(greedy.kind === "refused");
  assert.partialDeepStrictEqual(greedy, {
    reason: "buyer-limit",
    limit: "units",
    available: 2,
    facts: { attempts: 1 },
  });
  assert.ok(Number(greedy.retryAfterMs) >= 1_000 && Number(greedy.retryAfterMs) <= 22_000);

  const repeated = await eventually("a 429", async () => {
    const found = await Promise.all(Array.from({ length: 14 }, () => buyer.item("Assam")));
    assert.ok(found.every(({ kind }) => kind === "found"));
    return found.find(({ facts }) => facts.attempts > 1);
  });
  assert.ok(buyer.counters.retries429 > 0 && repeated.facts.endNs - repeated.facts.startNs > 0.99e9);
});

test("the client works through an HTTPS proxy with a path prefix, and sends nothing while the certificate is untrusted", async (t) => {
  const files = makeCertificate(t);
  const cert = readFileSync(files.cert, "utf8");
  const proxy = createSecureServer({ cert, key: readFileSync(files.key) }, (incoming, outgoing) => {
    const { method, headers, url = "" } = incoming;
    if (!url.startsWith("/shop/")) outgoing.writeHead(404).end();
    else
      incoming.pipe(
        request(market().url + url.slice("/shop".length), { method, headers }, (reply) =>
          reply.pipe(outgoing.writeHead(reply.statusCode ?? 502, reply.headers)),
        ),
      );
  });
  const options = {
    url: `https://localhost:${await listen(t, proxy)}/shop/`,
    token: (await addKey(t, "checkout")).secret,
  };
  const wish = { name: "Sencha", quantity: 1 };
  await assert.rejects(createClient(t, { ...options, deadlineMs: 500 }).order(wish), {
    code: "unreachable",
    definite: true,
  });
  setDefaultCACertificates([cert]);
  const client = createClient(t, options);
  assert.equal((await client.order(wish)).kind, "placed");
  assert.partialDeepStrictEqual(await client.item("Sencha"), { item: { quantity: 99 } });
});

/** The script of the test's storefront page. It uses the client library in the browser, with a buyer's token. */
const pageScript = `
  import { BazaarClient } from "./src/client/index.ts";
  window.shop = async (url) => {
    const client = new BazaarClient({ url, token: async () => (await fetch("/token")).text() });
    const wish = { name: "Oolong", quantity: 2 };
    const made = await client.hold(wish);
    const seen = await client.holdById(made.hold.id);
    const item = await client.item("Oolong");
    const { value: live } = await client.liveStock({ name: "Oolong" }).next();
    const greedy = await client.hold({ ...wish, quantity: 9 });
    const refused = ({ code, status, definite }) => ({ code, status, definite });
    const order = await client.order(wish).catch(refused);
    const confirmation = await client.confirmHold(made.hold.id).catch(refused);
    const released = await client.releaseHold(made.hold.id);
    const again = await client.releaseHold(made.hold.id, released.key);
    return { seen, item, live, greedy, order, confirmation, released, again, waitMs: greedy.retryAfterMs };
  };`;

test("in a browser, a buyer can create, read and release holds, but cannot order", {
  skip: skipWithoutChromium,
}, async (t) => {
  const { id, secret } = await addKey(t, "checkout");
  // With `platform: "browser"`, esbuild fails if the client imports any Node module, so this also checks for that.
  const { outputFiles } = await build({
    stdin: { contents: pageScript, resolveDir: root },
    bundle: true,
    platform: "browser",
    write: false,
  });
  // The first token has a wrong signature. The market rejects it like an expired one, so the client must fetch the
  // second.
  const tokens = [
    await signBuyerToken({ secret: `${secret}x`, customer: "bob" }),
    await signBuyerToken({ secret, customer: "bob" }),
  ];
  const shop = createServer(({ url }, response) => {
    if (url === "/token") response.end(tokens.shift());
    else if (url === "/shop.js")
      response.setHeader("content-type", "text/javascript").end(outputFiles[0]?.text);
    else response.setHeader("content-type", "text/html").end('<script src="/shop.js"></script>');
  });
  await listen(t, shop, pagePort);
  const browser = await launchChromium();
  registerCleanup(t, () => browser.close());
  const page = await browser.newPage();
  await page.goto(`http://127.0.0.1:${pagePort}/`);

  const outcome = await page.evaluate<{ readonly waitMs: number }>(`shop(${JSON.stringify(market().url)})`);
  const forbidden = { code: "not-authorised", status: 403, definite: true };
  assert.partialDeepStrictEqual(outcome, {
    seen: { hold: { status: "active", customer: "bob", totalMinor: 400 } },
    item: { item: { quantity: 98, held: 2 } },
    live: { items: [{ available: 98, held: 2 }] },
    greedy: { reason: "buyer-limit", available: 8 },
    order: forbidden,
    confirmation: forbidden,
    released: { hold: { status: "released" } },
    again: { facts: { replayed: true } },
  });
  assert.ok(outcome.waitMs > 500_000);
  const by = { key: "checkout", keyId: id, buyer: "bob" };
  const { changes } = await createClient(t, { token: operatorToken }).changes({ after: id, name: "Oolong" });
  assert.partialDeepStrictEqual(changes, [
    { kind: "hold-made", by },
    { kind: "hold-ended", by },
  ]);
});
