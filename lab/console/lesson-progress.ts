/**
 * Reports to the web console which steps of each lesson the user has completed, using the same checks as `bazaar
 * lesson`.
 */
import type { LessonProgress } from "../../src/ui/model/lesson-progress.ts";
import { poll } from "../harness/wait.ts";
import { gatherEvidence } from "../lessons/evidence.ts";
import type { Lesson, LessonEvidence } from "../lessons/lesson.ts";
import { lessons, referenceOf } from "../lessons/lessons.ts";
import { evaluateLessonSteps, isStepMissing } from "../lessons/progress.ts";

const evidenceTimeoutMs = 20_000;

function progressOf(lesson: Lesson, evidence: LessonEvidence): LessonProgress {
  const steps = evaluateLessonSteps(lesson, referenceOf(lesson), evidence);
  return { isDone: !steps.some(isStepMissing), seen: steps.flatMap(({ seen }) => seen ?? []) };
}

/** Returns the furthest attempt at every lesson. */
export async function lessonProgress(directory: string): Promise<readonly LessonProgress[]> {
  const evidence = await gatherEvidence(directory, lessons.map(referenceOf));
  return lessons.map((lesson) => progressOf(lesson, evidence));
}

/**
 * Judges the run that began at `startedAt`, in Unix milliseconds, and nothing earlier. It waits for the evidence, because
 * restarted replicas know only after an election what is committed, and for all processes, so that the next run can begin.
 */
export async function runProgress(
  directory: string,
  lesson: Lesson,
  startedAt: number,
): Promise<LessonProgress> {
  const gather = async (): Promise<LessonEvidence> => {
    const { cluster, events, requests } = await gatherEvidence(directory, [referenceOf(lesson)]);
    return {
      cluster,
      events: events.since(startedAt),
      requests: requests.filter(({ at }) => at >= startedAt),
    };
  };
  const complete = await poll(async () => {
    const evidence = await gather().catch(() => undefined);
    const isUp = evidence?.cluster.processes.every(({ life }) => life === "ready");
    return evidence && isUp && progressOf(lesson, evidence).isDone && evidence;
  }, evidenceTimeoutMs);
  return progressOf(lesson, complete ?? (await gather()));
}
