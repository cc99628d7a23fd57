/** What a feature's `simulation.ts` adds to simulated histories: items, clients and invariants. */
import type { ItemDefinition, LocationDefinition } from "../../../src/market/definition/definition.ts";
import type { HistoryHeader, Operation } from "../../check/history.ts";
import type { Nemesis } from "../faults/nemesis.ts";
import type { Clients } from "./clients.ts";
import type { SimCluster } from "./cluster.ts";
import type { ReplicaRows } from "./replica-rows.ts";

export interface Simulation<Situation extends string = string> {
  /**
   * The feature's coverage goals: situations that must each occur at least once in a large set of simulated runs
   * (coverage.ts).
   */
  readonly situations: readonly Situation[];
  /** Extra items for the feature's own clients, which the market gets in the run with this seed. */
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
   * The run's seed. A feature should decide whether its clients take part with its own generator, `seededRandom(seed ^
   * salt)`, so that it does not alter the runs without them.
   */
  readonly seed: number;
  /** Whether the history has faults. */
  readonly faults: boolean;
  readonly cluster: SimCluster;
  readonly clients: Clients;
  /**
   * Lets the feature inject faults at moments that only it knows. `nemesis.later` does nothing outside the fault phase.
   */
  readonly nemesis: Nemesis;
  readonly reached: (situation: Situation) => void;
}

/** A request that the shoppers sometimes send instead of an order. */
export interface ShopperAction {
  /**
   * The action's place in the list of all features' actions, from which one random number picks. Changing a rank
   * changes the history of every seed.
   */
  readonly rank: number;
  readonly chance: number;
  run(client: number): void;
}

/** A feature's hooks for one simulated history. */
export interface Participant {
  /** Fields that the feature adds to the history's header, for its reference model. */
  readonly header?: Partial<HistoryHeader>;
  /**
   * The items whose stock the feature's own model checks. The general checkers treat their initial state as unknown.
   */
  readonly ownItems?: readonly string[];
  /** The factor by which the shoppers act less often, to offset the processor time of the feature's clients. */
  readonly slowsShoppers?: number;
  /** Starts the feature's own clients. They end when `clients.isStopped`. */
  start?(): void;
  /**
   * Describes what the feature's clients still have to do, or returns `undefined` if they are done. Once the faults and
   * the other clients have stopped, they must finish within the recovery time limit.
   */
  unfinished?(): string | undefined;
  readonly actions?: readonly ShopperAction[];
  /** Called when the market has carried out or refused a request of any client. */
  answered?(operation: Operation): void;
  /**
   * Called with each acknowledged order, for one feature after another in reverse order, until one returns `true`. Only
   * that feature may later cancel the order or return its units.
   */
  takeOrder?(order: Operation & { readonly number: number }): boolean;
  /**
   * Checks the feature's invariants in a replica's stored rows, and returns the violation, if any. Called every 500
   * virtual milliseconds.
   */
  problem?(rows: ReplicaRows): string | undefined;
  /** Like `problem`, but called only at the end of the run, when all requests are answered and the replicas agree. */
  finalProblem?(rows: ReplicaRows): string | undefined;
  /** Called at the end of the run. Reads the feature's final state from the market, for the checkers. */
  readEverything?(): Promise<void>;
}
