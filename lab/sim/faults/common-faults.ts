/**
 * The faults that every simulated system must survive: killed and paused processes, network faults, and slow or hung
 * disks.
 */
import type { Machine } from "../machines/machine.ts";
import type { Fault, Nemesis, SimulatedReplica, SimulatedSystem } from "./nemesis.ts";

/** The replica on this machine, or a random replica if the machine has none. */
function replicaAt({ system: { replicas, schedule } }: Nemesis, machine: Machine): SimulatedReplica {
  return replicas.find((replica) => replica.machine === machine) ?? schedule.pick(replicas);
}

/**
 * Cuts the links for which `isCut` returns true, and heals them after a random time. `isCut` is called once for each
 * direction of a link.
 */
function cutLinksWhere(nemesis: Nemesis, isCut: (from: Machine, to: Machine) => boolean): void {
  const { machines, network } = nemesis.system;
  for (const from of machines) {
    for (const to of machines) if (from !== to && isCut(from, to)) network.cut(from, to);
  }
  healLater(nemesis);
}

function healLater(nemesis: Nemesis, heal = () => nemesis.system.network.heal()): void {
  nemesis.later(nemesis.drawDurationMs(200, 1_000, 4_000, 15_000), heal);
}

export const commonFaults = {
  kill: (nemesis, machine) => nemesis.kill(machine),

  "kill several": (nemesis) => {
    const { schedule, machines } = nemesis.system;
    for (const machine of machines) if (schedule.chance(0.4)) nemesis.kill(machine);
  },

  "kill all": (nemesis, machine) => {
    const { schedule, coverage, machines } = nemesis.system;
    if (!schedule.chance(nemesis.profile.all)) return nemesis.kill(machine);
    coverage.reached("all processes were killed at once");
    for (const one of machines) nemesis.kill(one);
  },

  pause: (nemesis, machine) => nemesis.pause(machine),

  partition: (nemesis) => {
    const { schedule, coverage, machines } = nemesis.system;
    coverage.reached("the network was split");
    const side = new Map(machines.map((one) => [one, schedule.chance(0.5)]));
    cutLinksWhere(nemesis, (from, to) => side.get(from) !== side.get(to));
  },

  isolate: (nemesis, machine) => {
    nemesis.system.coverage.reached("a machine was cut off");
    cutLinksWhere(nemesis, (from, to) => from === machine || to === machine);
  },

  "isolate one way": (nemesis, machine) => {
    const { schedule, coverage } = nemesis.system;
    coverage.reached("a way was cut in one direction");
    const isOutward = schedule.chance(0.5);
    const share = schedule.pick([0.4, 1]);
    cutLinksWhere(nemesis, (from, to) => (isOutward ? from : to) === machine && schedule.chance(share));
  },

  "delay messages": (nemesis, machine) => {
    const { coverage, network } = nemesis.system;
    coverage.reached("a connection was slow");
    network.slowDownMachine(machine, nemesis.drawDurationMs(20, 200, 1_000));
    healLater(nemesis);
  },

  "degrade network": (nemesis) => {
    const { schedule, coverage, network } = nemesis.system;
    const { conditions } = network;
    coverage.reached("messages were lost and sent again");
    conditions.slowMs = Math.max(conditions.slowMs, schedule.pick([0.6, 5, 60]));
    conditions.delayChance = schedule.pick([0, 0.01, 0.1]);
    conditions.delayMs = schedule.pick([50, 1_000]);
    conditions.lossChance = schedule.pick([0, 0.01, 0.1]);
    healLater(nemesis, () => network.reset());
  },

  "reorder messages": (nemesis) => {
    const { schedule, coverage, network } = nemesis.system;
    const { conditions } = network;
    coverage.reached("messages of the log were dropped, doubled or overtaken");
    conditions.dropChance = schedule.pick([0, 0.02, 0.3]);
    conditions.duplicateChance = schedule.pick([0, 0.05, 0.3]);
    conditions.reorderChance = Math.max(conditions.reorderChance, schedule.pick([0, 0.05, 0.3]));
    conditions.lateMs = schedule.pick([0, 30, 300, 2_000]);
    healLater(nemesis, () => network.reset());
  },

  "hang disk": (nemesis, machine) => {
    nemesis.system.coverage.reached("a disk hung");
    replicaAt(nemesis, machine).disk.times.hang(nemesis.drawDurationMs(200, 1_000, 6_000));
  },

  "slow disk": (nemesis, machine) => {
    const { schedule, coverage } = nemesis.system;
    coverage.reached("a disk was slow");
    const { times } = replicaAt(nemesis, machine).disk;
    times.slowness = schedule.pick([3, 20]);
    schedule.after(nemesis.drawDurationMs(5_000), () => {
      times.slowness = 1;
    });
  },
} satisfies Record<string, Fault>;

/**
 * The pause between two disk hangs, in which the affected replicas catch up. Without it, the replicas that still lag
 * and those that hang next might together be a majority.
 */
const catchUpMs = 3_000;

/**
 * Repeatedly hangs the disks of a minority of the replicas, usually including the leader's, until `isOver()` returns
 * true. The market must keep answering clients throughout, so a run with this fault has no other faults.
 */
export function repeatedlyHangMinorityOfDisks(
  { schedule, coverage, replicas }: SimulatedSystem,
  isOver: () => boolean,
): void {
  const most = Math.ceil(replicas.length / 2) - 1;
  const hang = (): void => {
    if (isOver()) return;
    const ms = schedule.random() * schedule.pick([300, 1_500, 15_000]);
    const targets = new Set(replicas.filter(({ leads }) => leads && schedule.chance(0.7)));
    const count = schedule.between(1, most);
    while (targets.size < count) targets.add(schedule.pick(replicas));
    for (const { disk, machine } of targets) {
      schedule.trace(() => `== the disk of ${machine.name} hangs for ${ms.toFixed(0)} ms`);
      disk.times.hang(ms);
    }
    coverage.reached("a minority's disks hung, and nothing else happened");
    schedule.after(ms + catchUpMs, hang);
  };
  if (most > 0) schedule.after(catchUpMs, hang);
}
