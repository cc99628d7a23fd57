/**
 * Injects the failover benchmark's faults into a market on three hosts, whose log is in etcd or PostgreSQL. The hosts
 * share this machine. Each fault strikes the host that leads, and none strikes the engine.
 */
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { call } from "../../lab/harness/http.ts";
import { Market, type MarketOptions, type ProcessRow } from "../../lab/harness/market.ts";
import { hasExited } from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { present } from "../../src/lib/assert.ts";
import type { EngineServers } from "../../test/proof/engine-log.ts";
import type { Target } from "./client.ts";
import { definition, exportReferences, now, restartProcess, sleepUntil } from "./market-system.ts";
import { type FaultWindow, isElection } from "./sample.ts";
import type { FailoverSystem, Fault } from "./system.ts";

const hostNames = ["a", "b", "c"];
/** A restarted host has been ready for at least this long before the next fault. */
const readyMinMs = 1_000;
/** A window lasts this long after the fault and the take-over, so that it includes a gap that begins with a process's exit. */
const tailMs = 200;
const readEveryMs = 50;
const recoveryWithinMs = 60_000;

export class HostsSystem implements FailoverSystem {
  target: Target = { kind: "bazaar", urls: [] };
  readonly #engine: EngineServers;
  readonly #hosts: Market[] = [];
  #victim: { readonly host: Market; readonly leader: ProcessRow; readonly others: ProcessRow[] } | undefined;
  #readTimer: NodeJS.Timeout | undefined;
  #recoveredAt = 0;

  private constructor(engine: EngineServers) {
    this.#engine = engine;
  }

  /** The system closes `engine`. */
  static async start(engine: EngineServers, options: MarketOptions): Promise<HostsSystem> {
    const system = new HostsSystem(engine);
    const environment = { BAZAAR_SECRET: randomBytes(32).toString("hex") };
    try {
      for (const name of hostNames) {
        const words = ["--join", engine.url, "--create-on", "a", "--host-name", name];
        system.#hosts.push(await Market.start({ definition, orders: 1, words, environment, ...options }));
      }
      await system.recover();
    } catch (error) {
      await system.close();
      throw error;
    }
    system.target = { kind: "bazaar", urls: system.#hosts.map(({ url }) => url) };
    return system;
  }

  /** Finds the leader's host, and points the clients at the hosts that will survive the fault. */
  async settle(fault: Fault): Promise<void> {
    await sleepUntil(this.#recoveredAt + readyMinMs);
    this.#victim = await eventually("the host that leads", async () => {
      for (const host of this.#hosts) {
        const status = await host.status();
        const own = status.processes.filter((row) => row.host === undefined);
        const leader = own.find(({ name }) => name === status.leader);
        if (leader !== undefined) return { host, leader, others: own.filter((row) => row !== leader) };
      }
      return undefined;
    });
    const { host } = this.#victim;
    const urls = this.#hosts.filter((other) => other !== host).map(({ url }) => url);
    const doesHostSurvive = fault === "killed" || fault === "stopped";
    this.target = { kind: "bazaar", urls: doesHostSurvive ? [...urls, host.url] : urls };
    // The front-ends of a host that will go away must hold leases too. These reads may fail, and are not counted.
    const read = (): unknown => call(`${host.url}/stocks/item%201`).catch(() => undefined);
    if (!doesHostSurvive) this.#readTimer = setInterval(read, readEveryMs);
  }

  async inject(fault: Fault): Promise<FaultWindow> {
    const { host, leader, others } = present(this.#victim, "the host that leads");
    const timelines = await Promise.all(this.#hosts.map((each) => each.watch()));
    const from = now();
    const eventsSoFar = () => timelines.flatMap(({ events }) => events.filter(({ at }) => at >= from));
    // This asks for no status, which would compete with the take-over.
    const takeOver = () => eventually("a new leader", () => eventsSoFar().some(isElection), recoveryWithinMs);
    if (fault === "killed" || fault === "stopped")
      await restartProcess(host, fault === "killed" ? "SIGKILL" : "SIGTERM", leader);
    else if (fault === "host-killed") {
      // The leader dies last, so that no process of its host can react.
      host.signal("SIGKILL", [{ pid: host.supervisor.pid ?? null }, ...others, leader]);
      await host.exited;
    } else {
      if (fault === "host-drained") await host.ask({ verb: "drain", on: true }).then(takeOver);
      await host.stop();
    }
    clearInterval(this.#readTimer);
    await takeOver();
    await sleep(tailMs);
    return { from, to: now(), victim: leader.name, events: eventsSoFar().sort((a, b) => a.at - b.at) };
  }

  async recover(): Promise<void> {
    for (const host of this.#hosts) if (hasExited(host.supervisor)) await host.up();
    for (const host of this.#hosts) {
      const isConnected = async (): Promise<boolean> => {
        const frontends = await host.processes("frontend");
        return frontends.every((row) => row.host !== undefined || row.reaches?.length === hostNames.length);
      };
      await eventually("each front-end to reach all replicas", isConnected, recoveryWithinMs);
      await host.untilHealthy();
      await host.watch();
    }
    this.#recoveredAt = now();
  }

  storedIds(): Promise<readonly string[]> {
    return exportReferences(present(this.#hosts[0], "a host"));
  }

  async close(): Promise<void> {
    clearInterval(this.#readTimer);
    try {
      await Promise.all(this.#hosts.map((host) => host.close()));
    } finally {
      await this.#engine.close();
    }
  }
}
