/**
 * Injects faults into the processes of a market, and undoes them. A fault's target, such as "leader", is resolved to a
 * process when the fault begins. If no process fits, the fault is skipped.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { monotonicNs } from "../../src/client/clock.ts";
import { present } from "../../src/lib/assert.ts";
import { integerBetween, pick, type Random, seededRandom } from "../../src/lib/random.ts";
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
import { failSync, hangSyncs } from "./sync-faults.ts";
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

export type FaultInjector = ReturnType<typeof createFaultInjector>;

export function createFaultInjector(market: Market, tools: FaultTools = {}) {
  /**
   * The names of processes that an ongoing fault has killed, paused or attached to. Other faults must not target them.
   */
  const busyProcesses = new Set<string>();
  /** Replicas whose disks were damaged since all replicas were last healthy. */
  const damagedReplicas = new Set<string>();
  /** The function for each fault action. Each returns details for the report. */
  const actions: Readonly<Record<FaultAction, (context: FaultContext) => string | Promise<string>>> = {
    kill: ({ rows }) => kill(rows),
    "kill-while-paused": async ({ rows: [victim, ...others], lastsMs }) => {
      strike("SIGSTOP", others);
      try {
        await sleep(pauseBeforeKillMs);
        kill([present(victim, "a leader")]);
        await sleep(lastsMs - pauseBeforeKillMs);
      } finally {
        market.signal("SIGCONT", others);
      }
      return `${lastsMs} ms`;
    },
    pause: ({ rows, lastsMs }) => pause(rows, lastsMs),
    stutter: pauseRepeatedly,
    "degrade-links": degradeLinks,
    "fail-sync": failOneSync,
    "hang-disk": ({ rows, lastsMs }) => hangDisk(rows, lastsMs),
    "fill-disk": fillDisks,
    "damage-disk": damageDisk,
    "set-clock": ({ random }) => present(tools.clock, "a clock").jump(random),
    restart: ({ rows }) => restartInTurn(rows),
    "hand-over": disturbLeadershipTransfer,
  };

  /** Sends a signal. If it reaches no process, the fault has not happened, and is reported as skipped. */
  function strike(signal: NodeJS.Signals, rows: readonly ProcessRow[]): void {
    if (market.signal(signal, rows) === 0)
      throw new NoFaultTarget(`${signal} did not reach ${rows.map(({ name }) => name).join(", ")}`);
  }

  function kill(rows: readonly ProcessRow[]): string {
    strike("SIGKILL", rows);
    return "";
  }

  async function pause(rows: readonly ProcessRow[], ms: number): Promise<string> {
    strike("SIGSTOP", rows);
    return await undoAfter(ms, () => market.signal("SIGCONT", rows));
  }

  /**
   * Repeatedly pauses a randomly chosen target process. The longest pauses last about as long as a cache lease or an
   * election.
   */
  async function pauseRepeatedly({ rows, random, lastsMs }: FaultContext): Promise<string> {
    const until = performance.now() + lastsMs;
    while (performance.now() < until) {
      const row = pick(random, rows);
      await pause([row], random() * maxShortPauseMs);
      await sleep(random() * maxShortPauseMs);
    }
    return `${lastsMs} ms`;
  }

  async function degradeLinks({ kind, rows, cluster, random, lastsMs }: FaultContext): Promise<string> {
    const { name } = present(rows[0], "a replica");
    const others = cluster.processes.map((row) => row.name).filter((other) => other !== name);
    const { description, cuts, slow } =
      kind === "isolate-pair"
        ? planPartition(rows, cluster.processes)
        : planLinkFault(kind as LinkFaultKind, name, others, random);
    try {
      for (const { from, to } of cuts) await market.ask({ verb: "cut", a: from, b: to, oneWay: true });
      if (slow !== undefined) await market.ask({ verb: "slow", name, ...slow });
      await sleep(lastsMs);
    } finally {
      await market.ask({ verb: "heal" });
    }
    return `${description}, for ${lastsMs} ms`;
  }

  async function failOneSync({ rows, random, lastsMs }: FaultContext): Promise<string> {
    const { name, pid } = present(rows[0], "a replica");
    const directory = market.replicaDirectory(name);
    const isLog = random() < 0.7;
    const paths = isLog ? logFiles(directory) : [`${directory}/orders.sqlite-wal`];
    market.expectExit(pid);
    const endFault = await failSync(present(pid, "a pid"), paths).catch(() => {
      throw new NoFaultTarget(`${name} exited before its fsync could fail`);
    });
    try {
      const timeline = await market.watch();
      const exited = await timeline.find(
        (one) => one.process === name && one.event.kind === "process-exited",
        lastsMs,
      );
      const what = isLog ? "its log" : "its database";
      return exited === undefined ? `${what} was not synced within the time limit` : `of ${what}`;
    } finally {
      await endFault();
    }
  }

  async function hangDisk([row]: readonly ProcessRow[], ms: number): Promise<string> {
    const { name, pid } = present(row, "a replica");
    const endFault = await hangSyncs(present(pid, "a pid"), ms).catch(() => {
      throw new NoFaultTarget(`${name} exited before its disk could hang`);
    });
    return await undoAfter(ms, endFault);
  }

  async function fillDisks({ rows, random, lastsMs }: FaultContext): Promise<string> {
    const disks = rows.map(({ name }) => present(tools.disks?.get(name), "a disk of its own"));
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
  async function damageDisk({ kind, rows, random }: FaultContext): Promise<string> {
    const { name } = present(rows[0], "a replica");
    const isBearable = await poll(async () => {
      const replicas = await market.processes("order");
      const recovering = replicas.filter(({ state }) => state === "recovering").map((row) => row.name);
      return new Set([...recovering, ...damagedReplicas, name]).size <= maxMinoritySize(replicas.length);
    }, recoveryTimeoutMs);
    if (!isBearable) throw new NoFaultTarget("a minority of the disks is damaged already");
    damagedReplicas.add(name);
    try {
      await market.killAndKeepDown(name);
      const what = present(diskDamageByFaultKind[kind], kind)(market.replicaDirectory(name), random);
      await sleep(random() * maxDowntimeMs);
      return what;
    } finally {
      await market.start(name);
    }
  }

  /** Restarts the processes gracefully (SIGTERM), each after the previous one is ready again. */
  async function restartInTurn(rows: readonly ProcessRow[]): Promise<string> {
    let restarted = 0;
    for (const row of rows) {
      const { name, pid } = row;
      if (busyProcesses.has(name)) continue;
      busyProcesses.add(name);
      try {
        restarted += market.signal("SIGTERM", [row]);
        await poll(async () => {
          const now = await market.process(name);
          const follows = now.role !== "order" || now.state === "follower" || now.state === "leader";
          return now.up && now.pid !== pid && follows;
        }, restartTimeoutMs);
      } finally {
        busyProcesses.delete(name);
      }
    }
    if (restarted === 0) throw new NoFaultTarget("no process could be restarted");
    return "";
  }

  /**
   * Provokes a transfer of leadership by telling the leader to stop. When the transfer begins, one of the two replicas
   * involved may be killed or paused.
   */
  async function disturbLeadershipTransfer({ cluster, random }: FaultContext): Promise<string> {
    const giver = cluster.processes.find(({ name }) => name === cluster.leader);
    if (giver === undefined) throw new NoFaultTarget("no replica leads");
    const timeline = await market.watch();
    const transferred = timeline.find(
      ({ process, event }) => event.kind === "leadership-transferred" && process === giver.name,
      leadershipTransferTimeoutMs,
    );
    strike("SIGTERM", [giver]);
    const event = (await transferred)?.event;
    if (event?.kind !== "leadership-transferred") return `${giver.name} stopped without a successor`;
    const heir = present(
      cluster.processes.find(({ role, id }) => role === "order" && id === event.to),
      "the successor",
    );
    const one = random() < 0.5 ? heir : giver;
    const how = pick(random, ["killed", "paused", "not struck"]);
    const transfer = `from ${giver.name} to ${heir.name}`;
    if (how === "not struck") return transfer;
    // The old leader may have exited already.
    if (market.signal(how === "killed" ? "SIGKILL" : "SIGSTOP", [one]) === 0) return transfer;
    if (how === "paused")
      await undoAfter(random() * maxTransferPauseMs, () => market.signal("SIGCONT", [one]));
    return `${transfer}, and ${one.name} ${how} then`;
  }

  return {
    /**
     * Injects one planned fault. Resolves when the fault has been undone or was skipped, although the market may still be
     * recovering from it.
     */
    async inject({ kind, target, lastsMs, seed }: PlannedFault): Promise<InjectedFault | SkippedFault> {
      const { action, description, affects } = faultKinds[kind];
      const random = seededRandom(seed);
      let reserved: readonly string[] = [];
      try {
        const cluster = await market.status();
        const rows = chooseTargets(target, cluster, busyProcesses, random);
        const names = rows.map(({ name }) => name);
        const exited = rows.find(({ pid }) => pid !== null && !isAlive(pid));
        if (exited !== undefined) throw new NoFaultTarget(`${exited.name} has just exited`);
        // A rolling restart does not reserve its targets here. It marks each process as busy only while it restarts that
        // process.
        if (affects === undefined && action !== "restart") reserved = names;
        for (const name of reserved) busyProcesses.add(name);
        const from = monotonicNs();
        const details = await actions[action]({ kind, rows, cluster, random, lastsMs });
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
        for (const name of reserved) busyProcesses.delete(name);
      }
    },

    /** Records that all replicas are healthy again. */
    markAllHealthy(): void {
      damagedReplicas.clear();
    },

    /** Undo every remaining fault: start all processes, heal the network, free the disks, correct the clock. */
    async repairAll(): Promise<void> {
      for (const disk of tools.disks?.values() ?? []) disk.free();
      tools.clock?.set(0);
      const { processes } = await market.status();
      market.signal("SIGCONT", processes);
      await market.ask({ verb: "heal" });
      for (const { name, life } of processes) {
        // Ignore a refusal: the supervisor may already be restarting the process itself.
        if (life === "down" || life === "failed") await market.start(name).catch(() => undefined);
      }
    },
  };
}
