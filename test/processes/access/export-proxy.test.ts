/**
 * Tests CSV exports through an nginx proxy that uses HTTP/1.0 to reach the market, which is the default of Debian's
 * nginx.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { call } from "../../../lab/harness/http.ts";
import { exportLimits } from "../../../src/api/http/request/limits.ts";
import { localTokenHeaders } from "../../../src/api/routes/access/access.test-support.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import {
  startWorldForTest,
  until,
  type World,
} from "../../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { skipWithoutProxy, startProxy } from "../proxy.test-support.ts";

const skip = skipWithoutProxy("nginx");

const exportedOrderCount = 2 * exportLimits.rowsPerPage + 1;

/** Starts nginx as a reverse proxy for `upstream` that adds the operator's credentials, and returns its URL. */
async function startNginx(t: TestContext, upstream: string): Promise<string> {
  const port = await choosePort();
  const site = `server { listen 127.0.0.1:${port}; location / { proxy_pass ${upstream}; proxy_http_version 1.0; proxy_set_header Authorization "${localTokenHeaders.authorization}"; } }`;
  await startProxy(t, "nginx", port, site);
  return `http://127.0.0.1:${port}`;
}

/** Starts a CSV export of orders, and stalls it after the first page by holding back the replica's replies. */
async function startStalledExport(
  { replicas: [replica] }: World,
  url: string,
): Promise<{ reply: Promise<Response> }> {
  assert.ok(replica !== undefined);
  replica.holdsLists = true;
  const reply = fetch(`${url}/orders?format=csv`);
  // Answer the export's first two queries: the order count, and the first page of orders.
  for (let answered = 0; ; answered++) {
    await until("a request for orders", () => replica.heldLists > 0);
    if (answered === 2) return { reply };
    replica.releaseLists();
    replica.holdsLists = true;
  }
}

test("behind nginx, a CSV export either arrives complete or fails with an error status, and is never silently truncated", {
  skip,
}, async (t) => {
  const world = await startWorldForTest(t);
  await world.post("/orders/batch", {
    orders: Array(exportedOrderCount).fill({ name: "FishCo", quantity: 1, type: "sell" }),
  });
  const url = await startNginx(t, world.url);

  const whole = await call(`${url}/orders?format=csv`);
  assert.equal(whole.body.trimEnd().split("\r\n").length, 1 + exportedOrderCount);
  assert.equal(whole.body, (await call(`${world.url}/orders?format=csv`)).body);

  // Leave the export stalled until it times out. The client must get an error status, not a truncated file.
  const unanswered = await (await startStalledExport(world, url)).reply;
  assert.equal(unanswered.status, 503);
  assert.match(await unanswered.text(), /"reason":"unavailable"/);

  world.replicas[0]?.releaseLists();
  const { reply } = await startStalledExport(world, url);
  await world.frontend.stop();
  assert.ok([502, 503].includes((await reply).status));
});
