/**
 * Chooses which faults a simulated run injects. Many bugs need several faults of one kind in quick succession, which a
 * uniform choice rarely produces. So most runs have a *theme*: a group of related faults that are injected often, and
 * at critical moments.
 */

import { present } from "../../../src/lib/assert.ts";
import { commonFaults } from "../faults/common-faults.ts";
import type { EngineFailoverFaults } from "../faults/engine-failover-faults.ts";
import type { FailoverFaults } from "../faults/failover-faults.ts";
import type { Fault, FaultProfile } from "../faults/nemesis.ts";
import type { SimCluster } from "./cluster.ts";
import type { MarketFaults } from "./market-faults.ts";
import { shareOfSeeds } from "./simulated-feature.ts";

type FaultKind =
  | keyof typeof commonFaults
  | keyof MarketFaults["kinds"]
  | keyof FailoverFaults["kinds"]
  | keyof EngineFailoverFaults["kinds"];

/** The settings for a group of related faults. Where a field is a list, each simulated run picks one of its values. */
interface FaultTheme {
  /** Average interval between faults. */
  readonly everyMs: readonly number[];
  /**
   * The probability of injecting a fault right after a critical event in a process. `onAnswer` is the same for the
   * moment after a client gets the answer to an order.
   */
  readonly onEvent?: readonly number[];
  readonly onAnswer?: readonly number[];
  /**
   * The probability that a fault targets the leader instead of a random process. `frontend` is the same for front-ends.
   */
  readonly leader?: readonly number[];
  readonly frontend?: number;
  readonly all?: number;
}

const faultThemes = {
  /** This group of faults exposes acknowledgements that are sent before their data is durable. */
  durability: {
    everyMs: [800, 2_000],
    onEvent: [0, 0.05, 0.3],
    onAnswer: [0, 0.01, 0.05],
    leader: [0, 0.5],
    all: 0.8,
  },
  /** This group of faults causes frequent leader changes. */
  elections: { everyMs: [150, 300, 800], onEvent: [0, 0.05, 0.2], onAnswer: [0, 0.01], leader: [0.3, 0.7] },
  /** This group of faults makes replicas lose data. */
  losses: { everyMs: [800, 2_000], onEvent: [0, 0.05], onAnswer: [0, 0.02], leader: [0.2, 0.6] },
  /**
   * This group of faults uses pauses and delays, to expose processes that make wrong assumptions about elapsed time.
   */
  time: {
    everyMs: [150, 400, 1_000],
    onEvent: [0, 0.1],
    onAnswer: [0, 0.02],
    leader: [0.2, 0.5],
    frontend: 0.4,
  },
  /** This group of faults causes planned leadership transfers, and makes some processes learn of them late. */
  transfers: { everyMs: [1_500, 3_000], leader: [0.3], frontend: 0.6 },
  /** This group of faults keeps replicas down until the others have compacted the entries that they lack. */
  absence: { everyMs: [800, 2_000], leader: [0, 0.4], all: 0.5 },
  /** This group has few but long faults. More frequent ones would end each other too early. */
  lasting: { everyMs: [5_000, 10_000] },
  /** This group of faults replaces leaders whose leases are still valid. `hasFailoverTheme` decides which runs have it. */
  failovers: { everyMs: [700, 1_500], leader: [0.8] },
} as const satisfies Record<string, FaultTheme>;

/** How often each kind of fault is chosen within each group of related faults (`faultThemes`), as relative weights. */
const faultWeights: Readonly<Record<FaultKind, Partial<Record<keyof typeof faultThemes, number>>>> = {
  kill: { durability: 1, elections: 1, losses: 1, time: 1, transfers: 1, failovers: 1 },
  "kill several": { absence: 1 },
  "kill all": { absence: 1 },
  "lose power": { durability: 1, losses: 1, absence: 1 },
  "lose all power": { durability: 2 },
  pause: { elections: 1, time: 2 },
  "stop gracefully": { elections: 1, failovers: 1 },
  "resign under a lease": { time: 2, transfers: 6 },
  "cut leader from engine": { transfers: 3, lasting: 4 },
  partition: { elections: 1 },
  isolate: { elections: 1, losses: 1, time: 1, absence: 1 },
  "isolate one way": { elections: 1, time: 1 },
  "delay and isolate": { time: 2 },
  "delay messages": { elections: 1, time: 2, transfers: 2 },
  "degrade network": { elections: 1, time: 1 },
  "reorder messages": { elections: 2, losses: 1 },
  "hang disk": { durability: 1 },
  "slow disk": { durability: 1 },
  "fail sync": { durability: 1 },
  "fail all syncs": { durability: 1 },
  "fill disk": { absence: 1 },
  "flip bit": { losses: 2 },
  "cut log": { losses: 2 },
  "lose log": { losses: 1, absence: 1 },
  "damage database": { absence: 1 },
  "empty disk": { losses: 1 },
  "jump clock": {},
  "break quorum overlap": { durability: 1, losses: 6 },
  "pause isolated leader": { time: 2, transfers: 3 },
  "offer stale copy": { lasting: 1 },
  "lose answers": { lasting: 2 },
  "interrupt batch": { durability: 1, transfers: 2, absence: 1 },
  "reset leader's connections": { elections: 1, failovers: 1 },
  "strand holders": { failovers: 2 },
  "return after surrender": { failovers: 2 },
  "hide roster from winner": { failovers: 3 },
  "restart informed voters": { failovers: 2 },
  "depose successors": { elections: 1, failovers: 2 },
  "depose amid a change": { elections: 1, failovers: 1 },
  "kill leader's host": { elections: 1, failovers: 2 },
  "stop leader's host": { transfers: 2, failovers: 3 },
  "strand a new holder": { failovers: 2 },
  "delay a surrender": { failovers: 2 },
  "hide records from successor": { failovers: 2 },
  "confirm a write late": { time: 1, failovers: 1 },
};

/** These faults apply only if the log is kept in etcd or PostgreSQL. */
const engineFaults: readonly FaultKind[] = ["resign under a lease", "cut leader from engine"];

const themeChance = 0.7;

/** Whether the run with this seed has the theme `failovers`. */
export const hasFailoverTheme = shareOfSeeds(0.15, 0x66_61696c);

export interface MarketFaultProfile extends FaultProfile {
  /**
   * The probabilities of injecting a fault right after a process's critical event, and right after an answer to an
   * order.
   */
  readonly onEvent: number;
  readonly onAnswer: number;
}

export function drawFaultProfile(
  seed: number,
  cluster: SimCluster,
  marketFaults: MarketFaults,
  failoverFaults: FailoverFaults | EngineFailoverFaults,
): MarketFaultProfile {
  const { schedule } = cluster;
  const faults: Partial<Record<FaultKind, Fault>> = {
    ...commonFaults,
    ...marketFaults.kinds,
    ...failoverFaults.kinds,
  };
  const kinds = (Object.keys(faultWeights) as FaultKind[]).filter(
    (kind) => kind in faults && (cluster.hasEngine || !engineFaults.includes(kind)),
  );
  const faultOf = (kind: FaultKind): Fault => present(faults[kind], `the fault ${kind}`);
  const hasFailovers = hasFailoverTheme(seed);
  if (!hasFailovers && !schedule.chance(themeChance)) {
    const share = schedule.pick([0.15, 0.4, 1]);
    const drawn = kinds.filter(() => schedule.chance(share));
    return {
      faults: (drawn.length > 0 ? drawn : kinds).map(faultOf),
      everyMs: schedule.pick([300, 800, 2_000, 5_000]),
      onEvent: schedule.pick([0, 0, 0.05, 0.3]),
      onAnswer: 0,
      all: 0.3,
    };
  }
  const names = Object.keys(faultThemes) as (keyof typeof faultThemes)[];
  const name = hasFailovers ? "failovers" : schedule.pick(names.filter((each) => each !== "failovers"));
  const theme: FaultTheme = faultThemes[name];
  const leaderChance = schedule.pick(theme.leader ?? [0]);
  const { frontend = 0, all = 0.3 } = theme;
  return {
    faults: kinds.flatMap((kind) =>
      Array.from({ length: faultWeights[kind][name] ?? 0 }, () => faultOf(kind)),
    ),
    everyMs: schedule.pick(theme.everyMs),
    onEvent: schedule.pick(theme.onEvent ?? [0]),
    onAnswer: schedule.pick(theme.onAnswer ?? [0]),
    all,
    target: () => {
      const { machines, replicas, frontends } = cluster;
      const chance = schedule.random();
      const leader = chance < leaderChance ? replicas.find(({ leads }) => leads)?.machine : undefined;
      if (leader !== undefined) return leader;
      const isFrontend = chance >= leaderChance && chance < leaderChance + frontend;
      return isFrontend ? schedule.pick(frontends).machine : schedule.pick(machines);
    },
  };
}
