/**
 * Builds the *ways back*, which `recover` offers even if the market can start. For example, the market B was restored from
 * the history A as of 09:14, and the operator now wants all of A again. A *history* is one sequence of changes in the archive.
 * It is *disputed* if it stops a start: it has changes that the market lacks, or is a restore of the market that ran later.
 */
import { type Choice, choiceId, localSourceOf, offerEarlierTime } from "./choices.ts";
import { countWayBack } from "./count-outcome.ts";
import type { Facts, History } from "./facts.ts";
import { isDeclaredTest, isDisputed, withoutOptional } from "./queries.ts";

/** The restores of `--until` that a running market would be offered once it has stopped. */
export function previewRestores(facts: Facts): readonly Choice[] {
  if (facts.log !== "running" || facts.untilMs === undefined) return [];
  return [...offerEarlierTime(withoutOptional(facts)), ...offerWaysBack(facts)];
}

/**
 * Offers to go back to each history that the market has forked from, whole or up to `--until`. *Related* histories have a
 * common beginning with the market. *Ancestors*, from which the market was restored, come first.
 */
export function offerWaysBack(facts: Facts): readonly Choice[] {
  const { histories, contents, untilMs, undo = [] } = facts;
  // A restore reports the orders that it drops from only one history, here the market's. A disputed history's would be
  // missed.
  if (histories.some(isDisputed)) return [];
  const related = histories.filter(({ isRelated }) => isRelated);
  const continuedLocation = related.find(({ isContinued }) => isContinued)?.location;
  // Real customers used the present market last. Its newest state is local, or else in the history that the market
  // continues.
  const servedLast = [localSourceOf(facts), continuedLocation].find(
    (source) => source !== undefined && source in contents,
  );
  // The market's present history had real customers, whatever `--undo` declares.
  const realHistories = related.filter(
    (each) => each.location === continuedLocation || !isDeclaredTest(each, facts),
  );
  // The restore `protects` the customers of these histories: it repeats their erasures of personal data and revocations of keys.
  const realLocations = realHistories.map(({ location }) => location);
  const continuedAtUntil = continuedLocation === undefined ? undefined : contents[continuedLocation]?.atUntil;
  const rank = ({ location }: History): number => (contents[location]?.isAncestor ? 0 : 1);
  const ancestorsFirst = realHistories.toSorted((a, b) => rank(a) - rank(b));
  return ancestorsFirst.flatMap(({ location: source, verdict, isContinued }) => {
    const atUntil = contents[source]?.atUntil;
    const keptContents = untilMs === undefined ? contents[source] : atUntil;
    // A time before the fork is already offered as a time of the continued history.
    const isBeforeFork =
      atUntil && atUntil.atMs === continuedAtUntil?.atMs && atUntil.position === continuedAtUntil.position;
    const isPresentOrGivenUp = verdict === "clear";
    if (isContinued || !isPresentOrGivenUp || keptContents === undefined || isBeforeFork) return [];
    const counts = countWayBack(facts, source, keptContents);
    return {
      id: choiceId("restore-archive", source, servedLast, realLocations.toSorted(), counts, untilMs, undo),
      action: "restore-archive",
      source,
      ...(servedLast !== undefined && { served: servedLast }),
      ...(untilMs !== undefined && { untilMs }),
      protects: realLocations,
      ...counts,
      accepts: [],
    };
  });
}
