/** More connections than a process may have open files: the newest are refused, and the others continue. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { Agent, request } from "node:http";
import { connect, type Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { call, metric } from "../../lab/harness/http.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { startMarket } from "./market.test-support.ts";

const openFilesMax = 320;
/** Few enough that the kernel need not reject any, and that every refused one gets an answer. */
const openedAtOnce = 16;

/** Opens a connection, over which one request is answered with this status, and which then stays idle. */
async function idleConnection(port: number): Promise<{ readonly socket: Socket; readonly status: number }> {
  const socket = connect(port, "127.0.0.1");
  socket.write("GET /livez HTTP/1.1\r\nHost: a\r\n\r\n");
  const [reply] = (await once(socket, "data")) as [Buffer];
  socket.resume().on("error", () => undefined);
  return { socket, status: Number(reply.toString("latin1", 9, 12)) };
}

/** Opens idle connections until one is refused. Returns the function that closes them. */
async function crowd(t: TestContext, port: number, most: number): Promise<() => void> {
  const idle: Socket[] = [];
  const leave = (): void => {
    for (const socket of idle) socket.destroy();
  };
  t.after(leave);
  while (idle.length <= most) {
    const opened = await Promise.all(Array.from({ length: openedAtOnce }, () => idleConnection(port)));
    for (const { socket, status } of opened) {
      if (status === 200) idle.push(socket);
      else assert.equal(status, 503);
    }
    if (opened.some(({ status }) => status === 503)) return leave;
  }
  throw new Error(`${idle.length} connections were served, and ${most} are the most`);
}

/** Whether a new connection is served. One that is refused may be closed at once. */
async function isServed(url: string): Promise<boolean> {
  return await call(`${url}/stocks/FishCo`).then(
    ({ status }) => status === 200,
    () => false,
  );
}

/** The status of an order that `agent` sends. */
function order(port: number, agent: Agent): Promise<number | undefined> {
  const body = '{"name":"FishCo","quantity":1}';
  const headers = { "content-type": "application/json", "content-length": body.length };
  const { promise, resolve, reject } = Promise.withResolvers<number | undefined>();
  const options = { port, host: "127.0.0.1", agent, path: "/orders", method: "POST", headers };
  request(options, (reply) => reply.resume().once("end", () => resolve(reply.statusCode)))
    .once("error", reject)
    .end(body);
  return promise;
}

for (const frontends of [1, 2]) {
  test(`${frontends} front-end(s) refuse connections beyond the limit on open files, and serve those that they have`, async (t) => {
    const market = await startMarket(t, { openFilesMax, frontends, orders: 1, catalogs: 0 });
    const { url, port } = market;
    const kept = new Agent({ keepAlive: true, maxSockets: 1 });
    t.after(() => kept.destroy());
    assert.equal(await order(port, kept), 200);
    const max = await metric(url, "bazaar_connections_max", frontends);
    assert.ok(max > 0 && max < openFilesMax * frontends, `${max} connections`);
    assert.match(market.said, new RegExp(`^connections ${max / frontends} at most`, "m"));

    if (frontends > 1) {
      const [full] = await market.processes("frontend");
      const leave = await crowd(t, full?.port ?? 0, max / 2);
      // The other front-end has room.
      await eventually("twenty connections in a row to be served", async () => {
        for (let i = 0; i < 20; i++) if (!(await isServed(url))) return false;
        return true;
      });
      leave();
    }

    const leave = await crowd(t, port, max);
    assert.equal(await order(port, kept), 200, "over a connection from before");
    await eventually("a warning", () => /connections are open, and new ones are refused/.test(market.said));
    leave();
    await eventually("new connections to be served", () => isServed(url));
    await eventually(
      "counted refusals",
      async () => (await metric(url, "bazaar_connections_refused_total")) > 0,
    );
    assert.deepEqual(await market.unexpectedEnds(), []);
  });
}
