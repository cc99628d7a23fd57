/** `lesson N`: checks whether the reader of docs/course has completed a lesson. Without a number it lists all lessons. */

import { rewriteCommandHints } from "../../../src/cli/arguments/invocation.ts";
import type { FlagsOf } from "../../../src/cli/arguments/subcommand-table.ts";
import { type ExitCode, exitCodes, usageFailure } from "../../../src/lib/command-line/command-failure.ts";
import { poll } from "../../../src/lib/waiting.ts";
import { gatherEvidence } from "../../lessons/evidence.ts";
import type { Evidence, Step } from "../../lessons/lesson.ts";
import { lessons } from "../../lessons/lessons.ts";
import { isMissing, progressOf, repairSteps } from "../../lessons/progress.ts";

/**
 * How long `lesson N` waits for the market to recover. An election takes under a second, but recovering a replica's log
 * may take longer.
 */
const lessonWithinMs = 15_000;
const overviewWithinMs = 2_000;
const pollMs = 200;

const referenceOf = (i: number): string => `lesson-${i + 1}`;

/**
 * Returns the lessons' steps, each marked as done or missing. While the next missing step is one that the market takes
 * by itself, such as an election, it polls for up to `withinMs`.
 */
function waitForMarketSteps(
  data: string,
  references: readonly string[],
  withinMs: number,
  steps: (evidence: Evidence) => readonly (readonly Step[])[],
): Promise<readonly (readonly Step[])[]> {
  const isUnderWay = (each: readonly Step[]): boolean => each.find(isMissing)?.by === "market";
  const look = async () => steps(await gatherEvidence(data, references));
  return poll({ withinMs, everyMs: pollMs }, look, (seen) => !seen.some(isUnderWay));
}

async function overview(data: string): Promise<ExitCode> {
  const references = lessons.map((_, i) => referenceOf(i));
  const all = await waitForMarketSteps(data, references, overviewWithinMs, (evidence) =>
    lessons.map((lesson, i) => progressOf(lesson, referenceOf(i), evidence)),
  );
  for (const [i, { title, page }] of lessons.entries()) {
    const mark = all[i]?.some(isMissing) ? " " : "✓";
    process.stdout.write(`${mark} ${i + 1}  ${title.padEnd(40)}  docs/course/${page}\n`);
  }
  return exitCodes.ok;
}

export async function run(flags: FlagsOf<"lesson">, [number]: readonly string[]): Promise<ExitCode> {
  if (number === undefined) return await overview(flags.data);
  const i = Number(number) - 1;
  const chosen = lessons[i];
  if (chosen === undefined) throw usageFailure(`There are lessons 1 to ${lessons.length}.`);
  const [steps = []] = await waitForMarketSteps(flags.data, [referenceOf(i)], lessonWithinMs, (evidence) => {
    const seen = progressOf(chosen, referenceOf(i), evidence);
    return [seen.some(isMissing) ? seen : [...seen, ...repairSteps(evidence.cluster)]];
  });
  for (const { seen, missing } of steps) {
    process.stdout.write(
      seen === undefined ? `→ ${rewriteCommandHints(missing, process.env)}\n` : `✓ ${seen}\n`,
    );
  }
  const isDone = !steps.some(isMissing);
  process.stdout.write(isDone ? `You have seen lesson ${number}.\n` : `Lesson ${number} is not done yet.\n`);
  return isDone ? exitCodes.ok : exitCodes.verification;
}
