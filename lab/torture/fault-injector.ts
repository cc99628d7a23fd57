/**
 * Injects faults into the processes of a market, and undoes them. A fault's target, such as "leader", is resolved to a
 * process when the fault begins. If no process fits, the fault is skipped.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { monotonicNs } from "../../src/client/clock.ts";
import { present } from "../../src/lib/assert.ts";
import { integerBetween, type Random, seededRandom } from "../../src/lib/random.ts";
import type { ClusterStatus } from "../../src/protocol/process.ts";
import type { Market, ProcessRow } from "../harness/market.ts";
import { isAlive } from "../harness/processes.ts";
import { poll } from "../harness/wait.ts";
import { chooseTargets, NoFaultTarget } from "./choose-targets.ts";
import { type FaultAction, type FaultKind, faultKinds } from "./fault-kinds.ts";
import { type LinkFaultKind, planLinkFault, planPartition } from "./link-faults.ts";
import { flipBit, logFiles, loseDisk, tearLog } from "./log-damage.ts";
import type { ResizableDisk } from "./resizable-disk.ts";
import { maxMinoritySize, type PlannedFault } from "./schedule.ts";
import { SyncFaults } from "./sync-faults.ts";
import type { WallClock } from "./wall-clock.ts";

/** Controls for the disks and the wall clock, which only the faults `full-disk` and `clock-jump` need. */
export interface FaultTools {
  /** Each replica's own disk. The map is empty if the replicas share the machine's disk. */
  readonly disks?: ReadonlyMap<string, ResizableDisk>;
  readonly clock?: WallClock | undefined;
}

export interface InjectedFault {
  readonly kind: FaultKind;
  /** What was done, and to which processes. */
  readonly description: string;
  /**
   * When the fault began, in nanoseconds on the same monotonic clock as the recorded history. `to` is when it ended.
   */
  readonly from: number;
  readonly to: number;
  /** Whether the fault hit the replica that was the leader when the fault began. */
  readonly leader: boolean;
}

export interface SkippedFault {
  readonly kind: FaultKind;
  readonly why: string;
}

const recoveryTimeoutMs = 10_000;
const restartTimeoutMs = 30_000;
const leadershipTransferTimeoutMs = 5_000;
const maxDowntimeMs = 1_500;
const maxTransferPauseMs = 1_500;
const maxShortPauseMs = 350;
/** How long a front-end is paused before the leader is killed, in the fault `kill-unseen`. */
const pauseBeforeKillMs = 20;
const maxFreeBytesLeft = 256 * 1024;

/** What a fault is applied to. */
interface FaultContext {
  readonly kind: FaultKind;
  /** The target processes. This list is never empty. */
  readonly rows: readonly ProcessRow[];
  readonly cluster: ClusterStatus;
  readonly random: Random;
  readonly lastsMs: number;
}

const diskDamageByFaultKind: Partial<Record<FaultKind, (replica: string, random: Random) => string>> = {
  "flipped-bit": flipBit,
  "torn-log": tearLog,
  "lost-disk": loseDisk,
};

/**
 * Lets a fault last for `ms`, then calls `undo`, even if the wait fails. Returns the duration as text for the report.
 */
async function undoAfter(ms: number, undo: () => unknown): Promise<string> {
  try {
    await sleep(ms);
  } finally {
    await undo();
  }
  return `${ms} ms`;
}

export class FaultInjector {
  readonly #market: Market;
  readonly #tools: FaultTools;
  /**
   * The names of processes that an ongoing fault has killed, paused or attached to. Other faults must not target them.
   */
  readonly #busyProcesses = new Set<string>();
  /** Replicas whose disks were damaged since all replicas were last healthy. */
  readonly #damagedReplicas = new Set<string>();
  /** The function for each fault action. Each returns details for the report. */
  readonly #actions: Readonly<Record<FaultAction, (context: FaultContext) => string | Promise<string>>> = {
    kill: ({ rows }) => this.#kill(rows),
    "kill-while-paused": async ({ rows: [victim, ...others], lastsMs }) => {
      this.#strike("SIGSTOP", others);
      try {
        await sleep(pauseBeforeKillMs);
        this.#kill([present(victim, "a leader")]);
        await sleep(lastsMs - pauseBeforeKillMs);
      } finally {
        this.#market.signal("SIGCONT", others);
      }
      return `${lastsMs} ms`;
    },
    pause: ({ rows, lastsMs }) => this.#pause(rows, lastsMs),
    stutter: (context) => this.#pauseRepeatedly(context),
    "degrade-links": (context) => this.#degradeLinks(context),
    "fail-sync": (context) => this.#failSync(context),
    "hang-disk": ({ rows, lastsMs }) => this.#hangDisk(rows, lastsMs),
    "fill-disk": (context) => this.#fillDisks(context),
    "damage-disk": (context) => this.#damageDisk(context),
    "set-clock": ({ random }) => present(this.#tools.clock, "a clock").jump(random),
    restart: ({ rows }) => this.#restartInTurn(rows),
    "hand-over": (context) => this.#disturbLeadershipTransfer(context),
  };

  constructor(market: Market, tools: FaultTools = {}) {
    this.#market = market;
    this.#tools = tools;
  }

  /**
   * Injects one planned fault. Resolves when the fault has been undone or was skipped, although the market may still be
   * recovering from it.
   */
  async inject({ kind, target, lastsMs, seed }: PlannedFault): Promise<InjectedFault | SkippedFault> {
    const { action, description, affects } = faultKinds[kind];
    const random = seededRandom(seed);
    let reserved: readonly string[] = [];
    try {
      const cluster = await this.#market.status();
      const rows = chooseTargets(target, cluster, this.#busyProcesses, random);
      const names = rows.map(({ name }) => name);
      const exited = rows.find(({ pid }) => pid !== null && !isAlive(pid));
      if (exited !== undefined) throw new NoFaultTarget(`${exited.name} has just exited`);
      // A rolling restart does not reserve its targets here. It marks each process as busy only while it restarts that
      // process.
      if (affects === undefined && action !== "restart") reserved = names;
      for (const name of reserved) this.#busyProcesses.add(name);
      const from = monotonicNs();
      const details = await this.#actions[action]({ kind, rows, cluster, random, lastsMs });
      const struck = names.map((name) => (name === cluster.leader ? `${name} (leads)` : name));
      return {
        kind,
        description: `${description}: ${struck.join(", ")}${details === "" ? "" : `; ${details}`}`,
        from,
        to: monotonicNs(),
        leader: cluster.leader !== null && names.includes(cluster.leader) && action !== "set-clock",
      };
    } catch (error) {
      if (error instanceof NoFaultTarget) return { kind, why: error.message };
      throw error;
    } finally {
      for (const name of reserved) this.#busyProcesses.delete(name);
    }
  }

  /** Records that all replicas are healthy again. */
  markAllHealthy(): void {
    this.#damagedReplicas.clear();
  }

  /** Undo every remaining fault: start all processes, heal the network, free the disks, correct the clock. */
  async repairAll(): Promise<void> {
    for (const disk of this.#tools.disks?.values() ?? []) disk.free();
    this.#tools.clock?.set(0);
    const { processes } = await this.#market.status();
    this.#market.signal("SIGCONT", processes);
    await this.#market.ask({ verb: "heal" });
    for (const { name, life } of processes) {
      // Ignore a refusal: the supervisor may already be restarting the process itself.
      if (life === "down" || life === "failed") await this.#market.start(name).catch(() => undefined);
    }
  }

  /** Sends a signal. If it reaches no process, the fault has not happened, and is reported as skipped. */
  #strike(signal: NodeJS.Signals, rows: readonly ProcessRow[]): void {
    if (this.#market.signal(signal, rows) === 0)
      throw new NoFaultTarget(`${signal} did not reach ${rows.map(({ name }) => name).join(", ")}`);
  }

  #kill(rows: readonly ProcessRow[]): string {
    this.#strike("SIGKILL", rows);
    return "";
  }

  async #pause(rows: readonly ProcessRow[], ms: number): Promise<string> {
    this.#strike("SIGSTOP", rows);
    return await undoAfter(ms, () => this.#market.signal("SIGCONT", rows));
  }

  /**
   * Repeatedly pauses a randomly chosen target process. The longest pauses last about as long as a cache lease or an
   * election.
   */
  async #pauseRepeatedly({ rows, random, lastsMs }: FaultContext): Promise<string> {
    const until = performance.now() + lastsMs;
    while (performance.now() < until) {
      const row = present(rows[integerBetween(random, 0, rows.length - 1)], "a process");
      await this.#pause([row], random() * maxShortPauseMs);
      await sleep(random() * maxShortPauseMs);
    }
    return `${lastsMs} ms`;
  }

  async #degradeLinks({ kind, rows, cluster, random, lastsMs }: FaultContext): Promise<string> {
    const { name } = present(rows[0], "a replica");
    const others = cluster.processes.map((row) => row.name).filter((other) => other !== name);
    const { description, cuts, slow } =
      kind === "isolate-pair"
        ? planPartition(rows, cluster.processes)
        : planLinkFault(kind as LinkFaultKind, name, others, random);
    try {
      for (const { from, to } of cuts) await this.#market.ask({ verb: "cut", a: from, b: to, oneWay: true });
      if (slow !== undefined) await this.#market.ask({ verb: "slow", name, ...slow });
      await sleep(lastsMs);
    } finally {
      await this.#market.ask({ verb: "heal" });
    }
    return `${description}, for ${lastsMs} ms`;
  }

  async #failSync({ rows, random, lastsMs }: FaultContext): Promise<string> {
    const { name, pid } = present(rows[0], "a replica");
    const directory = this.#market.replicaDirectory(name);
    const isLog = random() < 0.7;
    const paths = isLog ? logFiles(directory) : [`${directory}/orders.sqlite-wal`];
    this.#market.expectExit(pid);
    const failing = await SyncFaults.fail(present(pid, "a pid"), paths).catch(() => {
      throw new NoFaultTarget(`${name} exited before its fsync could fail`);
    });
    try {
      const timeline = await this.#market.watch();
      const exited = await timeline.find(
        (one) => one.process === name && one.event.kind === "process-exited",
        lastsMs,
      );
      const what = isLog ? "its log" : "its database";
      return exited === undefined ? `${what} was not synced within the time limit` : `of ${what}`;
    } finally {
      await failing.close();
    }
  }

  async #hangDisk([row]: readonly ProcessRow[], ms: number): Promise<string> {
    const { name, pid } = present(row, "a replica");
    const hanging = await SyncFaults.hang(present(pid, "a pid"), ms).catch(() => {
      throw new NoFaultTarget(`${name} exited before its disk could hang`);
    });
    return await undoAfter(ms, () => hanging.close());
  }

  async #fillDisks({ rows, random, lastsMs }: FaultContext): Promise<string> {
    const disks = rows.map(({ name }) => present(this.#tools.disks?.get(name), "a disk of its own"));
    const left = random() < 0.7 ? 0 : integerBetween(random, 0, maxFreeBytesLeft);
    for (const disk of disks) disk.fill(left);
    const lasted = await undoAfter(lastsMs, () => {
      for (const disk of disks) disk.free();
    });
    return `${left} bytes left for ${lasted}`;
  }

  /**
   * Stops the replica, damages its disk and starts it again. At most a minority of replicas may be damaged or
   * recovering at the same time.
   */
  async #damageDisk({ kind, rows, random }: FaultContext): Promise<string> {
    const { name } = present(rows[0], "a replica");
    const isBearable = await poll(async () => {
      const replicas = await this.#market.processes("order");
      const recovering = replicas.filter(({ state }) => state === "recovering").map((row) => row.name);
      return (
        new Set([...recovering, ...this.#damagedReplicas, name]).size <= maxMinoritySize(replicas.length)
      );
    }, recoveryTimeoutMs);
    if (!isBearable) throw new NoFaultTarget("a minority of the disks is damaged already");
    this.#damagedReplicas.add(name);
    try {
      await this.#market.killAndKeepDown(name);
      const what = present(diskDamageByFaultKind[kind], kind)(this.#market.replicaDirectory(name), random);
      await sleep(random() * maxDowntimeMs);
      return what;
    } finally {
      await this.#market.start(name);
    }
  }

  /** Restarts the processes gracefully (SIGTERM), each after the previous one is ready again. */
  async #restartInTurn(rows: readonly ProcessRow[]): Promise<string> {
    let restarted = 0;
    for (const row of rows) {
      const { name, pid } = row;
      if (this.#busyProcesses.has(name)) continue;
      this.#busyProcesses.add(name);
      try {
        restarted += this.#market.signal("SIGTERM", [row]);
        await poll(async () => {
          const now = await this.#market.process(name);
          const follows = now.role !== "order" || now.state === "follower" || now.state === "leader";
          return now.up && now.pid !== pid && follows;
        }, restartTimeoutMs);
      } finally {
        this.#busyProcesses.delete(name);
      }
    }
    if (restarted === 0) throw new NoFaultTarget("no process could be restarted");
    return "";
  }

  /**
   * Provokes a transfer of leadership by telling the leader to stop. When the transfer begins, one of the two replicas
   * involved may be killed or paused.
   */
  async #disturbLeadershipTransfer({ cluster, random }: FaultContext): Promise<string> {
    const giver = cluster.processes.find(({ name }) => name === cluster.leader);
    if (giver === undefined) throw new NoFaultTarget("no replica leads");
    const timeline = await this.#market.watch();
    const transferred = timeline.find(
      ({ process, event }) => event.kind === "leadership-transferred" && process === giver.name,
      leadershipTransferTimeoutMs,
    );
    this.#strike("SIGTERM", [giver]);
    const event = (await transferred)?.event;
    if (event?.kind !== "leadership-transferred") return `${giver.name} stopped without a successor`;
    const heir = present(
      cluster.processes.find(({ role, id }) => role === "order" && id === event.to),
      "the successor",
    );
    const one = random() < 0.5 ? heir : giver;
    const how = (["killed", "paused", "not struck"] as const)[integerBetween(random, 0, 2)];
    const transfer = `from ${giver.name} to ${heir.name}`;
    if (how === "not struck") return transfer;
    // The old leader may have exited already.
    if (this.#market.signal(how === "killed" ? "SIGKILL" : "SIGSTOP", [one]) === 0) return transfer;
    if (how === "paused")
      await undoAfter(random() * maxTransferPauseMs, () => this.#market.signal("SIGCONT", [one]));
    return `${transfer}, and ${one.name} ${how} then`;
  }
}
