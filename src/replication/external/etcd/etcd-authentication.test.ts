/** Tests the etcd driver against real servers that require a password. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { makeCertificate, skipWithoutOpenssl } from "../../../lib/certificate.test-support.ts";
import { firstRecord, openTestEngine, until, usePasswordFile } from "../port/driver.test-support.ts";
import { EtcdClient } from "./etcd-client.ts";
import { type EtcdCluster, skipWithoutEtcd as skip, startEtcd } from "./etcd-cluster.test-support.ts";

const rootUser = { name: "root", password: "root-secret" };
const shopUser = { name: "shop", password: "shop-secret" };
const base64 = (text: string): string => Buffer.from(text).toString("base64");

async function callAuthApiAsRoot(cluster: EtcdCluster, path: string, body: unknown): Promise<void> {
  const client = new EtcdClient({ ...cluster.options, timeoutMs: 10_000, user: async () => rootUser });
  await client.call(`/v3/auth/${path}`, body).finally(() => client.close());
}

/**
 * Turns on etcd's authentication, with the users `rootUser` and `shopUser`. `shopUser` may read and write the etcd keys under the
 * default prefix `bazaar/`.
 */
async function enableAuthentication(cluster: EtcdCluster): Promise<void> {
  for (const user of [rootUser, shopUser]) {
    await callAuthApiAsRoot(cluster, "user/add", user);
    await callAuthApiAsRoot(cluster, "role/add", { name: user.name });
    await callAuthApiAsRoot(cluster, "user/grant", { user: user.name, role: user.name });
  }
  const perm = { permType: "READWRITE", key: base64("bazaar/"), range_end: base64("bazaar0") };
  await callAuthApiAsRoot(cluster, "role/grant", { name: "shop", perm });
  await callAuthApiAsRoot(cluster, "enable", {});
}

function jwtFlags(t: TestContext): readonly string[] {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-jwt-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "prime256v1" });
  writeFileSync(join(directory, "key"), privateKey.export({ type: "sec1", format: "pem" }));
  return ["--auth-token", `jwt,priv-key=${join(directory, "key")},sign-method=ES256`];
}

test("with JWT tokens, etcd requests keep succeeding while an operator enables authentication, adds a user and disables it again", {
  skip,
}, async (t) => {
  const cluster = await startEtcd(t, 1, jwtFlags(t));
  const engine = openTestEngine(t, cluster.url("shop:shop-secret@"));
  assert.equal(await engine.write(firstRecord, undefined), true, "before it is enabled");
  await enableAuthentication(cluster);
  assert.deepEqual(await engine.read(), firstRecord, "after it is enabled");
  await callAuthApiAsRoot(cluster, "user/add", { name: "other", password: "x" });
  assert.equal(await engine.write({ ...firstRecord, sequence: 2 }, undefined), true, "after a user is added");
  await callAuthApiAsRoot(cluster, "disable", {});
  assert.equal((await engine.read())?.sequence, 2, "after it is disabled");
});

test("the etcd driver works with a server that requires a password", { skip }, async (t) => {
  const cluster = await startEtcd(t, 1, ["--snapshot-count", "10"]);
  const [member] = cluster.members;
  assert.ok(member);
  await enableAuthentication(cluster);
  const url = cluster.url("shop:shop-secret@");

  await t.test(
    "a missing user, a wrong password or a missing permission is reported with etcd's own message and with advice",
    async (t) => {
      const refused = {
        [cluster.url()]: /etcdserver: user name is empty; .*USER:PASSWORD@HOST/,
        [cluster.url("shop:wrong-secret@")]: /invalid user ID or password; check .*BAZAAR_LOG_PASSWORD$/,
        [`${url}/another`]:
          /etcdserver: permission denied; .*etcdctl --endpoints \S+ --user root role grant-permission/,
      };
      for (const [address, expected] of Object.entries(refused)) {
        const engine = openTestEngine(t, address);
        const errors: unknown[] = [];
        engine.watch(assert.ifError, (error) => errors.push(error));
        await engine.read().catch((error) => errors.push(error));
        await until(() => errors.length >= 3);
        assert.equal(new Set(errors.map(String)).size, 1, "requests and watches fail with one message");
        assert.match(String(errors[0]), expected);
        assert.doesNotMatch(String(errors[0]), /secret/);
      }
    },
  );

  await t.test("a password that is changed in its file is used for the next login", async (t) => {
    const file = usePasswordFile(t, shopUser.password);
    const engine = openTestEngine(t, url);
    await engine.read();
    for (const password of ["renewed", shopUser.password]) {
      writeFileSync(file, `${password}\n`);
      await callAuthApiAsRoot(cluster, "user/changepw", { name: "shop", password });
      await assert.doesNotReject(engine.read());
    }
  });

  await t.test("a watch resumes after etcd restarts and forgets all tokens", async (t) => {
    const [watching, writing] = [openTestEngine(t, url), openTestEngine(t, url)];
    const errors: unknown[] = [];
    let [written, seen] = [0, 0];
    watching.watch(
      ({ sequence }) => {
        seen = sequence;
      },
      (error) => errors.push(error),
    );
    const writeUntilSeen = (after: number): Promise<void> =>
      until(async () => {
        assert.ok(await writing.write({ ...firstRecord, sequence: ++written }, undefined));
        return seen > after;
      });
    await writeUntilSeen(0);
    // Write enough to make etcd take a snapshot, so that it forgets the driver's token at the restart. Without a
    // snapshot, etcd would replay the login from its log.
    for (let i = 0; i <= 10; i++) await writing.putRecord("filler", "");
    await cluster.kill(member);
    cluster.startMember(member);
    await cluster.waitUntilReady(rootUser);
    await writeUntilSeen(written);
    assert.match(String(errors[0]), /etcd does not answer/);
  });

  await t.test("the etcd driver logs in again after etcd is wiped and recreated", async (t) => {
    const [engine, writing] = [openTestEngine(t, url, 500), openTestEngine(t, url)];
    for (let i = 0; i < 30; i++) await writing.putRecord("filler", "");
    const answers = (): Promise<boolean> =>
      engine.read().then(
        () => true,
        () => false,
      );
    await until(answers);
    await cluster.wipe(member);
    cluster.startMember(member);
    await cluster.waitUntilReady();
    await enableAuthentication(cluster);
    await until(answers);
  });
});

test("the etcd driver uses a renewed certificate, key and authority when it connects again", {
  skip: skip || skipWithoutOpenssl,
}, async (t) => {
  const cluster = await startEtcd(t, 1);
  const [member] = cluster.members;
  assert.ok(member);
  /** Restarts etcd with a new certificate, which is also the only one that it accepts from clients. */
  const restartWithNewCertificate = async () => {
    const { cert, key } = makeCertificate(t);
    await cluster.kill(member);
    cluster.startMember(member, [
      ...["--listen-client-urls", `https://127.0.0.1:${member.port}`, "--client-cert-auth"],
      ...["--cert-file", cert, "--key-file", key, "--trusted-ca-file", cert],
    ]);
    return { cert, key };
  };
  const files = makeCertificate(t);
  const install = ({ cert, key }: typeof files): void => {
    copyFileSync(cert, files.cert);
    copyFileSync(key, files.key);
  };
  install(await restartWithNewCertificate());
  const url = `etcd://localhost:${member.port}?ca=${files.cert}&cert=${files.cert}&key=${files.key}`;
  const [engine, unconnected] = [openTestEngine(t, url), openTestEngine(t, url)];
  const answers = (): Promise<boolean> =>
    engine.read().then(
      () => true,
      () => false,
    );
  await until(answers);
  const advised = `${(await engine.servers?.())?.etcdctl} endpoint health`;
  assert.equal(spawnSync("sh", ["-c", advised]).status, 0, advised);

  copyFileSync(makeCertificate(t).cert, files.cert);
  await assert.doesNotReject(unconnected.read(), "the earlier files are used until the key is renewed too");

  install(await restartWithNewCertificate());
  await until(answers);
});

test("a user without the role root sees which members serve it, and one without a majority does not count", {
  skip,
}, async (t) => {
  const cluster = await startEtcd(t, 3);
  const [first, second, third] = cluster.members;
  assert.ok(first && second && third);
  await enableAuthentication(cluster);
  const engine = openTestEngine(t, cluster.url("shop:shop-secret@"), 1_000);
  const untilCounted = (expected: string, asked = engine): Promise<void> =>
    until(async () => {
      const { up, down, unknown, needed } = (await asked.servers?.()) ?? {};
      // Some versions of etcd list their members only to root. The other counts then come from the addresses alone.
      const listed = needed === undefined ? "" : `${unknown} unknown, ${needed} needed`;
      const counted = `${up} up, ${down} down, ${listed}`;
      return listed === "" ? expected.startsWith(counted) : expected === counted;
    });
  await untilCounted("3 up, 0 down, 0 unknown, 2 needed");
  const oneMemberTwice = `etcd://shop:shop-secret@127.0.0.1:${first.port},localhost:${first.port}`;
  await untilCounted("1 up, 0 down, 2 unknown, 2 needed", openTestEngine(t, oneMemberTwice));
  third.process?.kill("SIGSTOP");
  await untilCounted("2 up, 1 down, 0 unknown, 2 needed");
  await cluster.kill(second);
  await untilCounted("0 up, 3 down, 0 unknown, undefined needed");
});
