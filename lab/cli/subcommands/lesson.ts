/** `lesson N`: checks whether the reader of docs/course has completed a lesson. Without a number it lists all lessons. */

import type { FlagsOf } from "../../../src/cli/arguments/subcommand-table.ts";
import { type ExitCode, exitCodes, usageFailure } from "../../../src/lib/command-line/command-failure.ts";
import { poll } from "../../../src/lib/waiting.ts";
import { gatherEvidence } from "../../lessons/evidence.ts";
import type { LessonEvidence, LessonStep } from "../../lessons/lesson.ts";
import { lessons, referenceOf } from "../../lessons/lessons.ts";
import { evaluateLessonSteps, isStepMissing, repairSteps } from "../../lessons/progress.ts";

/**
 * How long `lesson N` waits for the market to recover. An election takes under a second, but recovering a replica's log
 * may take longer.
 */
const lessonTimeoutMs = 15_000;
const overviewTimeoutMs = 2_000;
const pollMs = 200;

/**
 * Returns the lessons' steps, each marked as done or missing. While the next missing step is one that the market takes
 * by itself, such as an election, it polls for up to `withinMs`.
 */
function waitForMarketSteps(
  data: string,
  references: readonly string[],
  withinMs: number,
  steps: (evidence: LessonEvidence) => readonly (readonly LessonStep[])[],
): Promise<readonly (readonly LessonStep[])[]> {
  const isUnderWay = (each: readonly LessonStep[]): boolean => each.find(isStepMissing)?.by === "market";
  const look = async () => steps(await gatherEvidence(data, references));
  return poll({ withinMs, everyMs: pollMs }, look, (seen) => !seen.some(isUnderWay));
}

async function printLessonOverview(data: string): Promise<ExitCode> {
  const all = await waitForMarketSteps(data, lessons.map(referenceOf), overviewTimeoutMs, (evidence) =>
    lessons.map((lesson) => evaluateLessonSteps(lesson, referenceOf(lesson), evidence)),
  );
  for (const [i, { title, page }] of lessons.entries()) {
    const mark = all[i]?.some(isStepMissing) ? " " : "✓";
    process.stdout.write(`${mark} ${i + 1}  ${title.padEnd(40)}  docs/course/${page}\n`);
  }
  return exitCodes.ok;
}

export async function run(flags: FlagsOf<"lesson">, [number]: readonly string[]): Promise<ExitCode> {
  if (number === undefined) return await printLessonOverview(flags.data);
  const chosen = lessons[Number(number) - 1];
  if (chosen === undefined)
    throw usageFailure(`There is no such lesson. Choose one from 1 to ${lessons.length}.`);
  const [steps = []] = await waitForMarketSteps(
    flags.data,
    [referenceOf(chosen)],
    lessonTimeoutMs,
    (evidence) => {
      const seen = evaluateLessonSteps(chosen, referenceOf(chosen), evidence);
      return [seen.some(isStepMissing) ? seen : [...seen, ...repairSteps(evidence.cluster)]];
    },
  );
  for (const { seen, missing } of steps) {
    process.stdout.write(seen === undefined ? `→ ${missing}\n` : `✓ ${seen}\n`);
  }
  const isDone = !steps.some(isStepMissing);
  process.stdout.write(isDone ? `You have seen lesson ${number}.\n` : `Lesson ${number} is not done yet.\n`);
  return isDone ? exitCodes.ok : exitCodes.verification;
}
