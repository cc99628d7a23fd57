/** A shop behind a real front-end, whose clock a test sets, and which the real restore can replace. */
import type { TestContext } from "node:test";
import { goods } from "../../src/app/fixture.test-support.ts";
import {
  type Command,
  decodeCommand,
  encodeCommand,
  latestRules,
  restoreMarket,
} from "../../src/app/schema.ts";
import { marketState } from "../../src/market/state/market.ts";
import type { WorldOptions } from "../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { shopFor } from "../../src/processes/frontend/test-support/shop.test-support.ts";
import { ArchivedShop } from "../../src/recovery/carry-out/archived-shop.test-support.ts";
import type { MemoryStore } from "../../src/storage/store/memory-store.ts";
import { dayMs } from "./mock-provider.ts";

type Shop = Awaited<ReturnType<typeof shopFor>>;

export const prices = { teapot: 6_400, vase: 8_400, cup: 1_800 } as const;
export type Item = keyof typeof prices;

export class RestorableShop {
  /** A midnight after the real time, at which the archive's first full copy is taken. */
  readonly startMs = (Math.floor(Date.now() / dayMs) + 2) * dayMs;
  readonly #t: TestContext;
  #shop!: Shop;
  #archive: ArchivedShop | undefined;
  /** The log entries that the archive lacks. */
  #unarchived: { readonly atMs: number; readonly commands: Command[] }[] = [];
  /** The current market. The front-end of a replaced one still runs, and may acknowledge replies. */
  #served: unknown;
  #nowMs = this.startMs;

  private constructor(t: TestContext) {
    this.#t = t;
    t.mock.timers.enable({ apis: ["Date"], now: this.#nowMs });
  }

  static async open(t: TestContext): Promise<RestorableShop> {
    const shop = new RestorableShop(t);
    await shop.#serve();
    for (const [name, priceMinor] of Object.entries(prices))
      await shop.ok("POST /goods", { name, priceMinor, quantity: 50 });
    return shop;
  }

  send: Shop["send"] = (...call) => this.#shop.send(...call);
  ok: Shop["ok"] = (...call) => this.#shop.ok(...call);
  refused: Shop["refused"] = (...call) => this.#shop.refused(...call);

  get url(): string {
    return this.#shop.world.url;
  }

  get nowMs(): number {
    return this.#nowMs;
  }

  wait(ms: number): void {
    this.#nowMs += ms;
    this.#t.mock.timers.setTime(this.#nowMs);
    const { market } = this.#shop.world;
    market.wallClock = this.#nowMs;
    market.submit([encodeCommand({ kind: "tick" })]);
  }

  /** Returns a time that is after all earlier commands, and before all later ones. */
  markRestorePoint(): number {
    this.wait(2_000);
    return this.#nowMs - 1_000;
  }

  /** If the archive has what happened after the point, the restore carries it over. Otherwise it is lost. */
  async restore(pointMs: number, later: "carried" | "lost"): Promise<void> {
    const { timers } = this.#t.mock;
    // A new archive mocks the clock itself.
    if (this.#archive === undefined) timers.reset();
    const archive = this.#archive ?? (await ArchivedShop.create(this.#t, latestRules));
    const kept = this.#unarchived.filter(({ atMs }) => later === "carried" || atMs < pointMs);
    for (const { atMs, commands } of kept) {
      timers.setTime(atMs - 1_000);
      await archive.run(...commands);
    }
    this.#archive = await archive.restore(later === "carried" ? pointMs : undefined);
    timers.setTime(this.#nowMs);
    this.#unarchived = [];
    await this.#serve(this.#archive);
  }

  async #serve(restored?: ArchivedShop): Promise<void> {
    const { restock: _, ...definition } = goods;
    const prepare: WorldOptions["prepare"] = ({ market }) => {
      if (restored) {
        const { orders, cancellations, journal } = (restored.state.store as MemoryStore).mutableRows;
        const rows = { orders, cancellations: [...cancellations.values()], journal };
        market.load(restoreMarket(structuredClone(marketState(restored.state.market))), rows);
      }
      market.wallClock = this.#nowMs;
      const submit = market.submit.bind(market);
      market.submit = (commands) => {
        if (market === this.#served) for (const bytes of commands) this.#remember(decodeCommand(bytes));
        return submit(commands);
      };
      this.#served = market;
    };
    const restorations = restored?.origin.restorations ?? [];
    this.#shop = await shopFor(this.#t, {
      definition,
      config: { market: definition },
      restorations,
      prepare,
    });
  }

  /** Each entry becomes a file, so commands share one. An erasure names rows that earlier entries must have stored. */
  #remember(command: Command): void {
    const last = this.#unarchived.at(-1);
    if (last?.atMs === this.#nowMs && command.kind !== "forget-customer") last.commands.push(command);
    else this.#unarchived.push({ atMs: this.#nowMs, commands: [command] });
  }
}
