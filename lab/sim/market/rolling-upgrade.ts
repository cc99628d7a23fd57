/**
 * Mixed versions. Every process first acts as the previous release. Then the processes restart one by one as the
 * current release, amid the other faults, and the market adopts the new rules. An old process runs today's code, and
 * only announces the old rules.
 */
import { type Command, latestRules } from "../../../src/app/schema.ts";
import { oldestServedRules } from "../../../src/market/versions.ts";
import type { Fault, Nemesis } from "../faults/nemesis.ts";
import type { Machine } from "../machines/machine.ts";
import { watchEntries } from "../modules/apply.ts";
import { olderRulesByMachine } from "../modules/known-rules.ts";
import type { SimCluster } from "./cluster.ts";
import { shareOfSeeds } from "./simulated-feature.ts";

export const oldRules = oldestServedRules;

export const hasRollingUpgrade = shareOfSeeds(0.2, 0x75_706772);

/** Call this before the cluster starts. A replica that is added later runs the current release. */
export function prepareRollingUpgrade(cluster: SimCluster) {
  const { schedule, coverage } = cluster;
  /** The machines on which the new release is installed, but has not started yet. */
  const installed = new Set<Machine>();
  for (const machine of cluster.machines) olderRulesByMachine.set(machine, oldRules);
  cluster.beforeStart = (machine) => {
    if (installed.delete(machine)) olderRulesByMachine.delete(machine);
  };

  let newRulesPosition = Number.POSITIVE_INFINITY;
  watchEntries((commands, first) => {
    const index = commands.findIndex(bringsNewRules);
    if (index !== -1) newRulesPosition = Math.min(newRulesPosition, first + index);
  });

  const adoptedRules = (): readonly number[] =>
    cluster.replicas.flatMap(({ process }) => process.running?.status().rules ?? []);

  return {
    /** Upgrades one process after another, in a drawn order, until the faults end. */
    start(nemesis: Nemesis, stopGracefully: Fault): void {
      const everyMs = schedule.pick([500, 1_500, 4_000]);
      const upgradeNext = (): void => {
        const old = cluster.machines.filter(isOld);
        const versions = adoptedRules();
        if (versions.includes(latestRules)) {
          coverage.reached("a market adopted newer rules amid faults");
          if (old.length === 0) return;
        }
        // A current replica would found the market under the current rules.
        const isFounded = versions.some((version) => version >= oldRules);
        if (isFounded && old.length > 0) {
          const machine = schedule.pick(old);
          installed.add(machine);
          nemesis.inject(stopGracefully, machine);
        }
        nemesis.later(schedule.random() * 2 * everyMs, upgradeNext);
      };
      upgradeNext();
    },

    /** Restarts the processes that are still old, because some clients' requests wait for the new rules. */
    finish(nemesis: Nemesis): void {
      for (const machine of cluster.machines.filter(isOld)) {
        installed.add(machine);
        nemesis.kill(machine);
      }
    },

    /** Call this when a replica reports that it leads. */
    onElected(): void {
      const { machines } = cluster;
      if (machines.some(isOld) && !machines.every(isOld))
        coverage.reached("a leader was elected among mixed versions");
    },

    hasNewRules: (): boolean => adoptedRules().includes(latestRules),

    newRulesPosition: (): number => newRulesPosition,
  };
}

const bringsNewRules = (command: Command): boolean =>
  (command.kind === "adopt-rules" && command.version === latestRules) ||
  (command.kind === "found" && command.rules === latestRules);

const isOld = (machine: Machine): boolean => olderRulesByMachine.has(machine);
