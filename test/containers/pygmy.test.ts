/** Tests deploy/compose.pygmy.yaml by following docs/operate/containers.md#exact-rules. */
import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { call } from "../../lab/harness/http.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { root } from "../../scripts/check.ts";
import { describeMissingProgram, provideCondaProgram } from "../../scripts/conda-tools.ts";
import { ComposeProject } from "./compose-project.ts";
import {
  Container,
  type ContainerSpec,
  containerTimeoutMs,
  runToCompletion,
  testImageTag,
} from "./container.ts";
import { buildImage } from "./image.ts";
import { providePodman } from "./podman.ts";

const compose = provideCondaProgram("docker-compose") ?? "";
const skip = providePodman() || (compose === "" && describeMissingProgram("docker-compose"));
const servers = ["catalog-1", "catalog-2", "order-1", "order-2", "frontend-1"];

const waitForLog = (container: Container, text: string): Promise<unknown> =>
  eventually(text, async () => (await container.logs()).includes(text), containerTimeoutMs);

test("Pygmy runs with one container for each server, and a killed catalog catches up", {
  skip,
}, async (t) => {
  await buildImage(testImageTag);
  const project = await ComposeProject.read(t, compose, "compose.pygmy.yaml");
  assert.deepEqual(project.serviceNames.toSorted(), [...servers, "client"].sort());
  copyFileSync(join(root, "deploy/pygmy-addresses.json"), join(project.directory, "pygmy-addresses.json"));
  // A loopback address for each service stands in for Compose's network.
  const subnet = `127.${randomInt(1, 255)}.${randomInt(256)}`;
  const addressOf = (name: string): string => `${subnet}.${servers.indexOf(name) + 1}`;
  const specOf = (service: string): ContainerSpec => {
    const spec = project.containerSpec(service);
    return {
      ...spec,
      flags: [...spec.flags, ...servers.map((name) => `--add-host=${name}:${addressOf(name)}`)],
    };
  };
  const start = async (name: string): Promise<Container> => {
    const container = await Container.start(t, specOf(name));
    await waitForLog(container, `listens on http://${name}:`);
    await container.waitUntilHealthy();
    return container;
  };
  const [catalog, twin] = [await start("catalog-1"), await start("catalog-2")];
  const orders = [await start("order-1"), await start("order-2")];
  const frontend = await start("frontend-1");

  assert.match(await runToCompletion(specOf("client")), /Bought /);
  for (const order of orders) assert.match(await order.logs(), /GET \/buy/);

  const stockOf = async (container: Container, name: string): Promise<unknown> =>
    JSON.parse(await container.exec("cat", `/data/${name}/catalog.json`));
  const stockBefore = await stockOf(catalog, "catalog-1");
  await catalog.remove();
  await waitForLog(frontend, "catalog-1 is down");
  assert.match((await call(`http://${addressOf("frontend-1")}:3213/buy?item=1`)).body, /^Bought /);
  const recovered = await start("catalog-1");
  const stock = await stockOf(recovered, "catalog-1");
  assert.notDeepEqual(stock, stockBefore);
  assert.deepEqual(stock, await stockOf(twin, "catalog-2"));

  for (const server of [frontend, ...orders, recovered, twin])
    assert.equal(await server.stop(project.stopGraceSeconds("frontend-1")), 0);
});
