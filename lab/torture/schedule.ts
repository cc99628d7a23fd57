/**
 * Draws a torture run's fault schedule from a seed. The same seed, fault kinds and cluster shape always give the same
 * rounds. Their effects still differ between runs, because processes, disks and networks are real.
 *
 * A round is one fault, or two or three that overlap, followed by time to recover. Kinds are drawn without replacement
 * from a shuffled list, so that a short run covers all of them.
 *
 * Every round guarantees:
 *
 * - its faults affect different roles or resources (fault-kinds.ts);
 * - it damages the disks of at most a minority of the replicas, and after such damage the next round waits until all
 *   replicas are healthy. Bazaar does not promise to survive more;
 * - every fault ends, and all processes are started again.
 */
import { assert, present } from "../../src/lib/assert.ts";
import { integerBetween, pick, type Random, seededRandom } from "../../src/lib/random.ts";
import {
  damagesDisk,
  type FaultKind,
  type FaultTarget,
  faultKinds,
  type Role,
  resourcesAffectedBy,
  rolesByTarget,
} from "./fault-kinds.ts";

/** The number of processes of each role. */
export interface ClusterShape {
  readonly orders: number;
  readonly frontends: number;
  readonly catalogs: number;
}

export interface PlannedFault {
  readonly kind: FaultKind;
  readonly target: FaultTarget;
  /** When the fault begins, relative to the start of its round. */
  readonly afterMs: number;
  /** The fault's duration, or 0 if the fault ends by itself. */
  readonly lastsMs: number;
  /**
   * The seed for the random choices made when the fault is injected, such as which follower to hit or which bit to
   * flip.
   */
  readonly seed: number;
}

export interface FaultRound {
  /** A round has at least one fault. They are ordered by start time. */
  readonly faults: readonly PlannedFault[];
  /** Whether the next round waits until all replicas are healthy. */
  readonly waitsForRecovery: boolean;
  /** Pause before the next round. */
  readonly restMs: number;
}

const faultsPerRoundMax = 3;
const maxGapBetweenRoundsMs = 600;
/**
 * Upper bounds for the delay of a round's second and third fault. They are chosen so that these faults coincide with
 * the first one's start, with the election that it causes, or with the recovery.
 */
const overlapDelayBoundsMs = [0, 40, 400, 1_500] as const;
/**
 * The probability that a round without disk damage is followed by the next one without waiting for the market to
 * recover.
 */
const skipRecoveryProbability = 0.3;
const seedMax = 2 ** 48;

/** The largest number of replicas whose disks may be damaged at the same time. */
export function maxMinoritySize(orders: number): number {
  return Math.floor((orders - 1) / 2);
}

/**
 * Whether a market with these process counts has the processes that `target` needs. If there is only one replica, only
 * the target "all" may hit it.
 */
function targetExists(target: FaultTarget, { orders, catalogs }: ClusterShape): boolean {
  const roles: readonly Role[] = rolesByTarget[target];
  const isMissing =
    (catalogs === 0 && roles.includes("catalog")) || (orders === 1 && roles.includes("leader"));
  return target === "all" || !(isMissing || (orders === 1 && roles.includes("follower")));
}

/** Whether this kind of fault has a target in a market of this shape. */
export function hasTarget(kind: FaultKind, shape: ClusterShape): boolean {
  if (damagesDisk(kind) && maxMinoritySize(shape.orders) === 0) return false;
  return faultKinds[kind].targets.some((target) => targetExists(target, shape));
}

/** Whether this fault may overlap with the others of the round. */
function canOverlap(faults: readonly PlannedFault[], further: PlannedFault, shape: ClusterShape): boolean {
  const damaged = [...faults, further].filter(({ kind }) => damagesDisk(kind)).length;
  if (damaged > maxMinoritySize(shape.orders)) return false;
  const affected = new Set(faults.flatMap(({ kind, target }) => resourcesAffectedBy(kind, target)));
  return resourcesAffectedBy(further.kind, further.target).every((one) => !affected.has(one));
}

function shuffled<T>(random: Random, values: readonly T[]): T[] {
  return values
    .map((value) => ({ value, at: random() }))
    .sort((a, b) => a.at - b.at)
    .map(({ value }) => value);
}

/** Draws the target, duration and seed of one fault. `hasTarget` must be true for `kind` and `shape`. */
export function drawFault(
  random: Random,
  kind: FaultKind,
  afterMs: number,
  shape: ClusterShape,
): PlannedFault {
  const { targets, lasts: [low, high] = [0, 0] } = faultKinds[kind];
  const target = pick(
    random,
    targets.filter((one) => targetExists(one, shape)),
  );
  const lastsMs = low === 0 ? 0 : Math.round(low * (high / low) ** random());
  return { kind, target, afterMs, lastsMs, seed: integerBetween(random, 0, seedMax) };
}

/** Generates an endless sequence of fault rounds. `hasTarget` must be true for every one of `kinds`. */
export function* generateFaultRounds(
  seed: number,
  kinds: readonly FaultKind[],
  shape: ClusterShape,
): Generator<FaultRound, never> {
  assert(kinds.length > 0, "a schedule needs faults");
  assert(
    kinds.every((kind) => hasTarget(kind, shape)),
    "every kind has a target",
  );
  const random = seededRandom(seed);
  let deck: FaultKind[] = [];
  const deal = (): FaultKind => {
    if (deck.length === 0) deck = shuffled(random, kinds);
    return present(deck.pop(), "a kind");
  };
  for (;;) {
    const wanted = pick(random, [1, 2, 2, faultsPerRoundMax]);
    const faults = [drawFault(random, deal(), 0, shape)];
    // Fault kinds that cannot overlap with this round's faults are collected here, and put back so that they start
    // later rounds.
    const aside: FaultKind[] = [];
    for (let tries = 0; faults.length < wanted && tries < kinds.length; tries++) {
      const kind = deal();
      const afterMs = Math.round(random() * pick(random, overlapDelayBoundsMs));
      const further = drawFault(random, kind, afterMs, shape);
      if (canOverlap(faults, further, shape)) faults.push(further);
      else aside.push(kind);
    }
    deck.push(...aside.reverse());
    const damaging = faults.some(({ kind }) => damagesDisk(kind));
    yield {
      faults: faults.sort((a, b) => a.afterMs - b.afterMs),
      waitsForRecovery: damaging || random() >= skipRecoveryProbability,
      restMs: Math.round(random() * maxGapBetweenRoundsMs),
    };
  }
}
