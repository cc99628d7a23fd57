/**
 * Plans a network fault for one replica, or for a replica and a front-end: which links are cut or slowed. This module
 * only draws the plan. The supervisor applies it with `cut` and `slow`, and `heal` undoes it.
 */
import { pick, type Random } from "../../src/lib/random.ts";
import type { ProcessRow } from "../harness/market.ts";

/**
 * For each kind of link cut: whether the replica is cut off from one other process or from all, and whether only in one
 * direction.
 */
const cutKinds = {
  "cut-link": { peers: "one", oneWay: false },
  "cut-one-way": { peers: "one", oneWay: true },
  isolate: { peers: "all", oneWay: false },
  "isolate-one-way": { peers: "all", oneWay: true },
} as const;

export type LinkFaultKind = keyof typeof cutKinds | "slow-links" | "lossy-links";

export interface LinkFaultPlan {
  readonly description: string;
  /** Messages from `from` to `to` do not arrive. */
  readonly cuts: readonly { readonly from: string; readonly to: string }[];
  /** A slowdown that applies to everything that the replica sends and receives. */
  readonly slow?: { readonly delayMs: number; readonly loss: number };
}

type Peer = Pick<ProcessRow, "name" | "role">;

const linkDelayRangeMs = { low: 5, high: 400 } as const;
const maxLossProbability = 0.3;

/** Cuts all links between `group` and the other `processes`. Two front-ends have no link. */
export function planPartition(group: readonly Peer[], processes: readonly Peer[]): LinkFaultPlan {
  const others = processes.filter(({ name }) => !group.some((member) => member.name === name));
  const cuts = group.flatMap(({ name, role }) =>
    others
      .filter((peer) => role !== "frontend" || peer.role !== "frontend")
      .flatMap((peer) => [
        { from: name, to: peer.name },
        { from: peer.name, to: name },
      ]),
  );
  return { description: "to and from all others", cuts };
}

/** Plans a link fault for the replica `name`; `others` are all processes that it communicates with, at least one. */
export function planLinkFault(
  kind: LinkFaultKind,
  name: string,
  others: readonly string[],
  random: Random,
): LinkFaultPlan {
  if (kind === "slow-links" || kind === "lossy-links") {
    const delayMs = Math.round(
      linkDelayRangeMs.low * (linkDelayRangeMs.high / linkDelayRangeMs.low) ** random(),
    );
    const loss = kind === "slow-links" ? 0 : Math.round(random() * maxLossProbability * 100) / 100;
    return { description: `${delayMs} ms, loss ${loss}`, cuts: [], slow: { delayMs, loss } };
  }
  const { peers, oneWay } = cutKinds[kind];
  const other = pick(random, others);
  const isolated = peers === "one" ? [other] : others;
  const ways = oneWay ? [random() < 0.5 ? "to" : "from"] : ["to", "from"];
  const cuts = ways.flatMap((way) =>
    isolated.map((peer) => (way === "to" ? { from: name, to: peer } : { from: peer, to: name })),
  );
  return { description: `${ways.join(" and ")} ${peers === "one" ? other : "all others"}`, cuts };
}
