/**
 * The faults that are specific to a market, in addition to common-faults.ts: power failures, disk errors, clock jumps,
 * and sequences of faults that hardly ever occur by chance. At any time, data is destroyed on at most a minority of the
 * order replicas.
 */

import { requestTimeouts } from "../../../src/protocol/request-deadlines.ts";
import { commonFaults } from "../faults/common-faults.ts";
import type { Fault, Nemesis } from "../faults/nemesis.ts";
import type { Operation } from "../machines/crash-files.ts";
import type { Machine } from "../machines/machine.ts";
import { cutFromEngine } from "../modules/engine.ts";
import type { SimCluster } from "./cluster.ts";
import type { OrderReplica } from "./order-replica.ts";

/**
 * The file system calls that a fault can make fail. `fdatasync`, the most frequent call, is listed twice to make it
 * twice as likely.
 */
const failableFileSystemCalls = [
  "fdatasync",
  "fdatasync",
  "pwrite",
  "fsync",
  "syncDirectory",
  "rename",
  "open",
  "pread",
] as const satisfies readonly Operation[];

/** Destroys data on the disk of a replica whose process is down. */
type DiskDamage = (replica: OrderReplica, cluster: SimCluster) => void;

const diskDamages = {
  flipBit: (replica, { schedule, coverage }) => {
    const place = replica.disk.flipBit(schedule.chance(0.4) ? "last-record" : "middle");
    if (place === undefined) return;
    coverage.reached("a bit was flipped in a log");
    replica.mustRecover = place === "before the end";
  },
  cutLog: (replica, { schedule, coverage }) => {
    if (replica.disk.truncateLog(schedule.between(1, 200))) coverage.reached("a log was cut short");
  },
  loseLog: (replica, { coverage }) => {
    coverage.reached("a log was lost");
    replica.disk.files.wipe(replica.disk.logDirectory);
  },
  damageDatabase: (replica, { coverage }) => {
    coverage.reached("a database was damaged");
    replica.disk.store.corrupt();
  },
  emptyDisk: (replica, { schedule, coverage }) => {
    coverage.reached("a disk was emptied");
    replica.disk.loseEverything();
    // A replica with an empty disk derives its next incarnation number (which must grow with each start) from the wall
    // clock. Sometimes set that clock back, so that the number may be too low.
    if (schedule.chance(0.5)) replica.machine.shiftWallClock(-schedule.random() * 1e6);
  },
} satisfies Record<string, DiskDamage>;

const machineOf = ({ machine }: { readonly machine: Machine }): Machine => machine;

const handOverChance = 0.8;

/** A batch with at least this many orders can span several log entries. */
const largeBatchOrders = 5;

/**
 * A damaged replica counts as repaired once it has run this long without reporting that it is recovering or may have
 * lost log entries.
 */
const repairedAfterMs = 3_000;
const repairPollMs = 500;

/**
 * A fault that is waiting for its trigger. `act` injects it when a client next sends at least `orders` orders in one
 * request while the market has a leader.
 */
interface SendTrigger {
  readonly orders: number;
  readonly act: (frontend: Machine, leader: Machine) => void;
}

export type MarketFaults = ReturnType<typeof createMarketFaults>;

export function createMarketFaults(cluster: SimCluster, isMembershipChanging: () => boolean) {
  const { schedule, coverage, network, replicas, frontends, catalogs } = cluster;
  /** Replicas that may lack acknowledged data. */
  const damagedReplicas = new Set<OrderReplica>();
  const actionsOnNextAnswer: (() => void)[] = [];
  let sendTrigger: SendTrigger | undefined;

  const kinds = {
    "lose power": (nemesis, machine) => losePower(nemesis, machine),

    "lose all power": (nemesis, machine) => {
      if (!schedule.chance(nemesis.profile.all)) return losePower(nemesis, machine);
      coverage.reached("all order machines lost their power at once");
      loseAllPower(nemesis);
    },

    "stop gracefully": (nemesis, machine) => stopGracefully(nemesis, machine),

    /**
     * This fault exposes a new leader that does not wait for its predecessor's cache leases to expire. First some
     * front-ends are cut off, and keep answering from their caches. Then the leader is stopped gracefully.
     */
    "resign under a lease": (nemesis) => {
      const act = (ordering: Machine, leader: Machine): void =>
        nemesis.later(0, () => {
          const others = frontends.map(machineOf).filter((machine) => machine !== ordering);
          network.partition(others, cluster.machines);
          stopGracefully(nemesis, leader);
          nemesis.later(600 + schedule.random() * 600, () => network.heal());
        });
      sendTrigger = { orders: 1, act };
    },

    /**
     * This fault exposes a leader that answers reads without asking the log's store (etcd or PostgreSQL) whether it
     * still leads. The leader and one front-end are cut off from that store and from all other processes, so the leader
     * does not learn of its successor.
     */
    "cut leader from engine": (nemesis) => {
      const leader = replicas.find(({ leads }) => leads)?.machine;
      if (leader === undefined) return;
      const cutMs = 2_000 + schedule.random() * 1_000;
      cutFromEngine(leader, cutMs);
      network.partition([leader, schedule.pick(frontends).machine], cluster.machines);
      nemesis.later(cutMs, () => network.heal());
    },

    "delay and isolate": (nemesis) => {
      const { machine } = schedule.pick(frontends);
      // Slow the front-end's link, so that its last lease renewal arrives late.
      coverage.reached("a machine that was slow to reach was cut off");
      network.slowDownMachine(machine, 30 + schedule.random() * 170);
      // Isolate the front-end when the next order is sent. That order must then wait for the front-end's lease to
      // expire.
      const act = (): void => nemesis.later(0, () => commonFaults.isolate(nemesis, machine));
      nemesis.later(schedule.random() * 600, () => {
        sendTrigger = { orders: 1, act };
      });
    },

    "fail sync": (_, machine) => {
      const replica = replicaAt(machine);
      coverage.reached("a sync failed");
      replica.diskFailed = true;
      if (schedule.chance(0.2)) replica.disk.store.failsToWrite = true;
      else replica.disk.failNext(schedule.pick(failableFileSystemCalls));
    },

    /**
     * Makes a sync fail on all disks together, as on shared storage. This exposes a log that ignores a failed sync: its
     * data is then not on the disk. The next entry usually rewrites the same sector, which would hide the loss. So the
     * syncs fail for one order, and the power fails as soon as that order is answered.
     */
    "fail all syncs": (nemesis) => {
      const cutPower = (): void => {
        const failing = replicas.filter(({ disk }) => disk.willFail);
        if (failing.length * 2 > replicas.length) actionsOnNextAnswer.push(cutPower);
        else nemesis.later(0, () => loseAllPower(nemesis));
      };
      const fail = (): void => {
        coverage.reached("all syncs failed, and then all power");
        for (const replica of replicas) {
          replica.diskFailed = true;
          replica.disk.failNext("fdatasync");
        }
        actionsOnNextAnswer.push(cutPower);
      };
      sendTrigger = { orders: 1, act: () => nemesis.later(0, fail) };
    },

    "fill disk": (_, machine) => {
      coverage.reached("a disk was full");
      const targets = schedule.chance(0.2) ? [...replicas] : [replicaAt(machine)];
      for (const { disk } of targets) {
        disk.setFreeBytes(schedule.pick([0, 10_000, 100_000]));
        if (schedule.chance(0.5)) disk.store.full = true;
      }
      schedule.after(500 + schedule.random() * 5_000, () => {
        for (const { disk } of targets) disk.recover();
      });
    },

    "flip bit": (nemesis, machine) => damageLater(nemesis, machine, diskDamages.flipBit),
    "cut log": (nemesis, machine) => damageLater(nemesis, machine, diskDamages.cutLog),
    "lose log": (nemesis, machine) => damageLater(nemesis, machine, diskDamages.loseLog),
    "damage database": (nemesis, machine) => damageLater(nemesis, machine, diskDamages.damageDatabase),
    "empty disk": (nemesis, machine) => damageLater(nemesis, machine, diskDamages.emptyDisk),

    "jump clock": (_, machine) => {
      coverage.reached("a wall clock jumped");
      machine.shiftWallClock((schedule.random() - 0.5) * schedule.pick([1_000, 1e6, 1e9]));
    },

    /**
     * This fault exposes code that wrongly relies on two majorities overlapping. First, some replicas are partitioned
     * and fall behind. Then, of the up-to-date replicas, one loses data or restarts, and the others go down. Finally
     * the lagging replicas come back.
     */
    "break quorum overlap": (nemesis) => {
      coverage.reached("some fell behind, and one of those that had not was to forget");
      const order = new Map(replicas.map((one) => [one, one.leads ? -1 : schedule.random()]));
      const holding = replicas.toSorted((a, b) => (order.get(a) ?? 0) - (order.get(b) ?? 0));
      const lagging = holding.splice(1, Math.floor(replicas.length / 2));
      network.partition(lagging.map(machineOf), replicas.map(machineOf));
      const togetherMs = schedule.pick([2, 20, 300]);
      const awayMs = schedule.pick([600, 3_000]) * (0.5 + schedule.random());
      // The faulty replica is sometimes the leader.
      const faulty = schedule.chance(0.3) ? holding.shift() : holding.pop();
      // Sometimes slow the replica's disk. If the replica wrongly acknowledges data before syncing it, this widens the
      // window in which that data can be lost.
      if (faulty !== undefined && schedule.chance(0.5)) faulty.disk.times.slowness = 20;
      const strike = (): void => {
        const soon = (act: () => void): void => nemesis.later(schedule.random() * togetherMs, act);
        if (faulty !== undefined) soon(() => nemesis.inject(drawDataLossFault(), faulty.machine));
        for (const { machine } of holding) soon(() => nemesis.kill(machine, awayMs));
        soon(() => network.heal());
        nemesis.later(togetherMs, () => faulty?.disk.recover());
      };
      nemesis.later(schedule.random() * schedule.pick([100, 600, 2_500]), () => {
        if (schedule.chance(0.5)) strike();
        else actionsOnNextAnswer.push(strike);
      });
    },

    /**
     * This fault exposes code that relies on outdated knowledge of the leader or the time. The leader and a front-end
     * are isolated together, and one or both are paused until the other replicas have elected a new leader. After the
     * two resume, they must not answer from stale state.
     */
    "pause isolated leader": (nemesis) => {
      const leader = replicas.find(({ leads }) => leads)?.machine;
      if (leader === undefined) return;
      coverage.reached("a leader or its front-end slept while others went on");
      const frontend = schedule.pick(frontends).machine;
      const apart = catalogs.map(machineOf).filter(() => schedule.chance(0.5));
      network.partition([leader, frontend, ...apart], cluster.machines);
      const asleepMs = 500 + schedule.random() * schedule.pick([500, 2_000]);
      for (const machine of schedule.pick([[leader], [frontend], [leader, frontend]]))
        nemesis.later(schedule.random() * 100, () => nemesis.pause(machine, asleepMs));
      nemesis.later(asleepMs + schedule.random() * 600, () => network.heal());
    },

    /**
     * This fault leaves a batch of orders half done. It kills the leader in the middle of the batch, and also the
     * front-end, which would otherwise send the rest to the next leader.
     */
    "interrupt batch": (nemesis) => {
      const act = (frontend: Machine, leader: Machine): void =>
        nemesis.later(schedule.random() * schedule.pick([5, 30, 150]), () => {
          coverage.reached("a front-end and the leader died during a batch");
          nemesis.kill(frontend);
          nemesis.kill(leader);
        });
      sendTrigger = { orders: largeBatchOrders, act };
    },

    /**
     * This fault exposes a front-end that assumes that an unanswered order had no effect. The replicas receive the
     * front-end's orders, but their replies are cut off until the front-end has timed out. In one variant the front-end
     * still hears the leader, but the leader hears no follower, and steps down.
     */
    "lose answers": (nemesis) => {
      const act = (frontend: Machine, leader: Machine): void => {
        if (nemesis.isOver) return;
        coverage.reached("a front-end did not hear for long what became of its orders");
        const hearsLeader = schedule.chance(0.75);
        for (const { machine } of replicas) {
          if (machine === leader && hearsLeader) continue;
          network.cut(machine, frontend);
          if (hearsLeader) network.cut(machine, leader);
        }
        nemesis.later(requestTimeouts.deadlineMs + schedule.random() * 4_000, () => network.heal());
      };
      sendTrigger = { orders: 1, act };
    },

    /**
     * This fault exposes a replica that accepts a copy of a stale state. One replica is isolated until the others have
     * compacted the log entries that it lacks. Then a second replica loses its database, and at first can reach only
     * the stale replica to copy from.
     */
    "offer stale copy": (nemesis) => {
      const followers = replicas.filter(({ leads }) => !leads);
      if (followers.length === replicas.length || followers.length < 2) return;
      const behind = schedule.pick(followers);
      const needy = schedule.pick(followers.filter((one) => one !== behind));
      const all = replicas.map(machineOf);
      network.partition([behind.machine], all);
      nemesis.later(2_000 + schedule.random() * 6_000, () => {
        network.heal();
        network.partition([behind.machine, needy.machine], all);
        if (damageDisk(nemesis, needy, diskDamages.damageDatabase, schedule.random() * 300))
          coverage.reached("a database was lost while another replica was behind");
        nemesis.later(1_000 + schedule.random() * 4_000, () => network.heal());
      });
    },
  } satisfies Record<string, Fault>;

  /**
   * Picks a random fault that may make a replica lose data that it has acknowledged: a power failure, disk damage or a
   * kill. After disk damage the replica restarts quickly, while the other replicas are still down and cannot help it to
   * recover.
   */
  function drawDataLossFault(): Fault {
    const { flipBit, cutLog, loseLog, emptyDisk } = diskDamages;
    const act = schedule.pick([flipBit, cutLog, cutLog, loseLog, emptyDisk]);
    const forget: Fault = (nemesis, machine) => {
      damageDisk(nemesis, replicaAt(machine), act, schedule.random() * 200);
    };
    const power = kinds["lose power"];
    return schedule.pick([power, power, forget, forget, forget, commonFaults.kill]);
  }

  function replicaAt(machine: Machine): OrderReplica {
    return cluster.replicaAt(machine) ?? schedule.pick(replicas);
  }

  function stopGracefully(nemesis: Nemesis, machine: Machine): void {
    const running = cluster.processAt(machine)?.running;
    if (running === undefined || machine.isPaused) return;
    coverage.reached("a process was stopped in order and started again");
    const { generation } = machine;
    const end = (): void => {
      if (machine.generation === generation) nemesis.kill(machine);
    };
    // A real process hands over first, unless the whole market stops.
    const handsOver = schedule.chance(handOverChance);
    const stop = async (): Promise<void> => {
      if (handsOver) await running.handOver?.();
      await running.stop();
      schedule.after(0, end);
    };
    schedule.runOn(machine, 0, "input", () => void stop());
    // Like the real supervisor, kill a process that has not stopped after 5 s.
    schedule.after(5_000, end);
  }

  function losePower(nemesis: Nemesis, machine: Machine): void {
    if (!machine.hasPower) return;
    coverage.reached("a machine lost its power");
    cluster.losePower(machine);
    nemesis.restartAfter(machine, 20 + nemesis.drawDurationMs(300, 3_000, 20_000));
  }

  function loseAllPower(nemesis: Nemesis): void {
    for (const { machine } of replicas) losePower(nemesis, machine);
  }

  /**
   * Damages a replica's disk. Sometimes it first blocks the replica's database writes for a while, so that entries lost
   * from the log are not in the database either.
   */
  function damageLater(nemesis: Nemesis, machine: Machine, act: DiskDamage): void {
    const replica = replicaAt(machine);
    const { store } = replica.disk;
    if (!schedule.chance(0.3)) {
      damageDisk(nemesis, replica, act);
      return;
    }
    store.full = true;
    schedule.after(schedule.random() * 1_000, () => {
      store.full = false;
      if (!nemesis.isOver) damageDisk(nemesis, replica, act);
    });
  }

  /**
   * Stops the replica, damages its disk with `act`, and restarts it after `downMs`. Returns false, and does nothing, if
   * a majority might then lack acknowledged data.
   */
  function damageDisk(
    nemesis: Nemesis,
    replica: OrderReplica,
    act: DiskDamage,
    downMs = nemesis.drawDurationMs(100, 2_000, 15_000),
  ): boolean {
    const lacking = new Set([...damagedReplicas, replica]).size;
    // Skip a replica that was removed since it was chosen. Also damage no disk during a membership change, because the
    // number of replicas needed for a majority may be about to grow.
    if (!replicas.includes(replica) || isMembershipChanging() || lacking * 2 >= replicas.length) return false;
    damagedReplicas.add(replica);
    awaitRepair(replica, 0);
    // Stop the process first, because a replica detects damage only when it starts.
    if (schedule.chance(0.5)) cluster.losePower(replica.machine);
    else cluster.kill(replica.machine);
    const wasDamaged = replica.mustRecover;
    replica.mustRecover = false;
    act(replica, cluster);
    // If the disk was already damaged, the new damage may hide the earlier one. So do not require the replica to report
    // damage at its next start.
    if (wasDamaged) replica.mustRecover = false;
    nemesis.restartAfter(replica.machine, downMs);
    return true;
  }

  function awaitRepair(replica: OrderReplica, wholeMs: number): void {
    schedule.after(repairPollMs, () => {
      const status = replica.process.running?.status();
      const isWhole = status !== undefined && status.state !== "recovering" && status.inDoubt !== true;
      if (wholeMs >= repairedAfterMs && isWhole) damagedReplicas.delete(replica);
      else awaitRepair(replica, isWhole ? wholeMs + repairPollMs : 0);
    });
  }

  return {
    kinds,

    /** Whether every replica is intact, which means that all injected data losses have been repaired. */
    get allHealthy(): boolean {
      return damagedReplicas.size === 0;
    },

    /** Called when a client was told the result of its order. */
    onAnswer(): void {
      for (const act of actionsOnNextAnswer.splice(0)) act();
    },

    /** Called when a client sends `orders` orders in one request to this front-end. */
    onSent(frontend: Machine, orders: number): void {
      const waiting = sendTrigger;
      if (waiting === undefined || orders < waiting.orders) return;
      const leader = replicas.find(({ leads }) => leads)?.machine;
      if (leader === undefined) return;
      sendTrigger = undefined;
      waiting.act(frontend, leader);
    },
  };
}
