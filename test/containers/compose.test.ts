/** Tests the compose files in deploy/ by following docs/operate/containers.md. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { before, describe, test } from "node:test";
import { call } from "../../lab/harness/http.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { describeMissingProgram, provideCondaProgram } from "../../scripts/conda-tools.ts";
import { present } from "../../src/lib/assert.ts";
import {
  EtcdCluster,
  skipWithoutEtcd,
} from "../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import { codeBlock, GuideReader } from "../processes/guide-reader.test-support.ts";
import { registerCleanup } from "../processes/market.test-support.ts";
import { Buyer } from "./buyer.ts";
import { ComposeProject } from "./compose-project.ts";
import {
  Container,
  containerTimeoutMs,
  runToCompletion,
  testImageTag,
  waitUntilArchived,
  waitUntilReplicasAgree,
  writeCertificate,
  writeSecret,
} from "./container.ts";
import { buildImage } from "./image.ts";
import { podman, podmanFlags, providePodman } from "./podman.ts";
import { runDependentStep } from "./step.ts";

const compose = provideCondaProgram("docker-compose") ?? "";
const skip =
  providePodman() || (compose === "" && describeMissingProgram("docker-compose")) || skipWithoutEtcd;

async function assertJsonLogs(container: Container): Promise<void> {
  const lines = (await container.logs()).trim().split("\n");
  for (const line of lines) assert.equal(typeof JSON.parse(line).level, "string", line);
}

function findLeaderHost(hosts: readonly Container[]): Promise<Container> {
  const find = async (): Promise<Container | undefined> => {
    for (const each of hosts) {
      const { leader, processes } = await each.status();
      if (processes.some(({ name, host }) => name === leader && host === undefined)) return each;
    }
    return undefined;
  };
  return eventually("one of the hosts leads", find, containerTimeoutMs);
}

describe("the compose files", { skip }, () => {
  before(() => buildImage(testImageTag));

  test("the guide's own commands create the secrets, place an order, and check the shop", async (t) => {
    const etcd = await EtcdCluster.start(3);
    registerCleanup(t, () => etcd.close());
    const project = await ComposeProject.read(t, compose, "compose.yaml");
    const reader = await GuideReader.open(t);
    await reader.type(codeBlock("operate/containers", "cd deploy").replace("deploy", project.directory));
    const start = (service: string): Promise<Container> =>
      Container.start(t, project.containerSpec(service, etcd.url()));
    const hosts = await Promise.all([start("bazaar-1"), start("bazaar-2"), start("bazaar-3")]);
    for (const each of hosts) await each.waitUntilHealthy();
    reader.replacements
      .set("docker compose exec", `podman ${podmanFlags.join(" ")} exec`)
      .set("bazaar-1", hosts[0].name)
      .set(":8002", `:${hosts[1].port}`);
    const [addKey, ...order] = codeBlock("operate/containers", "key add").split("\n");
    reader.replacements.set("SECRET", await reader.addKey(addKey));
    assert.match(await reader.type(order.join("\n")), /"number":0/);
    await reader.type(order.join("\n"));
    await waitUntilArchived(hosts[0], 2);
    // `doctor` exits with 3, because the tests' containers have a low limit on open files.
    reader.replacements.set("bazaar doctor", "bazaar doctor || test $? = 3");
    const report = await reader.type(codeBlock("operate/containers", "bazaar doctor"));
    assert.match(report, /^ok +processes, tls.* 2 orders/ms);
    assert.doesNotMatch(report, /^warning +\b(?!limits)/m);
  });

  test("three hosts keep every order through stops, a kill, a lost volume, an upgrade and a restore", async (t) => {
    const etcd = await EtcdCluster.start(3);
    registerCleanup(t, () => etcd.close());
    const project = await ComposeProject.read(t, compose, "compose.yaml");
    const secrets = join(project.directory, "secrets");
    const token = randomBytes(16).toString("hex");
    writeSecret(join(secrets, "secret"), `${randomBytes(32).toString("hex")}\n`);
    writeSecret(join(secrets, "token"), `${token}\n`);
    const ca = writeCertificate(t, join(secrets, "tls/cert.pem"), join(secrets, "tls/key.pem"));

    const services = ["bazaar-1", "bazaar-2", "bazaar-3"];
    const grace = project.stopGraceSeconds("bazaar-1");
    let engine = etcd.url();
    const start = (service: string): Promise<Container> =>
      Container.start(t, project.containerSpec(service, engine));
    const hosts: Container[] = [];
    const host = (i: number): Container => present(hosts[i], "a host");
    const startAll = async (): Promise<void> => {
      hosts.splice(0, 3, ...(await Promise.all(services.map(start))));
      for (const each of hosts) await each.waitUntilHealthy();
      await waitUntilReplicasAgree(host(0), 3);
    };
    const replace = async (i: number): Promise<void> => {
      hosts[i] = await start(`bazaar-${i + 1}`);
      await host(i).waitUntilHealthy();
    };

    await runDependentStep(
      t,
      "a host that waits for the market is not healthy, and can be stopped",
      async () => {
        const early = await start("bazaar-2");
        await eventually(
          "it waits",
          async () => (await early.logs()).includes("waiting until a creates it"),
          containerTimeoutMs,
        );
        assert.equal(await early.isHealthy(), false);
        assert.equal(await early.stop(grace), 2);
      },
    );

    await startAll();
    const market = await host(0).marketId();
    const buyer = await Buyer.withNewKey(host(1), ca);

    await runDependentStep(t, "each host takes orders over TLS, and requires an API key", async () => {
      for (const each of hosts) {
        await buyer.placeOrder([each]);
        assert.equal(await buyer.orderStatusWithoutKey(each), 401);
        assert.equal(await each.marketId(), market);
      }
      assert.doesNotMatch(await podman("inspect", host(0).name), new RegExp(token));
    });

    await runDependentStep(t, "all hosts stop gracefully, log only JSON, and start again", async () => {
      assert.deepEqual(await Promise.all(hosts.map((each) => each.stop(grace))), [0, 0, 0]);
      for (const each of hosts) await assertJsonLogs(each);
      await Promise.all(hosts.map((each) => podman("start", each.name)));
      for (const each of hosts) await buyer.placeOrder([each]);
    });

    await runDependentStep(t, "orders continue when the leader's container is killed", async () => {
      const leader = await findLeaderHost(hosts);
      await buyer.orderDuring(hosts, async () => {
        await podman("kill", leader.name);
        assert.equal(await leader.exitCode(), 137);
        await findLeaderHost(hosts.filter((each) => each !== leader));
        await podman("start", leader.name);
      });
    });

    await runDependentStep(
      t,
      "the host that created the market joins it when it has lost its volume",
      async () => {
        await buyer.orderDuring(hosts, async () => {
          await host(0).remove();
          await project.removeVolumes(["bazaar-1"]);
          await replace(0);
        });
        assert.equal(await host(0).marketId(), market);
        await waitUntilReplicasAgree(host(0), 3);
      },
    );

    await runDependentStep(
      t,
      "hosts that have all lost their volumes come back as the same market",
      async () => {
        for (const each of hosts) await each.remove();
        await project.removeVolumes(services);
        await startAll();
        assert.equal(await host(0).marketId(), market);
        for (const each of hosts) await buyer.placeOrder([each]);
      },
    );

    await runDependentStep(t, "the containers are replaced one by one", async () => {
      await buyer.orderDuring(hosts, async () => {
        for (const i of hosts.keys()) {
          await host(i).exec("bazaar", "drain", "--grace=0");
          assert.equal(await host(i).isHealthy(), false);
          assert.equal(await host(i).stop(grace), 0);
          await host(i).remove();
          await replace(i);
        }
      });
      await waitUntilReplicasAgree(host(0), 3);
      await host(0).exec("bazaar", "check");
    });

    await runDependentStep(
      t,
      "after the loss of everything but the archive, the market is restored",
      async () => {
        await waitUntilArchived(host(0), buyer.placedOrders);
        for (const each of hosts) await each.remove();
        await project.removeVolumes(project.ownVolumes);
        engine = `${etcd.url()}/empty`;
        await runToCompletion({
          ...project.containerSpec("bazaar-1", engine),
          words: ["restore", "/archive"],
        });
        await startAll();
        await host(0).exec("bazaar", "key", "resume", `${buyer.keyId}`);
        for (const each of hosts) await buyer.placeOrder([each]);
      },
    );
  });

  test("the market of compose.shop.yaml allows the shop's CORS origin, requires an API key for orders, and archives them", async (t) => {
    const origin = "https://shop.example";
    const project = await ComposeProject.read(t, compose, "compose.shop.yaml", { SHOP_ORIGIN: origin });
    const shop = await Container.start(t, project.containerSpec("bazaar"));
    await shop.waitUntilHealthy();
    const url = `http://127.0.0.1:${shop.port}`;
    const item = await fetch(`${url}/stocks/FishCo`, { headers: { origin } });
    assert.deepEqual([item.status, item.headers.get("access-control-allow-origin")], [200, origin]);

    const body = { name: "FishCo", quantity: 1 };
    assert.equal((await call(`${url}/orders`, { body })).status, 401);
    const { secret } = JSON.parse(
      await shop.exec("bazaar", "key", "add", "web", "--scope", "checkout", "--json"),
    );
    assert.equal((await call(`${url}/orders`, { body, token: secret })).status, 200);
    await waitUntilArchived(shop, 1);
    assert.equal(await shop.stop(project.stopGraceSeconds("bazaar")), 0);
    await assertJsonLogs(shop);
  });
});
