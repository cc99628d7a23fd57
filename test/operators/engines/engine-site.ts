/** The market of undo-history.ts on PostgreSQL or etcd: one real host that keeps its disk, and the real commands. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { cpSync, renameSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { basename, join } from "node:path";
import type { TestContext } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { Market } from "../../../lab/harness/market.ts";
import { bazaar } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { lastPathFile } from "../../../src/cli/startup/copied-data.ts";
import type { components } from "../../../src/client/api.generated.ts";
import type { MarketDefinition } from "../../../src/market/definition/definition.ts";
import { operatorToken, recoveryTimeoutMs } from "../../processes/disposable-hosts.test-support.ts";
import { registerCleanup, temporaryDirectory } from "../../processes/market.test-support.ts";
import type { RunningShop, Site } from "../undo-history.ts";
import type { Change } from "../undo-model.ts";
import type { Databases } from "./databases.ts";

type Api = components["schemas"];

const definition: MarketDefinition = {
  name: "mugs",
  resource: "mugs",
  currency: "USD",
  sides: ["buy"],
  maxQuantity: 1_000,
  maxPerOrder: 10,
  items: [{ name: "Mug", priceMinor: 1_000, quantity: 1 }],
};
const randomName = (): string => `n${randomBytes(8).toString("hex")}`;

function runningShop({ url }: Market, receiverUrl: string): RunningShop {
  const ask = async <Data>(method: string, path: string, body?: object): Promise<Data> =>
    dataOf(await call(url + path, { method, body, token: operatorToken })) as Data;
  const keys = async () =>
    (await ask<Api["Key"][]>("GET", "/keys")).filter(({ status }) => status !== "revoked");
  const webhooks = () => ask<Api["Webhook"][]>("GET", "/webhooks");
  const requestFor = async (change: Change): Promise<Parameters<typeof ask>> => {
    const { kind: _, ...fields } = change;
    switch (change.kind) {
      case "sell":
        return ["POST", "/orders", { name: "Mug", quantity: 1, type: "buy", ...fields }];
      case "erase":
        return ["POST", "/customers/forget", { ...fields, force: true }];
      case "set-price":
      case "add-stock":
        return ["PATCH", "/mugs/Mug", fields];
      case "add-key":
        return ["POST", "/keys", { ...fields, scopes: ["checkout"] }];
      case "revoke-key":
        return ["DELETE", `/keys/${(await keys()).find(({ name }) => name === change.name)?.id}`];
      case "add-webhook":
        return ["POST", "/webhooks", { url: `${receiverUrl}/${change.name}` }];
      case "remove-webhook":
        return [
          "DELETE",
          `/webhooks/${(await webhooks()).find((each) => basename(each.url) === change.name)?.id}`,
        ];
    }
  };
  return {
    async apply(change) {
      const [method, path, body] = await requestFor(change);
      let reply = await ask<{ number?: number; next?: string }>(method, path, body);
      // An erasure takes several requests.
      while (change.kind === "erase" && reply.next)
        reply = await ask(method, path, { ...body, after: reply.next });
      return reply.number;
    },
    async read() {
      const { priceMinor, quantity } = await ask<Api["Item"]>("GET", "/mugs/Mug");
      const orders = (await ask<Api["Order"][]>("GET", "/orders?limit=1000")).reverse();
      return {
        priceMinor,
        quantity,
        orders: orders.map(({ number, totalMinor, customer, reference }) => ({
          number,
          totalMinor,
          customer,
          reference,
        })),
        keys: (await keys()).map(({ name }) => name),
        webhooks: (await webhooks()).map((each) => basename(each.url)),
      };
    },
  };
}

async function untilArchived(market: Market): Promise<void> {
  const isArchived = async (): Promise<boolean> =>
    (await market.status()).processes.some(({ archive }) => archive?.isRestorable && archive.lagMs === 0);
  await eventually("the archive to catch up", isArchived, recoveryTimeoutMs);
}

export async function engineSite(t: TestContext, databases: Databases): Promise<Site> {
  const receiver = createServer((_, response) => response.writeHead(204).end()).listen(0, "127.0.0.1");
  registerCleanup(t, () => receiver.close().closeAllConnections());
  await once(receiver, "listening");
  const receiverUrl = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
  const archive = temporaryDirectory(t);

  function siteNamed(name: string): Site {
    const directory = temporaryDirectory(t);
    const data = join(directory, "data");
    const words = [
      ...["--log", databases.url(name), "--archive", archive, "--allow-private-webhooks"],
      ...["--orders", "1", "--catalogs", "0", "--console", "off"],
    ];
    return {
      data,
      async run(work) {
        const market = await Market.start({
          directory,
          definition,
          words,
          environment: { BAZAAR_TOKEN: operatorToken },
        });
        try {
          await untilArchived(market);
          await work(runningShop(market, receiverUrl));
          await untilArchived(market);
          return market.supervisorOutput + JSON.stringify(await market.status());
        } finally {
          await market.close();
        }
      },
      async recover(untilMs, choose) {
        const { code, stdout, stderr } = await bazaar(
          ...["recover", "--data", data, ...words, "--quiet-for", "0"],
          ...(untilMs === undefined ? [] : ["--until", new Date(untilMs).toISOString()]),
          ...(choose === undefined ? [] : ["--choose", choose]),
        );
        assert.equal(code, 0, stderr);
        return stderr + stdout;
      },
      async copy() {
        const copyName = randomName();
        const site = siteNamed(copyName);
        await databases.copy(name, copyName);
        // The copy cannot see its original's directory, as on another machine.
        cpSync(data, site.data, { recursive: true, filter: (path) => !path.endsWith(lastPathFile) });
        const putBack = async (): Promise<void> => {
          await databases.drop(name);
          await databases.copy(copyName, name);
          rmSync(data, { recursive: true });
          renameSync(site.data, data);
        };
        return { site, putBack };
      },
    };
  }
  return siteNamed(randomName());
}
