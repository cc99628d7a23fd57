/** The catalogue of faults that `bazaar torture` can inject. fault-injector.ts implements each `FaultAction`. */
import type { faultNames } from "../../src/protocol/fault-names.ts";

/** The role of a process at the moment when a fault hits it. */
export type Role = "leader" | "follower" | "front-end" | "catalog";
export type AffectedResource = Role | "links" | "space" | "clock" | "everything";

/**
 * Maps each fault target to the roles that it hits: one process of each role, or all of them if the target's name
 * begins with `all`.
 */
export const rolesByTarget = {
  leader: ["leader"],
  follower: ["follower"],
  "front-end": ["front-end"],
  catalog: ["catalog"],
  "leader and follower": ["leader", "follower"],
  "leader and front-end": ["leader", "front-end"],
  "follower and front-end": ["follower", "front-end"],
  "follower and catalog": ["follower", "catalog"],
  "all front-ends": ["front-end"],
  "all catalogs": ["catalog"],
  "all replicas": ["leader", "follower"],
  all: ["leader", "follower", "front-end", "catalog"],
} as const satisfies Record<string, readonly Role[]>;

export type FaultTarget = keyof typeof rolesByTarget;

export type FaultAction =
  | "kill"
  | "kill-while-paused"
  | "pause"
  | "stutter"
  | "degrade-links"
  | "fail-sync"
  | "hang-disk"
  | "fill-disk"
  | "damage-disk"
  | "set-clock"
  | "restart"
  | "hand-over";

interface FaultDefinition {
  readonly action: FaultAction;
  readonly description: string;
  /** The possible targets, of which one is drawn for each injection. */
  readonly targets: readonly FaultTarget[];
  /**
   * The range of the fault's duration in milliseconds, from which it is drawn log-uniformly. Absent for a fault that
   * ends by itself, such as a kill.
   */
  readonly lasts?: readonly [low: number, high: number];
  /**
   * Two faults may overlap only if they affect different things. By default, a fault affects the roles that it targets.
   * If this field is set, it affects this resource instead.
   */
  readonly affects?: AffectedResource;
}

function defineFault(
  action: FaultAction,
  description: string,
  targets: readonly FaultTarget[],
  more: Pick<FaultDefinition, "lasts" | "affects"> = {},
): FaultDefinition {
  return { action, description, targets, ...more };
}

const replicaTargets = ["leader", "follower"] as const;
const pairTargets = [
  "leader and follower",
  "leader and front-end",
  "follower and front-end",
  "follower and catalog",
] as const;
const pauseDuration = { lasts: [100, 5_000] } as const;
const linkFaultOptions = { lasts: [300, 5_000], affects: "links" } as const;
const linkFault = (description: string): FaultDefinition =>
  defineFault("degrade-links", description, replicaTargets, linkFaultOptions);

export const faultKinds = {
  "kill-leader": defineFault("kill", "the leader killed", ["leader"]),
  "kill-follower": defineFault("kill", "a follower killed", ["follower"]),
  "kill-front-end": defineFault("kill", "a front-end killed", ["front-end"]),
  "kill-catalog": defineFault("kill", "a catalog killed", ["catalog"]),
  "kill-several": defineFault("kill", "several processes killed at the same time", [
    ...pairTargets,
    "all front-ends",
    "all catalogs",
    "all replicas",
  ]),
  // The front-end is paused for about as long as a cache lease lasts. So it resumes with requests waiting, and with a
  // lease that the dead leader granted.
  "kill-unseen": defineFault(
    "kill-while-paused",
    "the leader killed while a front-end is paused",
    ["leader and front-end"],
    { lasts: [120, 280] },
  ),
  "kill-all": defineFault("kill", "all processes killed at the same time", ["all"], {
    affects: "everything",
  }),
  "pause-leader": defineFault("pause", "the leader paused", ["leader"], pauseDuration),
  "pause-follower": defineFault("pause", "a follower paused", ["follower"], pauseDuration),
  "pause-front-end": defineFault("pause", "a front-end paused", ["front-end"], pauseDuration),
  "pause-catalog": defineFault("pause", "a catalog paused", ["catalog"], pauseDuration),
  "pause-several": defineFault(
    "pause",
    "several processes paused",
    [...pairTargets, "all replicas"],
    pauseDuration,
  ),
  stutter: defineFault(
    "stutter",
    "processes paused repeatedly and briefly",
    ["leader", "front-end", "leader and front-end", "all replicas"],
    { lasts: [800, 4_000] },
  ),
  "cut-link": linkFault("a link cut"),
  "cut-one-way": linkFault("a link cut in one direction"),
  isolate: linkFault("a replica isolated from all other processes"),
  "isolate-one-way": linkFault("a replica isolated in one direction"),
  // The majority goes on, so the only replica that this front-end reaches falls behind. The fault outlasts a read's
  // deadline.
  "isolate-pair": defineFault(
    "degrade-links",
    "a follower and a front-end isolated together from all other processes",
    ["follower and front-end"],
    { ...linkFaultOptions, lasts: [3_500, 6_000] },
  ),
  "slow-links": linkFault("a replica's links delayed"),
  "lossy-links": linkFault("a replica's links delayed and lossy"),
  "failed-sync": defineFault("fail-sync", "a failed fsync", replicaTargets, { lasts: [3_000, 3_000] }),
  "hung-disk": defineFault("hang-disk", "a disk that hangs", replicaTargets, { lasts: [300, 6_000] }),
  "full-disk": defineFault("fill-disk", "a full disk", [...replicaTargets, "all replicas"], {
    lasts: [1_000, 6_000],
    affects: "space",
  }),
  "flipped-bit": defineFault("damage-disk", "a bit flipped in a log", replicaTargets),
  "torn-log": defineFault("damage-disk", "a truncated log", replicaTargets),
  "lost-disk": defineFault("damage-disk", "a replica's disk, log or database lost", replicaTargets),
  "clock-jump": defineFault("set-clock", "the wall clock set", ["all"], { affects: "clock" }),
  "rolling-restart": defineFault("restart", "all processes restarted gracefully, one after another", ["all"]),
  "hand-over": defineFault(
    "hand-over",
    "leader told to stop, and it or its successor killed or paused during the transfer",
    ["leader and follower"],
  ),
} as const satisfies Record<(typeof faultNames)[number], FaultDefinition>;

export type FaultKind = keyof typeof faultKinds;

export const allFaultKinds = Object.keys(faultKinds) as readonly FaultKind[];

/**
 * The roles or shared resources that a fault occupies with this target. Two faults may overlap in time only if these
 * are disjoint.
 */
export function resourcesAffectedBy(kind: FaultKind, target: FaultTarget): readonly AffectedResource[] {
  const { affects } = faultKinds[kind];
  return affects === undefined ? rolesByTarget[target] : [affects];
}

/** Whether the fault loses or damages data on the target's disk. */
export const damagesDisk = (kind: FaultKind): boolean => faultKinds[kind].action === "damage-disk";

/**
 * Parse `--faults`: `all`, or a comma-separated list of fault names or name prefixes (`kill`, `pause-leader`).
 * Returns the first unknown name if there is one.
 */
export function parseFaultsFlag(
  text: string,
): { readonly kinds: readonly FaultKind[] } | { readonly unknown: string } {
  if (text === "all") return { kinds: allFaultKinds };
  const names = text.split(",").map((word) => word.trim());
  const isMeant = (name: string, kind: FaultKind): boolean => kind === name || kind.startsWith(`${name}-`);
  const unknown = names.find((name) => !allFaultKinds.some((kind) => isMeant(name, kind)));
  if (unknown !== undefined) return { unknown };
  return { kinds: allFaultKinds.filter((kind) => names.some((name) => isMeant(name, kind))) };
}
