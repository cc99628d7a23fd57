/**
 * Tests the etcd client against a fake of etcd's HTTP gateway, with responses that the installed etcd version may never
 * give.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { logIndex } from "../../../lib/units.ts";
import { encodeChunk } from "../port/chunk-codec.ts";
import { firstChunk, openTestEngine, until } from "../port/driver.test-support.ts";

type Reply = readonly [status: number, body: object | string];

const successReply: Reply = [200, { header: { revision: "7" }, token: "t" }];

/** Starts a fake of etcd's HTTP gateway. Returns its host and port, and the paths that were requested so far. */
async function startFakeGateway(t: TestContext, reply: (path: string, request: string) => Reply) {
  const paths: string[] = [];
  const server = createServer((request, response) => {
    const { url = "" } = request;
    paths.push(url);
    const parts: Buffer[] = [];
    request.on("data", (part: Buffer) => parts.push(part));
    request.on("end", () => {
      const [status, body] = reply(url, Buffer.concat(parts).toString());
      const isText = typeof body === "string";
      response.writeHead(status, { "content-type": isText ? "text/plain" : "application/json" });
      response.end(isText ? body : `${JSON.stringify(body)}\n`);
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close());
  return { host: `127.0.0.1:${(server.address() as AddressInfo).port}`, paths };
}

/** Freezes the monotonic clock, and returns a function that advances it. */
function freezeClock(t: TestContext): (ms: number) => void {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  return (ms) => {
    now += ms;
  };
}

test("another program at the address is not mistaken for etcd", async (t) => {
  const replies: readonly Reply[] = [
    [200, "<html>Welcome</html>"],
    [200, { status: "ok" }],
    [200, "null"],
    [404, "404 page not found"],
  ];
  for (const reply of replies) {
    const { host } = await startFakeGateway(t, () => reply);
    await assert.rejects(openTestEngine(t, `etcd://${host}`).read(), /the answer is not from etcd/);
  }
});

test("etcd's error message is extracted from every form of error response", async (t) => {
  const message = "etcdserver: no leader";
  const replies: readonly Reply[] = [
    [503, { code: 14, message }],
    [503, { error: { code: 14, message } }],
    [200, { error: { grpc_code: 14, message } }],
    [400, `${message}\n`],
  ];
  for (const reply of replies) {
    const { host } = await startFakeGateway(t, () => reply);
    const errors: unknown[] = [];
    openTestEngine(t, `etcd://${host}`).watch(assert.ifError, (error) => errors.push(error));
    await until(() => errors.length > 0);
    assert.equal(String(errors[0]), `EtcdError: etcd refuses: ${message}`);
  }
});

test("if the etcd user may not compact, old log chunks are still deleted, and the error explains how to allow compaction", async (t) => {
  const advance = freezeClock(t);
  let compaction: Reply = [403, { code: 7, message: "etcdserver: permission denied" }];
  const { host, paths } = await startFakeGateway(t, (path) =>
    path === "/v3/kv/compaction" ? compaction : successReply,
  );
  const count = (path: string): number => paths.filter((one) => one === `/v3/kv/${path}`).length;
  const engine = openTestEngine(t, `etcd://shop:secret@${host}`);
  for (let i = 0; i < 3; i++) {
    await assert.rejects(
      engine.removeChunks(logIndex(i)),
      /to compact: etcdserver: permission denied; .*grant-role USER root.*--auto-compaction.*compaction=external/,
    );
    advance(5_000);
  }
  assert.deepEqual([count("deleterange"), count("compaction")], [3, 1]);
  compaction = successReply;
  advance(60_000);
  await engine.removeChunks(logIndex(3));
  assert.equal(count("compaction"), 2);
});

test("the etcd client reads up to 16 log chunks per request, and only 2 if etcd refuses the response as too large", async (t) => {
  const value = Buffer.from(encodeChunk(firstChunk)).toString("base64");
  const message = "grpc: received message larger than max (5243180 vs. 4194304)";
  const limits: number[] = [];
  let fitting = 16;
  const { host } = await startFakeGateway(t, (_, request) => {
    const { limit } = JSON.parse(request) as { readonly limit: number };
    limits.push(limit);
    if (limit > fitting) return [429, { code: 8, message }];
    return [200, { header: {}, kvs: Array.from({ length: limit }, () => ({ value })) }];
  });
  const engine = openTestEngine(t, `etcd://${host}`);
  const count = async (): Promise<number> => (await engine.chunks(logIndex(0), 1024 * 1024)).length;
  assert.deepEqual([await count(), await count()], [2, 16]);
  fitting = 2;
  assert.equal(await count(), 2);
  assert.deepEqual(limits, [2, 16, 16, 2]);
});

test("after etcd refuses the password, the client tries to log in at most once a second", async (t) => {
  const advance = freezeClock(t);
  let reply: Reply = [
    400,
    { code: 3, message: "etcdserver: authentication failed, invalid user ID or password" },
  ];
  const { host, paths } = await startFakeGateway(t, () => reply);
  const engine = openTestEngine(t, `etcd://shop:secret@${host}`);
  for (let i = 0; i < 3; i++) await assert.rejects(engine.read(), /authentication failed/);
  assert.equal(paths.length, 1);
  reply = successReply;
  advance(1_000);
  assert.equal(await engine.read(), undefined);
});

test("concurrent etcd requests that fail with an outdated auth token trigger only one new login", async (t) => {
  let outdated = 0;
  const { host, paths } = await startFakeGateway(t, (path) =>
    path === "/v3/kv/range" && outdated-- > 0
      ? [400, { message: "etcdserver: revision of auth store is old" }]
      : successReply,
  );
  const engine = openTestEngine(t, `etcd://shop:secret@${host}`);
  const readThrice = () => Promise.all([engine.read(), engine.read(), engine.read()]);
  await readThrice();
  outdated = 3;
  await readThrice();
  assert.equal(paths.filter((path) => path === "/v3/auth/authenticate").length, 2);
});
