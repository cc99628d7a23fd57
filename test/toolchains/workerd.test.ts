/** Tests the client library in workerd, the runtime of Cloudflare Workers, with and without Node compatibility. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually } from "../../lab/harness/wait.ts";
import { BazaarClient } from "../../src/client/client.ts";
import { startFakeService } from "../../src/client/fake-service.test-support.ts";
import { startMarket } from "../processes/market.test-support.ts";
import { root } from "../processes/terminal.test-support.ts";
import { clientPackage, createProjectWith, writeFiles } from "./project.ts";

const workerSource = `
import { BazaarClient, signBuyerToken } from "bazaar-client";

export default {
  async fetch(request) {
    const { url, secret, lossyUrl } = await request.json();
    const wish = { name: "FishCo", quantity: 1 };
    const fetched = new Set();
    const { fetch } = globalThis;
    globalThis.fetch = (...values) => (fetched.add(values[0]), fetch(...values));
    const buyer = new BazaarClient({ url, token: () => signBuyerToken({ secret, customer: crypto.randomUUID() }) });
    return Response.json({
      order: await new BazaarClient({ url }).order(wish),
      hold: await buyer.hold(wish),
      lost: await new BazaarClient({ url: lossyUrl, deadlineMs: 1000 }).order(wish).catch((failure) => failure),
      usesFetch: fetched.has(url + "/api/orders"),
    });
  },
};
`;

const workerdConfig = (date: string, flags: readonly string[]): string => `
using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  services = [
    (name = "internet", network = (allow = ["127.0.0.1/32"])),
    (name = "shop", worker = (
      modules = [(name = "bundle.js", esModule = embed "bundle.js")],
      compatibilityDate = "${date}", compatibilityFlags = ${JSON.stringify(flags)})),
  ],
  sockets = [(name = "http", address = "127.0.0.1:0", http = (), service = "shop")],
);
`;

test("in a Cloudflare Worker, the client places orders, signs a buyer's token, and reports a lost reply as an unknown outcome", async (t) => {
  const project = await createProjectWith(t, "workerd@1.20270101.1", clientPackage);
  writeFiles(project, { "worker.js": workerSource });
  await project.run(`'${root}node_modules/.bin/esbuild' worker.js --bundle --format=esm --outfile=bundle.js`);
  const token = "token-of-the-operator";
  const { url } = await startMarket(t, { standalone: true, environment: { BAZAAR_TOKEN: token } });
  const operator = new BazaarClient({ url, token });
  const added = await operator.addKey({ name: "web", scopes: ["checkout"] }).finally(() => operator.close());
  assert(added.kind !== "refused");
  const lossy = await startFakeService({ fault: () => ({ kind: "drop-after" }) });
  t.after(() => lossy.close());

  for (const date of ["2024-09-23", "2026-01-01", "2026-12-01"])
    for (const flag of ["nodejs_compat", "no_nodejs_compat"])
      await t.test(`the client works with compatibility date ${date} and ${flag}`, async () => {
        writeFiles(project, { "shop.capnp": workerdConfig(date, [flag]) });
        const { child, said } = project.spawnCommand(
          "node_modules/.bin/workerd serve shop.capnp --control-fd 1",
        );
        const port = await eventually("workerd's port", () => {
          assert.equal(child.exitCode, null, said.stderr);
          return /"port":(\d+)/.exec(said.stdout)?.[1];
        });
        const body = JSON.stringify({ url, secret: added.secret, lossyUrl: lossy.url });
        const reply = await fetch(`http://127.0.0.1:${port}`, { method: "POST", body });
        assert.equal(reply.status, 200, said.stderr);
        assert.partialDeepStrictEqual(await reply.json(), {
          order: { kind: "placed" },
          hold: { kind: "held" },
          lost: { code: "outcome-unknown", definite: false },
          usesFetch: true,
        });
      });
});
