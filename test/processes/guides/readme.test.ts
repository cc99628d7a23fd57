/**
 * Runs the commands in the first sections of README.md exactly as written (except `npm ci` and `npm test`), and checks that they do
 * what the text says. Also tests two errors of `npm start`.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { hasExited, isAlive } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { byDepth, isQuickRun, longTest } from "../../../src/lib/depth.test-support.ts";
import { isFullDepth } from "../market.test-support.ts";
import { root, signalProcessGroup, Terminal } from "../terminal.test-support.ts";

const installCommandPrefix = "npm ci && ";
const recoveryTimeoutMs = 60_000;

/** Returns the README's text between two headings. */
function readmeBetween(first: string, last: string): string {
  const readme = readFileSync(join(root, "README.md"), "utf8");
  return new RegExp(`^${first}\n([\\s\\S]*?)^${last}`, "m").exec(readme)?.[1] ?? "";
}

/** Returns the lines of each `sh` code block. */
const commandBlocks = (text: string): readonly (readonly string[])[] =>
  [...text.matchAll(/^```sh\n([\s\S]*?)^```/gm)].map(([, block = ""]) => block.trim().split("\n"));

const inlineCommands = (text: string): string[] =>
  Array.from(text.matchAll(/`((?:npm|npx|node) [^`]+)`/g), ([, line = ""]) => line);

async function assertPortFree(port: number): Promise<void> {
  const server = createServer().listen(port, "127.0.0.1");
  await once(server, "listening").catch(() => {
    assert.fail(`Port ${port}, which the README uses, is taken: end what listens there, then test again.`);
  });
  server.close();
  await once(server, "close");
}

/** Runs the commands for the published systems, row by row, and leaves their data in the terminal's folder. */
async function runPublishedSystems(terminal: Terminal): Promise<void> {
  const section = readmeBetween("## Four published systems", "## See it survive");
  const commands = inlineCommands(section.match(/^\|.*/gm)?.join() ?? "");
  const [kill = "", orderAgain = ""] = commandBlocks(section).flat();
  const [tier = "", demo] = inlineCommands(section).filter((line) => /bazaar (tier|demo) /.test(line));
  assert.equal(commands.length, 12, "the README's commands are others: adapt this test to them");
  const runUntil = async (line: string, ready: RegExp, use?: () => Promise<void>): Promise<void> => {
    const { child, said } = terminal.spawnCommand(line);
    const ended = once(child, "close");
    try {
      await eventually(
        `the start of \`${line}\``,
        () => ready.test(said.stdout) || hasExited(child),
        recoveryTimeoutMs,
      );
      assert.match(said.stdout, ready, said.stderr);
      await use?.();
    } finally {
      signalProcessGroup(child, "SIGINT");
      await ended;
    }
  };
  const ready = /^ready in .*\n(.*\n)*client /m;
  const noProblems = /^Confirmed orders: .* Problems: 0\.$/m;
  while (commands.length > 0) {
    const [published = "", client, safe = ""] = commands.splice(0, 3);
    const name = published.replace("npm run ", "");
    await runUntil(published, ready, async () => {
      assert.match(await terminal.run(client), noProblems);
      const victim = name === "pygmy" ? "order-2" : "leader";
      await terminal.run(kill.replace("toystore", name).replace("leader", victim));
      const afterCrash = await terminal.run(orderAgain.replace("toystore", name));
      assert.match(afterCrash, /^Confirmed orders: [1-9].* Problems: 0\.$/m);
    });
    await runUntil(safe, ready, async () => assert.match(await terminal.run(client), noProblems));
  }
  await runUntil(tier, /listens on/);
  // demo.test.ts plays the scenarios at every depth.
  if (isFullDepth) await terminal.run(demo, 5 * recoveryTimeoutMs);
}

test("the README's commands do what it says, in their order and in one folder", async (t) => {
  const blocks = commandBlocks(
    readmeBetween("# Bazaar", "## Four") + readmeBetween("## See it survive", "## Sell with it"),
  );
  const counts = blocks.map((lines) => lines.length);
  assert.deepEqual(counts, [2, 1, 2, 3, 2], "the README's commands are others: adapt this test to them");
  const [[start = ""] = [], [restart = ""] = [], order = [], look = [], shop = []] = blocks;
  const ports = new Set(blocks.flat().flatMap((line) => /http:\/\/127\.0\.0\.1:(\d+)/.exec(line)?.[1] ?? []));
  assert.equal(ports.size, 1);
  await assertPortFree(Number([...ports][0]));
  const terminal = new Terminal();
  t.after(() => terminal.close());

  if (!isQuickRun) await runPublishedSystems(terminal);

  assert.ok(start.startsWith(installCommandPrefix), start);
  let up = await terminal.startMarket(start.slice(installCommandPrefix.length));
  const pressCtrlC = async (): Promise<void> => {
    await terminal.status();
    const ended = once(up.child, "close");
    signalProcessGroup(up.child, "SIGINT");
    await ended;
  };
  // The console's first screen leaves an order, and a replica that stays down.
  await terminal.curl(order[0]);
  if (!isQuickRun) {
    await terminal.run(`${order[1]} --stay-down`);
    await pressCtrlC();
    up = await terminal.startMarket(restart);
  }
  if (!isQuickRun)
    await eventually(
      "the highest id leads",
      async () => (await terminal.status()).leader === "order-3",
      recoveryTimeoutMs,
    );
  const before = await terminal.status();

  assert.equal((await terminal.curl(order[0])).data?.order_number, 1);
  await terminal.run(order[1]);

  assert.equal((await terminal.curl(look[0])).data?.length, 2);
  assert.equal((await terminal.curl(look[1])).data?.quantity, 994);
  assert.match(await terminal.run(look[2]), /^order-\d /m);
  const awaitRecovery = (kills: number) =>
    eventually(
      "another leader, and the killed one back and caught up",
      async () => {
        const { leader, term, processes } = await terminal.status();
        const positions = processes.flatMap(({ role, position }) => (role === "order" ? [position] : []));
        const floor = Math.max(...before.processes.map(({ position }) => position ?? 0));
        const caughtUp = positions.every((position) => position !== undefined && position > floor);
        const isKilled = processes.reduce((sum, { restarts }) => sum + restarts, 0) >= kills;
        const isLed = leader !== null && term > before.term;
        return isKilled && isLed && processes.every(({ life }) => life === "ready") && caughtUp;
      },
      recoveryTimeoutMs,
    );
  await awaitRecovery(1);
  if (!isQuickRun)
    await eventually(
      "the highest id leads again",
      async () => (await terminal.status()).leader === before.leader,
      recoveryTimeoutMs,
    );

  // At the default test depth, add a rate limit, so that `bazaar shop` does not saturate the CPU for ten seconds.
  const pace = byDepth("", " --rate 50", "");
  if (!isQuickRun) {
    assert.match(
      await terminal.run(`${shop[0]?.replace(/ +#.*/, "")}${pace}`),
      /^5 clients.*\n[\s\S]*verified/m,
    );
    await awaitRecovery(2);
  }
  await terminal.run(shop[1]);

  await pressCtrlC();
  assert.deepEqual(terminal.pidsSeen.filter(isAlive), [], "Ctrl-C stops everything");
  assert.ok(existsSync(join(terminal.data, "cluster.json")), "the data stays");
});

longTest(
  "`npm start` explains how to pass --port, both when the port is taken and when npm has swallowed the flag",
  async (t) => {
    const terminal = new Terminal();
    t.after(() => terminal.close());
    const server = createServer().listen(0, "127.0.0.1");
    t.after(() => server.close());
    await once(server, "listening");
    const address = server.address();
    const port = typeof address === "object" ? address?.port : undefined;
    const isKept = /npm did not pass --port on to bazaar\.\s+.*`npm start -- --port …`/;
    const refusals = [
      [`npm start -- --port ${port}`, /taken[\s\S]*`npm start -- --port N`/],
      [`npm start --port ${port}`, isKept],
      [`npm start --port=${port}`, isKept],
    ] as const;
    for (const [line, expected] of refusals) {
      const { child, said } = terminal.spawnCommand(line);
      const [code] = (await once(child, "close")) as [number | null];
      assert.equal(code, 2, said.stderr);
      assert.match(said.stderr, expected);
      assert.equal(existsSync(terminal.data), false, "nothing is left behind");
    }
  },
);
