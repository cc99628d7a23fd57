/** Applies the checkers (lab/check) to the recorded operations. */
import { checkByPosition } from "../../check/by-position.ts";
import { explainContradiction } from "../../check/explanation.ts";
import type { Recording } from "../../check/history.ts";
import { checkLinearizable } from "../../check/linearizable.ts";
import { drawTimeline } from "../../check/timeline.ts";

/** The maximum number of violations described in full. */
const violationsShownMax = 3;

/**
 * Checks the history by replaying its operations in the order of the log positions in their replies. Returns a
 * description of the violations, or `undefined` if there are none.
 */
export function judgeByPosition(history: Recording): string | undefined {
  const verdict = checkByPosition(history);
  if (verdict.kind === "ok") return undefined;
  const told = verdict.violations
    .slice(0, violationsShownMax)
    .map(({ rule, message, operations }) => `${rule}: ${message}\n${drawTimeline(history, operations)}`);
  return [`${verdict.violationsTotal} violations`, ...told].join("\n");
}

/**
 * Checks the history by searching for a linearization, without using log positions. Returns a description of the
 * violations, or `undefined` if a linearization exists or the search gave up.
 */
export function judgeBySearch(history: Recording): string | undefined {
  const { contradictions } = checkLinearizable(history);
  const told = contradictions.slice(0, violationsShownMax).map((contradiction) => {
    const { rule, message } = contradiction.violation;
    return `${rule}: ${message}\n${explainContradiction(history, contradiction)}`;
  });
  return told.length === 0 ? undefined : ["not linearizable", ...told].join("\n");
}
