/** What a feature's `simulation.ts` adds to simulated histories: items, clients and invariants. */
import type { ItemDefinition, LocationDefinition } from "../../../src/market/definition/definition.ts";
import type { HistoryHeader, Operation } from "../../check/history.ts";
import type { Nemesis } from "../faults/nemesis.ts";
import type { Clients } from "./clients.ts";
import type { SimCluster } from "./cluster.ts";
import type { ReplicaRows } from "./replica-rows.ts";

export interface Simulation<Situation extends string = string> {
  /** States that a run of many histories must reach (coverage.ts). */
  readonly situations: readonly Situation[];
  /** Items that the market has in this history for the feature's own clients. */
  items?(seed: number): readonly ItemDefinition[];
  locations?(seed: number): readonly LocationDefinition[];
  /** What the operator gives to every front-end in this history: tokens, and the values of the feature's flags. */
  frontendSettings?(seed: number): object;
  /** Overrides values of the newest rules, so that this history can reach limits that are otherwise too high. */
  rules?(seed: number): object;
  /** Called for each history, before the processes start. */
  join(scene: Scene<Situation>): Participant;
}

export interface Scene<Situation extends string> {
  /** Draw from `seededRandom(seed ^ salt)` whether the feature's clients take part. Histories without them stay the same. */
  readonly seed: number;
  /** Whether the history has faults. */
  readonly faults: boolean;
  readonly cluster: SimCluster;
  readonly clients: Clients;
  /** Injects faults at moments that only the feature knows. `later` does nothing while the nemesis rests. */
  readonly nemesis: Nemesis;
  readonly reached: (situation: Situation) => void;
}

/** A request that the shoppers sometimes send instead of an order. */
export interface ShopperAction {
  /** One random number chooses among the actions of all features, in this order. Changing the order changes every history. */
  readonly rank: number;
  readonly chance: number;
  run(client: number): void;
}

/** A feature's hooks for one simulated history. */
export interface Participant {
  /** What the feature's model needs in the header of the history. */
  readonly header?: Partial<HistoryHeader>;
  /** Items whose stock the feature explains itself. The checkers then take their first state to be unknown. */
  readonly ownItems?: readonly string[];
  /** The factor by which the shoppers act less often, to offset the processor time of the feature's clients. */
  readonly slowsShoppers?: number;
  /** Starts the feature's own clients. They end when `clients.isStopped`. */
  start?(): void;
  /**
   * Describes what the feature's clients still have to do after the faults and the other clients have stopped. They
   * must finish in time.
   */
  unfinished?(): string | undefined;
  readonly actions?: readonly ShopperAction[];
  /** Called when the market has carried out or refused a request of any client. */
  answered?(operation: Operation): void;
  /**
   * Each acknowledged order is offered to the features, the last one first, until one returns `true`. Only that feature
   * may later cancel the order or return its units.
   */
  takeOrder?(order: Operation & { readonly number: number }): boolean;
  /** What is wrong with a replica's rows. Called twice in a virtual second. */
  problem?(rows: ReplicaRows): string | undefined;
  /** What is wrong with a replica's rows at the end, when all requests are answered and the replicas agree. */
  finalProblem?(rows: ReplicaRows): string | undefined;
  /** At the end, reads what the checkers need to know of the feature's state. */
  readEverything?(): Promise<void>;
}
