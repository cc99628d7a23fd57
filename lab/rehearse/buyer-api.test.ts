import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { servedConnectionsMax } from "../../src/processes/frontend/connections/client-connections.ts";
import { createBuyerApi } from "./buyer-api.ts";
import { computeFileBudget } from "./own-limits.ts";

/**
 * Starts a fake front-end that answers each request with the index of its connection. Unless the path ends in "keep",
 * it closes the connection afterwards. On a reused connection, "drop" destroys it without a reply, and "refuse" gets
 * 503.
 */
async function startFakeFrontend(t: TestContext, connectionsMax: number) {
  const sockets: Socket[] = [];
  const server = createServer(({ method, url = "", socket }, response) => {
    if (method === "OPTIONS") return response.end("{}");
    const isUsed = sockets.includes(socket);
    if (!isUsed) sockets.push(socket);
    if (isUsed && url.endsWith("drop")) return void socket.destroy();
    if (!url.endsWith("keep")) response.setHeader("Connection", "close");
    if (!isUsed || !url.endsWith("refuse")) return response.end(`{"data":${sockets.indexOf(socket)}}`);
    response.statusCode = 503;
    return response.end('{"error":{"message":"Too many connections are open."}}');
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const ended = new AbortController();
  t.after(() => {
    ended.abort();
    server.close();
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const api = createBuyerApi([url], connectionsMax, ended.signal);
  const connectionsOf = async (...calls: readonly string[]): Promise<unknown[]> => {
    const numbers = [];
    for (const [browser, path = "keep"] of calls.map((call) => call.split(" "))) {
      const reply = await api.call({ path, token: "t", body: {}, browser, isPoll: true });
      numbers.push(reply.error ?? reply.data);
    }
    return numbers;
  };
  return { api, connectionsOf };
}

test("each simulated buyer reuses its own connection, and opens a new one if that is closed, lost or refused", async (t) => {
  const { api, connectionsOf } = await startFakeFrontend(t, 100);
  assert.deepEqual(await connectionsOf("a", "b", "a close", "a", "b"), [0, 1, 0, 2, 1]);
  assert.equal(api.counts.repeated, 0);
  assert.deepEqual(await connectionsOf("a drop", "b refuse"), [3, 4]);
  assert.deepEqual(api.connections, { opened: 5, peak: 2, refused: 1 });
});

test("when the simulated buyers' connection pool is full, it closes the connection that has been idle longest", async (t) => {
  const { api, connectionsOf } = await startFakeFrontend(t, 2);
  assert.deepEqual(await connectionsOf("a", "b", "a", "c", "a", "b"), [0, 1, 0, 2, 0, 3]);
  await Promise.all([..."defgh"].map((browser) => connectionsOf(browser)));
  assert.equal(api.connections.peak, 2);
});

test("a large sale rehearsal plans enough connections to saturate each front-end, but stays within the open-file limit", () => {
  for (const files of [4_096, 20_000, 1_048_576])
    for (const frontends of [1, 2, 8]) {
      const { connections, copyFilesMax = files } = computeFileBudget({ buyers: 500_000, frontends }, files);
      assert(connections > servedConnectionsMax(copyFilesMax) && connections * frontends < files);
      assert.equal(computeFileBudget({ buyers: 2_000, frontends }, files).copyFilesMax, undefined);
    }
});
