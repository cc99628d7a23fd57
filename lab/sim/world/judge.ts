/** Applies the checkers (lab/check) to the recorded operations. */
import { checkByPosition } from "../../check/by-position.ts";
import { explain } from "../../check/explanation.ts";
import type { Recording } from "../../check/history.ts";
import { checkLinearizable } from "../../check/linearizable.ts";
import { timeline } from "../../check/timeline.ts";

/** The maximum number of violations described in full. */
const violationsShownMax = 3;

/** Check by positions; `undefined` if the history is correct. */
export function judgeByPosition(history: Recording): string | undefined {
  const verdict = checkByPosition(history);
  if (verdict.kind === "ok") return undefined;
  const told = verdict.violations
    .slice(0, violationsShownMax)
    .map(({ rule, message, operations }) => `${rule}: ${message}\n${timeline(history, operations)}`);
  return [`${verdict.violationsTotal} violations`, ...told].join("\n");
}

/** Search for a linearization, without positions; `undefined` if one exists, or if the search was given up. */
export function judgeBySearch(history: Recording): string | undefined {
  const { contradictions } = checkLinearizable(history);
  const told = contradictions.slice(0, violationsShownMax).map((contradiction) => {
    const { rule, message } = contradiction.violation;
    return `${rule}: ${message}\n${explain(history, contradiction)}`;
  });
  return told.length === 0 ? undefined : ["not linearizable", ...told].join("\n");
}
