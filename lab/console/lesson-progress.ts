/**
 * Reports to the web console which steps of each lesson the user has completed, using the same checks as `bazaar
 * lesson`.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { LessonProgress } from "../../src/ui/model/lesson-progress.ts";
import { gatherEvidence } from "../lessons/evidence.ts";
import { lessons } from "../lessons/lessons.ts";
import { evaluateLessonSteps, isStepMissing } from "../lessons/progress.ts";

const marketStepsTimeoutMs = 20_000;
const pollMs = 500;

/**
 * Returns the progress of every lesson. If `waits` is true, it first waits for steps that the market takes by itself,
 * such as an election.
 */
export async function lessonProgress(directory: string, waits: boolean): Promise<readonly LessonProgress[]> {
  const references = lessons.map((_, i) => `lesson-${i + 1}`);
  const until = performance.now() + marketStepsTimeoutMs;
  for (;;) {
    const evidence = await gatherEvidence(directory, references);
    const all = lessons.map((lesson, i) => evaluateLessonSteps(lesson, references[i] ?? "", evidence));
    const underWay = all.some((steps) => steps.find(isStepMissing)?.by === "market");
    if (!waits || !underWay || performance.now() > until) {
      return all.map((steps) => {
        return { isDone: !steps.some(isStepMissing), seen: steps.flatMap(({ seen }) => seen ?? []) };
      });
    }
    await sleep(pollMs);
  }
}
