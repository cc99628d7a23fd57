/**
 * Counts what the *sources* (the disk, the log and the archived histories) have in common. Each source has lists of
 * *marks*, numbers that identify its changes. *Irreversible changes* are `orders`, and `others` such as shipments. To *give
 * up* changes is to decide to go on without them. A source's *origin* has its market's id (`cluster`), and the restores
 * that led to that market.
 */

import { areRelated, descendsFrom } from "../../storage/archive/reading/related-histories.ts";
import type { Contents, Facts, IrreversibleCounts } from "../plan/facts.ts";
import type { MarkList } from "./mark-list.ts";
import type { SourceOrigin } from "./source-origin.ts";

export type SourceOrigins = ReadonlyMap<string, SourceOrigin | undefined>;
/** `changes` are all rows of the feed, whether they are irreversible or not. */
type Kind = keyof IrreversibleCounts | "changes";

/** The marks of a source's irreversible changes and of all its changes, oldest first. */
export type Marks = Readonly<Record<Kind, MarkList>>;

/** `untilMs` is a damaged history's last readable time. These four fields pass unchanged into the result. */
export interface MarkedSource extends Pick<Contents, "untilMs" | "lastIndex" | "atUntil" | "lacked"> {
  readonly marks: Marks;
  /** If B has given up this history up to its order 3, the entry for B has this history's marks from the first to order 3. */
  readonly marksGivenUpBy?: ReadonlyMap<string, Marks>;
}

/**
 * Suppose that A's orders have the marks [1, 2, 3, 4], B's have [1, 2, 7], and B has given up A up to mark 3. In the result
 * for A, `shared[B].orders` is 2, `givenUpBy[B].orders` is 3, and `exceeds` lists B, which lacks mark 4 and has not given
 * it up.
 */
export function compareSources(
  marked: readonly [string, MarkedSource][],
  origins: SourceOrigins,
): Facts["contents"] {
  const bySource = <Value>(of: (name: string, source: MarkedSource) => Value): Record<string, Value> =>
    Object.fromEntries(marked.map(([name, source]) => [name, of(name, source)]));
  const listsGivenUpBy = (name: string): Marks[] =>
    marked.flatMap(([, { marksGivenUpBy }]) => marksGivenUpBy?.get(name) ?? []);
  return bySource((sourceName, { marks, marksGivenUpBy: _, ...details }) => {
    const origin = origins.get(sourceName)?.origin;
    const isRelated = (other: typeof origin): boolean => !!origin && !!other && areRelated(origin, other);
    const longestSharedPrefix = (kind: Kind, lists: readonly Marks[]): number =>
      Math.max(0, ...lists.map((other) => marks[kind].commonPrefixLength(other[kind])));
    const sharedIrreversible = (lists: readonly Marks[]): IrreversibleCounts => ({
      orders: longestSharedPrefix("orders", lists),
      others: longestSharedPrefix("others", lists),
    });
    const isDamaged = details.untilMs !== undefined;
    const hasChangeLackedBy = (name: string, other: MarkedSource): boolean =>
      // Any change may lie beyond damage.
      isDamaged ||
      longestSharedPrefix("changes", [other.marks, ...listsGivenUpBy(name)]) < marks.changes.length;
    return {
      ...{ ...countIrreversible(marks), isExact: !isDamaged, ...details },
      isAncestor: isAncestor(sourceName, new Map(marked), origins),
      shared: bySource((_, other) => sharedIrreversible([other.marks])),
      givenUpBy: bySource((name) => sharedIrreversible(listsGivenUpBy(name))),
      exceeds: marked
        .filter(([name]) => name !== sourceName && isRelated(origins.get(name)?.origin))
        .filter(([name, other]) => hasChangeLackedBy(name, other))
        .map(([name]) => name),
    };
  });
}

/** Whether the local market descends from `source` through restores, or `undefined` if either could not be read. */
function isAncestor(
  source: string,
  marked: ReadonlyMap<string, MarkedSource>,
  origins: SourceOrigins,
): boolean | undefined {
  const local = marked.has("log") ? "log" : "disk";
  const candidate = origins.get(source);
  const market = origins.get(local);
  const localChanges = marked.get(local)?.marks.changes;
  if (!candidate || !market || !localChanges) return undefined;
  if (!descendsFrom(market.origin, candidate.origin)) return false;
  // Copies of one market have the same origin, so the ancestor is the copy that shares the most changes with the market.
  // In a tie, `source` is no ancestor if the other copy has given it up.
  const shared = (name: string): number =>
    marked.get(name)?.marks.changes.commonPrefixLength(localChanges) ?? 0;
  return [...origins].every(([name, copy]) => {
    if (name === source || copy?.origin.cluster !== candidate.origin.cluster) return true;
    const lead = shared(source) - shared(name);
    return lead > 0 || (lead === 0 && candidate.lastIndexGivenUpBy(copy) === 0);
  });
}

export const countIrreversible = ({ orders, others }: Marks): IrreversibleCounts => ({
  orders: orders.length,
  others: others.length,
});
