import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { skipWithoutOpenssl } from "../lib/certificate.test-support.ts";
import { startSilenceableServer } from "../lib/net/silenceable-server.test-support.ts";
import { BazaarClient } from "./client.ts";
import { eventDataReader } from "./event-data.ts";
import { refusalAnswer, startScriptedClient } from "./scripted.test-support.ts";

const stockUpdate = (available: number) => ({ items: [{ name: "Rare", available, held: 0 }], stale: true });
const stockEvent = (available: number): string => `data: ${JSON.stringify(stockUpdate(available))}\n\n`;
const rareItem = { name: "Rare" };
const testTimeout = { timeout: 20_000 };

/**
 * Starts a server and a client for it. The returned `connection` waits for the next request, and writes `text` as the
 * beginning of its reply.
 */
async function startStreamServer(t: TestContext) {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/market`;
  const client = new BazaarClient({ url, token: () => "t", random: () => 0 });
  t.after(() => {
    client.close();
    server.close().closeAllConnections();
  });
  const connection = async (text: string): Promise<ServerResponse> => {
    const [, response] = (await once(server, "request")) as [IncomingMessage, ServerResponse];
    response.write(text);
    return response;
  };
  return { client, connection };
}

test("server-sent events are parsed however the stream is split into chunks", () => {
  const stream = "retry: 5\n\n: alive\n\ndata: a\n\ndata:b\r\ndata:  c\r\n\r\ndata: unfinished\n";
  for (let size = 1; size <= stream.length; size++) {
    const pieces = stream.match(new RegExp(`.{1,${size}}`, "gs")) ?? [];
    assert.deepEqual(pieces.flatMap(eventDataReader()), ["a", "b\n c"]);
  }
});

test(
  "a live stock stream reconnects when its connection breaks or ends, and closes the connection when the caller stops iterating",
  testTimeout,
  async (t) => {
    const { client, connection } = await startStreamServer(t);
    let interruptions = 0;
    const stream = client.liveStock({ product: "a&b" }, { onInterruption: () => void interruptions++ });
    const next = async (available: number): Promise<ServerResponse> => {
      const [response, { value }] = await Promise.all([
        connection(`${stockEvent(available)}data: {"ite`),
        stream.next(),
      ]);
      assert.deepEqual(value, stockUpdate(available));
      return response;
    };
    (await next(3)).destroy();
    (await next(2)).end();
    const last = await next(1);
    assert.equal(interruptions, 2);
    assert.equal(last.req.url, "/market/api/-/live?product=a%26b");
    assert.equal(last.req.headers.authorization, "Bearer t");
    await Promise.all([once(last, "close"), stream.return(undefined as never)]);
  },
);

test("a live stock stream reconnects when the server sends nothing for a minute", testTimeout, async (t) => {
  const { client, connection } = await startStreamServer(t);
  const stream = client.liveStock(rareItem, { onInterruption: () => t.mock.timers.reset() });
  await Promise.all([connection(stockEvent(2)), stream.next()]);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const next = Promise.all([connection(stockEvent(1)), stream.next()]);
  await new Promise(setImmediate);
  t.mock.timers.tick(60_000);
  assert.deepEqual((await next)[1].value, stockUpdate(1));
});

test(
  "aborting the signal or closing the client ends a live stock stream and closes its connection",
  testTimeout,
  async (t) => {
    const { client, connection } = await startStreamServer(t);
    const stop = new AbortController();
    const endings = [
      [stop.signal, () => stop.abort(), { name: "AbortError" }],
      [undefined, () => client.close(), { code: "closed" }],
    ] as const;
    for (const [signal, end, expected] of endings) {
      const stream = client.liveStock(rareItem, { signal, onInterruption: () => assert.fail("interrupted") });
      const [response] = await Promise.all([connection(stockEvent(1)), stream.next()]);
      const ended = Promise.all([assert.rejects(stream.next(), expected), once(response, "close")]);
      end();
      await ended;
    }
  },
);

test("a live stock stream throws if its first request is refused, or is not answered with events", async (t) => {
  const { client } = await startScriptedClient(t, [
    refusalAnswer(404, "item-not-found"),
    refusalAnswer(401, "unauthorized"),
    { status: 200, body: "<html>" },
  ]);
  await assert.rejects(client.liveStock(rareItem).next(), { status: 404, message: /item-not-found/ });
  await assert.rejects(client.liveStock(rareItem).next(), { code: "not-authorised" });
  await assert.rejects(client.liveStock(rareItem).next(), { code: "unreachable" });
});

test("a stream from another machine does not return to a silent connection, although the server offers HTTP/2", {
  skip: skipWithoutOpenssl,
}, async (t) => {
  const { lookup } = dns;
  t.mock.method(dns, "lookup", (_: string, options: object, found: () => void) =>
    lookup("127.0.0.1", options, found),
  );
  const server = await startSilenceableServer(t, "shop.localhost", (_, response) =>
    response.write(stockEvent(1)),
  );
  const client = new BazaarClient({ url: server.url });
  t.after(() => client.close());
  for (let i = 0; i < 2; i++) {
    const updates = client.liveStock(rareItem);
    assert.deepEqual((await updates.next()).value, stockUpdate(1));
    server.silenceOpenConnections();
    await updates.return(undefined as never);
  }
});
