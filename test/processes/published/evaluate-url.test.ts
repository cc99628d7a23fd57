/**
 * Tests `bazaar evaluate --url` by following docs/course/experiments.md#the-cloud-experiment across two network namespaces, and against a market
 * that serves a course system's API and requires API keys. Also tests what it prints.
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  evaluateRemote,
  type RemoteEvaluation,
  type RemoteEvaluationOptions,
  renderRemotePage,
} from "../../../lab/evaluate/remote.ts";
import { bazaar } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { BazaarClient } from "../../../src/client/client.ts";
import { readSection } from "../../../src/ui/manual/read-section.test-support.ts";
import { isFullDepth, registerCleanup, startMarket, temporaryDirectory } from "../market.test-support.ts";
import { root, Terminal } from "../terminal.test-support.ts";

const skipWithoutNamespaces =
  spawnSync("sh", ["-c", "unshare --net ip link add type veth"]).status !== 0 &&
  "needs root, for network namespaces";

/** Creates a network namespace that lasts until the terminal closes. Prefix a command with `inside` to run it there. */
async function createNetworkNamespace(
  terminal: Terminal,
): Promise<{ readonly pid: string; readonly inside: string }> {
  const { said } = terminal.spawnCommand(
    "exec unshare --net sh -c 'ip link set lo up && echo $$ && exec cat'",
  );
  const pid = await eventually("a namespace", () => /^(\d+)\n/.exec(said.stdout)?.[1]);
  return { pid, inside: `BAZAAR_TOKEN=${"0f".repeat(16)} nsenter --net --target ${pid}` };
}

test("the commands in docs/course/experiments.md#the-cloud-experiment measure a cached and an uncached market over a network, and plot both", {
  skip: skipWithoutNamespaces,
}, async (t) => {
  const guide = readSection("docs/course/experiments.md#the-cloud-experiment");
  const [on, off, evaluate] = Array.from(guide.matchAll(/^ +(npm [^&\n]*)/gm), ([, line]) => line);
  const terminal = new Terminal("project", "data-on");
  const second = new Terminal("project", "data-off");
  for (const one of [terminal, second]) {
    registerCleanup(t, () => one.close());
    symlinkSync(join(root, "examples"), join(one.directory, "examples"));
  }
  const server = await createNetworkNamespace(terminal);
  const laptop = await createNetworkNamespace(terminal);
  await terminal.run(`${server.inside} ip link add name wire type veth peer name wire netns ${laptop.pid}`);
  for (const [at, { inside }] of [server, laptop].entries())
    await terminal.run(
      `${inside} sh -c 'ip address add 192.0.2.${at + 1}/24 dev wire && ip link set wire up'`,
    );

  const [small, short] = isFullDepth ? ["", ""] : ["--standalone", "--quick"];
  await Promise.all([
    terminal.startMarket(`${server.inside} ${on} ${small}`),
    second.startMarket(`${server.inside} ${off} ${small}`),
  ]);
  await terminal.run("mkdir report && echo mine | tee report/index.html report/notes.txt");
  const said = await terminal.run(`${laptop.inside} ${evaluate} ${short} --json 2>&1`, 300_000);
  assert.match(said, /places real orders.*\n.*:8000 \(cache on\): [\d,]+ orders.*\n.*:8001 \(cache off\)/);
  const { latency }: RemoteEvaluation = JSON.parse(said.slice(said.indexOf("{"), said.lastIndexOf("}") + 1));
  assert.equal(latency.length, 10);
  assert.deepEqual(
    new Set(latency.filter(({ hits }) => hits > 0).map(({ cache }) => cache)),
    new Set(["cached"]),
  );
  assert.equal(await terminal.run("ls report && cat report/notes.txt"), "index.html\nnotes.txt\nmine\n");
  const page = readFileSync(join(terminal.directory, "report/index.html"), "utf8");
  assert.match(page, /an order takes [\d.,]+ ms with the cache on and [\d.,]+ ms with the cache off/);
  assert.doesNotMatch(page, /no data|\bNaN\b|undefined|0f0f/);
  assert.equal(page.includes("its figures are rough"), !isFullDepth);
});

test("`evaluate --url` places exactly as many orders as it announces, even if the market needs API keys and has little stock", async (t) => {
  const market = await startMarket(t, { words: ["--standalone", "--dialect", "flask", "--access", "shop"] });
  const { stdout } = await market.run("key", "add", "clients", "--scope", "checkout");
  const token = /bzk_[\w-]+/.exec(stdout)?.[0] ?? "";
  const client = new BazaarClient({ url: market.url, token });
  registerCleanup(t, () => client.close());
  const sold = async (): Promise<number> =>
    (await client.allItems()).reduce((sum, { volume }) => sum + volume, 0);
  let announced = 0;
  const announce = async (text: string): Promise<void> => {
    assert.equal(await sold(), 0);
    announced = Number(/(\d+) orders/.exec(text)?.[1]);
  };
  const run = (changes: Partial<RemoteEvaluationOptions>): Promise<RemoteEvaluation> =>
    evaluateRemote({ urls: [market.url], token, quick: false, signal: t.signal, announce, ...changes });

  await assert.rejects(run({ token: undefined }), /refuses this caller/);
  // The first address seems to have no cache at first, like a front-end that has no lease.
  t.mock.method(BazaarClient.prototype, "item", async () => ({ facts: { cache: "bypass" } }), { times: 2 });
  await assert.rejects(run({ urls: [market.url, `${market.url}/api/`] }), /Both markets have their cache on/);
  await assert.rejects(run({ urls: [`127.0.0.1:${market.port}`] }), /--url must be an address/);
  await assert.rejects(run({ announce: () => Promise.reject(new Error("declined")) }), /declined/);

  assert.doesNotMatch(
    renderRemotePage(await run({}), "1", "evaluate"),
    /no data|\bNaN\b|undefined|cache off/,
  );
  assert.equal(await sold(), announced);
  for (const { name, quantity } of await client.allItems()) {
    assert.ok(quantity >= 50 && quantity < 100, `${name} has ${quantity}`);
    await client.order({ name, quantity: quantity - 5, type: "buy" });
  }
  await assert.rejects(run({}), /too little stock/);
});

test("`evaluate` prints its headline figures, and with --json nothing but JSON", async (t) => {
  const { url } = await startMarket(t, { standalone: true });
  const words = ["evaluate", "--quick", "--url", url, "--out", temporaryDirectory(t)];
  const { code, stdout, stderr } = await bazaar(...words);
  assert.equal(code, 0, stderr);
  assert.match(
    stdout.replace(/\s+/g, " "),
    /^ Latency by order probability .* an order takes [\d.,]+ ms .* 0 errors .* its figures are rough\. $/,
  );
  const { latency }: RemoteEvaluation = JSON.parse((await bazaar(...words, "--json")).stdout);
  assert.equal(latency.length, 5);
});
