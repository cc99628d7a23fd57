import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, mkdtempSync, readdirSync, readlinkSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { after, test } from "node:test";
import { fullTest } from "../../../lib/depth.test-support.ts";
import { sendRaw, startWorldForTest, until } from "../test-support/fake-world.test-support.ts";
import { spool } from "./spool.ts";

const directory = mkdtempSync(join(tmpdir(), "bazaar-spool-"));
process.env.TMPDIR = directory;
after(() => rmSync(directory, { recursive: true }));

const skip = !existsSync("/proc/self/fd") && "only Linux lists open files";

function countOpenSpoolFiles(): number {
  return readdirSync("/proc/self/fd").filter((number) => {
    try {
      return readlinkSync(`/proc/self/fd/${number}`).startsWith(directory);
    } catch {
      return false; // It was closed meanwhile.
    }
  }).length;
}

const rawHttp10Get = (path: string): string => `GET ${path} HTTP/1.0\r\n\r\n`;

test("over HTTP/1.0 every export has a Content-Length, and the same content as over HTTP/1.1", async (t) => {
  const world = await startWorldForTest(t);
  await world.post("/orders", { name: "FishCo", quantity: 1, customer: "Zoë" });
  const paths = ["/stocks", "/orders", "/changes"].flatMap((path) => [
    `${path}?format=csv`,
    `${path}?format=jsonl`,
  ]);
  for (const path of [...paths, "/changes?format=jsonl&since=2099-01-01T00:00:00Z"]) {
    const chunked = await fetch(world.url + path);
    const content = Buffer.from(await chunked.arrayBuffer());
    const [head = "", ...body] = (await sendRaw(world.port, rawHttp10Get(path))).split("\r\n\r\n");
    assert.match(head, /^HTTP\/1\.1 200 /);
    const lines = head.split("\r\n");
    assert.ok(lines.includes(`content-length: ${content.length}`), head);
    assert.ok(lines.includes(`content-type: ${chunked.headers.get("content-type")}`), head);
    assert.equal(body.join(""), content.toString());
  }
});

test("an export over HTTP/1.0 that fails midway returns an error instead of a truncated file", async (t) => {
  const world = await startWorldForTest(t);
  for (const replica of world.replicas) replica.holdsLists = true;
  assert.match(
    await sendRaw(world.port, rawHttp10Get("/orders?format=csv")),
    /^HTTP\/1\.1 503 .*"reason":"unavailable"/s,
  );
});

test("if an export's temporary file cannot be written, the error names the cause and suggests TMPDIR or HTTP/1.1", async (t) => {
  const world = await startWorldForTest(t);
  process.env.TMPDIR = join(directory, "missing");
  t.after(() => Object.assign(process.env, { TMPDIR: directory }));
  const reply = await sendRaw(world.port, rawHttp10Get("/stocks?format=csv"));
  assert.match(reply, /^HTTP\/1\.1 503 .*\(ENOENT\).*TMPDIR.*proxy_http_version 1\.1/s);
});

test("an export's temporary file is unlinked at once, and is closed whether the export succeeds, is too large, or fails", {
  skip,
}, async () => {
  const fitting = await spool(Readable.from(["ä", "bc"]), 4);
  assert.ok("bytes" in fitting);
  assert.deepEqual([fitting.bytes, countOpenSpoolFiles(), readdirSync(directory)], [4, 1, []]);
  assert.equal(await text(fitting.content), "äbc");
  await until("the file to be closed", () => countOpenSpoolFiles() === 0);

  const long = await spool(Readable.from(["ä", "bcd"]), 4);
  assert.ok("status" in long);
  assert.deepEqual([long.status, countOpenSpoolFiles()], [422, 0]);
  assert.match(long.message, /limit of 4 bytes.*since and until/);

  async function* failing(): AsyncGenerator<string> {
    yield "a";
    assert.fail("the source");
  }
  await assert.rejects(spool(failing()), /the source/);
  assert.equal(countOpenSpoolFiles(), 0);
});

fullTest("an export's temporary file may have 1 GiB, and no byte more", async () => {
  const gibibyte = Array<string>(1024).fill("x".repeat(1024 ** 2));
  const fitting = await spool(Readable.from(gibibyte));
  assert.ok("bytes" in fitting);
  await once(fitting.content.destroy(), "close");
  assert.equal(fitting.bytes, 1024 ** 3);
  assert.partialDeepStrictEqual(await spool(Readable.from([...gibibyte, "x"])), { status: 422 });
});

test("an export's temporary file is closed when the client disconnects", { skip }, async (t) => {
  const world = await startWorldForTest(t);
  const [replica] = world.replicas;
  assert.ok(replica !== undefined);
  replica.holdsLists = true;
  const socket = connect(world.port, "127.0.0.1");
  socket.write(rawHttp10Get("/orders?format=csv"));
  await until("the export to begin", () => replica.heldLists > 0);
  assert.equal(countOpenSpoolFiles(), 1);
  await once(socket.resetAndDestroy(), "close");
  replica.releaseLists();
  await until("the file to be closed", () => countOpenSpoolFiles() === 0);
});
