/** Injects the failover benchmark's faults into a market with the default layout, or into the published Asterix. */
import { setTimeout as sleep } from "node:timers/promises";
import { call } from "../../lab/harness/http.ts";
import { Market, type MarketOptions, type ProcessRow } from "../../lab/harness/market.ts";
import type { Timeline } from "../../lab/harness/timeline.ts";
import { EventClock, monotonicMs } from "../../src/processes/supervisor/children/event-clock.ts";
import { raftTimes } from "../../src/replication/raft/raft-times.ts";
import { marketDefinition } from "../servers.ts";
import { itemCount } from "../workload.ts";
import type { Target } from "./client.ts";
import type { FaultWindow } from "./sample.ts";
import type { FailoverSystem, Fault } from "./system.ts";

/** How long a leader stays paused, and how long the window without a fault lasts. */
const pauseMs = 1_500;
/** A restarted process has been ready for at least this long before the next fault. */
const readyMinMs = 1_000;
/** The window of a hand-back lasts this long after the kill, which is well past the new leader's cool-down. */
const handBackWindowMs = raftTimes.transferCooldownMs + 2_500;
/** No fault begins if the leader's cool-down ends within this time, because a hand-back could fall into its window. */
const handBackMarginMs = 4_000;

const clock = new EventClock();
export const now = (): number => clock.unixMs(monotonicMs());
export const sleepUntil = (at: number): Promise<void> => sleep(Math.max(0, at - now()));

export const definition = { ...marketDefinition(itemCount), sides: ["buy", "sell"] };

/** Sends the signal, and resolves when the supervisor has started the victim again. */
export async function restartProcess(
  market: Market,
  signal: NodeJS.Signals,
  victim: ProcessRow,
): Promise<void> {
  const timeline = await market.watch();
  const exited = timeline.next(victim.name, "process-exited");
  const ready = timeline.next(victim.name, "process-ready");
  market.signal(signal, [victim]);
  // Skip the supervisor's backoff, so that every fault is like a first one, after which the restart is immediate.
  // The supervisor refuses the request if the backoff has already ended.
  if ((await exited).restartInMs !== 0) await market.start(victim.name).catch(() => undefined);
  await ready;
}

export async function exportReferences({ url }: Market): Promise<readonly string[]> {
  const { status, body } = await call(`${url}/orders?format=csv`, { answerWithinMs: 120_000 });
  if (status !== 200) throw new Error(`the export of the orders was answered ${status}: ${body}`);
  // No cell of these orders contains a comma or a line break.
  const [head = "", ...rows] = body.trimEnd().split(/\r?\n/);
  const column = head.split(",").indexOf("reference");
  return rows.map((row) => row.split(",")[column] ?? "");
}

export class MarketSystem implements FailoverSystem {
  readonly target: Target;
  readonly #market: Market;
  readonly #timeline: Timeline;
  readonly #isRaft: boolean;
  #recoveredAt = now();

  private constructor(kind: Target["kind"], market: Market, timeline: Timeline) {
    this.target = { kind, urls: [market.url] };
    this.#market = market;
    this.#timeline = timeline;
    this.#isRaft = kind === "bazaar";
  }

  static async start(kind: "bazaar" | "asterix", options: MarketOptions = {}): Promise<MarketSystem> {
    const market = await Market.start({
      definition,
      words: kind === "asterix" ? ["--protocol", "asterix", "--exact"] : [],
      ...options,
    });
    return new MarketSystem(kind, market, await market.watch());
  }

  async settle(fault: Fault): Promise<void> {
    await sleepUntil(this.#recoveredAt + readyMinMs);
    if (!this.#isRaft) return;
    const election = this.#timeline.events.findLast(
      ({ event }) => event.kind === "state-changed" && event.state === "leader",
    );
    const isHandBackNear = now() - (election?.at ?? 0) > raftTimes.transferCooldownMs - handBackMarginMs;
    // Only the preferred replica takes the leadership back, so it must be the leader that is killed.
    if (isHandBackNear || fault === "hand-back") await this.#market.awaitPreferredLeader();
    await this.#market.untilHealthy();
  }

  async inject(fault: Fault): Promise<FaultWindow> {
    const victim = await this.#market.process(
      fault === "frontend" ? "frontend-1" : await this.#market.leader(),
    );
    const struckAt = now();
    await this.#strike(fault, victim);
    this.#recoveredAt = now();
    if (this.#isRaft) await this.#market.untilHealthy();
    if (fault === "hand-back") await sleepUntil(struckAt + handBackWindowMs);
    const from = fault === "hand-back" ? this.#recoveredAt : struckAt;
    // Events of different processes may arrive out of sequence.
    const events = this.#timeline.events.filter(({ at }) => at >= from).sort((a, b) => a.at - b.at);
    return {
      from,
      to: now(),
      events: this.#isRaft ? events : undefined,
      ...(fault !== "none" && { victim: victim.name }),
    };
  }

  /** Resolves when the victim runs again. It asks for no status, which would compete with the election. */
  async #strike(fault: Fault, victim: ProcessRow): Promise<void> {
    switch (fault) {
      case "none":
        return await sleep(pauseMs);
      case "paused":
        this.#market.signal("SIGSTOP", [victim]);
        await sleep(pauseMs);
        this.#market.signal("SIGCONT", [victim]);
        return;
      case "stopped":
        return await restartProcess(this.#market, "SIGTERM", victim);
      case "killed":
      case "frontend":
      case "hand-back":
        return await restartProcess(this.#market, "SIGKILL", victim);
      default:
        throw new Error(`the fault ${fault} needs several hosts`);
    }
  }

  async storedIds(): Promise<readonly string[] | undefined> {
    return this.#isRaft ? await exportReferences(this.#market) : undefined;
  }

  close(): Promise<void> {
    return this.#market.close();
  }
}
