/** Times reads on running copies of the kept shops. */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../src/lib/assert.ts";
import { median } from "../numbers.ts";
import { endedChildrenSeconds } from "../processes.ts";
import { TemporaryDirectory } from "../temporary-directory.ts";
import { nowMs, type Samples } from "./fill.ts";
import type { Attempt, Read, ReadContext } from "./read.ts";
import { TimedMarket } from "./timed-market.ts";

export interface Cost {
  readonly processorMs: number;
  /** Of the first round, which may have found the market's caches empty. */
  readonly firstMs: number;
  readonly characters: number;
}

type Round = Omit<Cost, "firstMs"> & { readonly totalMs: number };

/**
 * A round repeats a read until it has used `roundMs`. Rounds end early when one shop has used `readMs` for the read.
 * All of a market's threads are charged, so the rounds must outlast a burst of compiling or collecting.
 */
const effort = { rounds: 60, roundMs: 5, readMs: 300 } as const;
/** A market begins a routine scrub a minute after its start, which would be charged to the reads. */
const restartAfterMs = 45_000;

export class RunningShop {
  readonly #entry: string;
  readonly #samples: Samples;
  readonly #directory = new TemporaryDirectory("reads");
  #market: TimedMarket | undefined;
  #startedMs = Number.NEGATIVE_INFINITY;

  /** Copies the shop that is kept in `directory`. The version at `entry` upgrades the copy when it first starts. */
  constructor(entry: string, directory: string, samples: Samples) {
    this.#entry = entry;
    this.#samples = samples;
    cpSync(join(directory, "data"), join(this.#directory.path, "data"), { recursive: true });
  }

  get needsStart(): boolean {
    return performance.now() - this.#startedMs > restartAfterMs;
  }

  get #running(): TimedMarket {
    if (this.#market === undefined) throw new Error("Start the shop first.");
    return this.#market;
  }

  get context(): ReadContext {
    return { shop: this.#running.shop, samples: this.#samples };
  }

  async start(): Promise<void> {
    do {
      await this.#market?.close();
      this.#startedMs = performance.now();
      this.#market = await TimedMarket.start(this.#entry, nowMs, { directory: this.#directory.path });
      await this.#market.untilIdle();
    } while (this.needsStart);
  }

  /** Of the market, and of the commands that have ended. */
  async #processorMs(): Promise<number> {
    return (await this.#running.processorMs()) + 1_000 * endedChildrenSeconds();
  }

  async timeRound(attempt: Attempt): Promise<Round> {
    const beforeMs = await this.#processorMs();
    for (let count = 1; ; count++) {
      const characters = await attempt();
      const totalMs = (await this.#processorMs()) - beforeMs;
      if (totalMs < effort.roundMs) continue;
      // After a long round, V8 goes on compiling in the background, which would be charged to the next read.
      if (totalMs >= effort.readMs / 2) await this.#running.untilIdle();
      return { processorMs: totalMs / count, characters, totalMs };
    }
  }

  async close(): Promise<void> {
    await this.#market?.close();
    this.#directory.remove();
  }
}

/**
 * Returns the median cost in each shop. The shops take turns and restart together, so that all are equally warm. The first
 * third of the rounds is left out, because it pays for compiling code and filling caches. Only with `isSlowReadRepeated`
 * does a read that uses up its time at once get a second round.
 */
export async function measureRead(
  read: Read,
  shops: readonly RunningShop[],
  isSlowReadRepeated: boolean,
): Promise<readonly Cost[]> {
  if (shops.some((shop) => shop.needsStart)) await Promise.all(shops.map((shop) => shop.start()));
  const runs = await Promise.all(
    shops.map(async (shop) => ({ shop, attempt: await read.prepare(shop.context), rounds: [] as Round[] })),
  );
  const hasTimeLeft = ({ rounds }: { readonly rounds: readonly Round[] }): boolean =>
    rounds.slice(isSlowReadRepeated ? 1 : 0).reduce((sum, { totalMs }) => sum + totalMs, 0) < effort.readMs;
  for (let round = 0; round < effort.rounds && runs.every(hasTimeLeft); round++)
    for (const { shop, attempt, rounds } of runs) rounds.push(await shop.timeRound(attempt));
  return runs.map(({ rounds }) => {
    const warm = rounds.slice(Math.round(rounds.length / 3));
    return {
      processorMs: median(warm.map(({ processorMs }) => processorMs)),
      firstMs: present(rounds[0], "a round").processorMs,
      characters: median(warm.map(({ characters }) => characters)),
    };
  });
}
