/** Follows the guides to installing and recovering Bazaar, and to its tools. Each command is taken from its page. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { bazaarScenario } from "../../../lab/demo/bazaar-scenario.ts";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import manifest from "../../../package.json" with { type: "json" };
import { parseCommandLine } from "../../../src/cli/arguments/parse.ts";
import { present } from "../../../src/lib/assert.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import { dialectNames } from "../../../src/protocol/dialects.ts";
import {
  PostgresCluster,
  skipWithoutPostgres,
} from "../../../src/replication/external/postgres/postgres-cluster.test-support.ts";
import { findPostgresPrograms } from "../../../src/replication/external/postgres/postgres-programs.test-support.ts";
import { codeBlock, GuideReader, inlineCommand, readGuide } from "../guide-reader.test-support.ts";
import { showsOutput } from "../guide-steps.test-support.ts";
import { registerCleanup } from "../market.test-support.ts";
import { root } from "../terminal.test-support.ts";

/** Orders one unit, and returns the order's number. */
const placeOrder = async ({ port }: GuideReader, token: string, name: string): Promise<unknown> =>
  dataOf(await call(`http://127.0.0.1:${port}/orders`, { token, body: { name, quantity: 1 } })).number;

/** Makes the npm scripts work in the reader's folder. */
const linkCheckout = `cp '${root}package.json' .; ln -s '${root}bin' '${root}scripts' '${root}node_modules' .`;

test("docs/start/install.md installs the command into a project", async (t) => {
  const reader = await GuideReader.open(t);
  reader.replacements.clear();
  reader.replacements
    .set("npm pack", `npm pack '${root}'`)
    .set("npm install", "npm install --prefer-offline --no-audit");
  await reader.type("rm .bin/bazaar; mkdir bazaar my-project; echo {} > my-project/package.json; cd bazaar");
  await reader.type(codeBlock("start/install", "npm pack"));
  assert.equal(await reader.type(codeBlock("start/install", "alias")), `${manifest.version}\n`);
});

test("docs/operate/recovery.md keeps 7 orders after PostgreSQL comes back with 5", {
  skip: skipWithoutPostgres,
}, async (t) => {
  const postgres = await PostgresCluster.start("primary", "standby");
  registerCleanup(t, () => postgres.close());
  const reader = await GuideReader.open(t);
  const [log, token] = [postgres.url("shop"), "cd".repeat(32)];
  const database = `--dbname '${log.split("?")[0]}'`;
  const up = "bazaar up --catalogs 0";
  await reader.type(`export PATH="$PATH:${findPostgresPrograms()}" BAZAAR_JOIN='${log}' BAZAAR_ARCHIVE="$PWD/archive" \
    BAZAAR_HOST_NAME=a BAZAAR_CREATE_ON=a BAZAAR_ORDERS=1 BAZAAR_SECRET=${"ab".repeat(32)} BAZAAR_TOKEN=${token}`);
  await reader.type(up);
  for (let count = 1; count <= 7; count++) {
    await placeOrder(reader, token, "FishCo");
    if (count === 5) await reader.type(`pg_dump ${database} --format=custom --file dump`);
  }
  await eventually(
    "7 orders in the archive",
    async () => (await reader.type("bazaar restore archive --check || true")).includes("7 orders"),
    60_000,
  );
  await reader.type(`bazaar down; rm -r data; pg_restore ${database} --clean dump`);

  // The page shows only a part of the report, and has other paths and ids.
  const recover = inlineCommand("operate/recovery", "recover");
  const shown = codeBlock("operate/recovery", "Keeps 7 orders").replace(
    /\/archive\/\w+|\b[\da-f]{8}\b|\n/g,
    "…",
  );
  const report = await reader.type(recover);
  assert(showsOutput(`…${shown}…`, report), report);
  const choice = /restore-archive-\w+/g;
  reader.replacements.set(choice, present(report.match(choice)?.[0], "a choice"));
  await reader.type(`${codeBlock("operate/recovery", "bazaar recover --choose")} --quiet-for 0`);
  await reader.type(up);
  // `doctor` exits with 3, because it warns that this market is open and has only one host.
  const findings = await reader.type(`${inlineCommand("operate/recovery", "doctor")} || test $? = 3`);
  assert.deepEqual(findings.match(/^\w+ +engine: .*/gm), [
    "warning   engine: PostgreSQL has no spare standby",
  ]);
  assert.equal(await placeOrder(reader, token, "FishCo"), 7);
});

test("docs/operate/command-line.md shows the real columns, verdicts and steps of a trace", async (t) => {
  const reader = await GuideReader.open(t);
  await reader.type("bazaar up --frontends 1 --catalogs 0");
  const withoutNumbers = (text: string): string => text.replace(/[\d.]+/g, "").replace(/ +/g, " ");
  const missingLines = (shown: string, output: string): readonly string[] =>
    withoutNumbers(shown)
      .split("\n")
      .filter((line) => !withoutNumbers(output).includes(line.trim()));

  await reader.start(`${inlineCommand("operate/command-line", "watch")} --requests`, /./);
  const trace = codeBlock("operate/command-line", "POST /orders");
  // The steps depend on what is cached, and on whether the front-end already has its lease and traces requests.
  await eventually("every step of the trace", async () => {
    await call(`http://127.0.0.1:${reader.port}/stocks/FishCo`);
    await call(`http://127.0.0.1:${reader.port}/orders`, { body: { name: "FishCo", quantity: 1 } });
    return missingLines(trace, reader.serverOutput()).length === 0;
  }).catch(() => assert.fail(reader.serverOutput().slice(0, 5_000)));

  const report = await reader.type(
    `${inlineCommand("operate/command-line", "shop")} --url http://127.0.0.1:8000 --seed 1`,
  );
  assert.deepEqual(missingLines(codeBlock("operate/command-line", "verified:"), report), [], report);
  for (const [words, column] of [
    ["status", "RESTARTS"],
    ["log show", "OUTCOME"],
    ["export", "order_number"],
  ] as const) {
    const headings = (text: string) =>
      text
        .split("\n")
        .find((line) => line.includes(column))
        ?.trim()
        .split(/ +/);
    assert.deepEqual(
      headings(await reader.type(inlineCommand("operate/command-line", words))),
      headings(codeBlock("operate/command-line", column)),
    );
  }
});

test("docs/course/playground.md builds a playground with the stories that it lists, and one with a bug", async (t) => {
  const reader = await GuideReader.open(t);
  await reader.type(linkCheckout);
  const stories = (text: string) => present(text.match(/#story=[\w-]+/g)?.sort(), "stories");
  assert.deepEqual(stories(await reader.type("npm run playground")), stories(readGuide("course/playground")));
  await reader.type(codeBlock("course/playground", "--mutant").replace("/tmp/", ""));
  await reader.type("grep -q 'with the deliberate bug' broken.html");
});

test("docs/course/published-systems.md#run-the-tiers-one-by-one starts five tiers, whose replicas record the same order", async (t) => {
  const reader = await GuideReader.open(t);
  await reader.type(linkCheckout);
  const addresses = codeBlock("course/published-systems#run-the-tiers-one-by-one", '"frontend-1"').replace(
    /10\.0\.0\.\d/g,
    "127.0.0.1",
  );
  for (const [port] of addresses.matchAll(/:\d+/g)) reader.replacements.set(port, `:${await choosePort()}`);
  await reader.save("addresses.json", addresses);
  for (const command of codeBlock("course/published-systems#run-the-tiers-one-by-one", "tier flask").split(
    "\n",
  ))
    await reader.start(`${command} --addresses addresses.json`, /listens on/);
  reader.replacements.set("curl", "curl -fsS");
  assert.match(
    await reader.type(codeBlock("course/published-systems#run-the-tiers-one-by-one", "diff")),
    /"order_no": 1\b.*"Stock1"/s,
  );
});

/** Starts a market in a checkout. */
async function startMarket(reader: GuideReader, command: string): Promise<void> {
  await reader.type(linkCheckout);
  await reader.start(command, /ready in/);
}

test("docs/reference/configuration.md starts a market with its flags, and a variable overrides its file", async (t) => {
  const reader = await GuideReader.open(t);
  reader.replacements.set("8080", `${reader.port}`).set("/var/lib/bazaar", "own-data");
  await reader.type(codeBlock("reference/configuration", "bazaar up"));
  assert.equal((await call(`http://127.0.0.1:${reader.port}/products/Tux`)).status, 200);
  await reader.save("bazaar.json", codeBlock("reference/configuration", "min-access"));
  await reader.type(`mkdir tls
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout tls/key.pem -out tls/cert.pem`);
  const settings = await reader.type("BAZAAR_HOST=127.0.0.2 bazaar config --config bazaar.json");
  for (const line of [/min-access +shop/, /host +127\.0\.0\.2/]) assert.match(settings, line);
});

test("docs/course/published-protocols.md loses a confirmed order, shows a stale item, gives one number twice, and carries out an order twice", async (t) => {
  const reader = await GuideReader.open(t);
  const block = (text: string) => codeBlock("course/published-protocols", text);
  reader.replacements.set("/tmp/course", "course").set("curl", "curl -s -w '\\n'");
  const replies = async (text: string) => (await reader.type(block(text))).match(/^\{.*/gm) ?? [];
  await startMarket(reader, block("bazaar up").replace(/\n.*/, ""));
  const [, found, lost] = await replies("--stay-down");
  assert.match(`${found}\n${lost}`, /FishCo.*\n.*order not found/);
  const [before, placed, after] = await replies("--one-way");
  assert.match(`${before}\n${placed}`, /BoarCo.*\n.*transaction_number/);
  assert.equal(after, before);
  const both = (await replies("resume all")).join("\n");
  assert.match(both, /"transaction_number":(\d+),.*\n.*"transaction_number":\1,/);
  const stock = async () =>
    Number(/"quantity":(\d+)/.exec(await reader.type("curl http://127.0.0.1:8000/stocks/FishCo"))?.[1]);
  const stockBefore = await stock();
  await replies("cut leader frontend-1");
  assert.equal(await stock(), stockBefore - 2);
});

const publishedSystems = readGuide("course/published-systems#exact-rules");
const commandsIn = (text: string): string[] => text.match(/(?<=`)bazaar [^`]+/g) ?? [];

test("the commands that docs/course/published-systems.md marks with a star work beside `bazaar up`", async (t) => {
  const reader = await GuideReader.open(t);
  await startMarket(reader, "bazaar up");
  const commands = commandsIn(publishedSystems.match(/\\\* `[^|]*/g)?.join() ?? "");
  assert(commands.length > 15);
  const otherModes = /--mode lookup`, or ([^|]*)/.exec(publishedSystems)?.[1]?.match(/\w+/g);
  commands.push(...present(otherModes, "modes").map((mode) => `bazaar shop --mode ${mode}`));
  for (const command of commands.filter((each) => each !== "bazaar down")) {
    // A reader lets the market recover from one fault before causing the next.
    if (/kill|pause|export order/.test(command))
      await eventually(
        "order-3 to lead two followers",
        async () => {
          const states = (await reader.terminal.status()).processes
            .filter(({ role }) => role === "order")
            .map(({ state }) => state);
          return `${states}` === "follower,follower,leader";
        },
        60_000,
      );
    await (command.includes("watch") ? reader.start(command, /./) : reader.type(command));
    if (/kill leader|pause order-3/.test(command))
      await eventually(
        "another leader",
        async () => {
          const { leader } = await reader.terminal.status();
          return leader !== null && leader !== "order-3";
        },
        60_000,
      );
  }
  assert.match(reader.serverOutput(), /was killed/);
  await reader.type(inlineCommand("course/published-systems#exact-rules", "down"));
});

test("the clients of docs/course/published-systems.md work with their dialects", async (t) => {
  const block = (text: string) => codeBlock("course/published-systems#exact-rules", text);
  const start = async (dialect: string): Promise<GuideReader> => {
    const reader = await GuideReader.open(t);
    reader.replacements.set("NAME", dialect).set(":30001", `:${reader.port}`);
    const command = present(/bazaar up --dialect NAME --data [^`]+/.exec(publishedSystems)?.[0], "the start");
    await startMarket(reader, `${command} --standalone`);
    return reader;
  };
  assert.match(await (await start("asterix")).type(block("--dialect asterix")), /verified/);

  const pygmy = await start("pygmy");
  assert.match(
    await pygmy.type(inlineCommand("course/published-systems#exact-rules", "shop --restock")),
    /\b[1-9]\d* restocks? of/,
  );
  assert.match(
    await pygmy.type(inlineCommand("course/published-systems#exact-rules", "shop --mode mixed")),
    /search/,
  );

  const flask = await start("flask");
  assert.match(await flask.type(block("curl")), /"stock_name": ?"Stock1"/);
  const shop = /(?<=`)shop --clients[^`]+/.exec(publishedSystems)?.[0].replace("N", "1");
  let output = "";
  for (const [flags] of publishedSystems.matchAll(/(?<=\| `)--mode [^`]+/g))
    output += await flask.type(`bazaar ${shop} ${flags} --dialect flask --data data-flask`);
  assert(showsOutput(`…${block("client 0").replace(/[\d.]+ ms|\n/g, "…")}…not found…`, output), output);
});

// demo.test.ts, evaluate*.test.ts and tiers-*.test.ts run the subcommands that the two tests above leave out.
test("every command in docs/course/published-systems.md has valid flags, and the demo has the scenes that the page names", () => {
  const text = publishedSystems
    .replace(/^ {4}(bazaar .*)/gm, "`$1`")
    .replaceAll("NAME", "flask")
    .replace(/URL\w*/g, "http://127.0.0.1:8000");
  for (const command of commandsIn(text))
    assert.doesNotThrow(() => parseCommandLine(command.split(" ").slice(1)), command);
  const titles = dialectNames.flatMap((name) => bazaarScenario(name).scenes.map(({ title }) => `"${title}"`));
  const named = text
    .match(/`bazaar demo`: [^|]*/g)
    ?.join()
    .match(/"[^"]+"/g);
  assert.deepEqual(
    present(named, "scenes").filter((title) => !titles.includes(title)),
    [],
  );
});
