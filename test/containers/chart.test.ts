/** Tests the Helm chart in deploy/ by following docs/operate/containers.md#exact-rules. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { cpSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { before, describe, type TestContext, test } from "node:test";
import { parse, parseAllDocuments } from "yaml";
import { eventually } from "../../lab/harness/wait.ts";
import { describeMissingProgram, provideCondaProgram } from "../../scripts/conda-tools.ts";
import { parseCommandLine } from "../../src/cli/arguments/parse.ts";
import { present } from "../../src/lib/assert.ts";
import {
  EtcdCluster,
  skipWithoutEtcd,
} from "../../src/replication/external/etcd/etcd-cluster.test-support.ts";
import {
  PostgresCluster,
  skipWithoutPostgres,
} from "../../src/replication/external/postgres/postgres-cluster.test-support.ts";
import { skipWithoutS3, startS3 } from "../archive/seaweed.ts";
import { codeBlock, readGuide } from "../processes/guide-reader.test-support.ts";
import { registerCleanup, temporaryDirectory } from "../processes/market.test-support.ts";
import { Buyer } from "./buyer.ts";
import {
  type Container,
  containerTimeoutMs,
  testImageTag,
  waitUntilArchived,
  waitUntilReplicasAgree,
  writeCertificate,
  writeSecret,
} from "./container.ts";
import { buildImage } from "./image.ts";
import { providePodman } from "./podman.ts";
import { chartDirectory, HelmRelease } from "./release.ts";
import { runDependentStep } from "./step.ts";

const helm = provideCondaProgram("helm") ?? "";
const skipWithoutHelm = helm === "" && describeMissingProgram("helm");
const skipWithoutPodman = skipWithoutHelm || providePodman();
const requiredValues = { image: testImageTag, log: "etcd://etcd", secretName: "keys" };
const selectorOf = (name: string): object => ({
  "app.kubernetes.io/name": name,
  "app.kubernetes.io/instance": "shop",
});

/** Creates a directory that stands in for a Kubernetes namespace, and contains a Secret named `keys`. */
function makeNamespace(t: TestContext): string {
  const namespace = temporaryDirectory(t);
  for (const key of ["secret", "token"])
    writeSecret(join(namespace, "keys", key), randomBytes(32).toString("hex"));
  return namespace;
}

async function waitUntilPodReady(release: HelmRelease, pod: Container): Promise<Container> {
  await eventually("the pod is ready", () => release.passesProbe("readinessProbe", pod), containerTimeoutMs);
  return pod;
}

async function startAllPods(t: TestContext, release: HelmRelease): Promise<Container[]> {
  const pods = await Promise.all([2, 1, 0].map((ordinal) => release.start(t, ordinal)));
  for (const pod of pods) await waitUntilPodReady(release, pod);
  return pods.reverse();
}

describe("the chart's values", { skip: skipWithoutHelm }, () => {
  test("the Helm chart refuses invalid values, with a message that says how to fix them", async (t) => {
    const mistakes: readonly (readonly [object, RegExp])[] = [
      [{ image: "" }, /Set `image`/],
      [{ secretName: "" }, /Set `secretName`/],
      [{ log: "embedded" }, /Set `log`/],
      [{ log: "postgres://shop:hunter2@db/shop" }, /Move it to the key `log-password`/],
      [{ create: true, restore: { from: "s3://a/b" } }, /Set only one/],
      [{ create: "false" }, /create.*want boolean/],
      [{ restore: { until: "2026-01-01T00:00:00Z" } }, /needs `restore.from`/],
      [{ restore: { from: "/archive" } }, /where `archive.claim` is mounted/],
      [{ archive: { url: "/archive" } }, /For a directory, set `archive.claim`/],
      [{ archive: { url: "s3://a/b", claim: "c" } }, /one archive/],
      [{ settings: { port: 9_000 } }, /sets `port` itself/],
      [{ extraEnv: [{ name: "BAZAAR_DATA", value: "/tmp" }] }, /sets BAZAAR_DATA itself/],
      [{ podLabels: { "app.kubernetes.io/name": "a" } }, /Remove it from `podLabels`/],
      [{ nameOverride: "a".repeat(48) }, /Set `fullnameOverride`/],
      [{ replicas: 5 }, /'replicas' not allowed/],
    ];
    const namespace = temporaryDirectory(t);
    for (const [values, message] of mistakes)
      await assert.rejects(
        HelmRelease.render(helm, namespace, "shop", { ...requiredValues, ...values }),
        message,
      );
  });

  // Without a cluster, `helm template` takes the place of `helm install`, and the `kubectl` commands are only read.
  test("the guide's values render the Secrets, pods and volumes that its commands name", (t) => {
    const block = (text: string): string => codeBlock("operate/containers#exact-rules", text);
    const guide = readGuide("operate/containers#exact-rules");
    const named = (pattern: RegExp): string[] =>
      [...new Set(present(guide.match(pattern), `${pattern}`))].sort();
    const cwd = temporaryDirectory(t);
    cpSync(chartDirectory, join(cwd, "chart"), { recursive: true });
    writeFileSync(join(cwd, "shop.yaml"), block("secretName:"));
    const install = (...flags: readonly string[]) => {
      const words = [...named(/(?<=helm (install|upgrade) ).*? --wait/g), ...flags].join(" ").split(" ");
      const text = execFileSync(helm, ["template", ...words], { cwd, encoding: "utf8" });
      return parseAllDocuments(text)
        .map((document) => document.toJS())
        .find(({ kind }) => kind === "StatefulSet");
    };
    const { metadata, spec } = install();
    const {
      containers: [container],
      volumes,
    }: HelmRelease["pod"] = spec.template.spec;
    assert.deepEqual(
      named(/(?<=create secret \w+ )\S+/g),
      volumes.flatMap(({ secret }) => secret?.secretName ?? []).sort(),
    );
    assert.deepEqual(
      named(/(?<=--from-file secrets\/)\S+/g),
      container.env.flatMap(({ name, value = "" }) => (name.endsWith("_FILE") ? basename(value) : [])).sort(),
    );
    assert.deepEqual(
      named(/(?<=kubectl (exec|debug|delete pod|scale statefulset) )\S+?(?=(-\d|-recover)?[\s`])/g),
      [metadata.name],
    );
    assert.deepEqual(named(/(?<=delete pvc )\S+(?=-\d)/g), [
      `${spec.volumeClaimTemplates[0].metadata.name}-${metadata.name}`,
    ]);
    assert.partialDeepStrictEqual(container, { name: named(/(?<=--container )\S+/g).join() });
    for (const command of named(/(?<=kubectl exec \S+ -- bazaar ).*/g))
      assert.doesNotThrow(() => parseCommandLine(command.split(" ")), command);
    const restoring = install(...named(/--set create=[^`]+/g)).spec.template.spec;
    assert(JSON.stringify(restoring.initContainers).includes(parse(block("secretName:")).archive.url));
  });

  const render = (t: TestContext, values: object): Promise<HelmRelease> =>
    HelmRelease.render(helm, temporaryDirectory(t), "shop", { ...requiredValues, ...values });

  test("with an IAM role for S3, the chart gives containers no AWS access keys, and passes on `extraEnv`", async (t) => {
    const extraEnv = [{ name: "AWS_ROLE_ARN", valueFrom: { secretKeyRef: { name: "a", key: "b" } } }];
    const [archive, restore] = [{ url: "s3://a/b", role: true }, { from: "s3://a/b" }];
    const { pod } = await render(t, { archive, restore, extraEnv, serviceAccountName: "archiver" });
    assert.partialDeepStrictEqual(pod, { serviceAccountName: "archiver" });
    for (const container of [pod.initContainers?.[0], pod.containers[0]])
      assert.deepEqual(
        container?.env.filter(({ name }) => name.startsWith("AWS_")),
        extraEnv,
      );
  });

  test("pods run with --auto-restore if they have an archive, unless `settings` turns that off", async (t) => {
    const archive = { claim: "archive" };
    const cases = [
      [{}, undefined],
      [{ archive }, "true"],
      [{ archive, settings: { "auto-restore": false } }, "false"],
    ] as const;
    for (const [values, expected] of cases) {
      const [{ env }] = (await render(t, values)).pod.containers;
      assert.equal(env.find(({ name }) => name === "BAZAAR_AUTO_RESTORE")?.value, expected);
    }
  });

  test("labels, annotations and scheduling rules reach their objects, and leave the selector alone", async (t) => {
    const affinity = { nodeAffinity: {} };
    const { manifests, pod } = await render(t, {
      affinity,
      podLabels: { team: "sales" },
      serviceAnnotations: { internal: "true" },
      topologySpreadConstraints: [{ maxSkew: 1 }],
    });
    const matchLabels = selectorOf("bazaar");
    assert.partialDeepStrictEqual(pod, {
      affinity,
      topologySpreadConstraints: [{ maxSkew: 1, labelSelector: { matchLabels } }],
    });
    assert.partialDeepStrictEqual(manifests, [
      { kind: "Service", metadata: { name: "shop", annotations: { internal: "true" } } },
      { spec: { template: { metadata: { labels: { ...matchLabels, team: "sales" } } } } },
    ]);
    assert.deepEqual(manifests.at(-1)?.spec.selector, { matchLabels });
  });

  test("a subchart leaves the release's name to its parent, unless it is told to keep that name and its selector", (t) => {
    const parent = temporaryDirectory(t);
    cpSync(chartDirectory, join(parent, "charts/bazaar"), { recursive: true });
    const dependencies = [{ name: "bazaar", version: "*", alias: "stock", condition: "stock.enabled" }];
    writeFileSync(
      join(parent, "Chart.yaml"),
      JSON.stringify({ apiVersion: "v2", name: "shop", version: "1.0.0", dependencies }),
    );
    const renderParent = (values: object): string =>
      execFileSync(helm, ["template", "shop", parent, "--values=-"], {
        input: JSON.stringify({ stock: { ...requiredValues, create: true, market: "{}", ...values } }),
        encoding: "utf8",
      });
    assert.equal(renderParent({ enabled: false }).trim(), "");
    for (const [values, name, label] of [
      [{ enabled: true }, "shop-stock", "stock"],
      [{ fullnameOverride: "shop" }, "shop", "bazaar"],
    ] as const) {
      const manifests = parseAllDocuments(renderParent(values)).map((document) => document.toJS());
      assert.deepEqual(
        new Set(manifests.map(({ metadata }) => metadata.name)),
        new Set([name, `${name}-hosts`, `${name}-market`]),
      );
      const { selector, serviceName, template } = manifests.at(-1).spec;
      assert.deepEqual([selector.matchLabels, serviceName], [selectorOf(label), `${name}-hosts`]);
      assert.partialDeepStrictEqual(template.spec, {
        containers: [{ env: [{ name: "BAZAAR_CREATE_ON", value: `${name}-0` }] }],
        volumes: [{ configMap: { name: `${name}-market` } }],
      });
    }
  });

  test("NodePort and LoadBalancer Services use `externalTrafficPolicy: Local`, which preserves client IP addresses", async (t) => {
    for (const [serviceType, policies] of Object.entries({
      ClusterIP: [],
      NodePort: ["Local"],
      LoadBalancer: ["Local"],
    })) {
      const { manifests } = await render(t, { serviceType });
      assert.deepEqual(
        manifests.flatMap(({ spec }) => spec.externalTrafficPolicy ?? []),
        policies,
      );
    }
  });

  test("a pod listens on IPv4 or IPv6 to match its pod IP, so that Kubernetes probes can reach it", async (t) => {
    const [{ command = [], args, env }] = (await render(t, {})).pod.containers;
    const [program = "", ...words] = [...command, ...args];
    const bin = temporaryDirectory(t);
    writeFileSync(join(bin, "bazaar"), '#!/bin/sh\necho "$@" "$BAZAAR_HOST"', { mode: 0o755 });
    const variables = Object.fromEntries(env.map(({ name, value }) => [name, value]));
    for (const [address, host] of Object.entries({ "127.0.0.1": "0.0.0.0", "::1": "::" })) {
      const all = { ...variables, PATH: `${bin}:${process.env.PATH}`, BAZAAR_HOST_ADDRESS: address };
      assert.equal(execFileSync(program, words, { env: all, encoding: "utf8" }), `up ${host}\n`);
    }
  });
});

describe("the chart's pods", { skip: skipWithoutPodman }, () => {
  before(() => buildImage(testImageTag));

  test("chart settings reach `bazaar up` unchanged as environment variables, even with quotes and dollar signs", async (t) => {
    const namespace = makeNamespace(t);
    for (const key of ["aws-access-key-id", "aws-secret-access-key"])
      writeSecret(join(namespace, "keys", key), key);
    const origins = ["https://a.example", "https://b.example"];
    const settings = { "log-keep": 1_048_576, "access-log": true, "allow-origin": origins };
    const archive = { url: "s3://bucket/a", region: "north", endpoint: "http://127.0.0.1:1" };
    const log = 'postgres://db/shop?application_name="$(a)":$$';
    const release = await HelmRelease.render(helm, namespace, "shop", {
      ...requiredValues,
      log,
      settings,
      archive,
    });
    const inForce = JSON.parse(await release.runSubcommand("config", "--json")).settings;
    const expected = {
      ...settings,
      join: log,
      archive: archive.url,
      AWS_REGION: archive.region,
      AWS_ENDPOINT_URL: archive.endpoint,
    };
    for (const [name, value] of Object.entries(expected)) assert.deepEqual(inForce[name].value, value, name);
    for (const name of ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"])
      assert.equal(inForce[name].source, "file");
  });

  test("a market deployed with Helm, etcd and S3 loses no orders when a volume is lost, or when the market is upgraded or restored", {
    skip: skipWithoutEtcd || skipWithoutS3,
  }, async (t) => {
    const etcd = await EtcdCluster.start(1);
    registerCleanup(t, () => etcd.close());
    const namespace = makeNamespace(t);
    const ca = writeCertificate(t, join(namespace, "tls/tls.crt"), join(namespace, "tls/tls.key"));
    const { environment } = await startS3(t);
    writeSecret(join(namespace, "keys/aws-access-key-id"), environment.AWS_ACCESS_KEY_ID);
    writeSecret(join(namespace, "keys/aws-secret-access-key"), environment.AWS_SECRET_ACCESS_KEY);
    const archive = { url: "s3://shop/pond", endpoint: environment.AWS_ENDPOINT_URL };
    const values = { ...requiredValues, log: etcd.url(), tlsSecretName: "tls", archive };
    const render = (name: string, more: object = {}): Promise<HelmRelease> =>
      HelmRelease.render(helm, namespace, name, { ...values, ...more });
    const release = await render("shop");

    await runDependentStep(
      t,
      "without `create`, the first pod exits instead of creating a market",
      async () => {
        const pod = await release.start(t, 0);
        assert.equal(await pod.exitCode(), 2);
        assert.match(await pod.logs(), /There is no market at this .* address yet/);
      },
    );

    const items = [{ name: "FishCo", price: 1, quantity: 9 }];
    const market = JSON.stringify({ name: "pond", resource: "fish", sides: ["buy", "sell"], items });
    const installed = await render("shop", { create: true, market });
    const pods = await startAllPods(t, installed);
    const pod = (ordinal: number): Container => present(pods[ordinal], "a pod");
    const id = await pod(0).marketId();
    const buyer = await Buyer.withNewKey(pod(2), ca);

    await runDependentStep(
      t,
      "pods that start together run one market, which requires an API key",
      async () => {
        for (const each of pods) {
          await buyer.placeOrder([each]);
          assert.equal(await buyer.orderStatusWithoutKey(each), 401);
          assert.equal(await each.marketId(), id);
        }
        assert.equal((await pod(1).status()).market, "pond");
      },
    );

    await runDependentStep(
      t,
      "the first pod joins after the loss of its volume, although `create` is still set",
      async () => {
        await buyer.orderDuring(pods, async () => {
          await pod(0).remove();
          installed.deleteVolume(0);
          pods[0] = await waitUntilPodReady(installed, await installed.start(t, 0));
        });
        assert.equal(await pod(0).marketId(), id);
        await waitUntilReplicasAgree(pod(0), 3);
      },
    );

    await runDependentStep(
      t,
      "pods that have all lost their volumes come back as the same market",
      async () => {
        for (const each of pods) await each.remove();
        for (const ordinal of pods.keys()) installed.deleteVolume(ordinal);
        pods.splice(0, 3, ...(await startAllPods(t, installed)));
        assert.equal(await pod(0).marketId(), id);
        for (const each of pods) await buyer.placeOrder([each]);
      },
    );

    await runDependentStep(
      t,
      "an upgrade drains and replaces each pod, which returns with another address",
      async () => {
        await buyer.orderDuring(pods, async () => {
          for (const ordinal of [2, 1, 0]) {
            assert.equal(await installed.deletePod(pod(ordinal)), 0);
            pods[ordinal] = await waitUntilPodReady(release, await release.start(t, ordinal));
          }
        });
        await waitUntilReplicasAgree(pod(0), 3);
      },
    );

    await runDependentStep(
      t,
      "while etcd is down, pods pass liveness probes but fail readiness probes",
      async () => {
        await waitUntilArchived(pod(0), buyer.placedOrders);
        const member = present(etcd.members[0], "a member");
        await etcd.kill(member);
        for (const each of pods) {
          await eventually(
            "not ready",
            async () => !(await release.passesProbe("readinessProbe", each)),
            containerTimeoutMs,
          );
          for (const probe of ["startupProbe", "livenessProbe"] as const)
            assert(await release.passesProbe(probe, each));
        }
        for (const each of pods) await each.remove();
        etcd.startMember(member);
        await etcd.waitUntilReady();
      },
    );

    await runDependentStep(t, "a new release restores the archive at its first start only", async () => {
      const second = await render("second", { log: `${etcd.url()}/second`, restore: { from: archive.url } });
      pods.splice(0, 3, ...(await startAllPods(t, second)));
      await pod(1).exec("bazaar", "key", "resume", `${buyer.keyId}`);
      for (const each of pods) await buyer.placeOrder([each]);
      await pod(0).remove();
      pods[0] = await second.start(t, 0);
      await buyer.placeOrder([pod(0)]);

      await pod(0).remove();
      second.deleteVolume(0);
      await assert.rejects(second.start(t, 0), /has 2 markets/);
    });
  });

  test("the chart runs on PostgreSQL, with the password from a Secret and the archive on a volume claim", {
    skip: skipWithoutPostgres,
  }, async (t) => {
    const postgres = await PostgresCluster.start("a", "b");
    registerCleanup(t, () => postgres.close());
    const namespace = makeNamespace(t);
    const [, user, password = "", rest] = present(
      /^(.*?\/\/.*?):(.*?)(@.*)$/.exec(postgres.url("shop")) ?? undefined,
      "an address",
    );
    writeSecret(join(namespace, "keys/log-password"), decodeURIComponent(password));
    const release = await HelmRelease.render(helm, namespace, "shop", {
      ...requiredValues,
      log: `${user}${rest}`,
      create: true,
      archive: { claim: "archive" },
    });
    const first = present((await startAllPods(t, release))[0], "a pod");
    await waitUntilReplicasAgree(first, 3);
    await waitUntilArchived(first, 0);
  });
});
