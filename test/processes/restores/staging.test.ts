/** Tests that a staging copy, made as docs/operate/backups.md says, cannot reach its original's webhooks, archive or engine. */
import assert from "node:assert/strict";
import { readdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import type { Market } from "../../../lab/harness/market.ts";
import { bazaar } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import { waitUntilArchiveCaughtUp } from "../archive.test-support.ts";
import { runSuccessfully, startMarket, temporaryDirectory } from "../market.test-support.ts";

const placeOrder = async ({ url }: Market, reference: string) =>
  dataOf(await call(`${url}/orders`, { body: { name: "FishCo", quantity: 1, reference } })).number;

test("a staging copy has its original's orders, but neither its webhooks, nor its archive, nor its engine", async (t) => {
  const [archive, port] = [temporaryDirectory(t), await choosePort()];
  let delivered = "";
  const receiver = createServer((request, response) => {
    void text(request).then((body) => {
      delivered += body;
      response.writeHead(204).end();
    });
  }).listen(port, "127.0.0.1");
  t.after(() => receiver.close().closeAllConnections());
  const words = ["--allow-private-webhooks"];
  const original = await startMarket(t, { standalone: true, words: [...words, "--archive", archive] });
  dataOf(await call(`${original.url}/webhooks`, { body: { url: `http://127.0.0.1:${port}/` } }));
  await placeOrder(original, "real-1");
  await waitUntilArchiveCaughtUp(original);
  await runSuccessfully(original, "backup", original.file("backup"));
  // The receiver stands in for the engine: a restore that used it would fail.
  const config = original.file("settings.json");
  writeFileSync(config, JSON.stringify({ archive, log: `etcd://127.0.0.1:${port}/shop` }));

  for (const source of [archive, original.file("backup")]) {
    const staging = await startMarket(t, {
      standalone: true,
      words,
      async prepare(data) {
        const restored = await bazaar("restore", source, "--staging", "--data", data, "--config", config);
        assert.equal(restored.code, 0, restored.stderr);
      },
    });
    assert.equal(await placeOrder(staging, "test-order"), 1);
    assert.deepEqual(dataOf(await call(`${staging.url}/webhooks`)), []);
    await staging.stop();
    await assert.rejects(
      staging.up({ standalone: true, words: ["--archive", archive] }),
      /is a staging copy/,
    );
  }

  await placeOrder(original, "real-2");
  await eventually("the original's delivery", () => delivered.includes("real-2"));
  assert.doesNotMatch(delivered, /test-order/);
  assert.deepEqual(readdirSync(archive), [original.clusterName]);
});
