/**
 * Tests that a request gets the same reply with the prefix `/api`, with an empty query string and with a trailing
 * slash, whether or not the reply is cached.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { sendRaw, setUpSharedWorld } from "../test-support/fake-world.test-support.ts";
import { Router, type ServedRoute } from "./router.ts";

const world = setUpSharedWorld({
  token: "sesame",
  cache: 64,
  prepare: ({ leases }) => {
    leases.remainingMs = 2_000;
  },
});

/** The parts of a reply that vary between calls, or depend on the length of the path. */
const varyingParts =
  /^(date|server-timing|x-cache|bazaar-position|idempotency-key|content-length): .*$|"(number|order_number|transaction_number|at)":\d+|"secret":"\w+"|text of \d+ characters/gim;

const jsonHeader = "Content-Type: application/json";
const orderBody = '{"name":"FishCo","quantity":1}';

const sampleRequests: readonly (readonly [status: number, line: string, header?: string, body?: string])[] = [
  [200, "POST /orders", jsonHeader, orderBody],
  [400, "POST /orders", jsonHeader, "{"],
  [415, "POST /orders", "Content-Type: ;;/", orderBody],
  [413, "POST /orders", jsonHeader, `"${"x".repeat(4 * 1024 * 1024)}"`],
  [405, "PUT /orders", jsonHeader, orderBody],
  [405, "DELETE /orders"],
  [405, "PROPFIND /orders"],
  [401, "GET /orders"],
  [401, "HEAD /orders"],
  [404, "POST //orders", jsonHeader, orderBody],
  [404, "POST /Orders", jsonHeader, orderBody],
  [200, "GET /stocks/FishCo"],
  [200, "GET /stocks/FishCo", jsonHeader, orderBody],
  [200, "GET /stocks/1"],
  [200, "GET /st%6Fcks/%46ishCo"],
  [404, "GET /stocks/0"],
  [404, "GET /stocks/.."],
  [400, `GET /stocks/${"x".repeat(2_000)}`],
  [200, "GET /stocks"],
  [404, "GET /stocks/FishCo/x"],
  [200, "HEAD /stocks/FishCo"],
  [405, "POST /stocks/FishCo", jsonHeader, orderBody],
  [405, "OPTIONS /stocks/FishCo"],
  [200, "GET /orders/0"],
  [200, "GET /orders/%30"],
  [404, "GET /orders/99999999999999999999"],
  [400, "GET /orders/batch"],
  [405, "POST /orders/0", jsonHeader, orderBody],
  [404, "PROPFIND /nix"],
];

test("a request gets the same reply with or without the /api prefix, an empty query string or a trailing slash", async () => {
  for (const [status, line, header = "X: y", body = ""] of sampleRequests) {
    const [method, path] = line.split(" ");
    const answers = new Set<string>();
    for (const spelling of [path, `/api${path}`, `${path}?`, `/api${path}/?`]) {
      const head = `${method} ${spelling} HTTP/1.1\r\nHost: a\r\nConnection: close\r\n${header}\r\n`;
      const answer = await sendRaw(world.port, `${head}Content-Length: ${body.length}\r\n\r\n${body}`);
      assert.match(answer, new RegExp(`^HTTP/1\\.1 ${status} `), `${method} ${spelling}`);
      answers.add(answer.replace(varyingParts, ""));
    }
    assert.equal(answers.size, 1, [...answers].join("\n"));
  }
});

test("a request line may contain an absolute URL", async () => {
  const request =
    "GET http://a.example/stocks/FishCo HTTP/1.1\r\nHost: a.example\r\nConnection: close\r\n\r\n";
  assert.match(await sendRaw(world.port, request), /^HTTP\/1\.1 200 [\s\S]*"name":"FishCo"/);
});

test("a waiting-room poll takes the fast path even if the sale's name has percent-encoded characters", () => {
  const router = new Router([{ method: "POST", path: "/sales/:name/queue", isDirect: true } as ServedRoute]);
  for (const segment of ["drop", "Summer drop", "Zoë's (no. 2)!", "50 % / 50 %"].map(encodeURIComponent))
    assert.equal(router.findDirect(`/api/-/sales/${segment}/queue`)?.segment, segment);
});

test("a built-in route yields its path to items of the same name, unless stored markets have always shared it", () => {
  for (const [resource, found] of [
    ["keys", undefined],
    ["holds", "/holds/:id"],
  ] as const) {
    const router = new Router([
      { method: "DELETE", path: `/${resource}/:id`, isItemRoute: false },
      { method: "GET", path: `/${resource}/:id`, isItemRoute: false },
      { method: "GET", path: `/${resource}/:name`, isItemRoute: true },
    ] as ServedRoute[]);
    assert.equal(router.find("DELETE", `/${resource}/5`)?.route.path, found);
    assert.equal(router.find("GET", `/${resource}/5`)?.route.isItemRoute, true);
    assert.equal(router.find("GET", `/api/-/${resource}/5`)?.route.isItemRoute, false);
  }
});
