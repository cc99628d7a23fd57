/** Tests that Yarn 1 and pnpm can install the client from its tarball, and the server from a git URL or in a checkout. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { stringify } from "yaml";
import { root } from "../processes/terminal.test-support.ts";
import { clientPackage, createProjectWith, installTimeoutMs, writeFiles } from "./project.ts";

const shopProgramSource = `
import { startMarket } from "bazaar/testing";
import { BazaarClient } from "bazaar-client";

await using market = await startMarket({ items: [{ name: "Mug", priceMinor: 1200, quantity: 5 }] });
const client = new BazaarClient({ url: market.url });
console.log((await client.order({ name: "Mug", quantity: 1 })).kind);
client.close();
`;

const versions = { yarn: "1.22.22", pnpm: "12.31.0" };

for (const [manager, version] of Object.entries(versions))
  test(`bazaar and bazaar-client, installed with ${manager}, start a market and place an order`, async (t) => {
    // Provide node-gyp, or Yarn would install it globally: Yarn looks for npm's copy only beside the system's Node.
    const tools = await createProjectWith(t, `${manager}@${version}`, "node-gyp@13.2.0", clientPackage);
    await tools.run(`git clone --quiet --bare --depth 1 'file://${root}' bazaar.git`);
    const project = await createProjectWith(t);
    const commit = (await tools.run("git -C bazaar.git rev-parse HEAD")).trim();
    const url = `git+file://${tools.directory}/bazaar.git#${commit}`;
    const allowBuilds = { [`bazaar@${url}`]: true };
    writeFiles(project, {
      "shop.mjs": shopProgramSource,
      "pnpm-workspace.yaml": stringify({ allowBuilds }),
    });
    const settings = `cd '${tools.directory}'; export PATH="$PWD/node_modules/.bin:$PATH" XDG_CACHE_HOME="$PWD" XDG_DATA_HOME="$PWD" \
      YARN_REGISTRY=$(npm config get registry) YARN_DISABLE_SELF_UPDATE_CHECK=true; cd -`;
    await project.run(`${settings}; ${manager} add '${url}' '${tools.directory}'/*.tgz`, installTimeoutMs);
    assert.equal(await project.run("node shop.mjs"), "placed\n");
  });

for (const [manager, install] of Object.entries({ npm: "ci", pnpm: "install" }))
  test(`in a checkout with NODE_ENV=production, \`${manager} ${install} && ${manager} start\` runs a market with its back office`, async (t) => {
    const tools = await createProjectWith(t, `pnpm@${versions.pnpm}`);
    const checkout = await createProjectWith(t);
    await checkout.run(`git -C '${root}' archive HEAD | tar -x`);
    // A user has none of this checkout's tools.
    const path = process.env.PATH?.split(":")
      .filter((folder) => !folder.includes("node_modules"))
      .join(":");
    const settings = `export NODE_ENV=production PATH='${tools.directory}/node_modules/.bin:${path}' \
      XDG_CACHE_HOME='${tools.directory}' XDG_DATA_HOME='${tools.directory}'`;
    const said = await checkout.run(`${settings}; ${manager} ${install} 2>&1`, installTimeoutMs);
    assert.doesNotMatch(said, /EBADENGINE/);
    const { url } = await checkout.startMarket(
      `${settings} BAZAAR_PORT=0 BAZAAR_STANDALONE=true; exec ${manager} start`,
    );
    assert.equal((await fetch(`${url}/office`, { headers: { accept: "text/html" } })).status, 200);
  });
