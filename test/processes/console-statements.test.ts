/**
 * Draws kills, pauses and restarts for each system. Once a state has settled, the console's statements, live and in
 * Replay, must agree with the operating system and with what a client sees.
 */

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { get } from "node:http";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { type TestContext, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import type { Market } from "../../lab/harness/market.ts";
import { eventually, poll } from "../../lab/harness/wait.ts";
import { testSeed } from "../../scripts/test-seed.ts";
import { present } from "../../src/lib/assert.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { seededRandom } from "../../src/lib/random.ts";
import { readLoggedEvents } from "../../src/processes/supervisor/children/logged-events.ts";
import { dialectNames } from "../../src/protocol/dialects.ts";
import { judgeCluster } from "../../src/ui/model/judge-cluster.ts";
import type { ObservedCluster } from "../../src/ui/model/observed-cluster.ts";
import { clusterAfterEvents, type Recording } from "../../src/ui/model/recording.ts";
import { applyFrame, emptyViewState, type ViewState } from "../../src/ui/model/view-state.ts";
import { startMarket } from "./market.test-support.ts";

const systems = ["bazaar", ...dialectNames] as const;
type System = (typeof systems)[number];
type Lives = Record<string, string>;

interface OpenConsole {
  view(): ViewState;
  recording(): Promise<Recording>;
}

const drawnFaults = byDepth(2, 4, 20);
/** The systems that also run beyond the 10,000 events of a recording, which is the costly part. */
const floodedSystems = byDepth<readonly System[]>(["asterix"], ["asterix", "bazaar"], systems);
const settleTimeoutMs = 60_000;
const items = [{ name: "Tux", topic: "toys", price: 1, quantity: 100_000 }];
const definition = { name: "toys", resource: "toys", currency: "USD", sides: ["buy", "sell"], items };

async function openConsole(t: TestContext, market: Market): Promise<OpenConsole> {
  const { origin, hash } = new URL(
    await eventually("the console", () => /^console +(\S+)/m.exec(market.supervisorOutput)?.[1]),
  );
  const headers = { authorization: `Bearer ${hash.slice(1)}` };
  let state = emptyViewState;
  const stream = get(`${origin}/api/stream`, { headers }, (input) => {
    const lines = createInterface({ input });
    lines.on("line", (line) => {
      if (line !== "") state = applyFrame(state, JSON.parse(line));
    });
    // The stream breaks when the market stops.
    lines.on("error", () => undefined);
  });
  t.after(() => stream.destroy());
  await eventually("the first sample", () => state.cluster && state.samples.at(-1), settleTimeoutMs);
  return {
    view: () => state,
    recording: async () => (await (await fetch(`${origin}/api/recording`, { headers })).json()) as Recording,
  };
}

/** Sends a client's request. Resolves to `undefined` if it fails or takes longer. */
async function ask(
  market: Market,
  path: string,
  withinMs: number,
  body?: object,
): Promise<{ leader?: string } | undefined> {
  const post = body && {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(body),
  };
  return await fetch(`${market.url}/api/${path}`, { ...post, signal: AbortSignal.timeout(withinMs) })
    .then(async (reply) => ((await reply.json()) as { data?: object }).data)
    .catch(() => undefined);
}

function livesByOperatingSystem(market: Market, names: readonly string[]): Lives {
  const lines = spawnSync("ps", ["-Aww", "-o", "stat=,args="], { encoding: "utf8" }).stdout.split("\n");
  return Object.fromEntries(
    names.map((name) => {
      const line = lines.find((each) => each.includes(`--name ${name} --data ${market.data} `));
      return [name, line === undefined ? "down" : line.startsWith("T") ? "paused" : "ready"];
    }),
  );
}

/** Whether orders must succeed in the end. Without this, a failover in progress would pass for a settled state. */
function canSell(system: System, lives: Lives): boolean {
  const ready = (role: string): number =>
    Object.keys(lives).filter((name) => name.startsWith(role) && lives[name] === "ready").length;
  return (
    ready("frontend") > 0 &&
    (system === "bazaar" ? ready("order") > 1 : ready("order") > 0 && ready("catalog") > 0)
  );
}

async function assertStatements(
  system: System,
  market: Market,
  page: OpenConsole,
  lives: Lives,
  history: string,
): Promise<void> {
  const sells = canSell(system, lives);
  // A client that is not served cannot tell who leads. The console must still name no stopped process.
  const statements = (cluster: ObservedCluster): object => ({
    lives: Object.fromEntries(cluster.processes.map(({ name, life }) => [name, life])),
    sells: cluster.isPartial ? "unknown" : judgeCluster(cluster).outage === undefined,
    leader: sells || lives[cluster.leader ?? ""] !== "ready" ? cluster.leader : null,
  });
  let [found, expected]: [object, object] = [{}, {}];
  await poll(async () => {
    const order = await ask(market, "orders", sells ? 5_000 : 500, { name: "Tux", quantity: 1, type: "buy" });
    const leader = (sells && (await ask(market, "leader", 5_000))?.leader) || null;
    const settled = { lives, sells, leader };
    const real = {
      lives: livesByOperatingSystem(market, Object.keys(lives)),
      sells: order !== undefined,
      leader,
    };
    const live = statements(present(page.view().cluster, "a status"));
    // A recording is costly, so it is read only when all else agrees.
    const recording = isDeepStrictEqual([real, live], [settled, settled]) && (await page.recording());
    found = {
      real,
      live,
      replay: recording && statements(clusterAfterEvents(recording, recording.events.length)),
    };
    expected = { real: settled, live: settled, replay: settled };
    return isDeepStrictEqual(found, expected);
  }, settleTimeoutMs);
  assert.deepEqual({ history, ...found }, { history, ...expected });
}

/** Causes events until Replay has dropped all earlier ones. A safe market logs no requests, but each change of its links. */
async function displaceEvents(system: System, market: Market): Promise<void> {
  const count = (): number => readLoggedEvents(join(market.data, "logs")).length;
  const cause = (): Promise<unknown> =>
    system === "bazaar"
      ? market.ask({ verb: "slow", name: "all", delayMs: 0, loss: 0 })
      : once(
          get(`${market.url}/api/toys/Tux`, (reply) => reply.resume()),
          "close",
        );
  for (let target = count() + 10_000, batch = 0; count() < target; batch++) {
    assert.ok(batch < 20, "the log does not grow");
    for (let round = 0; round < 70; round++) await Promise.all(Array.from({ length: 10 }, cause));
  }
}

async function drawFaults(t: TestContext, system: System): Promise<void> {
  const words = system === "bazaar" ? [] : ["--protocol", system];
  const market = await startMarket(t, { definition, words }, { awaitsLeader: false });
  const page = await openConsole(t, market);
  const { processes, leader } = await market.status();
  const lives: Lives = Object.fromEntries(processes.map(({ name }) => [name, "ready"]));
  const history = [`BAZAAR_TEST_SEED=${testSeed}`];
  const check = (): Promise<void> => assertStatements(system, market, page, lives, history.join(", "));
  const act = async (
    action: "kill" | "restart" | "pause" | "resume" | "start",
    name: string,
  ): Promise<void> => {
    history.push(`${action} ${name}`);
    if (action === "kill" || action === "restart") await market.killAndKeepDown(name);
    if (action !== "kill") await market.ask({ verb: action === "restart" ? "start" : action, name });
    lives[name] = action === "kill" ? "down" : action === "pause" ? "paused" : "ready";
    await check();
  };

  const requests = (await page.recording()).events.filter(({ kind }) => kind === "request-received");
  assert.deepEqual(requests, [], "the console's polls stay out of the log");
  await check();
  await act("kill", leader ?? "order-1");
  if (floodedSystems.includes(system)) {
    await displaceEvents(system, market);
    assert.ok((await page.recording()).events.every(({ kind }) => kind !== "process-killed"));
    await check();
  }
  if (system !== "bazaar") {
    const askedAt = Date.now();
    await ask(market, "toys/Tux", settleTimeoutMs);
    await eventually("current requests", () =>
      page.view().events.some(({ kind, at }) => kind === "request-answered" && at >= askedAt),
    );
    assert.ok(
      page.view().events.some(({ kind }) => kind === "process-killed"),
      "requests displace no failure",
    );
    assert.ok(page.view().samples.every(({ gapMs }) => gapMs === null));
  }

  const random = seededRandom(testSeed + systems.indexOf(system));
  const draw = <T>(choices: readonly T[]): T =>
    present(choices[Math.floor(random() * choices.length)], "a choice");
  for (let step = 0; step < drawnFaults; step++) {
    // With more than two stopped processes, a front-end might be unable to start.
    const stopped = Object.keys(lives).filter((name) => lives[name] !== "ready");
    const name = draw(stopped.length < 2 ? Object.keys(lives) : stopped);
    const repair = lives[name] === "down" ? "start" : "resume";
    await act(stopped.includes(name) ? repair : draw(["kill", "pause", "restart"] as const), name);
  }
  t.diagnostic(history.join(", "));
}

// The systems run side by side, because they mostly wait for heartbeats.
test("the console says truly who is up, who leads and whether orders continue", {
  concurrency: 3,
}, async (t) => {
  await Promise.all(systems.toReversed().map((system) => t.test(system, (part) => drawFaults(part, system))));
});
