/**
 * Tests how the options in a PostgreSQL URL affect a connection to a real server, and the error messages for refused
 * connections.
 */
import assert from "node:assert/strict";
import { chownSync, copyFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { makeCertificate, skipWithoutOpenssl } from "../../../lib/certificate.test-support.ts";
import { choosePort } from "../../../lib/net/choose-port.test-support.ts";
import { openTestEngine, until, usePasswordFile } from "../port/driver.test-support.ts";
import type { Transport } from "../port/engine.ts";
import { PostgresCluster, skipWithoutPostgres } from "./postgres-cluster.test-support.ts";

/** The server's pg_hba.conf. Each user is named after the way that it must connect or authenticate. */
const pgHbaConf = `
host      all shop      127.0.0.1/32 scram-sha-256
host      all scram     127.0.0.1/32 scram-sha-256
hostssl   all encrypted 127.0.0.1/32 trust
hostnossl all plain     127.0.0.1/32 trust
host      all cleartext 127.0.0.1/32 password
hostssl   all certified 127.0.0.1/32 cert
`;

test("connections to PostgreSQL honour the address's login and TLS options", {
  skip: skipWithoutPostgres || skipWithoutOpenssl,
}, async (t) => {
  const cluster = await PostgresCluster.start("single");
  t.after(() => cluster.close());
  const server = cluster.server("single");
  await cluster.query(
    server,
    ["scram", "encrypted", "plain", "cleartext", "certified"]
      .map((user) => `CREATE ROLE ${user} LOGIN SUPERUSER PASSWORD 'secret';`)
      .join(""),
  );

  let connections = 0;
  /** Adds a subtest that connects, and expects a transport or a matching error. `login` is `user[:password]@host`. */
  const check = (login: string, query: string, expected: Transport | RegExp, database = "postgres") =>
    t.test(
      `connecting as ${login} with the URL options "${query.replace(/=\/[^&]*/g, "=FILE")}" has the result: ${expected}`,
      async (t) => {
        const name = `connection-${++connections}`;
        const options = `replication=external&application_name=${name}&${query}`;
        const engine = openTestEngine(t, `postgres://${login}:${server.port}/${database}?${options}`);
        const read = engine.read();
        if (expected instanceof RegExp) {
          await assert.rejects(read, expected);
          await assert.rejects(read, ({ message }: Error) => !message.includes("secret"));
          return;
        }
        await read;
        const found =
          "SELECT ssl FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) WHERE application_name = $1";
        assert.deepEqual(await cluster.query(server, found, [name]), [{ ssl: expected !== "plain" }]);
        assert.equal(engine.transport?.(), expected);
      },
    );
  const [byAddress, byName] = ["scram:secret@127.0.0.1", "scram:secret@localhost"];

  // At this point the server has no TLS, so options that require it must fail.
  for (const query of ["tls=true", "tls=require", "sslmode=require"])
    await check(byAddress, query, /does not support SSL connections; set ssl = on/);
  await check(byAddress, "", "plain");
  await check(byAddress, "sslmode=prefer&channel_binding=prefer", "plain");
  await check("scram:wrong-secret@127.0.0.1", "", /password authentication failed.*BAZAAR_LOG_PASSWORD/);
  await check("scram:wrong-secret@127.0.0.1", "sslmode=prefer", /^(?!.*SSL).*password authentication failed/);
  await check(byAddress, "", /"missing" does not exist; create the database/, "missing");
  await check(byAddress, "options=-c%20role%3Dpg_monitor&name=new", /permission denied .*create a schema/);

  const [own, client] = [makeCertificate(t), makeCertificate(t, "certified")];
  const { uid, gid } = statSync(server.directory);
  for (const [name, path] of Object.entries({
    "server.crt": own.cert,
    "server.key": own.key,
    "root.crt": client.cert,
  })) {
    copyFileSync(path, join(server.directory, name));
    chownSync(join(server.directory, name), uid, gid);
  }
  writeFileSync(join(server.directory, "pg_hba.conf"), pgHbaConf);
  for (const text of [
    "ALTER SYSTEM SET ssl_ca_file = 'root.crt'",
    "ALTER SYSTEM SET ssl = on",
    "SELECT pg_reload_conf()",
  ])
    await cluster.query(server, text);
  await until(async () => (await cluster.query(server, "SHOW ssl"))[0]?.ssl === "on");

  const untrusted = /self-signed certificate; .*ca=FILE/;
  await check(byAddress, "", "unverified");
  await check("plain@127.0.0.1", "", "plain");
  await check("unknown@127.0.0.1", "", /no pg_hba.conf entry.*without TLS, .*no pg_hba.conf entry/);
  await check(byAddress, "tls=false", "plain");
  await check(byAddress, "sslmode=disable", "plain");
  await check(byAddress, "sslmode=allow", "plain");
  await check("encrypted@127.0.0.1", "sslmode=allow", "unverified");
  await check("encrypted@127.0.0.1", "sslmode=disable", /no pg_hba.conf entry.*add sslmode=/);
  await check(byAddress, "sslmode=prefer", "unverified");
  await check("plain@127.0.0.1", "sslmode=prefer", "plain");
  await check(byAddress, "sslmode=require&connect_timeout=10", "unverified");
  await check(byAddress, `sslmode=require&sslrootcert=${client.cert}`, untrusted);
  await check(byAddress, `sslmode=verify-ca&sslrootcert=${own.cert}`, "verified");
  await check(byAddress, `sslmode=verify-full&sslrootcert=${own.cert}`, /does not match.*by a name/);
  await check(byName, `sslmode=verify-full&sslrootcert=${own.cert}`, "verified");
  for (const query of ["sslmode=verify-full", "sslrootcert=system", "tls=require"])
    await check(byName, query, untrusted);
  await check(byName, `tls=true&ca=${own.cert}`, "verified");
  await check(
    "certified@localhost",
    `sslmode=require&sslcert=${client.cert}&sslkey=${client.key}`,
    "unverified",
  );
  const bound = "sslmode=require&channel_binding=require";
  await check(byAddress, bound, "unverified");
  for (const user of ["encrypted", "cleartext"])
    await check(`${user}:secret@127.0.0.1`, bound, /offers no channel binding/);

  const address = (login: string, query = ""): string =>
    `postgres://${login}@localhost:${server.port}/postgres?replication=external&${query}`;
  await t.test("a connection uses the certificate, key and authority that the files have now", async (t) => {
    const [authority, { cert, key }] = [makeCertificate(t).cert, makeCertificate(t, "certified")];
    const engine = openTestEngine(t, address("certified", `ca=${authority}&cert=${cert}&key=${key}`));
    await assert.rejects(engine.read(), untrusted);
    copyFileSync(own.cert, authority);
    copyFileSync(client.cert, cert);
    copyFileSync(client.key, key);
    await engine.read();
    const unconnected = openTestEngine(t, address("certified", `ca=${authority}&cert=${cert}&key=${key}`));
    writeFileSync(authority, "");
    await assert.doesNotReject(unconnected.read(), "a file that is being written is not used");
  });
  await t.test(
    "a connection uses the password that its file has now, unless the address has its own",
    async (t) => {
      const file = usePasswordFile(t, "outdated");
      const engine = openTestEngine(t, address("scram:outdated"));
      await assert.rejects(engine.read(), /password authentication failed/);
      await openTestEngine(t, address("scram:secret")).read();
      writeFileSync(file, "secret\n");
      await engine.read();
    },
  );
});

test("watching PostgreSQL for changes keeps retrying while no server is reachable, and reports each connection error", async (t) => {
  const errors: unknown[] = [];
  const hosts = `127.0.0.1:${await choosePort()},127.0.0.1:${await choosePort()}`;
  openTestEngine(t, `postgres://shop@${hosts}`).watch(assert.ifError, (error) => errors.push(error));
  await until(() => errors.length >= 2);
  assert.match(String(errors[0]), /PostgreSQL at .* ECONNREFUSED/);
});
