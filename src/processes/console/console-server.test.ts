import assert from "node:assert/strict";
import { once } from "node:events";
import { request } from "node:http";
import { type TestContext, test } from "node:test";
import { isBazaarError } from "../../client/bazaar-error.ts";
import { createConsoleServer } from "./console-server.ts";
import { LiveMarket } from "./live-market.ts";

const token = "secret";
const rights = { control: false, lab: false };

/**
 * Starts a console server with a fake market. Returns a function that sends a request to the console, and resolves to
 * the reply's status, headers and body.
 */
async function startConsoleServer(
  t: TestContext,
  asked: string[],
  control = false,
  reply = () => Response.json({ data: [] }),
  resource = "stocks",
) {
  const names = { market: "stocks", resource, command: "bazaar SUBCOMMAND", data: "data" };
  const live = new LiveMarket({
    directory: "/nonexistent",
    first: { kind: "market", at: 0, ...names, topics: [], decimals: 2 },
    rights: () => rights,
    readEvents: () => ({ add: () => undefined, take: () => [] }),
    metrics: async () => "",
  });
  const server = createConsoleServer({
    token,
    rights: () => ({ ...rights, control }),
    resource,
    live,
    market: async (path, { method } = {}) => {
      asked.push(`${method} ${path}`);
      return reply();
    },
    trace: async () => ({}),
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close());
  const address = server.address();
  const port = typeof address === "object" ? address?.port : 0;
  return async (path: string, headers: Record<string, string> = {}, method = "GET", body?: Buffer) => {
    const sent = request({ host: "127.0.0.1", port, path, method, headers, agent: false }).end(body);
    const [reply] = await once(sent, "response");
    const chunks: Buffer[] = await reply.toArray();
    return {
      status: reply.statusCode as number,
      headers: reply.headers,
      text: Buffer.concat(chunks).toString(),
    };
  };
}

const authorization = `Bearer ${token}`;

test("the console's API requires the token, a local Host header and the page's own origin", async (t) => {
  const asked: string[] = [];
  const send = await startConsoleServer(t, asked);
  assert.equal((await send("/api/market/stocks")).status, 401);
  assert.equal((await send("/api/market/stocks", { authorization: "Bearer other" })).status, 401);
  assert.equal((await send("/", { host: "rebound.example:80" })).status, 403);
  assert.equal(
    (await send("/api/market/stocks", { authorization, origin: "http://evil.example" })).status,
    403,
  );
  assert.deepEqual(asked, []);
  assert.equal((await send("/api/market/stocks?q=a", { authorization })).status, 200);
  assert.deepEqual(asked, ["GET stocks?q=a"]);
});

test("a read-only console refuses changes and fault injection", async (t) => {
  const asked: string[] = [];
  const send = await startConsoleServer(t, asked);
  for (const method of ["POST", "PATCH", "DELETE"])
    assert.equal((await send("/api/market/orders", { authorization }, method)).status, 403);
  assert.equal((await send("/api/lab/fault", { authorization }, "POST")).status, 403);
  assert.deepEqual(asked, []);
  const control = await startConsoleServer(t, asked, true);
  assert.equal((await control("/api/market/orders", { authorization }, "POST")).status, 200);
  assert.equal((await control("/api/lab/fault", { authorization }, "POST")).status, 403);
  assert.deepEqual(asked, ["POST orders"]);
});

test("the console's refusals use Bazaar's error format, so the page can distinguish them from a proxy's errors", async (t) => {
  const send = await startConsoleServer(t, []);
  const { status, text } = await send("/api/market/orders", {}, "POST");
  assert.ok(isBazaarError(JSON.parse(text).error, status), text);
});

test('the console does not forward a request whose path uses ".." to escape the market\'s /api prefix', async (t) => {
  const asked: string[] = [];
  const send = await startConsoleServer(t, asked);
  for (const path of ["../buy", "%2e%2e/buy", "..\\buy", "orders/../../buy?q=a"])
    assert.equal((await send(`/api/market/${path}`, { authorization })).status, 404, path);
  assert.deepEqual(asked, []);
});

test("the console never forwards requests that manage API keys, access or webhooks, or that erase customers", async (t) => {
  const managing = [
    ...["GET -/keys", "POST -/keys", "DELETE keys/7", "POST keys/7/resume", "GET orders/../-/keys"],
    ...[
      "GET access",
      "POST -/customers/forget",
      "PATCH access",
      "PATCH %61ccess",
      "GET webhooks",
      "POST webhooks",
      "POST customers/forget",
    ],
  ];
  for (const resource of ["stocks", "keys"]) {
    const asked: string[] = [];
    const send = await startConsoleServer(t, asked, true, undefined, resource);
    const ofKeys = ["GET keys", "POST keys"];
    const own = [
      `PATCH ${resource}/7`,
      `POST ${resource}/import?dryRun=true`,
      "DELETE holds/1f",
      "GET changes",
      "GET -/sales",
      "POST -/sales/drop/pause",
      "GET -/waiting-list?name=a",
    ];
    for (const call of [...managing, ...ofKeys, ...own]) {
      const [method, path] = call.split(" ");
      await send(`/api/market/${path}`, { authorization }, method);
    }
    assert.deepEqual(asked, resource === "keys" ? [...ofKeys, ...own] : own);
  }
});

test("the console refuses a request body over 64 MiB with 413, and does not forward the request", async (t) => {
  const asked: string[] = [];
  const send = await startConsoleServer(t, asked, true);
  const small = Buffer.alloc(5 * 1024 * 1024);
  assert.equal((await send("/api/market/stocks/import", { authorization }, "POST", small)).status, 200);
  const large = Buffer.alloc(64 * 1024 * 1024 + 1);
  const refused = await send("/api/market/stocks/import", { authorization }, "POST", large);
  assert.equal(refused.status, 413);
  assert.match(refused.text, /larger than 64 MiB/);
  assert.deepEqual(asked, ["POST stocks/import"]);
});

test("a CSV export downloaded through the console keeps its byte order mark", async (t) => {
  const send = await startConsoleServer(t, [], false, () => new Response("\ufeffname\r\nBrötchen\r\n"));
  const { text } = await send("/api/market/stocks?format=csv", { authorization });
  assert.equal(text, "\ufeffname\r\nBrötchen\r\n");
});

test("the console answers 404 to requests for source files and build output", async (t) => {
  const send = await startConsoleServer(t, []);
  for (const path of ["/src/ui/console/main.tsx", "/dist/office.html", "/../package.json"]) {
    const { status, headers } = await send(path);
    assert.equal(status, 404, path);
    assert.match(headers["content-security-policy"], /^default-src 'none'; .*frame-ancestors 'none'/);
  }
});
