/**
 * Finds the *uncarried* sources: those whose irreversible changes (orders, shipments, refunds and the like) a chosen
 * restore neither keeps nor repeats, so that the operator is told of them. A *source* is "disk", "log", or an archived
 * history's location:
 *
 *     ARCHIVE/M1      the only history of the market M1
 *     ARCHIVE/M2/A    two histories (*timelines*) of M2, which ran both on its data and on a copy of that data
 *     ARCHIVE/M2/B
 *
 * A restore of M2/A repeats the shipments and refunds of M1, if the two have a common beginning. It repeats those of M2/B,
 * the disk or the log only if the choice names that source as `served`: as the one that had the real customers.
 */
import { parseTimelineLocation } from "../../storage/archive/reading/find-market.ts";
import { type Choice, sourceOf } from "./choices.ts";
import type { Contents, Facts, IrreversibleCounts } from "./facts.ts";
import { isDeclaredTest, isLocal } from "./queries.ts";

/** True for ARCHIVE/M2/A. False for ARCHIVE/M1, "disk" and "log". */
const sharesItsFolder = (source: string): boolean => parseTimelineLocation(source).folder !== source;

/** Considers only irreversible changes of these `kinds`, and leaves out the sources that the operator has declared to be test copies. */
export function listUncarriedSources(
  choice: Choice,
  facts: Facts,
  kinds: readonly (keyof IrreversibleCounts)[],
): readonly string[] {
  if (!choice.action.startsWith("restore")) return [];
  const restoredSource = sourceOf(choice);
  const namedSources = choice.served === undefined ? [restoredSource] : [restoredSource, choice.served];
  // The choice `ignores` the sources that are *ahead*: they began like the restored source, and have changes that it would
  // lose.
  const sourcesAhead = choice.ignores ?? [];
  const declaredTestCopies = facts.histories
    .filter((each) => isDeclaredTest(each, facts))
    .map(({ location }) => location);
  // A source with 8 orders, of which it shares 5 with a named source, has 3 orders beyond that source.
  const hasChangesBeyondNamed = (contents: Contents): boolean =>
    kinds.some((kind) =>
      namedSources.every((named) => contents[kind] > (contents.shared[named]?.[kind] ?? 0)),
    );
  const isUncarried = (other: string, contents: Contents): boolean => {
    if (declaredTestCopies.includes(other) || !hasChangesBeyondNamed(contents)) return false;
    const isAhead = sourcesAhead.includes(other);
    // A history like M2/B matters if it began like the restored source. Being ahead proves that, and so does a shared
    // order.
    if (sharesItsFolder(other)) return isAhead || (contents.shared[restoredSource]?.orders ?? 0) > 0;
    // A restore finds other sources only from within the archive. So here `other` is not found, which matters if it is
    // ahead.
    if (isLocal(restoredSource) || isLocal(other)) return isAhead;
    // The restore finds and reads a history like M1.
    return false;
  };
  return Object.entries(facts.contents)
    .filter(([other, contents]) => isUncarried(other, contents))
    .map(([other]) => other);
}
