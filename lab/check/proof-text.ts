/** Describes a minimized history, so that a reader can verify its violation by hand without the full recording. */
import { checkByPosition } from "./by-position.ts";
import { explainContradiction } from "./explanation.ts";
import { isAmong, type Operation, type Recording, reportsVolume } from "./history.ts";
import { type Contradiction, checkLinearizable } from "./linearizable.ts";
import { describeFields } from "./timeline.ts";
import type { Violation } from "./verdict.ts";

/**
 * In a history with more operations than this, the timeline shows only the contradicting operations and their
 * neighbours.
 */
const drawnOperationsMax = 40;

/**
 * Describes the minimized history `proof`. `original` is the violation as it was found in the full history, which began
 * at `beganNs`. Those of the `cited` operations that `proof` has are always drawn.
 */
export function describeMinimizedHistory(
  proof: Recording,
  original: Violation,
  beganNs?: number,
  cited: readonly Operation[] = [],
) {
  const found = findViolationInMinimizedHistory(proof, original) ?? { violation: original };
  const { violation } = found;
  const { operations } = proof;
  const added = operations.filter((one) => isAmong(cited, one) && !isAmong(violation.operations, one));
  const essential = {
    ...found,
    violation: { ...violation, operations: [...violation.operations, ...added] },
  };
  const picture =
    operations.length > drawnOperationsMax
      ? `${explainContradiction(proof, essential, beganNs)}\nOnly these operations are drawn. With --json, "smallest" has all ${operations.length}.`
      : explainContradiction(proof, { ...found, violation: { ...violation, operations } }, beganNs);
  return { premises: describeHeaderAssumptions(proof), violation, picture };
}

/**
 * Checks the minimized history again, because the original violation's message may name operations that were removed.
 */
function findViolationInMinimizedHistory(proof: Recording, { rule }: Violation): Contradiction | undefined {
  if (rule === "linearizable") return checkLinearizable(proof).contradictions[0];
  const verdict = checkByPosition(proof);
  const violation = verdict.kind === "ok" ? undefined : verdict.violations.find((one) => one.rule === rule);
  return violation && { violation };
}
/**
 * Lines of text with the header's assumptions: the initial stock, the limits, and whether the history is complete.
 */
function describeHeaderAssumptions(proof: Recording): readonly string[] {
  const { complete, initial = [], linked, rules } = proof.header;
  const hidden = reportsVolume(proof) ? {} : { volume: undefined };
  const limits = describeFields(rules);
  return [
    ...initial.map(
      ({ item, ...state }) =>
        `In this excerpt, ${item} begins with ${describeFields({ ...state, ...hidden }).join(", ")}`,
    ),
    ...(linked === undefined ? [] : [`The linked items begin as ${JSON.stringify(linked)}`]),
    ...(limits.length === 0 ? [] : [`The market's rules: ${limits.join(", ")}`]),
    ...(complete ? ["Nothing else changes these items meanwhile: the recording claims to be complete"] : []),
  ];
}
