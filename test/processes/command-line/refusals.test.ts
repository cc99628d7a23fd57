/** Tests that `up` refuses invalid input with helpful messages, and without starting or changing anything. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { call } from "../../../lab/harness/http.ts";
import { bazaar, bazaarScriptPath, type CommandResult } from "../../../lab/harness/processes.ts";
import { present } from "../../../src/lib/assert.ts";
import type { CommandFailure } from "../../../src/lib/command-line/command-failure.ts";
import { builtinMarkets } from "../../../src/market/definition/builtin-markets.ts";
import { askSupervisor } from "../../../src/processes/supervisor/control/control-client.ts";
import { createCluster } from "../../../src/processes/supervisor/data-directory/data-directory.ts";
import { writeSupervisorFile } from "../../../src/processes/supervisor/data-directory/supervisor-file.ts";
import { startMarket, temporaryDirectory } from "../market.test-support.ts";

const singleReplicaOptions = { orders: 1, catalogs: 0 } as const;

function assertRefused(
  { code, stdout, stderr }: CommandResult,
  ...expected: readonly (RegExp | string)[]
): void {
  assert.equal(code, 2, stderr);
  assert.equal(stdout, "");
  for (const words of expected) assert.match(stderr, new RegExp(words));
}

const invalidCommandLines: readonly (readonly [words: string, expected: RegExp])[] = [
  ["up --prot 8000", /Did you mean --port\?/],
  ["up --port 70000", /--port must be an integer from 0 to 65535/],
  ["up --orders 4", /--orders must be one of 1, 3, 5/],
  ["up --frontends 0", /--frontends must be an integer from 1 to 8/],
  ["up --frontend 2", /Did you mean --frontends\?/],
  ["up --catalogs 9", /--catalogs must be an integer from 0 to 8/],
  ["up --cache 100001", /--cache must be an integer from 0 to 100000, or off/],
  ["up --log-segment 0", /--log-segment must be a number from 0.0625/],
  ["up --dialect pigmy", /one of asterix, toystore, pygmy, flask[\s\S]*Did you mean --dialect pygmy\?/],
  ["up --frontends 2 --log course", /\(--protocol\) supports only one front-end/],
  ["up --protocol pygmy --log embedded", /Leave --log out[\s\S]*`--dialect pygmy`/],
  ["up extra", /does not take "extra"/],
  ["up --market stoks", /Did you mean --market stocks\?/],
  ["statsu", /Did you mean `status`\?/],
  ["kill", /`kill` needs NAME/],
];

test("misspelt flags and subcommands, and values out of range, are refused with a hint at the correct usage", async () => {
  await Promise.all(
    invalidCommandLines.map(async ([words, expected]) =>
      assertRefused(await bazaar(...words.split(" ")), expected),
    ),
  );
});

test("subcommands that need a running market exit with code 4 if there is none, and say how to start one", async (t) => {
  const directory = temporaryDirectory(t);
  const subcommands = ["status", "down", "check", "watch", "kill order-1", "repair order-1"];
  await Promise.all(
    subcommands.map(async (words) => {
      const { code, stderr } = await bazaar(...words.split(" "), "--data", directory);
      assert.equal(code, 4, words);
      assert.match(stderr, /npm start/);
    }),
  );
});

test("a data directory that cannot be created causes an error instead of endless retries", async () => {
  assertRefused(await bazaar("up", "--data", "/proc/none"), "/proc/none cannot be used", "Choose another");
  const env = { ...process.env, XDG_CACHE_HOME: "/proc/none" };
  assert.equal(
    spawnSync(process.execPath, [bazaarScriptPath, "--version"], { env, timeout: 30_000 }).status,
    0,
  );
});

test("a subcommand times out if the supervisor does not answer, and prints the supervisor's process id", async (t) => {
  const directory = temporaryDirectory(t);
  const socket = join(directory, "control.sock");
  const silent = createServer((connection) => connection.resume()).listen(socket);
  t.after(() => silent.close());
  writeSupervisorFile(directory, { pid: 4_711, run: "", socket, url: "", settings: [] });
  await assert.rejects(askSupervisor(directory, { verb: "status" }, 100), (error: CommandFailure) => {
    assert.match(error.message, /has not answered within 0.1 s/);
    assert.match(`${error.advice}`, /process 4711/);
    return error.exitCode === 4;
  });
});

test("`up` refuses a port that is in use, and flags that contradict the existing data directory", async (t) => {
  const item = { name: "Rose", price: 4.5, quantity: 100 };
  const garden = { name: "garden", resource: "plants", items: [item] };
  const market = await startMarket(t, { ...singleReplicaOptions, definition: garden });
  const data = market.file("other");
  for (const frontends of ["1", "2"]) {
    const words = ["--data", data, "--port", `${market.port}`, "--frontends", frontends];
    assertRefused(await bazaar("up", ...words), `Port ${market.port} .*taken`, "--port");
    assert.equal(existsSync(data), false, "nothing is left behind");
  }
  const again = (...words: string[]): Promise<CommandResult> => market.run("up", "--port", "0", ...words);
  assertRefused(await again(), `process ${market.supervisor.pid} `);
  assert.ok((await market.status()).processes.every(({ up }) => up));
  await market.stop();
  assertRefused(
    await again("--orders", "3", "--market", "books"),
    "1 order replicas, and --orders says 3",
    '"garden", and --market says "books"',
  );
  assertRefused(await again("--log", "course"), 'its log is "embedded", but the flags ask for "course"');
  assertRefused(await again("--join", "etcd://127.0.0.1:1"), "without --join", "restore it with --log");
  const file = market.file("market.json");
  writeFileSync(file, JSON.stringify({ ...garden, items: [{ ...item, quantity: 200 }] }));
  assertRefused(
    await again("--market", file),
    '"garden" was created with different items',
    "`POST /plants` .* `PATCH /plants/NAME` .*docs/build/market-files\\.md",
  );
  await market.up({});
  assert.equal((await market.status()).market, "garden");
});

test("`up` refuses to run a published protocol with an item whose name is only digits", async (t) => {
  const [file, data] = ["market.json", "data"].map((name) => join(temporaryDirectory(t), name)) as [
    string,
    string,
  ];
  const items = [{ name: "1984", priceMinor: 900, quantity: 1 }];
  writeFileSync(file, JSON.stringify({ name: "books", resource: "books", items }));
  const asked = await bazaar("up", "--data", data, "--protocol", "pygmy", "--market", file);
  assertRefused(asked, 'would read the name "1984" as an item', "Add a letter");
  assert.equal(existsSync(data), false);
});

test("`up` refuses a market that is incompatible with the API selected by --dialect, but only warns about missing items", async (t) => {
  const fresh = join(temporaryDirectory(t), "data");
  const asked = await bazaar("up", "--data", fresh, "--dialect", "asterix", "--market", "toys");
  assertRefused(asked, 'needs a market that has stocks and takes orders to buy and sell; "toys" has');
  assert.equal(existsSync(fresh), false);
  const market = await startMarket(t, singleReplicaOptions);
  await market.stop();
  assertRefused(
    await market.run("up", "--port", "0", "--dialect", "toystore"),
    'needs a market that has products .*; "stocks" has',
    "--market toys",
  );
  await market.up({ words: ["--dialect", "flask"] });
  assert.equal((await market.status()).market, "stocks");
  assert.equal((await call(`${market.url}/stocks?stock_name=FishCo`)).status, 200);
  assert.match(
    market.supervisorOutput,
    /flask ask for items such as Stock1 and Stock2, which "stocks" was not created with/,
  );
});

test("an invalid market file is refused, and the error lists every problem with its JSON path", async (t) => {
  const directory = temporaryDirectory(t);
  const file = join(directory, "market.json");
  const data = join(directory, "data");
  const up = (): Promise<CommandResult> => bazaar("up", "--data", data, "--market", file);
  const items = [{ name: "..", priceMinor: 1e15, quantity: 1 }];
  writeFileSync(file, JSON.stringify({ name: "x", resource: "Things", items }));
  assertRefused(await up(), "resource", "items\\[0\\]\\.name", "items\\[0\\]\\.priceMinor");
  writeFileSync(file, "{");
  assertRefused(await up(), "not JSON");
  assert.equal(existsSync(data), false);
});

test("`up` refuses a data directory that holds unrelated files or an incomplete market, and leaves it unchanged", async (t) => {
  const cases: readonly (readonly [name: string, content: string | undefined, expected: string[]])[] = [
    ["thesis.txt", "dear", ["thesis\\.txt"]],
    ["order-1", undefined, ["no cluster\\.json"]],
    ["cluster.json", '{"format":1,"orders":2}', ["cluster:", "orders:", "market:"]],
  ];
  for (const [name, content, expected] of cases) {
    const directory = temporaryDirectory(t);
    const path = join(directory, name);
    if (content === undefined) mkdirSync(path);
    else writeFileSync(path, content);
    assertRefused(await bazaar("up", "--data", directory, "--port", "0"), ...expected);
    assert.equal(existsSync(path), true);
    if (content !== undefined) assert.equal(readFileSync(path, "utf8"), content);
  }
});

test("a failed start removes supervisor.json and the control socket's temporary directory", async (t) => {
  const parent = temporaryDirectory(t);
  const temporary = join(parent, "temporary");
  // The data directory's path is too long for a Unix socket, so the control socket is created in TMPDIR. The start is
  // made to fail by putting a directory where the `secret` file belongs.
  const directory = join(parent, "long".repeat(20));
  for (const made of [temporary, join(directory, "secret")]) mkdirSync(made, { recursive: true });
  writeFileSync(join(directory, "creating"), "");
  const { TMPDIR: before } = process.env;
  process.env.TMPDIR = temporary;
  t.after(() => {
    if (before === undefined) delete process.env.TMPDIR;
    else process.env.TMPDIR = before;
  });
  const { code, stderr } = await bazaar("up", "--data", directory, "--port", "0");
  assert.equal(code, 1, stderr);
  assert.equal(existsSync(join(directory, "supervisor.json")), false);
  assert.deepEqual(readdirSync(temporary), []);
});

test("after the creation of a market was interrupted, `up` tries again, but refuses to create a different market in that directory", async (t) => {
  const toys = present(builtinMarkets.get("toys"), "a market that is not the default");
  const market = await startMarket(t, {
    ...singleReplicaOptions,
    words: ["--market", "toys"],
    prepare: (data) => {
      mkdirSync(join(data, "order-1"), { recursive: true });
      writeFileSync(join(data, "creating"), `Its market: ${JSON.stringify(toys.name)}\n`);
      writeFileSync(join(data, "order-1", "half"), "");
    },
  });
  for (const left of ["creating", "order-1/half"]) assert.equal(existsSync(join(market.data, left)), false);
  assert.equal((await market.status()).market, toys.name);

  const directory = market.file("interrupted");
  mkdirSync(directory);
  const interrupted = new Error("the machine stops here");
  const steps = { format: () => Promise.reject(interrupted), writeBootstrapFile: () => undefined };
  await assert.rejects(
    createCluster(directory, toys, { orders: 1, secret: "ab".repeat(32) }, "embedded", steps),
    interrupted,
  );
  const other = await bazaar("up", "--data", directory, "--port", "0");
  assertRefused(other, 'The creation of the market "[^"]+" in .* was interrupted', "--market");
});
