/**
 * Builds the operator's choices: to continue from the log, to create a market, or to restore a *source*. A source is "disk"
 * (this host's databases), "log", or the location of a *history*, which is one sequence of changes in the archive.
 *
 * For example, the log and the history A share orders 1 to 5, and then each took an order 6. Restoring A *gives up* (goes
 * on without) the log's order 6. Only the operator knows whether that order's customer was real, so each choice counts the
 * *irreversible changes* (orders, shipments, refunds and the like) that it loses. `facts.contents` has the counts of each
 * readable source.
 */
import { hash } from "node:crypto";
import { countOutcome, restorableSources } from "./count-outcome.ts";
import type { Count, Facts, IrreversibleCounts } from "./facts.ts";
import { canContinue, isDisputed, isLocal, isPartlyUnread, withoutOptional } from "./queries.ts";

/** `recover --json` prints this type, so the names of its fields cannot change. */
export interface Choice {
  /** Changes with what the operator agrees to, so that an outdated choice fails. */
  readonly id: string;
  readonly action: "continue" | "restore-archive" | "restore-disk" | "restore-log" | "create";
  /** Only for `restore-archive`: the history's location. `sourceOf` gives the source of the other actions. */
  readonly source?: string;
  /**
   * The name of the given-up source that last served real customers. The restore reads that source too, skips its order
   * numbers, and repeats its shipments, refunds, erasures and key revocations.
   */
  readonly served?: string;
  /** The sources that are given up as test copies, so that their erasures and revocations are not repeated. */
  readonly ignores?: readonly string[];
  /**
   * Further histories with real customers, whom the restore protects by repeating those histories' erasures and
   * revocations.
   */
  readonly protects?: readonly string[];
  /** The value of `--until`: the time to restore to. */
  readonly untilMs?: number;
  /** The numbers of irreversible changes that the choice keeps and loses. */
  readonly keeps: Count;
  readonly loses: Count;
  /**
   * The losses that `continue` or `create` accepts: `ID@120` gives up the history ID up to log index 120. Empty for a
   * restore, which gives up all other histories up to where they ended when the choice was offered.
   */
  readonly accepts: readonly string[];
}

/** The source from which a restore or `continue` goes on. Only the log can be continued; the disk must be restored. */
export const sourceOf = ({ action, source }: Choice): string =>
  source ?? (action === "restore-disk" ? "disk" : "log");

/** The local source with the market's newest readable state. */
export const localSourceOf = ({ disk, contents }: Facts): "disk" | "log" =>
  disk === "ahead-of-log" || !contents.log ? "disk" : "log";

/**
 * Whether the restore reads the market's log, and that log has every acknowledged order: a majority of the replicas has it,
 * and neither the disk nor the archive shows that it has lost entries. Any other source may lack the last orders.
 */
export const readsWholeLog = (choice: Choice, facts: Facts): boolean =>
  [sourceOf(choice), choice.served].includes("log") &&
  canContinue(facts) &&
  facts.disk !== "ahead-of-log" &&
  !isPartlyUnread(facts) &&
  // A history that the market has given up shows no loss.
  sourcesAheadOf(withoutOptional(facts), "log").length === 0;

/** Hashes the `terms` to which the operator agrees, so that the id changes when they do. */
export const choiceId = (action: Choice["action"], ...terms: readonly unknown[]): string =>
  `${action}-${hash("sha256", JSON.stringify(terms)).slice(0, 8)}`;

/** Unlike a restore's id, this id leaves the counts out, because a test copy that still sells would outdate the id at once. */
export function offerWithoutRestore(facts: Facts, action: "continue" | "create"): Choice {
  const stoppingTheStart = facts.histories.filter(isDisputed);
  const givenUp = stoppingTheStart.map(({ accept }) => accept);
  const counts = countOutcome(facts, action === "continue" ? "log" : undefined);
  const assumedTestCopies = action === "continue" ? sourcesAheadOf(facts, "log") : [];
  return { id: choiceId(action, givenUp), action, ...counts, accepts: givenUp, ignores: assumedTestCopies };
}

/**
 * In the example above, the choices are: restore A (the log was a test copy's), restore A with the log as `served`, and
 * restore the log with A as `served`. Keeping the log with A as a test copy needs no restore: that choice is `continue`.
 */
export function offerRestores(facts: Facts): readonly Choice[] {
  if (facts.log === "running") return [];
  const diskAndHistories = restorableSources(facts).filter((source) => source in facts.contents);
  const isLogUsable = "log" in facts.contents && facts.disk !== "ahead-of-log";
  const allSources = isLogUsable ? ["log", ...diskAndHistories] : diskAndHistories;
  // If most replicas have lost the log, it cannot be continued, so it is restored even without `served`. But the surviving
  // log must not lag behind the history that the market itself has archived (`isOwn`).
  const aheadOfLog = sourcesAheadOf(facts, "log");
  const logLags = facts.histories.some(({ isOwn, location }) => isOwn && aheadOfLog.includes(location));
  const restoredAlone = facts.lacksMajority && !logLags ? allSources : diskAndHistories;
  return [
    ...restoredAlone.map((source) => offerRestore(facts, source)),
    ...allSources.flatMap((source) =>
      sourcesAheadOf(facts, source).map((served) => offerRestore(facts, source, served)),
    ),
  ];
}

function offerRestore(facts: Facts, source: string, served?: string): Choice {
  const action = isLocal(source) ? (`restore-${source}` as const) : "restore-archive";
  const counts = countOutcome(facts, source);
  const servedIfAny = served === undefined ? [] : [served];
  return {
    id: choiceId(action, source, counts, ...servedIfAny),
    action,
    ...(!isLocal(source) && { source }),
    ...(served !== undefined && { served }),
    ...counts,
    accepts: [],
    ignores: sourcesAheadOf(facts, source, ...servedIfAny),
  };
}

/**
 * Offers to restore each history to the time of `--until`. A history with 8 orders, of which it had 5 at that time, loses 3
 * more orders than a restore to its end. `undo`, the value of `--undo`, names changes that the restore must not repeat.
 */
export function offerEarlierTime(facts: Facts): readonly Choice[] {
  const { histories, contents, untilMs, undo } = facts;
  const local = localSourceOf(facts);
  return histories.flatMap(({ location, isContinued }) => {
    const atEnd = contents[location];
    const kept = atEnd?.atUntil;
    if (atEnd === undefined || kept === undefined || untilMs === undefined) return [];
    // If the local data continues this history, it served the same customers, and may have irreversible changes that are
    // not archived yet.
    const mayHaveServed =
      isContinued && local in contents ? [local] : [undefined, ...sourcesAheadOf(facts, location)];
    return mayHaveServed.map((served) => {
      const restoreToEnd = offerRestore(facts, location, served);
      const lost = (kind: keyof IrreversibleCounts): number =>
        restoreToEnd.loses[kind] + (atEnd[kind] - kept[kind]);
      const isExact = restoreToEnd.loses.isExact && atEnd.isExact;
      return {
        ...restoreToEnd,
        id: choiceId(restoreToEnd.action, restoreToEnd.id, untilMs, undo),
        untilMs,
        keeps: { orders: kept.orders, others: kept.others, isExact: true },
        loses: { orders: lost("orders"), others: lost("others"), isExact },
      };
    });
  });
}

/**
 * Lists the sources that are *ahead* of each of `bases`: they began like the base, and have a change that the base neither
 * has nor has given up. `contents[A].exceeds` lists the sources of which A is ahead.
 */
function sourcesAheadOf(
  { contents, histories, disk }: Facts,
  ...bases: readonly string[]
): readonly string[] {
  const counted = Object.keys(contents);
  // An intact disk is a prefix of the log, and a continued history is a prefix of the local data. Neither is listed.
  const isPrefixOfLocal = (source: string): boolean => {
    if (source === "disk") return disk === "intact" && "log" in contents;
    return counted.some(isLocal) && histories.some((each) => each.isContinued && each.location === source);
  };
  // `exceeds` comes from the feeds. The verdict also covers requests that no feed shows.
  const isLackedLocally = (source: string): boolean =>
    histories.some((each) => each.location === source && each.isRelated && each.verdict === "missing");
  const isAhead = (source: string): boolean =>
    bases.every(
      (base) => contents[source]?.exceeds?.includes(base) || (isLocal(base) && isLackedLocally(source)),
    );
  return counted.filter((source) => !isPrefixOfLocal(source) && isAhead(source));
}
