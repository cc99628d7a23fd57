/**
 * Runs either Bazaar or the course protocol in its own simulated world (clock, network and disks). This class
 * supervises the system's processes, and applies the user's actions to them.
 */
import { present, unreachable } from "../../../src/lib/assert.ts";
import type { ClusterStatus, ProcessStatus } from "../../../src/protocol/process.ts";
import type { Machine } from "../../sim/machines/machine.ts";
import { describeProcesses, type ProcessEvents, SimProcess } from "../../sim/world/process.ts";
import { World } from "../../sim/world/world.ts";
import type { Action, LinkView, ProcessName, ProcessTarget, SystemView } from "../protocol.ts";
import { type Buyers, createBuyers } from "./buyers.ts";
import type { Narrate, Processes, SystemImplementation } from "./implementation.ts";
import { addressOf, playgroundMarket, roleOf } from "./shop.ts";
import { createTimeline, type Timeline } from "./timeline.ts";
import { Traffic } from "./traffic.ts";

/**
 * The simulated network: messages take 8 to 10 ms, which is slow enough to watch in slow motion, and are never
 * fragmented.
 */
export const networkConditions = { fastMs: 8, slowMs: 10, splitChance: 0 } as const;
const startupTimeoutMs = 10_000;
/** How long a system runs after startup before the user sees it, so that the front-end has obtained its lease. */
const settleMs = 300;
const restartAfterMs = 500;

type ProcessAction = Extract<Action, { target: ProcessTarget }>["kind"];

export class SimulatedSystem {
  readonly implementation: SystemImplementation;
  readonly buyers: Buyers;
  readonly traffic: Traffic;
  /** While a guided story runs, this receives the sentences for its narration. */
  onNarration: Narrate | undefined;
  readonly #names: readonly ProcessName[];
  readonly #processes: Processes;
  readonly #world: World;
  readonly #timeline: Timeline;
  readonly #highestPosition = { value: 0 };
  readonly #statuses = new Map<ProcessName, ProcessStatus>();
  readonly #startCounts = new Map<ProcessName, number>();
  /** The simulated time at which startup finished. All times shown on the page are relative to it. */
  #readyMs = 0;

  constructor(
    seed: number,
    names: readonly ProcessName[],
    implement: (processes: Processes, narrate: Narrate) => SystemImplementation,
  ) {
    this.#world = new World(seed);
    const { schedule, network } = this.#world;
    const narrate: Narrate = (text, about) => this.onNarration?.(text, about);
    this.#names = names;
    this.#processes = new Map(names.map((name) => [name, this.#newProcess(name)]));
    this.implementation = implement(this.#processes, narrate);
    this.buyers = createBuyers(schedule, narrate, this.implementation);
    this.traffic = new Traffic(network, this.implementation, (name) => this.#refreshStatus(name));
    this.#timeline = createTimeline(
      schedule,
      () => this.traffic.lastRequest && this.buyers.pending.get(this.traffic.lastRequest),
    );
    Object.assign(network.conditions, networkConditions);
    network.tap = this.traffic;
  }

  get nowMs(): number {
    return this.#world.schedule.now;
  }

  get leader(): ProcessName | undefined {
    return this.implementation.leader(this.#statuses);
  }

  /** The processes that keep a log of orders. */
  get replicaNames(): readonly ProcessName[] {
    return this.#names.filter((name) => roleOf(name) === "order");
  }

  #process(name: ProcessName): SimProcess {
    return present(this.#processes.get(name), name);
  }

  #machine(name: ProcessName): Machine {
    return this.#process(name).machine;
  }

  /** Resolves when the system is ready for orders. */
  async start(): Promise<void> {
    this.#world.enter();
    await this.implementation.format?.();
    for (const name of this.#names) this.#start(name);
    const all = [...this.#processes.values()];
    const isReady = (): boolean => all.every((process) => process.isReady);
    await this.#world.runUntil("all processes are ready", startupTimeoutMs, isReady, () =>
      describeProcesses(all),
    );
    await this.advance(settleMs * 1_000);
    this.#timeline.events.length = 0;
    this.#readyMs = this.nowMs;
  }

  close(): void {
    this.#world.leave();
  }

  /**
   * Advances simulated time by `us` microseconds. Integer arithmetic makes the result independent of how the time is
   * split into steps.
   */
  advance(us: number): Promise<void> {
    this.#world.enter();
    return this.#world.schedule.run((Math.round(this.nowMs * 1_000) + us) / 1_000);
  }

  /**
   * Applies a user action to this system. An action that is impossible now, such as killing the leader while there is
   * none, is ignored.
   */
  act(action: Exclude<Action, { kind: "next-step" }>): void {
    this.#world.enter();
    switch (action.kind) {
      case "look-up":
        return void this.buyers.lookUp(action.item);
      case "buy":
        return void this.buyers.buy(action.item, action.quantity);
      case "query":
        return void this.buyers.queryNewestOrder();
      case "crowd":
        return this.buyers.setCrowd(action.buyers);
      case "cut":
        return this.#cut(this.#resolveTarget(action.a), this.#resolveTarget(action.b));
      case "mend":
        return this.#mend(this.#resolveTarget(action.a), this.#resolveTarget(action.b));
      case "heal":
        return this.#heal();
      case "heal-all":
        for (const name of this.#names)
          this.#applyToProcess(name, this.#machine(name).isRunning ? "resume" : "restart");
        return this.#heal();
      default:
        for (const name of this.#processesForAction(action.kind, action.target))
          this.#applyToProcess(name, action.kind);
    }
  }

  #processesForAction(kind: ProcessAction, target: ProcessTarget): readonly ProcessName[] {
    const stopped = this.replicaNames.filter((name) => {
      const { isRunning, isPaused } = this.#machine(name);
      return (kind === "restart" && !isRunning) || (kind === "resume" && isPaused);
    });
    if (target === "leader" && stopped.length > 0) return stopped;
    return this.#names.filter((name) => name === this.#resolveTarget(target));
  }

  #resolveTarget(target: ProcessTarget): ProcessName | undefined {
    return target === "leader" ? this.leader : this.#names.find((name) => name === target);
  }

  #applyToProcess(name: ProcessName, kind: ProcessAction): void {
    const { machine } = this.#process(name);
    switch (kind) {
      case "kill":
        return this.#kill(name);
      case "restart":
        this.#kill(name);
        return this.#start(name);
      case "wipe":
        this.#kill(name);
        this.implementation.wipe(name);
        this.#timeline.add(name, { kind: "warning", message: "its disk was erased" });
        return this.#start(name);
      case "pause":
        if (!machine.isRunning || machine.isPaused) return;
        machine.pause();
        return this.#timeline.add(name, { kind: "process-paused" });
      case "resume":
        if (!machine.isPaused) return;
        // A learner expects the process to read first what was sent first, and a story relies on that.
        machine.resumeInOrder();
        return this.#timeline.add(name, { kind: "process-resumed" });
      case "isolate":
        for (const other of this.#names) this.#cut(name, other);
        return;
      default:
        return unreachable(kind);
    }
  }

  #start(name: ProcessName): void {
    if (this.#machine(name).isRunning) return;
    this.#startCounts.set(name, (this.#startCounts.get(name) ?? 0) + 1);
    this.#process(name).start();
  }

  #kill(name: ProcessName): void {
    if (!this.#machine(name).isRunning) return;
    this.#process(name).kill();
    this.#timeline.add(name, { kind: "process-killed" });
    this.#handleExit(name);
  }

  #handleExit(name: ProcessName): void {
    this.#statuses.delete(name);
    this.implementation.exited?.(name);
    this.#timeline.recordExit(name);
  }

  #isCut(from: ProcessName, to: ProcessName): boolean {
    return this.#world.network.isCut(this.#machine(from), this.#machine(to));
  }

  #cut(a: ProcessName | undefined, b: ProcessName | undefined): void {
    if (a === undefined || b === undefined || a === b || this.#isCut(a, b)) return;
    this.#world.network.partition([this.#machine(a)], [this.#machine(b)]);
    this.#timeline.add(a, { kind: "link-cut", peer: b, oneWay: false });
  }

  get #brokenLinks(): readonly LinkView[] {
    return this.#names.flatMap((a) =>
      this.#names.filter((b) => a < b && this.#isCut(a, b)).map((b) => ({ a, b })),
    );
  }

  /** The network heals only all links at once, so the others are cut again before any message moves. */
  #mend(one: ProcessName | undefined, other: ProcessName | undefined): void {
    const links = this.#brokenLinks;
    this.traffic.heal();
    for (const { a, b } of links)
      if ((a === one && b === other) || (a === other && b === one))
        this.#timeline.add(a, { kind: "links-healed" });
      else this.#world.network.partition([this.#machine(a)], [this.#machine(b)]);
  }

  #heal(): void {
    for (const name of this.#names)
      if (this.#names.some((other) => this.#isCut(name, other)))
        this.#timeline.add(name, { kind: "links-healed" });
    this.traffic.heal();
  }

  #newProcess(name: ProcessName): SimProcess {
    const events: ProcessEvents = {
      highestPosition: this.#highestPosition,
      emitted: (_, event) => {
        this.#timeline.add(name, event);
        this.#refreshStatus(name);
        this.implementation.emitted?.(name, event);
      },
      died: (_, error) => {
        this.#timeline.add(name, { kind: "warning", message: `exited, and is restarted: ${error}` });
        this.#handleExit(name);
        this.#world.schedule.after(restartAfterMs, () => this.#start(name));
      },
      refused: (_, { message }) => {
        this.#timeline.add(name, { kind: "process-failed", message });
        this.#handleExit(name);
      },
    };
    return new SimProcess(addressOf(name), this.#world.network, events, async (host) => {
      // A front-end traces only a few requests per second, so enable tracing only while one of the user's own requests
      // is pending.
      Object.defineProperty(host, "tracesRequests", { get: () => this.buyers.pending.size > 0 });
      const startedMs = this.nowMs;
      const running = await this.implementation.start(name, host);
      this.#timeline.add(name, { kind: "process-ready", tookMs: Math.round(this.nowMs - startedMs) });
      this.#refreshStatus(name);
      return running;
    });
  }

  /**
   * Refreshes a process's cached status. Called whenever something happens to the process.
   *
   * `view` uses this cache instead of asking the process. A status request makes a replica flush its store, so asking
   * on every frame would make the simulation depend on the page's frame rate.
   */
  #refreshStatus(name: ProcessName): void {
    const process = this.#process(name);
    if (process.machine.isPaused) return;
    this.#world.schedule.runOn(process.machine, 0, "input", () => {
      if (process.running !== undefined) this.#statuses.set(name, process.running.status());
    });
  }

  view(): SystemView {
    const { implementation, buyers } = this;
    const sinceReady = (ms: number): number => ms - this.#readyMs;
    return {
      title: implementation.title,
      nowMs: sinceReady(this.nowMs),
      hash: this.#world.schedule.hash >>> 0,
      cluster: this.#clusterStatus(),
      brokenLinks: this.#brokenLinks,
      messages: this.traffic
        .view()
        .filter(({ sentMs }) => sentMs >= this.#readyMs)
        .map(({ sentMs, arrivesMs, ...message }) => ({
          ...message,
          sentMs: sinceReady(sentMs),
          arrivesMs: arrivesMs === undefined ? undefined : sinceReady(arrivesMs),
        })),
      cache: implementation.cache(),
      logs: this.replicaNames.map((name) => implementation.log(name)),
      stock: implementation.stock(),
      catalogs: implementation.catalogs?.() ?? [],
      requests: buyers.view().map((request) => ({ ...request, sentMs: sinceReady(request.sentMs) })),
      events: this.#timeline.events.map((event) => ({ ...event, at: sinceReady(event.at) })),
      verdict: buyers.verdict,
    };
  }

  #clusterStatus(): ClusterStatus {
    const processes = this.#names.map((name) => this.#processStatus(name));
    const leader = this.leader ?? null;
    const term = processes.find(({ name }) => name === leader)?.term ?? 0;
    const cuts = this.#names.flatMap((from) =>
      this.#names.filter((to) => this.#isCut(from, to)).map((to) => ({ from, to })),
    );
    const { engine } = this.implementation;
    return {
      market: playgroundMarket.name,
      resource: playgroundMarket.resource,
      engine,
      leader,
      term,
      links: { cuts, slows: [] },
      processes,
    };
  }

  #processStatus(name: ProcessName): ClusterStatus["processes"][number] {
    const { machine, isReady } = this.#process(name);
    const { id, host, port } = addressOf(name);
    const { hashes: _, rssBytes: __, ...status } = this.#statuses.get(name) ?? { rssBytes: 0 };
    const phase = isReady ? "ready" : machine.isRunning ? "starting" : "down";
    return {
      ...status,
      ...{ name, role: roleOf(name), id, pid: null, address: host, port },
      up: machine.isRunning,
      life: machine.isPaused ? "paused" : phase,
      restarts: (this.#startCounts.get(name) ?? 1) - 1,
    };
  }
}
