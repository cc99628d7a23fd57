/**
 * The web console's simulated shoppers. They shop at a modest rate, in rounds of a few seconds. After each round, the
 * history checkers examine the last several rounds together, so that they also notice an order that is lost after its
 * own round.
 */
import { randomUUID } from "node:crypto";
import { rmSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { monotonicNs } from "../../src/client/clock.ts";
import type { Item } from "../../src/client/types.ts";
import {
  compareStates,
  type ReplicaHash,
  replicaHashesOf,
} from "../../src/processes/replica/state-comparison.ts";
import type { Frame, ShopperState, TimedOrder } from "../../src/ui/model/frames.ts";
import type { Operation } from "../check/history.ts";
import { formatVerdict, verifyHistory } from "../check/main.ts";
import { call, dataOf } from "../harness/http.ts";
import { type RunningShop, startShop } from "../shopper/main.ts";
import type { ShopReport } from "../shopper/report.ts";
import { findItemsSafeToOrder } from "./items-safe-to-order.ts";
import type { LessonMarket } from "./lesson-driver.ts";
import {
  areClientErrorsExpected,
  type Contradiction,
  judgePromises,
  type ShopperFindings,
} from "./verdicts.ts";

export interface ShopperOptions extends Omit<LessonMarket, "directory"> {
  readonly publish: (frame: Frame) => void;
  /** Whether anybody has the console open. If not, the shoppers stop. */
  readonly isWatched: () => boolean;
}

const roundSeconds = 6;
/** The number of recent shopping rounds whose histories are verified together. */
const roundsCheckedTogether = 8;
const clientCount = 6;
/** How many orders per round are sent twice with the same idempotency key, to test that they apply only once. */
const repeatedOrdersPerRound = 3;
const maxSlowOrdersShown = 8;
/** Requests need a timeout, because a paused front-end accepts them but does not answer. */
const requestTimeoutMs = 15_000;
const publishIntervalMs = 1_000;
const maxObservedStateHashes = 400;

const emptyFindings: Omit<ShopperFindings, "at" | "states" | "violations"> = {
  operations: 0,
  orders: 0,
  reads: 0,
  verified: 0,
  repeated: 0,
  failed: 0,
  errors: 0,
  gapMs: 0,
  mismatches: [],
};

/**
 * Formats a mismatch as three lines: its message, the answer that a shopper first got, and the later answer that
 * contradicts it.
 */
function describeMismatch({ client, message, expected, got }: ShopReport["mismatches"][number]): string {
  const shown = (value: unknown): string => (value === undefined ? "nothing" : JSON.stringify(value));
  return `${message}\nshopper ${client + 1} was told  ${shown(expected)}\nand later found     ${shown(got)}`;
}

/** Returns the slowest orders among these operations, each with the wall-clock time at which it was sent. */
function slowestOrders(operations: readonly Operation[]): readonly TimedOrder[] {
  const offsetMs = Date.now() - monotonicNs() / 1e6;
  const orders = operations.flatMap(({ op, status, number, end, start, item, quantity, client }) => {
    if (op !== "order" || status !== 200 || number === undefined || end === null) return [];
    const sentAt = start / 1e6 + offsetMs;
    const tookMs = (end - start) / 1e6;
    return [
      { number, item: item ?? "", quantity: quantity ?? 0, sentAt, tookMs, by: `shopper ${client + 1}` },
    ];
  });
  return orders.toSorted((a, b) => b.tookMs - a.tookMs).slice(0, maxSlowOrdersShown);
}

export function createShoppers(options: ShopperOptions) {
  const { url, token, publish, isWatched } = options;
  let rate = 0;
  /** Stops the loop of shopping rounds when aborted. It is `undefined` while the shoppers are not running. */
  let runController: AbortController | undefined;
  /**
   * The shopping runs in progress: that of the current round, and earlier ones that are still verifying their orders.
   */
  const activeShoppingRuns = new Set<RunningShop>();
  let findings = emptyFindings;
  /** The recorded history of each recent round, as JSON lines. */
  let histories: (readonly string[])[] = [];
  let violations: ShopperFindings["violations"] = [];
  let observedStateHashes: ReplicaHash[] = [];
  let replicaNames: readonly string[] = [];
  /** The last time at which a fault was active that could explain the shoppers' errors. */
  let errorsLastExpectedAt = 0;
  let ordersInFinishedRounds = 0;
  let nextSeed = 1;
  /** A published system is judged by what its tiers hold (ui/model/tier-verdicts.ts), so its shoppers only shop. */
  let isPublished = false;
  setInterval(publishShopperState, publishIntervalMs).unref();

  /** Sets the number of shopping iterations per second. A rate of 0 stops the shoppers. */
  function setRate(perSecond: number): void {
    rate = perSecond;
    // Clear any earlier error notice.
    publishNotice("");
    if (rate === 0) {
      runController?.abort();
      runController = undefined;
      for (const shop of activeShoppingRuns) shop.stop();
    } else if (runController === undefined) {
      findings = emptyFindings;
      histories = [];
      violations = [];
      ordersInFinishedRounds = 0;
      publish({ kind: "promises", at: Date.now(), promises: [] });
      runController = new AbortController();
      void run(runController.signal);
    }
    publishShopperState();
  }

  function publishShopperState(): void {
    if (!isWatched()) {
      if (rate > 0) setRate(0);
      return;
    }
    const { orders, errors } = findings;
    const current = Array.from(activeShoppingRuns, (shop) => shop.snapshot().placed);
    const placed = current.reduce((sum, each) => sum + each, ordersInFinishedRounds);
    const shoppers: ShopperState = { running: rate > 0, rate, placed, judged: orders, errors };
    publish({ kind: "shoppers", at: Date.now(), shoppers });
  }

  async function run(stop: AbortSignal): Promise<void> {
    const directory = await mkdtemp(join(tmpdir(), "bazaar-console-"));
    const remove = (): void => rmSync(directory, { recursive: true, force: true });
    // The console process exits when its market stops, even in mid-round, so clean up on exit too.
    process.once("exit", remove);
    const rounds: Promise<void>[] = [];
    while (!stop.aborted) {
      const seed = nextSeed++;
      const begunAt = Date.now();
      const round = runRound(join(directory, `round-${seed}.jsonl`), seed, begunAt);
      rounds.push(round.catch((error: unknown) => reportFailedRound(error, begunAt)));
      // Start the next round on time, without waiting for this one's verification: a pause in the orders would look
      // like an outage.
      await sleep(roundSeconds * 1_000, undefined, { signal: stop }).catch(() => undefined);
    }
    await Promise.all(rounds);
    remove();
    process.off("exit", remove);
  }

  /** Reports a shopping round that failed, for example because there was no leader. The next round is still started. */
  function reportFailedRound(error: unknown, begunAt: number): void {
    if (rate === 0) return;
    if (errorsLastExpectedAt < begunAt) findings = { ...findings, errors: findings.errors + 1 };
    publishNotice(
      `A round of simulated shopping failed, and will be retried: ${error instanceof Error ? error.message : error}`,
    );
  }

  function publishNotice(message: string): void {
    publish({ kind: "notice", at: Date.now(), message });
  }

  async function runRound(record: string, seed: number, begunAt: number): Promise<void> {
    const { items, hasQueues } = await findItemsSafeToOrder(options);
    // The shoppers may have been stopped meanwhile.
    if (rate === 0) return;
    // Bundles and other items that use another item's stock are left out, because the recording could not be verified.
    const names = items.filter(({ uses }) => uses === undefined).map(({ name }) => name);
    if (hasQueues && names.length === 0)
      throw new Error(
        "the simulated buyers have nothing to order, because they do not take stock from a sale or a waiting list. Add an item that has neither.",
      );
    const shop = startShop({
      ...(hasQueues && { items: names }),
      ...{ url, token, clients: clientCount, record, seconds: roundSeconds, rate, seed },
      ...{ quantity: { low: 1, high: 3 }, verify: "all" },
    });
    activeShoppingRuns.add(shop);
    try {
      const [report, repeated] = await Promise.all([
        shop.done,
        sendDuplicateOrders(isPublished ? [] : items),
      ]);
      activeShoppingRuns.delete(shop);
      ordersInFinishedRounds += report.ordersPlaced;
      if (isPublished) publishNotice("");
      else await checkRoundAndPublish(record, report, repeated, begunAt);
    } finally {
      activeShoppingRuns.delete(shop);
    }
    await rm(record);
  }

  /**
   * Sends a few orders twice with the same idempotency key. Returns how many were answered both times, and a message
   * for each that got two different order numbers.
   */
  async function sendDuplicateOrders(
    items: readonly Item[],
  ): Promise<{ readonly sent: number; readonly wrong: readonly string[] }> {
    const wrong: string[] = [];
    let sent = 0;
    const name = items.find(({ quantity }) => quantity > repeatedOrdersPerRound)?.name;
    if (name === undefined) return { sent, wrong };
    for (let i = 0; i < repeatedOrdersPerRound; i++) {
      const key = randomUUID();
      const [first, second] = [await orderOne(name, key), await orderOne(name, key)];
      if (first === undefined || second === undefined) continue;
      sent++;
      if (first !== second) wrong.push(`The key ${key} got the orders ${first} and ${second}.`);
    }
    return { sent, wrong };
  }

  /** Orders one unit. Returns the order's number, or `undefined` after an error or a missing reply. */
  async function orderOne(name: string, key: string): Promise<number | undefined> {
    const request = { body: { name, quantity: 1 }, key, token, answerWithinMs: requestTimeoutMs };
    try {
      return Number(dataOf(await call(`${url}/api/orders`, request)).number);
    } catch {
      // The failure can be ignored here: the round's regular shoppers report any outage.
      return undefined;
    }
  }

  async function checkRoundAndPublish(
    record: string,
    report: ShopReport,
    repeated: { readonly sent: number; readonly wrong: readonly string[] },
    begunAt: number,
  ): Promise<void> {
    const [header = "", ...lines] = (await readFile(record, "utf8")).trimEnd().split("\n");
    const operations = lines.map((line) => JSON.parse(line) as Operation);
    const at = Date.now();
    const slowest = slowestOrders(operations);
    if (slowest.length > 0) publish({ kind: "orders", at, orders: slowest });
    histories = [...histories, lines].slice(-roundsCheckedTogether);
    const text = `${[header, ...histories.flat()].join("\n")}\n`;
    const result = await verifyHistory(Readable.from([text]), { smallest: true });
    if (result.kind === "illegal" && violations.length === 0) {
      const history = formatVerdict(result);
      violations = result.violations.map(({ rule }) => ({ rule, history }));
    }
    const seen = findings;
    const isWhole = errorsLastExpectedAt < begunAt;
    const { ordersPlaced, ordersVerified, errors, writeGapMs, mismatches } = report;
    const contradictions: readonly Contradiction[] = [
      ...repeated.wrong.map((message) => ({ promise: "exactly-once", message }) as const),
      ...mismatches.map((mismatch): Contradiction => {
        const promise = mismatch.what === "own-order" ? "durable" : "linearizable";
        return { promise, message: describeMismatch(mismatch) };
      }),
    ];
    findings = {
      operations: seen.operations + operations.length,
      orders: seen.orders + ordersPlaced,
      reads: seen.reads + operations.filter(({ op }) => op === "read").length,
      verified: seen.verified + ordersVerified,
      repeated: seen.repeated + repeated.sent + report.ordersReplayed,
      failed: seen.failed + report.retries503 + report.retries504 + report.retriesLost,
      errors: seen.errors + (isWhole ? errors : 0),
      gapMs: Math.max(seen.gapMs, isWhole ? writeGapMs : 0),
      mismatches: [...seen.mismatches, ...contradictions].slice(0, 10),
    };
    const states = compareStates(replicaNames, observedStateHashes);
    const promises = judgePromises({ ...findings, at, states, violations });
    publish({ kind: "promises", at, promises });
    publishNotice("");
  }

  return {
    setRate,

    /** Updates the shoppers' view of the cluster from a status frame that the console has received. */
    observe(frame: Frame): void {
      if (frame.kind === "ended") {
        errorsLastExpectedAt = frame.at;
        if (rate > 0) setRate(0);
      }
      if (frame.kind !== "status") return;
      const { cluster } = frame;
      isPublished = cluster.engine === "course";
      if (areClientErrorsExpected(cluster)) errorsLastExpectedAt = frame.at;
      const replicas = cluster.processes.filter(
        ({ role, membership }) => role === "order" && membership !== "none",
      );
      replicaNames = replicas.map(({ name }) => name);
      observedStateHashes = [...observedStateHashes, ...replicas.flatMap(replicaHashesOf)].slice(
        -maxObservedStateHashes,
      );
    },
  };
}
