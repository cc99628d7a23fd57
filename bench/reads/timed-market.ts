/** A standalone market whose clock the benchmark sets, and whose processor time it can read exactly. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface, type Interface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { Market, type MarketOptions } from "../../lab/harness/market.ts";
import { Shop, token } from "../delay-shop.ts";
import { TemporaryDirectory } from "../temporary-directory.ts";

/** A market is idle if it uses less than `processorMs` within `windowMs`. */
const idle = { windowMs: 1_000, processorMs: 30 } as const;

export class TimedMarket {
  readonly shop: Shop;
  readonly #socket: Socket;
  readonly #replies: Interface;
  readonly #socketDirectory: TemporaryDirectory;

  private constructor(market: Market, socketDirectory: TemporaryDirectory) {
    this.shop = new Shop(market, 1, "");
    this.#socketDirectory = socketDirectory;
    this.#socket = connect(join(socketDirectory.path, "socket"));
    this.#replies = createInterface({ input: this.#socket });
  }

  /** `entry` is the `bin/bazaar.mjs` of the version to run. */
  static async start(entry: string, nowMs: number, options: MarketOptions): Promise<TimedMarket> {
    const socketDirectory = new TemporaryDirectory("reads");
    const market = await Market.start({
      ...options,
      standalone: true,
      entry: join(import.meta.dirname, "market-process.ts"),
      environment: {
        BAZAAR_TOKEN: token,
        TIMED_ENTRY: entry,
        TIMED_NOW_MS: `${nowMs}`,
        TIMED_SOCKET: join(socketDirectory.path, "socket"),
      },
    });
    return new TimedMarket(market, socketDirectory);
  }

  async #ask(line: string): Promise<number> {
    assert.ok(this.#socket.writable, this.shop.market.supervisorOutput);
    this.#socket.write(`${line}\n`);
    const [reply] = await once(this.#replies, "line");
    return Number(reply) / 1_000;
  }

  async setClock(nowMs: number): Promise<void> {
    await this.#ask(`${nowMs}`);
  }

  /** Of all threads of the market, since its start. */
  processorMs(): Promise<number> {
    return this.#ask("");
  }

  /** Waits for the end of background work, such as the indexing after an upgrade. */
  async untilIdle(): Promise<void> {
    for (let usedMs = Number.POSITIVE_INFINITY; usedMs >= idle.processorMs;) {
      const beforeMs = await this.processorMs();
      await sleep(idle.windowMs);
      usedMs = (await this.processorMs()) - beforeMs;
    }
  }

  async close(): Promise<void> {
    this.#socket.end();
    await this.shop.market.close();
    this.#socketDirectory.remove();
  }
}
