/**
 * The faults of failover-faults.ts for a log on an engine (record-roster.ts). A follower takes over without asking the
 * others, so a fault chooses the successor by resetting that follower's connections. A deposed leader learns of its
 * successor from the engine, so most faults also keep the engine from answering it.
 */
import { engineTimes } from "../../../src/replication/external/port/engine-times.ts";
import { longestLeaseMs } from "../../../src/replication/raft/lease-times.ts";
import type { Machine } from "../machines/machine.ts";
import {
  cutFromEngine,
  delayEngine,
  type EngineWrite,
  isTakeOver,
  machinesWithoutRosters,
  muteWatch,
} from "../modules/engine.ts";
import { drawHolders, type FailoverHost, onLeader, replicasExcept } from "./failover-faults.ts";
import type { Fault, Nemesis, SimulatedSystem } from "./nemesis.ts";

/** A part of a fault that waits for the engine to store a record. */
interface Trigger {
  readonly isAwaited: (write: EngineWrite) => boolean;
  readonly act: (writer: Machine) => void;
  readonly untilMs: number;
}

interface Deposition {
  /** The holders that can reach only the leader. */
  readonly stranded: readonly Machine[];
  /** The holders that can reach both sides. */
  readonly wavering?: readonly Machine[];
  /** The only follower that gets a hint. By default, all do. */
  readonly successor?: Machine;
}

const leaseEndsAfterMs = longestLeaseMs(engineTimes.leaseMs);
const mixedVersionsShare = 0.4;

export type EngineFailoverFaults = ReturnType<typeof createEngineFailoverFaults>;

/** Call this before the replicas start. In some runs, every second replica acts as version 1.0 at first. */
export function createEngineFailoverFaults(system: SimulatedSystem, host: FailoverHost) {
  const { schedule, network, coverage } = system;
  const oldParity = schedule.chance(mixedVersionsShare) && schedule.between(0, 1);
  for (const [i, { machine }] of system.replicas.entries())
    if (i % 2 === oldParity) machinesWithoutRosters.add(machine);
  let triggers: readonly Trigger[] = [];

  const kinds = {
    /** Gives some followers a false hint. The leader keeps writing, so they may lose the compare-and-swap. */
    "reset leader's connections": onLeader((_, leader) => {
      for (const follower of replicasExcept(system, leader))
        if (schedule.chance(0.7)) reset(leader, follower);
    }),

    /** Kills the leader, and often other processes of its host, one after the other. */
    "kill leader's host": onLeader((nemesis, leader) => {
      const others = drawOthersOnHost(leader);
      if (others.length > 0) coverage.reached("the leader's host was killed");
      isolateSomeHolders(nemesis, leader, others);
      for (const machine of [leader, ...others])
        nemesis.later(schedule.random() * 10, () => nemesis.kill(machine));
    }),

    /** Stops the leader in order, and often other processes of its host just before. The host may come back upgraded. */
    "stop leader's host": onLeader((nemesis, leader) => {
      const others = drawOthersOnHost(leader);
      if (others.length > 0) coverage.reached("the leader's host was stopped");
      if (schedule.chance(0.3)) machinesWithoutRosters.delete(leader);
      isolateSomeHolders(nemesis, leader, others);
      for (const machine of others) host.stopGracefully(nemesis, machine);
      nemesis.later(schedule.random() * 10, () => host.stopGracefully(nemesis, leader));
    }),

    "strand holders": onLeader((nemesis, leader) =>
      depose(nemesis, leader, { stranded: drawHolders(schedule, host.holders) }),
    ),

    /** A holder stays down until the roster has forgotten it. It then reaches only a leader that cannot write. */
    "strand a new holder": (nemesis) => {
      const holder = schedule.pick(host.holders);
      const downMs = leaseEndsAfterMs + 2 * engineTimes.heartbeatMs;
      const strand = onLeader((_, leader) => depose(nemesis, leader, { stranded: [holder] }));
      nemesis.kill(holder, downMs);
      nemesis.later(downMs, () => strand(nemesis, holder));
    },

    /** Lets all holders surrender to the successor. Then some lose it, and can reach only the former leader. */
    "return after surrender": onLeader((nemesis, leader) => {
      const wavering = drawHolders(schedule, host.holders);
      depose(nemesis, leader, { stranded: [], wavering });
      afterTakeOver(nemesis, 10, (successor) => {
        coverage.reached("a holder surrendered, and then reached only the former leader");
        network.partition(wavering, replicasExcept(system, leader));
        for (const holder of wavering) host.resetConnections(holder, successor);
      });
    }),

    /**
     * Holds back a surrender while its recipient loses the leadership, and the holder gets a lease from a third leader.
     * The surrender arrives when its recipient has taken over again.
     */
    "delay a surrender": onLeader((nemesis, leader) => {
      const holder = schedule.pick(host.holders);
      const successor = schedule.pick(replicasExcept(system, leader));
      network.delayLink(holder, successor, 450);
      reset(leader, successor);
      afterTakeOver(nemesis, 10, (second) => {
        if (second !== successor) return;
        for (const follower of replicasExcept(system, second)) reset(second, follower);
        afterTakeOver(nemesis, 300, (third) => {
          if (third === successor) return;
          coverage.reached("a surrender was delayed until a later term of its recipient");
          depose(nemesis, third, { stranded: [holder], successor });
        });
      });
    }),

    /** The successor misses the leader's last records, and finds them only when it is about to take over. */
    "hide records from successor": onLeader((nemesis, leader) => {
      const successor = schedule.pick(replicasExcept(system, leader));
      const mutedMs = engineTimes.pollMs * (0.6 + schedule.random());
      muteWatch(successor, mutedMs);
      nemesis.later(mutedMs, () =>
        depose(nemesis, leader, { stranded: drawHolders(schedule, host.holders), successor }),
      );
    }),

    /** The leader is replaced right after a write, and learns only later that this write has succeeded. */
    "confirm a write late": onLeader((nemesis, leader) => {
      const answerMs = 100 + schedule.random() * 200;
      delayEngine(leader, { requestMs: 0, answerMs }, engineTimes.leaseMs);
      afterWrite(
        nemesis,
        ({ machine }) => machine === leader,
        0,
        () => depose(nemesis, leader, { stranded: drawHolders(schedule, host.holders) }),
      );
    }),

    /** Ends the next leader's term at or soon after its first record, while the leases of the first leader last. */
    "depose successors": onLeader((nemesis, leader) => {
      const stranded = drawHolders(schedule, host.holders);
      depose(nemesis, leader, { stranded });
      afterTakeOver(nemesis, schedule.random() * schedule.pick([0, 30, 200]), (successor) => {
        const how = schedule.pick(["kill", "stop", "reset"] as const);
        if (how === "kill") nemesis.kill(successor);
        else if (how === "stop") host.stopGracefully(nemesis, successor);
        else depose(nemesis, successor, { stranded });
      });
    }),
  } satisfies Record<string, Fault>;

  /** Each simulated process has a machine of its own, so the other processes of a host are drawn for each fault. */
  function drawOthersOnHost(leader: Machine): readonly Machine[] {
    if (schedule.chance(0.5)) return [];
    const holder = schedule.pick(host.holders);
    return schedule.chance(0.3) ? [holder, schedule.pick(replicasExcept(system, leader))] : [holder];
  }

  /** Often cuts holders off, so that they miss the leader's end. The leader may see their connections close. */
  function isolateSomeHolders(nemesis: Nemesis, leader: Machine, ending: readonly Machine[]): void {
    const isolated = schedule.chance(0.6) ? drawHolders(schedule, host.holders) : [];
    network.partition(isolated, system.machines);
    if (schedule.chance(0.5)) for (const holder of isolated) host.resetConnections(leader, holder);
    finishDeposing(nemesis, [...isolated, ...ending]);
  }

  function reset(leader: Machine, follower: Machine): void {
    coverage.reached("the connections of a living leader were reset");
    host.resetConnections(follower, leader);
  }

  /** Cuts the leader off from the other processes. Its requests to the engine are lost, or arrive late. */
  function depose(
    nemesis: Nemesis,
    leader: Machine,
    { stranded, wavering = [], successor }: Deposition,
  ): void {
    const requestMs = schedule.random() * engineTimes.silenceMs;
    if (schedule.chance(0.5)) cutFromEngine(leader, leaseEndsAfterMs);
    else delayEngine(leader, { requestMs, answerMs: 0 }, leaseEndsAfterMs);
    const others = system.machines.filter((machine) => !wavering.includes(machine));
    network.partition([leader, ...stranded], others);
    for (const follower of successor ? [successor] : replicasExcept(system, leader)) reset(leader, follower);
    finishDeposing(nemesis, [...stranded, ...wavering]);
  }

  /** Lets a client order at a holder that is not `absent`, and read at the others. Heals the network later. */
  function finishDeposing(nemesis: Nemesis, absent: readonly Machine[]): void {
    host.deposed?.(host.holders.filter((holder) => !absent.includes(holder)));
    nemesis.later(leaseEndsAfterMs * (0.5 + schedule.random()), () => network.heal());
  }

  function afterTakeOver(nemesis: Nemesis, afterMs: number, act: Trigger["act"]): void {
    afterWrite(nemesis, isTakeOver, afterMs, act);
  }

  /** Calls `act` `afterMs` after the next awaited write, if that comes within the length of a lease. */
  function afterWrite(
    nemesis: Nemesis,
    isAwaited: Trigger["isAwaited"],
    afterMs: number,
    act: Trigger["act"],
  ): void {
    const untilMs = schedule.now + engineTimes.leaseMs;
    const actLater = (writer: Machine): void => nemesis.later(afterMs, () => act(writer));
    triggers = [...triggers, { isAwaited, act: actLater, untilMs }];
  }

  return {
    kinds,

    /** Call this for each write that reaches the engine. */
    onWrite(write: EngineWrite): void {
      if (!write.isStored || triggers.length === 0) return;
      const waiting = triggers.filter(({ untilMs }) => untilMs > schedule.now);
      const due = waiting.filter(({ isAwaited }) => isAwaited(write));
      triggers = waiting.filter((trigger) => !due.includes(trigger));
      for (const { act } of due) act(write.machine);
    },
  };
}
