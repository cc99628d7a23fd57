/**
 * Draws kills, pauses and restarts for each system, and for the published ones also cuts, heals and requests. Once a state
 * has settled, the console's statements, live and in Replay, must agree with the operating system, with what a client was
 * told, and with the tiers' files. Each published system begins with its typical faults, and with the manual's in a drawn
 * order, which a browser watches too. Bazaar begins with drawn presses of buttons (drawn-presses.test-support.ts).
 */

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { get } from "node:http";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after, type TestContext, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import type { Browser, Page } from "playwright-core";
import type { Market } from "../../../lab/harness/market.ts";
import { eventually, poll } from "../../../lab/harness/wait.ts";
import { testSeed } from "../../../scripts/test-seed.ts";
import { type ObservedCluster, reportedContents } from "../../../src/health/observed-cluster.ts";
import { present } from "../../../src/lib/assert.ts";
import { byDepth } from "../../../src/lib/depth.test-support.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import { seededRandom } from "../../../src/lib/random.ts";
import { readLoggedEvents } from "../../../src/processes/supervisor/children/logged-events.ts";
import { dialectNames } from "../../../src/protocol/dialects.ts";
import { judgeCluster } from "../../../src/ui/model/judge-cluster.ts";
import { clusterAfterEvents, type Recording } from "../../../src/ui/model/recording.ts";
import { stockSum } from "../../../src/ui/model/stock-sums.ts";
import { type Finding, lastingFindings } from "../../../src/ui/model/tier-findings.ts";
import { tierMarks } from "../../../src/ui/model/tier-marks.ts";
import { judgeTierPromises } from "../../../src/ui/model/tier-verdicts.ts";
import { applyFrame, emptyViewState, type ViewState } from "../../../src/ui/model/view-state.ts";
import {
  assertAccessible,
  collectPageErrors,
  launchChromium,
  skipWithoutChromium,
} from "../browser.test-support.ts";
import { isFullDepth, registerCleanup, startMarket, temporaryDirectory } from "../market.test-support.ts";
import { drawPresses } from "./drawn-presses.test-support.ts";
import { type Claims, initialQuantity, TierWitness, toys } from "./tier-witness.test-support.ts";

const systems = ["bazaar", ...dialectNames] as const;
type System = (typeof systems)[number];
type Lives = Record<string, string>;

interface OpenConsole {
  readonly address: string;
  view(): ViewState;
  recording(): Promise<Recording>;
}

interface Trial {
  readonly system: System;
  readonly market: Market;
  readonly page: OpenConsole;
  readonly witness: TierWitness;
  readonly lives: Lives;
  readonly history: string[];
  draw<T>(choices: readonly T[]): T;
}

const drawnFaults = byDepth(2, 3, 20);
/** The systems that also run beyond the 10,000 events of a recording, which is the costly part. */
const floodedSystems = byDepth<readonly System[]>(["asterix"], ["asterix", "bazaar"], systems);
const settleTimeoutMs = 60_000;
/** Asterix's cache keeps an entry for this long. */
const expiryMs = 10_000;

function toyMarket(quantity: number): object {
  const items = toys.map((name) => ({ name, topic: "toys", price: 1, quantity }));
  return { name: "toys", resource: "toys", currency: "USD", sides: ["buy", "sell"], items };
}

let browser: Promise<Browser> | undefined;
after(async () => (await browser)?.close());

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
    address: `${origin}/${hash}`,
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
function canSell(lives: Lives): boolean {
  const ready = (role: string): number =>
    Object.keys(lives).filter((name) => name.startsWith(role) && lives[name] === "ready").length;
  return ready("frontend") > 0 && ready("order") > 1;
}

async function assertBazaarStatements({ market, page, lives, history }: Trial): Promise<void> {
  const sells = canSell(lives);
  // A client that is not served cannot tell who leads. The console must still name no stopped process.
  const statements = (cluster: ObservedCluster): object => ({
    lives: Object.fromEntries(cluster.processes.map(({ name, life }) => [name, life])),
    sells: cluster.hasLogGaps ? "unknown" : judgeCluster(cluster).outage === undefined,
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

function findingText(finding: Finding): string {
  switch (finding.kind) {
    case "failing":
      return `failing ${finding.requestKind}`;
    case "lost":
      return `lost ${finding.order.number} ${finding.order.quantity} ${finding.order.name}`;
    case "twice":
    case "refused":
      return `${finding.kind} ${finding.order.quantity} ${finding.order.name}`;
    case "wrong-sum":
      return `wrong-sum ${finding.server} ${finding.name} ${finding.traded - finding.ordered}`;
    case "stale":
    case "unequal-stock":
      return `${finding.kind} ${finding.name}`;
    default:
      return Object.values(finding).join(" ");
  }
}

const cachedItems = ({ processes }: ObservedCluster): readonly { name: string; quantity: number }[] =>
  [...reportedContents(processes, "cache").values()].flatMap(({ first }) =>
    first.flatMap(({ items }) => items),
  );

const claimsOf = (cluster: ObservedCluster): Claims => ({
  cached: cachedItems(cluster).map(({ name }) => name),
  findings: [...new Set(lastingFindings(cluster).map(findingText))].sort(),
  sums: toys.map((toy) => stockSum(cluster, toy).expected),
});

/** What the console states about a published system, in the witness's notation. */
function tierStatements(cluster: ObservedCluster): object {
  const [clients] = reportedContents(cluster.processes, "clients").values();
  const logs = [...reportedContents(cluster.processes, "log")].map(([name, { latest }]) => [
    name,
    Object.fromEntries(latest.map((order) => [order.number, `${order.quantity} ${order.name}`])),
  ]);
  const stock = [...reportedContents(cluster.processes, "stock")];
  return {
    lives: Object.fromEntries(cluster.processes.map(({ name, life }) => [name, life])),
    logs: Object.fromEntries(logs),
    stock: Object.fromEntries(
      stock.map(([name, { items }]) => [name, items.map(({ quantity }) => quantity)]),
    ),
    cache: cachedItems(cluster).map(({ name, quantity }) => `${name} ${quantity}`),
    counts: clients && [clients.answered, clients.failed],
    answers: (clients?.latest.slice(-3) ?? []).map(
      ({ line, status, cache }) => `${line} ${status} ${cache === "hit"}`,
    ),
    findings: claimsOf(cluster).findings,
    sums: claimsOf(cluster).sums,
    broken: judgeTierPromises(cluster).flatMap(({ title, verdict }) => (verdict === "broken" ? [title] : [])),
    hasAlarm: judgeCluster(cluster).outage !== undefined,
    leader: cluster.leader,
  };
}

async function assertTierStatements({ market, page, lives, history, witness }: Trial): Promise<void> {
  const ready = Object.keys(lives).filter((name) => lives[name] === "ready");
  const isServed = ready.includes("frontend-1");
  let [found, expected]: [object, object] = [{}, {}];
  let [named, isOutdated]: [string | undefined, boolean] = [undefined, true];
  await poll(async () => {
    // A heartbeat may have changed the leader.
    if (isServed && isOutdated) named = (await witness.send("leader")).data.leader;
    const askedAt = Date.now();
    await eventually("a new status", () => (page.view().statuses.at(-1)?.at ?? 0) > askedAt, settleTimeoutMs);
    const cluster = present(page.view().cluster, "a status");
    // Without a front-end, no client can tell who leads. The console must still name no stopped process.
    const leader = ready.find((name) => name === (isServed ? named : cluster.leader)) ?? null;
    isOutdated = leader !== cluster.leader;
    const real = {
      lives: livesByOperatingSystem(market, Object.keys(lives)),
      ...witness.expect(ready, leader, claimsOf(cluster)),
      leader,
    };
    const live = tierStatements(cluster);
    const recording = isDeepStrictEqual(live, real) && (await page.recording());
    found = {
      live,
      replay: recording && tierStatements(clusterAfterEvents(recording, recording.events.length)),
    };
    expected = { live: { ...real, lives }, replay: real };
    return isDeepStrictEqual(found, expected);
  }, settleTimeoutMs);
  assert.deepEqual({ history, ...found }, { history, ...expected });
}

/** Causes events until Replay has dropped all earlier ones. A safe market logs no requests, but each change of its links. */
async function displaceEvents({ system, market, witness }: Trial): Promise<void> {
  const count = (): number => readLoggedEvents(join(market.data, "logs")).length;
  const cause = (): Promise<unknown> =>
    system === "bazaar"
      ? market.ask({ verb: "slow", name: "all", delayMs: 0, loss: 0 })
      : witness.lookUp("Tux");
  for (let target = count() + 10_000, batch = 0; count() < target; batch++) {
    assert.ok(batch < 20, "the log does not grow");
    for (let round = 0; round < 70; round++) await Promise.all(Array.from({ length: 10 }, cause));
  }
}

const check = (trial: Trial): Promise<void> =>
  trial.system === "bazaar" ? assertBazaarStatements(trial) : assertTierStatements(trial);

async function act(
  { market, lives, history, witness }: Trial,
  action: "kill" | "restart" | "pause" | "resume" | "start",
  name: string,
): Promise<void> {
  history.push(`${action} ${name}`);
  if (action === "kill" || action === "restart") await market.killAndKeepDown(name);
  if (action !== "kill") await market.ask({ verb: action === "restart" ? "start" : action, name });
  if (name === "frontend-1" && (action === "kill" || action === "restart")) witness.forget();
  lives[name] = action === "kill" ? "down" : action === "pause" ? "paused" : "ready";
}

async function cut({ market, history }: Trial, a: string, b: string, oneWay = false): Promise<void> {
  history.push(`cut ${a} ${b}${oneWay ? " --one-way" : ""}`);
  await market.ask({ verb: "cut", a, b, oneWay });
}

async function heal({ market, history }: Trial): Promise<void> {
  history.push("heal");
  await market.ask({ verb: "heal" });
}

/** Opens a screen in the browser, and waits for these texts. Does nothing without a browser. */
type See = (screen: string, ...texts: readonly (string | RegExp)[]) => Promise<void>;

/** The faults that each system's documents are about. */
const typicalFaults: Partial<Record<System, (trial: Trial, see: See) => Promise<void>>> = {
  async toystore(trial, see) {
    const { witness } = trial;
    await witness.lookUp("Tux");
    await see("Timeline", "receives GET /api/toys/Tux");
    await cut(trial, "catalog-1", "frontend-1");
    await witness.order("Tux");
    await heal(trial);
    await check(trial);
    await see("Tiers", "The cache is stale", /^100 stale$/);
    await see("Promises", "Tux: the cache has 100, catalog-1 has 99.", /^0 of \d+ requests have failed/);
    await cut(trial, "order-3", "catalog-1");
    assert.equal((await witness.order("Fox")).status, 500);
    await see("Processes", "The last order failed", "POST /api/orders got 500.");
    await heal(trial);
    await see("Replay", /^100 stale$/, "POST /api/orders got 500.");
    // These signals come from outside, so the supervisor has not caused them.
    await trial.market.pause("catalog-1");
    trial.lives["catalog-1"] = "paused";
    await check(trial);
    for (const screen of ["Processes", "Replay"]) await see(screen, "catalog-1 is paused");
    trial.market.signal("SIGCONT", await trial.market.processes("catalog"));
    trial.lives["catalog-1"] = "ready";
    await check(trial);
    await see("Replay", "was resumed (SIGCONT)");
  },
  // Two leaders give one number to two orders.
  async asterix(trial, see) {
    await cut(trial, "order-3", "followers");
    await trial.witness.order("Tux", 4);
    await act(trial, "pause", "order-3");
    await heal(trial);
    await trial.witness.order("Tux", 1);
    await act(trial, "resume", "order-3");
    await check(trial);
    await see("Tiers", /^buy 4 Tux .*differs/, /^buy 1 Tux .*differs/);
    await see("Processes", "The number 0 stands for different orders.", "The leader lacks a confirmed order");
  },
  async flask(trial, see) {
    const { witness } = trial;
    for (const leader of ["order-3", "order-2"]) {
      await act(trial, "kill", leader);
      await eventually("an order", async () => (await witness.order("Fox")).status === 200, settleTimeoutMs);
    }
    const failed = witness.answers.filter(({ status }) => status >= 500).length;
    await see("Promises", `${failed} of ${witness.answers.length} requests have failed`);
    for (const name of ["order-2", "order-3"]) await act(trial, "start", name);
  },
  async pygmy(trial, see) {
    const [servers, failing] = [["order-1", "order-2"], "the front-end takes every order server for dead"];
    for (const name of servers) await act(trial, "pause", name);
    await see("Processes", failing);
    // The cut keeps a heartbeat from ending the state before the page has shown it.
    for (const name of servers) await cut(trial, "frontend-1", name);
    for (const name of servers) await act(trial, "resume", name);
    await see("Processes", failing);
    await see("Replay", failing);
    await heal(trial);
    const isFailing = (): boolean =>
      judgeCluster(present(trial.page.view().cluster, "a status")).outage === "Orders fail";
    await eventually("the next heartbeat", () => !isFailing(), settleTimeoutMs);
    assert.equal((await trial.witness.order("Fox")).status, 200);
    await cut(trial, "catalog-1", "catalog-2");
    await trial.witness.order("Tux");
    await heal(trial);
    await check(trial);
    await see("Tiers", "The catalogs differ", "Tux differs", /^200, buy 1 Tux$/);
    await see("Promises", /^Tux: catalog-1 has (99, catalog-2 has 100|100, catalog-2 has 99)\.$/);
  },
};

const leaderOf = async ({ witness }: Trial): Promise<string> =>
  present((await witness.send("leader")).data.leader, "a leader");

/** Asterix has no heartbeat, so it takes a request to replace its leader. */
async function awaitSuccessor(trial: Trial, leader: string): Promise<void> {
  if (trial.system === "asterix") await trial.witness.send("orders/0");
  await eventually(
    "a successor",
    async () => ![leader, undefined].includes((await trial.witness.send("leader")).data.leader),
    settleTimeoutMs,
  );
}

interface ManualFault {
  /** At the standard depth, only the first of these systems gets the fault. The typical faults are not repeated then. */
  readonly systems: readonly System[];
  readonly isTypical?: true;
  readonly mark: RegExp;
  /** Resolves to the row that must have the mark. */
  cause(trial: Trial, leader: string, units: number): Promise<string | number | undefined>;
}

/** The faults of the manual's page about the published protocols. */
const manualFaults: Readonly<Record<string, ManualFault>> = {
  "a confirmed order is lost": {
    systems: ["flask", "asterix", "toystore"],
    mark: /lost: buy \d Tux/,
    async cause(trial, leader, units) {
      await cut(trial, leader, "followers");
      const { data } = await trial.witness.order("Tux", units);
      await act(trial, "kill", leader);
      await heal(trial);
      await awaitSuccessor(trial, leader);
      return data.order_number;
    },
  },
  "an order is carried out twice": {
    systems: ["asterix"],
    mark: /twice/,
    async cause(trial, leader, units) {
      await cut(trial, leader, "frontend-1", true);
      return (await trial.witness.order("Tux", units)).data.order_number;
    },
  },
  "an order is refused, but exists": {
    systems: ["asterix"],
    mark: /refused/,
    async cause(trial, leader, units) {
      await trial.witness.refill("Whale", units);
      const { data } = await trial.witness.order("Tux");
      await cut(trial, leader, "frontend-1", true);
      assert.equal((await trial.witness.order("Whale", units)).status, 409);
      return Number(data.order_number) + 1;
    },
  },
  "stock is gone without an order": {
    systems: ["toystore", "flask"],
    mark: /\d+ without an order/,
    async cause(trial, leader, units) {
      await cut(trial, "catalog-1", leader, true);
      await trial.witness.order("Whale", units);
      return "Whale";
    },
  },
  "stock is gone, and its only buyer was refused": {
    systems: ["asterix"],
    isTypical: true,
    mark: /\d+ without an order/,
    async cause(trial, leader, units) {
      await trial.witness.refill("Whale", units);
      await cut(trial, leader, "followers");
      await cut(trial, leader, "frontend-1", true);
      assert.equal((await trial.witness.order("Whale", units)).status, 409);
      await act(trial, "kill", leader);
      return "Whale";
    },
  },
  "two orders have one number": {
    systems: ["asterix", "toystore", "flask"],
    isTypical: true,
    mark: /differs/,
    async cause(trial, leader, units) {
      await cut(trial, leader, "followers");
      const { data } = await trial.witness.order("Tux", units);
      await act(trial, "pause", leader);
      await heal(trial);
      await awaitSuccessor(trial, leader);
      await trial.witness.order("Tux");
      await act(trial, "resume", leader);
      return data.order_number;
    },
  },
  "a stale item is shown": {
    systems: dialectNames,
    isTypical: true,
    mark: /stale/,
    async cause(trial) {
      await trial.witness.lookUp("Fox");
      await cut(trial, "catalogs", "frontend-1", true);
      await trial.witness.order("Fox");
      return "Fox";
    },
  },
  "the last unit is sold twice": {
    systems: ["pygmy", "asterix"],
    mark: /oversold/,
    async cause({ market, witness }) {
      await witness.refill("Whale", 1);
      await market.ask({ verb: "slow", name: "catalog-1", delayMs: 150, loss: 0 });
      await Promise.all([witness.order("Whale"), witness.order("Whale")]);
      return "Whale";
    },
  },
};

async function drawManualFaults(trial: Trial, see: See): Promise<void> {
  const { system, page, witness, lives, history, draw } = trial;
  let left = Object.entries(manualFaults).filter(([, { systems: all, isTypical }]) =>
    isFullDepth ? all.includes(system) : all[0] === system && !isTypical,
  );
  while (left.length > 0) {
    const [title, fault] = draw(left);
    left = left.filter(([other]) => other !== title);
    history.push(title);
    // After two orders, all logs end at the same number again.
    for (let orders = 0; orders < 2; orders++)
      await eventually("an order", async () => (await witness.order("Tux")).status === 200, settleTimeoutMs);
    const row = await fault.cause(trial, system === "pygmy" ? "" : await leaderOf(trial), draw([2, 3, 4]));
    await heal(trial);
    const isMarked = (): boolean =>
      tierMarks(present(page.view().cluster, "a status")).some(
        (each) => each.row === row && fault.mark.test(each.word),
      );
    await eventually(`a mark in row ${row} after ${history.join(", ")}`, isMarked, settleTimeoutMs);
    await check(trial);
    await see("Tiers", new RegExp(`^(–|-?\\d+|buy \\d+ \\w+) .*${fault.mark.source}`));
    for (const name of Object.keys(lives)) if (lives[name] === "down") await act(trial, "start", name);
  }
}

async function playInBrowser(t: TestContext, trial: Trial): Promise<void> {
  const { system, page, witness } = trial;
  const errors: string[] = [];
  let tab: Page | undefined;
  if (skipWithoutChromium) t.diagnostic(skipWithoutChromium);
  else {
    browser ??= launchChromium();
    tab = await (await browser).newPage({ reducedMotion: "reduce" });
    registerCleanup(t, () => tab?.close());
    tab.setDefaultTimeout(settleTimeoutMs);
    collectPageErrors(tab, page.address, errors, { expectsRefusals: system === "bazaar" });
    await tab.goto(page.address);
  }
  const see: See = async (screen, ...texts) => {
    await tab?.getByRole("link", { name: screen, exact: true }).click();
    for (const text of texts) await tab?.getByText(text).first().waitFor();
  };
  if (system === "bazaar") {
    if (tab) await drawPresses(tab, trial, byDepth(1, 1, 5));
    await check(trial);
  } else {
    await witness.refill("Whale", 120);
    await see("Tiers", "All is well", /^\+20$/);
    assert.equal((await tab?.locator(".marked").count()) ?? 0, 0);
    await typicalFaults[system]?.(trial, see);
    if (tab && system === "toystore") await assertAccessible(tab, "Replay");
    if (tab && system === "pygmy")
      assert.doesNotMatch(present(await tab.getByRole("main").textContent(), "the screen"), /number/);
    await drawManualFaults(trial, see);
    await see("Timeline");
    await tab?.locator(".summary.bad").getByRole("link").click();
    await tab?.locator(".tiers .marked").first().waitFor();
  }
  assert.deepEqual(errors, []);
  await tab?.close();
}

/** Tests by a look-up whether the console rightly shows this item as cached, or as not cached. */
async function assertCacheHas({ system, page, witness, history }: Trial, toy: string): Promise<void> {
  const isShown = cachedItems(present(page.view().cluster, "a status")).some(({ name }) => name === toy);
  history.push(`look up ${toy}`);
  const cachedAt = witness.uses.get(toy)?.sentAt ?? 0;
  const { isHit } = await witness.lookUp(toy);
  const mayHaveExpired = system === "asterix" && Date.now() - cachedAt >= expiryMs;
  if (isHit || !mayHaveExpired) assert.equal(isHit, isShown, history.join(", "));
}

async function drawFaults(t: TestContext, system: System): Promise<void> {
  const words = system === "bazaar" ? ["--control", "--lab"] : ["--protocol", system, "--cache", "2"];
  const definition = toyMarket(system === "bazaar" ? 100_000 : initialQuantity);
  const market = await startMarket(t, { definition, words }, { awaitsLeader: false });
  const page = await openConsole(t, market);
  const { processes, leader } = await market.status();
  const lives: Lives = Object.fromEntries(processes.map(({ name }) => [name, "ready"]));
  const history = [`BAZAAR_TEST_SEED=${testSeed}`];
  const random = seededRandom(testSeed + systems.indexOf(system));
  const draw = <T>(choices: readonly T[]): T =>
    present(choices[Math.floor(random() * choices.length)], "a choice");
  const trial = { system, market, page, lives, history, draw, witness: new TierWitness(system, market) };

  const requests = (await page.recording()).events.filter(({ kind }) => kind === "request-received");
  assert.deepEqual(requests, [], "the console's polls stay out of the log");
  await playInBrowser(t, trial);
  await act(trial, "kill", leader ?? "order-1");
  if (floodedSystems.includes(system)) {
    await displaceEvents(trial);
    assert.ok((await page.recording()).events.every(({ kind }) => kind !== "process-killed"));
  }
  await check(trial);
  if (system !== "bazaar") {
    const isShown = (wanted: string): boolean => page.view().events.some(({ kind }) => kind === wanted);
    await eventually(
      "requests that displace no failure",
      () => isShown("request-answered") && isShown("process-killed"),
    );
    assert.ok(page.view().samples.every(({ gapMs }) => gapMs === null));
    assert.ok(
      readLoggedEvents(join(market.data, "logs")).every(({ event }) => event.kind !== "course-contents"),
    );
  }

  const isServed = (): boolean => system !== "bazaar" && lives["frontend-1"] === "ready";
  let isCut = false;
  for (let step = 0; step < drawnFaults; step++) {
    if (isServed()) await assertCacheHas(trial, draw(toys));
    // With more than two stopped processes, or more than one cut, a front-end might be unable to start.
    const stopped = Object.keys(lives).filter((name) => lives[name] !== "ready");
    const name = draw(stopped.length < 2 ? Object.keys(lives) : stopped);
    const repair = lives[name] === "down" ? "start" : "resume";
    if (system !== "bazaar" && draw([true, false])) {
      const twins = system === "pygmy" ? "catalog" : "order";
      const peers = Object.keys(lives).filter(
        (other) => other !== name && (other[0] !== name[0] || name.startsWith(twins)),
      );
      await (isCut ? heal(trial) : cut(trial, name, draw(peers)));
      isCut = !isCut;
    } else
      await act(trial, stopped.includes(name) ? repair : draw(["kill", "pause", "restart"] as const), name);
    if (isServed()) {
      const [wanted, bought] = [draw(toys), draw(toys)];
      history.push(`look up ${wanted}`, `order ${bought}`);
      await trial.witness.lookUp(wanted);
      await trial.witness.order(bought, system === "pygmy" ? 1 : draw([1, 2]));
    }
    await check(trial);
  }
  t.diagnostic(history.join(", "));
}

// The systems run side by side, because they mostly wait.
test("the console says truly who is up, who leads, what clients get, and what published tiers hold", {
  concurrency: 3,
}, async (t) => {
  await Promise.all(systems.toReversed().map((system) => t.test(system, (part) => drawFaults(part, system))));
});

test("a user's own tier and a stopped tier are unknown, on the screens Tiers, Promises and Replay", {
  skip: skipWithoutChromium,
}, async (t) => {
  const port = await choosePort();
  const entries: Record<string, unknown> = { "frontend-1": `127.0.0.1:${port}` };
  for (const name of ["order-1", "order-2", "catalog-1", "catalog-2", "catalog-3"])
    entries[name] = { address: `127.0.0.1:${await choosePort()}`, mine: name === "catalog-3" };
  const addresses = join(temporaryDirectory(t), "addresses.json");
  writeFileSync(addresses, JSON.stringify(entries));
  const words = ["--protocol", "pygmy", "--addresses", addresses];
  const market = await startMarket(t, { definition: toyMarket(7), port, words }, { awaitsLeader: false });
  await market.killAndKeepDown("catalog-2");
  browser ??= launchChromium();
  const tab = await (await browser).newPage();
  registerCleanup(t, () => tab.close());
  tab.setDefaultTimeout(settleTimeoutMs);
  await tab.goto((await openConsole(t, market)).address);
  for (const screen of ["Tiers", "Replay"]) {
    await tab.getByRole("link", { name: screen, exact: true }).click();
    await tab.getByRole("heading", { name: screen, exact: true }).waitFor();
    for (const name of [
      "Item First Refills Orders Sum catalog-1 catalog-2 catalog-3",
      "Tux 7 0 unknown unknown 7 unknown unknown",
    ])
      await tab.getByRole("row", { name, exact: true }).waitFor();
  }
  await tab.getByRole("link", { name: "Promises", exact: true }).click();
  const promise = tab.locator(".promise.not-judged", { hasText: "Never oversold" });
  await promise.getByText("Unknown: catalog-2, catalog-3.").waitFor();
  assert.equal(await tab.getByText("verify every answer").count(), 0);
  await tab.getByRole("link", { name: "Processes", exact: true }).click();
  await tab.locator(".problem", { hasText: "catalog-3 is yours" }).getByText("For information").waitFor();
});
