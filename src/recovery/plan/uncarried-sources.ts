/** Finds the histories whose shipments and refunds a choice cannot carry over, so that the operator is told of them. */
import { parseTimelineLocation } from "../../storage/archive/reading/find-market.ts";
import { type Choice, type Facts, isDeclaredTest, isLocal, type Sales, sourceOf } from "./plan.ts";

/** The related sources from which a restore carries nothing over, although they have sales of these `kinds` that it lacks. */
export function listUncarriedSources(
  choice: Choice,
  facts: Facts,
  kinds: readonly (keyof Sales)[],
): readonly string[] {
  const [{ action, served = "", ignores = [] }, source] = [choice, sourceOf(choice)];
  if (!action.startsWith("restore")) return [];
  const tests = facts.histories.filter((each) => isDeclaredTest(each, facts)).map(({ location }) => location);
  return Object.entries(facts.contents).flatMap(([other, { shared, ...sales }]) => {
    const isRelated = ignores.includes(other) || (shared[source]?.orders ?? 0) > 0;
    const hasOwn = (kind: keyof Sales): boolean =>
      [source, served].every((read) => sales[kind] > (shared[read]?.[kind] ?? 0));
    // Besides `served`, a restore carries over only from the unforked folders beside an archived source.
    const isInForkedFolder = parseTimelineLocation(other).folder !== other;
    const isUnread = isInForkedFolder || (ignores.includes(other) && [source, other].some(isLocal));
    return isRelated && kinds.some(hasOwn) && isUnread && !tests.includes(other) ? other : [];
  });
}
