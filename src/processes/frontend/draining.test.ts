import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { describe, test } from "node:test";
import { changeFeedLimits } from "../../api/http/request/limits.ts";
import { openLiveStream } from "../../api/routes/live/page.test-support.ts";
import { liveLimits } from "../../api/services/live/limits.ts";
import { overrideLimits } from "../../lib/override-limits.test-support.ts";
import { startWorldForTest, until } from "./test-support/fake-world.test-support.ts";

overrideLimits(liveLimits, { checkMs: 20 });
overrideLimits(changeFeedLimits, { drainingWaitMs: 20 });

describe("a draining front-end", { concurrency: true, timeout: 25_000 }, () => {
  test("a draining front-end reports not ready and closes each connection after its reply, until draining is cancelled", async (t) => {
    const { url, setDraining } = await startWorldForTest(t);
    const replies = async (): Promise<readonly string[]> => {
      const body = '{"name":"FishCo","quantity":1}';
      const order = { method: "POST", body, headers: { "content-type": "application/json" } };
      const all = [await fetch(`${url}/readyz`), await fetch(`${url}/orders`, order)];
      await Promise.all(all.map((reply) => reply.text()));
      return all.map(({ status, headers }) => `${status} ${headers.get("connection")}`);
    };
    setDraining(true);
    assert.deepEqual(await replies(), ["503 close", "200 close"]);
    setDraining(false);
    assert.deepEqual(await replies(), ["200 keep-alive", "200 keep-alive"]);
  });

  test("a draining front-end counts unanswered requests as work in progress, but not idle connections", async (t) => {
    const { port, frontend, setDraining } = await startWorldForTest(t);
    const unused = connect(port, "127.0.0.1");
    t.after(() => unused.destroy());
    await once(unused, "connect");
    const slow = connect(port, "127.0.0.1").setEncoding("utf8");
    const body = '{"name":"FishCo","quantity":1}';
    slow.write(
      `POST /orders HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nExpect: 100-continue\r\nContent-Length: ${body.length}\r\n\r\n`,
    );
    await once(slow, "data");
    setDraining(true);
    assert.equal(frontend.status().requests, 1);
    slow.write(body);
    assert.match((await slow.toArray()).join(""), /^HTTP\/1.1 200 .*\r\nConnection: close\r\n/s);
    await until("the request to end", () => frontend.status().requests === 0);
  });

  test("a front-end that is shutting down closes its live stock streams, and sends only one event on any newly opened stream", async (t) => {
    const { url, setDraining } = await startWorldForTest(t);
    const earlier = await openLiveStream(`${url}/live?name=FishCo`);
    const event = await earlier.next();
    setDraining(true);
    assert.equal(await earlier.next(), undefined);
    const later = await openLiveStream(`${url}/live?name=FishCo`);
    assert.deepEqual([await later.next(), await later.next()], [event, undefined]);
  });

  test("a draining front-end answers a long poll of the change feed without waiting", async (t) => {
    const { url, setDraining } = await startWorldForTest(t);
    const { next } = (await (await fetch(`${url}/changes`)).json()) as { next: string };
    setDraining(true);
    const reply = await fetch(`${url}/changes?after=${next}&wait=30`);
    assert.deepEqual(await reply.json(), { data: [], next });
  });
});
