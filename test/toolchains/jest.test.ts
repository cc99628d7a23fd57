import assert from "node:assert/strict";
import { test } from "node:test";
import { clientPackage, createProjectWith, serverPackage, writeFiles } from "./project.ts";

const jestTestSource = `
const { startMarket } = require("bazaar/testing");
const { BazaarClient, ClientFailure, signBuyerToken } = require("bazaar-client");

test("a buyer holds a mug", async () => {
  const market = await startMarket({ items: [{ name: "Mug", priceMinor: 1200, quantity: 5 }] });
  try {
    const { secret } = await market.client.addKey({ name: "web", scopes: ["checkout"] });
    const buyer = new BazaarClient({ url: market.url, token: () => signBuyerToken({ secret, customer: "Zoë" }) });
    expect(await buyer.hold({ name: "Mug", quantity: 1 })).toMatchObject({ hold: { customer: "Zoë" } });
    buyer.close();
  } finally {
    await market.stop();
  }
  await expect(market.client.item("Mug")).rejects.toBeInstanceOf(ClientFailure);
}, 50_000);
`;

test("Jest's default configuration can load bazaar/testing and bazaar-client, in both node and jsdom", async (t) => {
  const project = await createProjectWith(
    t,
    "jest@30.5.2",
    "jest-environment-jsdom@30.5.2",
    serverPackage,
    clientPackage,
  );
  writeFiles(project, { "shop.test.js": jestTestSource });
  for (const environment of ["node", "jsdom"])
    assert.match(
      await project.run(`node_modules/.bin/jest --cacheDirectory cache --env ${environment} 2>&1`),
      /Tests: +1 passed/,
    );
});
