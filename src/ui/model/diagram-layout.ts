/**
 * The diagram of a system, for the console and the manual. It has two rows of processes, and a strip of links above,
 * between and below them. A published system's links follow from the design that its tiers run.
 */

import type { ObservedCluster, ProcessIdentity } from "../../health/observed-cluster.ts";
import { type Design, designs } from "../../protocol/designs.ts";

type System = Pick<ObservedCluster, "engine" | "protocol" | "leader" | "hasLogGaps">;
type LinkEnd = ProcessIdentity["role"] | "leader" | "follower";
/** The label stands near the first end. A link that carries nothing does not exist. */
type TierLink = readonly [LinkEnd, LinkEnd, ...carries: (string | false | undefined)[]];

export interface DiagramLink {
  readonly ends: readonly [string, string];
  readonly strip: "above" | "between" | "below";
  /** An SVG path. All coordinates are percentages of the strip. */
  readonly path: string;
  readonly carriesOrders: boolean;
  /** Of the links that carry the same messages, only the shortest has a label. */
  readonly label: { readonly text: string; readonly x: number; readonly y: number } | undefined;
}

function publishedLinks(design: Design): readonly TierLink[] {
  const heartbeats = design.heartbeatMs !== undefined && "heartbeats";
  const reads = ["look-ups", design.cachesSearches && "searches", "invalidations"];
  const stock = design.stockCheckedBy === "catalog" ? "trades" : "look-ups, updates";
  if (design.replicates === "catalogs")
    return [
      ["frontend", "catalog", ...reads, heartbeats],
      ["frontend", "order", "orders", "catalog to use", heartbeats],
      ["order", "catalog", stock],
      ["catalog", "catalog", "updates", "resync"],
    ];
  return [
    ["frontend", "catalog", ...reads, design.tellsCatalogWhoLeads && "who leads"],
    ["frontend", "leader", "orders", "queries", heartbeats],
    ["follower", "frontend", "elections"],
    ["leader", "catalog", stock],
    ["leader", "follower", "orders", "resync"],
    ["follower", "follower", design.catchesUpWith !== "the leader" && "resync"],
  ];
}

function tierLinks({ engine, protocol }: System, hasCatalog: boolean): readonly TierLink[] {
  if (protocol !== undefined) return publishedLinks(designs[protocol]);
  if (!["embedded", "etcd", "postgres"].includes(engine)) return [];
  return [
    ["frontend", "catalog", "look-ups"],
    ["frontend", "leader", "orders", "invalidations"],
    ["order", "frontend", !hasCatalog && "look-ups"],
    // A catalog follows any one replica, and its status does not say which.
    ["order", "catalog", "changes"],
    ["order", "order", ...(engine === "embedded" ? ["log entries", "votes"] : ["state copies"])],
  ];
}

/** The horizontal centre of column `i` out of `count` equal columns, as a percentage of the total width. */
export const columnCentrePercent = (i: number, count: number): number => ((i + 0.5) * 100) / count;

type Box = ProcessIdentity & { readonly x: number };

/** Returns the curve between two boxes, and the point on it for a label, which is closer to `a` if `isNear`. */
function curve(
  a: Box,
  b: Box,
  isNear: boolean,
): Pick<DiagramLink, "strip" | "path"> & { x: number; y: number } {
  const isLower = a.role === "order";
  if (isLower !== (b.role === "order")) {
    const [top, bottom] = isLower ? [b.x, a.x] : [a.x, b.x];
    const path = `M${top},0 C${top},50 ${bottom},50 ${bottom},100`;
    const [share, y] = isNear ? [0.06, 19] : [0.28, 38];
    return { strip: "between", path, x: a.x + share * (b.x - a.x), y: isLower ? 100 - y : y };
  }
  const [base, depth] = [isLower ? 0 : 100, Math.min(125, 1.6 * Math.abs(a.x - b.x)) * (isLower ? 1 : -1)];
  const path = `M${a.x},${base} C${a.x},${base + depth} ${b.x},${base + depth} ${b.x},${base}`;
  return { strip: isLower ? "below" : "above", path, x: (a.x + b.x) / 2, y: base + 0.75 * depth };
}

/** Places the processes, and joins those that are not `stopped`. */
export function layOutDiagram(
  system: System,
  processes: readonly ProcessIdentity[],
  stopped: readonly string[] = [],
): {
  readonly upper: readonly Box[];
  readonly lower: readonly Box[];
  readonly links: readonly DiagramLink[];
} {
  const row = (isLower: boolean): readonly Box[] =>
    processes
      .filter(({ role }) => (role === "order") === isLower)
      .sort((a, b) => b.role.localeCompare(a.role) || a.id - b.id)
      .map((process, i, all) => ({ ...process, x: columnCentrePercent(i, all.length) }));
  const [upper, lower] = [row(false), row(true)];
  const running = [...upper, ...lower].filter(({ name }) => !stopped.includes(name));
  const isLeaderKnown = system.leader !== null || !system.hasLogGaps;
  const at = (end: LinkEnd): readonly Box[] =>
    running.filter(
      ({ name, role }) =>
        end === role ||
        (role === "order" && isLeaderKnown && end === (name === system.leader ? "leader" : "follower")),
    );
  const span = ([a, b]: readonly [Box, Box]): number => Math.round(Math.abs(a.x - b.x));
  const links = tierLinks(system, at("catalog").length > 0).flatMap(([one, other, ...carries]) => {
    const text = carries.filter(Boolean).join(", ");
    return at(one)
      .flatMap((a) => at(other).map((b) => [a, b] as const))
      .filter(([a, b]) => text !== "" && (one !== other || a.x < b.x))
      .sort((a, b) => span(a) - span(b) || b[0].x - a[0].x)
      .map(([a, b], i): DiagramLink => {
        // A follower's link may cross the leader's, so their labels need different heights.
        const { x, y, ...shape } = curve(a, b, one === "follower");
        const ends = [a.name, b.name] as const;
        const carriesEntries = carries.includes("log entries") && ends.some((name) => name === system.leader);
        const carriesOrders = carriesEntries || carries.includes("orders");
        return { ...shape, ends, carriesOrders, label: i === 0 ? { text, x, y } : undefined };
      });
  });
  return { upper, lower, links };
}
