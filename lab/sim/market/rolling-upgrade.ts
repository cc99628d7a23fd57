/**
 * Mixed versions. Every process first acts as release 0.9, so the market is founded under that release's rules. Then
 * the processes restart one by one as the current release, amid the other faults, and the market adopts the new rules.
 *
 * An old process runs today's code. It only announces the old rules, and does not hand over when it stops. The run
 * fails if it sends or receives a frame that 0.9 cannot read.
 */
import { latestRules } from "../../../src/app/schema.ts";
import { seededRandom } from "../../../src/lib/random.ts";
import { surrendersSince } from "../../../src/market/versions.ts";
import type { Fault, Nemesis } from "../faults/nemesis.ts";
import type { Machine } from "../machines/machine.ts";
import { olderRulesByMachine } from "../modules/known-rules.ts";
import { watchFrames } from "../modules/net.ts";
import type { SimCluster } from "./cluster.ts";

export const oldRules = surrendersSince - 1;
/** The vote and the append with a roster, the request to surrender, and the surrender. */
const newFrameKinds: readonly number[] = [44, 45, 83, 84];
const upgradeShare = 0.2;
const upgradeSalt = 0x75_706772;

export const hasRollingUpgrade = (seed: number): boolean => seededRandom(seed ^ upgradeSalt)() < upgradeShare;

export class RollingUpgrade {
  readonly #cluster: SimCluster;
  /** The machines on which the new release is installed, but has not started yet. */
  readonly #installed = new Set<Machine>();

  /** Call this before the cluster starts. A replica that is added later runs the current release. */
  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    for (const machine of cluster.machines) olderRulesByMachine.set(machine, oldRules);
    cluster.beforeStart = (machine) => {
      if (this.#installed.delete(machine)) olderRulesByMachine.delete(machine);
    };
    watchFrames((from, to, kind) => {
      const old = newFrameKinds.includes(kind) ? [from, to].find(isOld) : undefined;
      if (old === undefined) return;
      const message = `${from.name} sent ${to.name} a frame of kind ${kind}, which release 0.9 on ${old.name} does not know`;
      cluster.schedule.fail(new Error(message));
    });
  }

  /** Upgrades one process after another, in a drawn order, until the faults end. */
  start(nemesis: Nemesis, stopGracefully: Fault): void {
    const { schedule, coverage } = this.#cluster;
    const everyMs = schedule.pick([500, 1_500, 4_000]);
    const upgradeNext = (): void => {
      const old = this.#cluster.machines.filter(isOld);
      const versions = this.#adoptedRules();
      if (versions.includes(latestRules)) {
        coverage.reached("a market adopted newer rules amid faults");
        if (old.length === 0) return;
      }
      // A current replica would found the market under the current rules.
      const isFounded = versions.some((version) => version >= oldRules);
      if (isFounded && old.length > 0) {
        const machine = schedule.pick(old);
        this.#installed.add(machine);
        nemesis.inject(stopGracefully, machine);
      }
      nemesis.later(schedule.random() * 2 * everyMs, upgradeNext);
    };
    upgradeNext();
  }

  /** Call this when a replica reports that it leads. */
  onElected(): void {
    const { machines, coverage } = this.#cluster;
    if (machines.some(isOld) && !machines.every(isOld))
      coverage.reached("a leader was elected among mixed versions");
  }

  /** Whether the market has the current rules, or must not adopt them because an old process is left. */
  get isSettled(): boolean {
    return this.#cluster.machines.some(isOld) || this.#adoptedRules().includes(latestRules);
  }

  #adoptedRules(): readonly number[] {
    return this.#cluster.replicas.flatMap(({ process }) => process.running?.status().rules ?? []);
  }
}

export const isOld = (machine: Machine): boolean => olderRulesByMachine.has(machine);
