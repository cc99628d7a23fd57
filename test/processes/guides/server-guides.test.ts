/** Follows the guides that start servers of their own. Each command is taken from its page, with local paths and ports. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { findProgram } from "../../../scripts/debian-tools.ts";
import { present } from "../../../src/lib/assert.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import {
  PostgresCluster,
  skipWithoutPostgres,
} from "../../../src/replication/external/postgres/postgres-cluster.test-support.ts";
import { MockS3 } from "../../../src/storage/archive/objects/mock-s3.test-support.ts";
import { codeBlock, GuideReader } from "../guide-reader.test-support.ts";
import { registerCleanup } from "../market.test-support.ts";
import { skipWithoutProxy, startProxy } from "../proxy.test-support.ts";
import { linkPackages } from "../run-guide.test-support.ts";
import { startCollector } from "../span-collector.test-support.ts";

const oneMug = { name: "Mug", quantity: 1 };

const request = async (port: number, token: string, path: string, body?: object) =>
  dataOf(await call(`http://127.0.0.1:${port}${path}`, { token, body }));

const waitUntilArchived = (
  reader: GuideReader,
  contents: string,
  archive = "/mnt/backup/shop",
): Promise<unknown> =>
  eventually(
    `the archive to have ${contents}`,
    async () => (await reader.type(`bazaar restore ${archive} --check || true`)).includes(contents),
    60_000,
  );

test("docs/operate/deploy.md gives a valid service, whose shop sells through Caddy, and logs as docs/operate/monitoring.md shows", {
  skip: skipWithoutProxy("caddy") || (!findProgram("systemd-analyze") && "systemd is not installed"),
}, async (t) => {
  const secondDisk = mkdtempSync("/dev/shm/bazaar-");
  registerCleanup(t, () => rmSync(secondDisk, { recursive: true, maxRetries: 10 }));
  const reader = await GuideReader.open(t);
  reader.replacements.set("/srv", reader.terminal.directory).set("/mnt/backup", secondDisk);
  // A test must not change the machine's programs and users.
  await reader.type(
    codeBlock("operate/deploy", "bazaar init").replace(/^(npm install|useradd|chown) .*/gm, ""),
  );
  const settings = await reader.type("cat bazaar.json");
  await reader.save(
    "bazaar.json",
    settings.replace('"archive": "archive"', codeBlock("operate/deploy", '"archive"')),
  );

  const unit = codeBlock("operate/deploy", "[Service]");
  await reader.save("bazaar.service", unit);
  // An unknown setting only prints a warning.
  assert.equal(await reader.type("systemd-analyze verify ./bazaar.service"), "");
  await reader.type(`cd ${/^WorkingDirectory=(.*)/m.exec(unit)?.[1]}\n${/^ExecStart=(.*)/m.exec(unit)?.[1]}`);
  const token = await reader.addKey(codeBlock("operate/deploy", "key add"));
  await reader.importItems();
  await waitUntilArchived(reader, "4 items");
  await reader.follow(codeBlock("operate/deploy", "$ bazaar doctor"));

  const port = await choosePort();
  reader.replacements.set("shop.example", `http://127.0.0.1:${port}`);
  await startProxy(t, "caddy", port, reader.localize(codeBlock("operate/deploy", "reverse_proxy")));
  assert.equal((await request(port, token, "/orders", oneMug)).number, 0);

  await request(port, token, "/holds", { name: "Shirt", quantity: 4, customer: "ben" });
  const body = { name: "Shirt", quantity: 2, customer: "ada" };
  await call(`http://127.0.0.1:${port}/holds`, { token, body });
  await eventually("the refusal in the log", () => reader.serverOutput().includes("refusedItem"));
  await reader.save("journal", reader.serverOutput());
  const position = present(/"position":(\d+).*refusedItem/.exec(reader.serverOutput())?.[1], "a position");
  reader.replacements.set(/journalctl [^|]*/g, "cat journal ").set(/\b37\b/g, position);
  for (const text of ["--since today", "log show", "--until"])
    await reader.follow(codeBlock("operate/monitoring", text));
});

test("docs/operate/backups.md goes back to before a wrong import, writes a file, and starts a staging copy", async (t) => {
  const reader = await GuideReader.open(t);
  const { directory } = reader.terminal;
  const stagingPort = await choosePort();
  reader.replacements
    .set(/(\/mnt)?\/backup/g, directory)
    .set("/srv/shop", `${directory}/my-shop`)
    .set("--port 8001", `--port ${stagingPort}`);
  await reader.type('bazaar init my-shop --name "My shop" --currency EUR --shipping yes; cd my-shop');
  const up = `${codeBlock("operate/backups", "up --archive /mnt")} --config bazaar.json --standalone`;
  await reader.type(up);
  await reader.importItems(codeBlock("office/import-files", "name,sku"));
  const token = await reader.addKey();
  const send = (path: string, body?: object) => request(reader.port, token, path, body);
  for (let i = 0; i < 8; i++) await send("/orders", oneMug);
  await waitUntilArchived(reader, "8 orders");
  await reader.follow(codeBlock("operate/backups", "--check"));

  reader.replacements.set("2026-01-05T09:14", new Date().toISOString());
  await reader.importItems("sku,price\nMUG-1,1.25\nCUP-1,0.80");
  for (const [i, quantity] of [2, 1, 4].entries())
    await send("/orders", { name: "Mug", quantity, reference: `pi_${8 + i}` });

  await reader.type(codeBlock("operate/backups", "bazaar backup"));
  await reader.type(codeBlock("operate/backups", "--staging"));
  assert.equal(dataOf(await call(`http://127.0.0.1:${stagingPort}/items/Cup`)).quantity, 100);
  await reader.type("bazaar down --data staging; bazaar down");

  const session = codeBlock("operate/backups", "--until");
  const choice = /restore-archive-\w+/g;
  const report = await reader.type(session.slice("$ ".length, session.indexOf("\n")));
  reader.replacements.set(choice, present(report.match(choice)?.[0], "a choice"));
  await reader.follow(session.replace(/^\$ .* --choose .*/m, "$& --quiet-for 0"));
  await reader.type(up);
  const next = await request(
    reader.port,
    await reader.addKey("bazaar key add new --scope admin"),
    "/orders",
    oneMug,
  );
  assert.partialDeepStrictEqual(next, { number: 11, totalMinor: 1_250 });
});

test("docs/operate/one-process.md grows one process to three replicas", async (t) => {
  const reader = await GuideReader.open(t);
  await reader.openShop(codeBlock("operate/one-process", "--standalone"));
  await reader.type(codeBlock("operate/one-process", "bazaar down"));
  await reader.type(codeBlock("operate/one-process", "member add"));
  assert.equal((await reader.type("bazaar status")).match(/^order-\d +order /gm)?.length, 3);
});

test("docs/operate/https-and-proxies.md serves an item over HTTPS", async (t) => {
  const reader = await GuideReader.open(t);
  await reader.openShop(`${codeBlock("operate/https-and-proxies", "openssl")} --standalone`);
  // Without a terminal, curl would also print its progress.
  reader.replacements.set("curl", "curl -sS");
  await reader.follow(codeBlock("operate/https-and-proxies", "$ curl"));
});

test("docs/operate/traces.md sends the spans of an order to a collector", async (t) => {
  const collector = await startCollector(t);
  const reader = await GuideReader.open(t);
  reader.replacements.set("collector:4318", collector.address);
  await reader.openShop(`${codeBlock("operate/traces", "collector:4318")} --standalone`);
  await reader.type(`curl -f http://127.0.0.1:8000/orders -H 'Authorization: Bearer ${await reader.addKey()}' \
    -H 'traceparent: 00-${"1".repeat(32)}-${"2".repeat(16)}-01' --json '${JSON.stringify(oneMug)}'`);
  const shown = present(
    codeBlock("operate/traces", "commit").match(/POST \S+|commit|bazaar\.\w+/g) ?? undefined,
    "spans",
  );
  await eventually(
    `the collector to get ${shown.join(", ")}`,
    () => shown.every((name) => collector.received().includes(name)),
    60_000,
  );
});

test("docs/operate/several-machines.md starts three hosts that sell from one stock, and docs/operate/maintenance.md drains one", {
  skip: skipWithoutPostgres,
}, async (t) => {
  const s3 = await MockS3.start();
  registerCleanup(t, () => s3.close());
  const postgres = await PostgresCluster.start("primary", "first", "second");
  registerCleanup(t, () => postgres.close());
  const [, user, password = "", servers] = /\/\/(\w+):(.*)@(.*)\?/.exec(postgres.url("shop")) ?? [];
  const values: Readonly<Record<string, string>> = {
    ...s3.environment,
    AWS_REGION: "us-east-1",
    BAZAAR_SECRET: "ab".repeat(32),
    BAZAAR_TOKEN: "cd".repeat(32),
    BAZAAR_LOG_PASSWORD: decodeURIComponent(password),
  };
  const setup = codeBlock("operate/several-machines", "--join")
    .replace(/(\w+)=…/g, (_, name: string) => `${name}='${values[name]}'`)
    .replace("USER@DB1,DB2,DB3/DATABASE", `${user}@${servers}`)
    .replace("BUCKET", "shop")
    .replace("0.0.0.0", "127.0.0.1");
  const hosts: GuideReader[] = [];
  for (const name of ["a", "b", "c"]) {
    const host = await GuideReader.open(t);
    await host.type(`export AWS_ENDPOINT_URL=${values.AWS_ENDPOINT_URL}`);
    await host.type(setup.replace("--host-name a", `--host-name ${name}`));
    hosts.push(host);
  }
  const last = present(hosts.at(-1), "a host");
  await last.importItems();
  await waitUntilArchived(last, "4 items", "s3://shop/shop");
  const token = await last.addKey(codeBlock("operate/several-machines", "key add"));
  for (const [i, { port }] of hosts.entries())
    assert.equal((await request(port, token, "/orders", oneMug)).number, i);

  // Either of the other hosts may lead afterwards. The page leaves out what `down` prints.
  await last.follow(
    `${codeBlock("operate/maintenance", "bazaar drain").replace(/order-11 on the host b/, "order-… on the host …")}\nthis host has stopped…`,
  );
  assert.equal((await request(present(hosts[0], "a host").port, token, "/orders", oneMug)).number, 3);
});

test("docs/build/rehearse-a-sale.md rehearses a sale, and gets the verdict that it shows", async (t) => {
  const reader = await GuideReader.open(t);
  await reader.openShop();
  const report = await reader.type(codeBlock("build/rehearse-a-sale", "bazaar rehearse"));
  assert(
    report.includes(
      present(codeBlock("build/rehearse-a-sale", "verified:").split("\n").at(-1), "the verdict"),
    ),
    report,
  );
});

test("docs/course/experiments.md writes the report with the plots", async (t) => {
  const reader = await GuideReader.open(t);
  await reader.follow(
    `$ ${codeBlock("course/experiments", "evaluate --quick")}\n…${codeBlock("course/experiments", "written:")}`,
  );
  await reader.type("grep -q 'Latency by order probability' report/index.html");
});

test("the single examples of docs/build/api.md, docs/build/orders.md#metadata and docs/build/orders.md#concurrent-changes work in the guides' shop", async (t) => {
  const reader = await GuideReader.open(t);
  await reader.openShop();
  const token = await reader.addKey();
  assert.match(
    await reader.type(`KEY=${token}\n${codeBlock("build/api", "/items/import")}`),
    /"unchanged":4/,
  );
  const body = JSON.parse(codeBlock("build/orders#metadata", '"metadata"'));
  const order = await request(reader.port, token, "/orders", body);
  assert.deepEqual(order.metadata, body.metadata);
  linkPackages(reader.terminal.directory);
  await reader.save(
    "ship.mjs",
    `import { BazaarClient } from "bazaar-client";
    const market = new BazaarClient({ url: "http://127.0.0.1:8000", token: "${token}" });
    const order = ${JSON.stringify(order)};
    ${codeBlock("build/orders#concurrent-changes", "ifRevision")}
    console.log(JSON.stringify(result));
    market.close();`,
  );
  assert.match(await reader.type("node ship.mjs"), /DHL 0034/);
  assert.match(await reader.type("node ship.mjs"), /"reason":"order-changed"/);
});
