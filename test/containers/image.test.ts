/** Tests the image's build context, and that the image runs without configuration. */
import assert from "node:assert/strict";
import { cpSync, globSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, test } from "node:test";
import { call } from "../../lab/harness/http.ts";
import { root } from "../../scripts/check.ts";
import { temporaryDirectory } from "../processes/market.test-support.ts";
import { Container, testImageTag } from "./container.ts";
import { buildImage, copyBuildContext } from "./image.ts";
import { providePodman } from "./podman.ts";

describe("the container image", { skip: providePodman() }, () => {
  test("the build context includes the sources, but no data directory, secret or backup", async (t) => {
    const [checkout, context] = [temporaryDirectory(t), temporaryDirectory(t)];
    cpSync(join(root, ".dockerignore"), join(checkout, ".dockerignore"));
    const sources = ["deploy/health-check.mjs", "package.json", "src/cli/main.ts"];
    const secrets = [
      "data/secret",
      "my-shop/secret",
      "deploy/secrets/token",
      "key.pem",
      "monday.bak",
      ".env",
    ];
    for (const file of [...sources, ...secrets, ".git/config", "node_modules/pg/package.json"]) {
      mkdirSync(dirname(join(checkout, file)), { recursive: true });
      writeFileSync(join(checkout, file), "");
    }
    await copyBuildContext(checkout, context);
    const copied = globSync(["**", "**/.*"], { cwd: context, withFileTypes: true })
      .filter((entry) => entry.isFile() || entry.name.startsWith("."))
      .map((entry) => join(entry.parentPath, entry.name).slice(context.length + 1));
    assert.deepEqual(copied.sort(), sources);
  });

  test("the image runs a market as a non-root user, has `bazaar` on the path and stops gracefully", async (t) => {
    await buildImage(testImageTag);
    const market = await Container.start(t, {
      flags: ["--read-only", "--tmpfs=/tmp"],
      environment: {},
      words: [],
    });
    await market.waitUntilHealthy();
    assert.equal(await market.exec("id", "-un"), "node\n");
    assert.match(await market.exec("bazaar", "status"), /leads in term/);
    const body = { name: "FishCo", quantity: 1 };
    assert.equal((await call(`http://127.0.0.1:${market.port}/orders`, { body })).status, 200);
    assert.equal(await market.stop(10), 0);
  });
});
