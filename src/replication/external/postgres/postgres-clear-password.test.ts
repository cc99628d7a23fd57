/**
 * Tests what a real server without TLS learns of the password. The file runs itself again in a new network namespace,
 * where it can have an address beyond loopback.
 */
// Needs its own process
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { type TestContext, test } from "node:test";
import { openTestEngine, until } from "../port/driver.test-support.ts";
import { PostgresCluster, skipWithoutPostgres } from "./postgres-cluster.test-support.ts";

const [remoteHost, password] = ["192.0.2.1", "correct-horse"];
const setUp = `ip link set lo up && ip address add ${remoteHost}/32 dev lo`;
const refusal = /has not sent it: .*add sslmode=disable to the address/;

/** The user is named after its login method. */
const cases = [
  { user: "by_password", host: remoteHost, query: "", result: "refused" },
  { user: "by_md5", host: remoteHost, query: "", result: "refused" },
  { user: "by_password", host: remoteHost, query: "sslmode=prefer", result: "refused" },
  { user: "by_password", host: remoteHost, query: "sslmode=allow", result: "refused" },
  { user: "by_password", host: remoteHost, query: "", variable: "disable", result: "refused" },
  { user: "by_scram", host: remoteHost, query: "", result: "proved" },
  { user: "by_password", host: remoteHost, query: "sslmode=disable", result: "revealed" },
  { user: "by_md5", host: remoteHost, query: "tls=no", result: "revealed" },
  { user: "by_password", host: "127.0.0.1", query: "", result: "revealed" },
  { user: "by_password", host: "localhost", query: "", result: "revealed" },
];

/** Starts a relay to the server on all addresses of the namespace, which records what its clients send. */
async function startRecorder(t: TestContext, serverPort: number) {
  const recorder = { port: 0, sent: "", open: 0 };
  const relay = createServer((client) => {
    recorder.open++;
    client.on("close", () => recorder.open--);
    client.on("data", (bytes) => {
      recorder.sent += bytes.toString("latin1");
    });
    pipeline(client, connect(serverPort, "127.0.0.1"), client, () => {});
  }).listen(0);
  t.after(() => relay.close());
  await once(relay, "listening");
  recorder.port = (relay.address() as AddressInfo).port;
  return recorder;
}

async function runCases(t: TestContext): Promise<void> {
  const cluster = await PostgresCluster.start("single");
  t.after(() => cluster.close());
  const server = cluster.server("single");
  const rules = ["by_password all password", "by_md5 all md5", "all all scram-sha-256"];
  writeFileSync(join(server.directory, "pg_hba.conf"), rules.map((rule) => `host all ${rule}\n`).join(""));
  const role = (name: string): string => `CREATE ROLE ${name} LOGIN SUPERUSER PASSWORD '${password}';`;
  await cluster.query(
    server,
    `${role("by_scram")} SET password_encryption = md5; ${role("by_md5")} ${role("by_password")}`,
  );
  await cluster.kill(server);
  cluster.restart(server);
  await cluster.query(server, "SELECT");

  for (const { user, host, query, variable = "", result } of cases)
    await t.test(`${user} at ${host} with "${query}" and PGSSLMODE="${variable}" is ${result}`, async (t) => {
      process.env.PGSSLMODE = variable;
      const recorder = await startRecorder(t, server.port);
      const url = `postgres://${user}:${password}@${host}:${recorder.port}/postgres?replication=none&${query}`;
      const engine = openTestEngine(t, url);
      await (result === "refused" ? assert.rejects(engine.read(), refusal) : engine.read());
      await engine.close();
      await until(() => recorder.open === 0);
      assert.ok(recorder.sent.includes(user));
      assert.equal(new RegExp(`${password}|md5[0-9a-f]{32}`).test(recorder.sent), result === "revealed");
    });
}

const name = "a server beyond loopback gets the password without TLS only if the address asks for that";
if (process.argv.includes("--in-namespace")) test(name, runCases);
else {
  const skip =
    skipWithoutPostgres ||
    (spawnSync("unshare", ["--net", "sh", "-c", setUp]).status !== 0 &&
      "needs root, for a network namespace");
  test(name, { skip }, () => {
    const command = [process.execPath, "--test-reporter=tap", import.meta.filename, "--in-namespace"];
    const { status, stdout, stderr } = spawnSync(
      "unshare",
      ["--net", "sh", "-c", `${setUp} && exec "$@"`, "sh", ...command],
      {
        encoding: "utf8",
        env: { ...process.env, NODE_TEST_CONTEXT: undefined },
      },
    );
    assert.equal(status, 0, stdout + stderr);
    assert.match(stdout, new RegExp(`^# pass ${cases.length + 1}$`, "m"));
  });
}
