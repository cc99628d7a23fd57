/**
 * Reports to the web console which steps of each lesson the user has completed, using the same checks as `bazaar
 * lesson`.
 */
import type { LessonProgress, LessonVerdict } from "../../src/ui/model/lesson-progress.ts";
import { poll } from "../harness/wait.ts";
import { gatherEvidence } from "../lessons/evidence.ts";
import type { Lesson, LessonStep } from "../lessons/lesson.ts";
import { lessons, referenceOf } from "../lessons/lessons.ts";
import { evaluateLessonSteps, isStepMissing, lessonObstacle } from "../lessons/progress.ts";
import { findLessonItem, type LessonMarket, noItemObstacle } from "./lesson-driver.ts";
import { runLessonScript } from "./lesson-scripts.ts";

const evidenceTimeoutMs = 20_000;

export async function lessonProgress(market: LessonMarket): Promise<readonly LessonProgress[]> {
  const evidence = await gatherEvidence(market.directory, lessons.map(referenceOf));
  // A market that does not answer may still have an item, and a run first heals its faults.
  const lacksItem = await findLessonItem(market).then(
    (item) => item === undefined,
    () => false,
  );
  return lessons.map((lesson) => ({
    isDone: !evaluateLessonSteps(lesson, referenceOf(lesson), evidence).some(isStepMissing),
    obstacle: lessonObstacle(lesson, evidence.cluster) ?? (lacksItem ? noItemObstacle : undefined),
  }));
}

/** Runs a lesson, and judges the attempt that began with the run's own order. */
export async function runLesson(market: LessonMarket, lesson: Lesson): Promise<LessonVerdict> {
  const reference = referenceOf(lesson);
  const gather = () => gatherEvidence(market.directory, [reference]);
  const obstacle = lessonObstacle(lesson, (await gather()).cluster);
  if (obstacle !== undefined) throw new Error(obstacle);
  const client = await runLessonScript(market, lesson);
  const judge = async (): Promise<readonly LessonStep[]> =>
    evaluateLessonSteps(lesson, reference, await gather(), client.order);
  // The market takes some steps by itself, and its processes log them a moment later.
  const complete = await poll(async () => {
    const steps = await judge().catch(() => undefined);
    return steps?.some(isStepMissing) === false && steps;
  }, evidenceTimeoutMs);
  const steps = complete ?? (await judge());
  return {
    isDone: client.isAsPromised && !steps.some(isStepMissing),
    seen: [...steps.flatMap(({ seen }) => seen ?? []), client.saw],
  };
}
