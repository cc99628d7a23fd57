/** The interface of a feature's `simulation.ts`, which adds items, clients and invariants to simulated runs. */

import { seededRandom } from "../../../src/lib/random.ts";
import type { ItemDefinition, LocationDefinition } from "../../../src/market/definition/definition.ts";
import type { HistoryHeader, Operation } from "../../check/history.ts";
import type { Nemesis } from "../faults/nemesis.ts";
import type { Clients } from "./clients.ts";
import type { SimCluster } from "./cluster.ts";
import type { ReplicaRows } from "./replica-rows.ts";

/** Returns a test that a `share` of all seeds pass. Each `salt` has a generator of its own, which no run draws from. */
export function shareOfSeeds(share: number, salt: number): (seed: number) => boolean {
  return (seed) => seededRandom(seed ^ salt)() < share;
}

/** Converts the units that a bundle uses of each item to the form of a market's definition. */
export const toUses = (uses: Readonly<Record<string, number>> = {}) =>
  Object.entries(uses).map(([name, units]) => ({ item: { kind: "name", name } as const, units }));

export interface Simulation<Situation extends string = string> {
  /**
   * The feature's coverage goals: situations that must each occur at least once in a large set of simulated runs
   * (coverage.ts).
   */
  readonly situations: readonly Situation[];
  /**
   * Returns extra items that the simulated market starts with, for the feature's own clients to use. They may depend on
   * the run's seed.
   */
  items?(seed: number): readonly ItemDefinition[];
  locations?(seed: number): readonly LocationDefinition[];
  /**
   * Extra configuration for every front-end in the run with this seed, such as tokens and the values of the feature's
   * command-line flags.
   */
  frontendSettings?(seed: number): object;
  /**
   * Overrides constants of the latest rules version for the run with this seed, so that the run can reach limits that
   * are normally too high.
   */
  rules?(seed: number): object;
  /** Returns the feature's hooks for one simulated run. Called before the processes start. */
  join(scene: SimulationContext<Situation>): Participant;
}

export interface SimulationContext<Situation extends string> {
  /**
   * The run's seed. To decide whether its clients take part in a run, a feature should use `shareOfSeeds`. Drawing
   * from the shared generator would also change the runs in which they do not take part.
   */
  readonly seed: number;
  /** Whether faults are injected in this run. */
  readonly faults: boolean;
  readonly cluster: SimCluster;
  readonly clients: Clients;
  /**
   * The fault injector, with which the feature can inject faults at moments that are critical for it. `nemesis.later`
   * does nothing once the run has stopped injecting faults.
   */
  readonly nemesis: Nemesis;
  /**
   * The log position from which the market has the newest rules. It is 0 in a run without a rolling upgrade, and
   * infinite until a replica has applied their adoption.
   */
  readonly newRulesPosition: () => number;
  readonly reached: (situation: Situation) => void;
}

/** A request that the shoppers sometimes send instead of an order. */
export interface ShopperAction {
  /**
   * The sort key of this action among the actions of all features. The simulator picks randomly from the sorted list,
   * so changing a rank changes the run that each seed produces.
   */
  readonly rank: number;
  readonly chance: number;
  run(client: number): void;
}

/** The hooks through which a feature takes part in one simulated run. */
export interface Participant {
  /** Fields that the feature adds to the history's header, for its reference model. */
  readonly header?: Partial<HistoryHeader>;
  /**
   * The items whose stock the feature's own model checks. The general checkers treat their initial state as unknown.
   */
  readonly ownItems?: readonly string[];
  /** Slows the shoppers down by this factor, to make up for the CPU time that the feature's clients use. */
  readonly slowsShoppers?: number;
  /** Starts the feature's own clients. They end when `clients.isStopped`. */
  start?(): void;
  /**
   * Describes what the feature's clients still have to do, or returns `undefined` if they are done. They must finish
   * within the recovery time limit once the faults and the other clients have stopped.
   */
  unfinished?(): string | undefined;
  readonly actions?: readonly ShopperAction[];
  /** Called when the market has carried out or refused a request of any client. */
  answered?(operation: Operation): void;
  /**
   * Offers an acknowledged order to this feature, which returns `true` to take it. The features are asked in reverse
   * order until one takes it. Only that feature may later cancel the order or return its units.
   */
  takeOrder?(order: Operation & { readonly number: number }): boolean;
  /**
   * Checks the feature's invariants in a replica's stored rows, and returns the violation, if any. Called every 500
   * virtual milliseconds.
   */
  problem?(rows: ReplicaRows): string | undefined;
  /** Like `problem`, but called only at the end of the run, when all requests are answered and the replicas agree. */
  finalProblem?(rows: ReplicaRows): string | undefined;
  /**
   * Called at the end of the run. Reads the feature's final state from the market, so that the checkers can verify it.
   */
  readEverything?(): Promise<void>;
}
