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
import { type RunningShop, startShop } from "../shopper/main.ts";
import type { ShopReport } from "../shopper/report.ts";
import { findItemsSafeToOrder } from "./items-safe-to-order.ts";
import {
  areClientErrorsExpected,
  type Contradiction,
  judgePromises,
  type ShopperFindings,
} from "./verdicts.ts";

export interface ShopperOptions {
  readonly url: string;
  readonly token: string | undefined;
  /** The path segment under /api/ at which this market serves its items, such as "stocks". */
  readonly resource: string;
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

export class Shoppers {
  readonly #options: ShopperOptions;
  #rate = 0;
  /** Stops the loop of shopping rounds when aborted. It is `undefined` while the shoppers are not running. */
  #runController: AbortController | undefined;
  /**
   * The shopping runs in progress: that of the current round, and earlier ones that are still verifying their orders.
   */
  readonly #activeShoppingRuns = new Set<RunningShop>();
  #findings = emptyFindings;
  /** The recorded history of each recent round, as JSON lines. */
  #histories: (readonly string[])[] = [];
  #violations: ShopperFindings["violations"] = [];
  #observedStateHashes: ReplicaHash[] = [];
  #replicaNames: readonly string[] = [];
  /** The last time at which a fault was active that could explain the shoppers' errors. */
  #errorsLastExpectedAt = 0;
  #ordersInFinishedRounds = 0;
  #seed = 1;
  /** A published system is judged by what its tiers hold (ui/model/tier-verdicts.ts), so its shoppers only shop. */
  #isPublished = false;

  constructor(options: ShopperOptions) {
    this.#options = options;
    setInterval(() => this.#publishShopperState(), publishIntervalMs).unref();
  }

  /** Sets the number of shopping iterations per second. A rate of 0 stops the shoppers. */
  set rate(rate: number) {
    this.#rate = rate;
    // Clear any earlier error notice.
    this.#publishNotice("");
    if (rate === 0) {
      this.#runController?.abort();
      this.#runController = undefined;
      for (const shop of this.#activeShoppingRuns) shop.stop();
    } else if (this.#runController === undefined) {
      this.#findings = emptyFindings;
      this.#histories = [];
      this.#violations = [];
      this.#ordersInFinishedRounds = 0;
      this.#options.publish({ kind: "promises", at: Date.now(), promises: [] });
      this.#runController = new AbortController();
      void this.#run(this.#runController.signal);
    }
    this.#publishShopperState();
  }

  /** Updates the shoppers' view of the cluster from a status frame that the console has received. */
  observe(frame: Frame): void {
    if (frame.kind === "ended") {
      this.#errorsLastExpectedAt = frame.at;
      if (this.#rate > 0) this.rate = 0;
    }
    if (frame.kind !== "status") return;
    const { cluster } = frame;
    this.#isPublished = cluster.engine === "course";
    if (areClientErrorsExpected(cluster)) this.#errorsLastExpectedAt = frame.at;
    const replicas = cluster.processes.filter(
      ({ role, membership }) => role === "order" && membership !== "none",
    );
    this.#replicaNames = replicas.map(({ name }) => name);
    this.#observedStateHashes = [...this.#observedStateHashes, ...replicas.flatMap(replicaHashesOf)].slice(
      -maxObservedStateHashes,
    );
  }

  #publishShopperState(): void {
    if (!this.#options.isWatched()) {
      if (this.#rate > 0) this.rate = 0;
      return;
    }
    const { orders, errors } = this.#findings;
    const current = Array.from(this.#activeShoppingRuns, (shop) => shop.snapshot().placed);
    const placed = current.reduce((sum, each) => sum + each, this.#ordersInFinishedRounds);
    const shoppers: ShopperState = {
      running: this.#rate > 0,
      rate: this.#rate,
      placed,
      judged: orders,
      errors,
    };
    this.#options.publish({ kind: "shoppers", at: Date.now(), shoppers });
  }

  async #run(stop: AbortSignal): Promise<void> {
    const directory = await mkdtemp(join(tmpdir(), "bazaar-console-"));
    const remove = (): void => rmSync(directory, { recursive: true, force: true });
    // The console process exits when its market stops, even in mid-round, so clean up on exit too.
    process.once("exit", remove);
    const rounds: Promise<void>[] = [];
    while (!stop.aborted) {
      const seed = this.#seed++;
      const begunAt = Date.now();
      const round = this.#runRound(join(directory, `round-${seed}.jsonl`), seed, begunAt);
      rounds.push(round.catch((error: unknown) => this.#reportFailedRound(error, begunAt)));
      // Start the next round on time, without waiting for this one's verification: a pause in the orders would look
      // like an outage.
      await sleep(roundSeconds * 1_000, undefined, { signal: stop }).catch(() => undefined);
    }
    await Promise.all(rounds);
    remove();
    process.off("exit", remove);
  }

  /** Reports a shopping round that failed, for example because there was no leader. The next round is still started. */
  #reportFailedRound(error: unknown, begunAt: number): void {
    if (this.#rate === 0) return;
    if (this.#errorsLastExpectedAt < begunAt)
      this.#findings = { ...this.#findings, errors: this.#findings.errors + 1 };
    this.#publishNotice(
      `A round of simulated shopping failed, and will be retried: ${error instanceof Error ? error.message : error}`,
    );
  }

  #publishNotice(message: string): void {
    this.#options.publish({ kind: "notice", at: Date.now(), message });
  }

  async #runRound(record: string, seed: number, begunAt: number): Promise<void> {
    const { url, token } = this.#options;
    const { items, hasQueues } = await findItemsSafeToOrder(this.#options);
    // The shoppers may have been stopped meanwhile.
    if (this.#rate === 0) return;
    // Bundles and other items that use another item's stock are left out, because the recording could not be verified.
    const names = items.filter(({ uses }) => uses === undefined).map(({ name }) => name);
    if (hasQueues && names.length === 0)
      throw new Error(
        "the simulated buyers have nothing to order, because they do not take stock from a sale or a waiting list. Add an item that has neither.",
      );
    const shop = startShop({
      ...(hasQueues && { items: names }),
      ...{ url, token, clients: clientCount, record, seconds: roundSeconds, rate: this.#rate, seed },
      ...{ quantity: { low: 1, high: 3 }, verify: "all" },
    });
    this.#activeShoppingRuns.add(shop);
    try {
      const [report, repeated] = await Promise.all([
        shop.done,
        this.#sendDuplicateOrders(this.#isPublished ? [] : items),
      ]);
      this.#activeShoppingRuns.delete(shop);
      this.#ordersInFinishedRounds += report.ordersPlaced;
      if (this.#isPublished) this.#publishNotice("");
      else await this.#checkRoundAndPublish(record, report, repeated, begunAt);
    } finally {
      this.#activeShoppingRuns.delete(shop);
    }
    await rm(record);
  }

  /**
   * Sends a few orders twice with the same idempotency key. Returns how many were answered both times, and a message
   * for each that got two different order numbers.
   */
  async #sendDuplicateOrders(
    items: readonly Item[],
  ): Promise<{ readonly sent: number; readonly wrong: readonly string[] }> {
    const wrong: string[] = [];
    let sent = 0;
    const name = items.find(({ quantity }) => quantity > repeatedOrdersPerRound)?.name;
    if (name === undefined) return { sent, wrong };
    for (let i = 0; i < repeatedOrdersPerRound; i++) {
      const key = randomUUID();
      const [first, second] = [await this.#orderOne(name, key), await this.#orderOne(name, key)];
      if (first === undefined || second === undefined) continue;
      sent++;
      if (first !== second) wrong.push(`The key ${key} got the orders ${first} and ${second}.`);
    }
    return { sent, wrong };
  }

  /** Orders one unit. Returns the order's number, or `undefined` after an error or a missing reply. */
  async #orderOne(name: string, key: string): Promise<number | undefined> {
    const { url, token } = this.#options;
    const headers: Record<string, string> = { "content-type": "application/json", "idempotency-key": key };
    if (token !== undefined) headers.authorization = `Bearer ${token}`;
    const body = JSON.stringify({ name, quantity: 1 });
    const signal = AbortSignal.timeout(requestTimeoutMs);
    try {
      const reply = await fetch(`${url}/api/orders`, { method: "POST", headers, signal, body });
      return reply.ok ? ((await reply.json()) as { data: { number: number } }).data.number : undefined;
    } catch {
      // The failure can be ignored here: the round's regular shoppers report any outage.
      return undefined;
    }
  }

  async #checkRoundAndPublish(
    record: string,
    report: ShopReport,
    repeated: { readonly sent: number; readonly wrong: readonly string[] },
    begunAt: number,
  ): Promise<void> {
    const [header = "", ...lines] = (await readFile(record, "utf8")).trimEnd().split("\n");
    const operations = lines.map((line) => JSON.parse(line) as Operation);
    const at = Date.now();
    const slowest = slowestOrders(operations);
    if (slowest.length > 0) this.#options.publish({ kind: "orders", at, orders: slowest });
    this.#histories = [...this.#histories, lines].slice(-roundsCheckedTogether);
    const text = `${[header, ...this.#histories.flat()].join("\n")}\n`;
    const result = await verifyHistory(Readable.from([text]), { smallest: true });
    if (result.kind === "illegal" && this.#violations.length === 0) {
      const history = formatVerdict(result);
      this.#violations = result.violations.map(({ rule }) => ({ rule, history }));
    }
    const seen = this.#findings;
    const isWhole = this.#errorsLastExpectedAt < begunAt;
    const { ordersPlaced, ordersVerified, errors, writeGapMs, mismatches } = report;
    const contradictions: readonly Contradiction[] = [
      ...repeated.wrong.map((message) => ({ promise: "exactly-once", message }) as const),
      ...mismatches.map((mismatch): Contradiction => {
        const promise = mismatch.what === "own-order" ? "durable" : "linearizable";
        return { promise, message: describeMismatch(mismatch) };
      }),
    ];
    this.#findings = {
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
    const states = compareStates(this.#replicaNames, this.#observedStateHashes);
    const promises = judgePromises({ ...this.#findings, at, states, violations: this.#violations });
    this.#options.publish({ kind: "promises", at, promises });
    this.#publishNotice("");
  }
}
