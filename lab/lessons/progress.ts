/** Computes how far a reader has come with a lesson. */
import { standaloneObstacle } from "../../src/health/majority.ts";
import { commandToType } from "../../src/lib/command-to-type.ts";
import type { ClusterStatus } from "../../src/protocol/process.ts";
import {
  type Lesson,
  type LessonEvidence,
  type LessonRequest,
  type LessonStep,
  marketStep,
  type PlacedOrder,
  readerStep,
} from "./lesson.ts";

export const isStepMissing = ({ seen }: LessonStep): boolean => seen === undefined;

function completedStepCount(steps: readonly LessonStep[]): number {
  const missing = steps.findIndex(isStepMissing);
  return missing === -1 ? steps.length : missing;
}

const isPlacedOrder = (request: LessonRequest): request is PlacedOrder => request.outcome.kind === "placed";

/** Says why this market cannot show the lesson, if it cannot. */
export const lessonObstacle = (lesson: Lesson, cluster: ClusterStatus): string | undefined =>
  cluster.standalone ? standaloneObstacle : lesson.obstacle?.(cluster);

const missingStep = (hint: string): LessonStep => ({ seen: undefined, missing: hint, by: "reader" });

/**
 * Returns the reader's progress in a lesson: its steps up to and including the first one that is not done. Each order
 * with the lesson's `reference` starts a new attempt. The attempt that got furthest is reported, and the latest one if
 * there is a tie. With `orderNumber`, only the attempt that began with that order counts.
 */
export function evaluateLessonSteps(
  lesson: Lesson,
  reference: string,
  evidence: LessonEvidence,
  orderNumber?: number,
): readonly LessonStep[] {
  const requests = evidence.requests.filter((request) => request.reference === reference);
  const none =
    requests.length === 0
      ? `No order names this lesson: send the order from the lesson's page, with "reference": "${reference}".`
      : "Your order was refused, so the lesson cannot continue. Order an item that exists and is in stock.";
  let best: readonly LessonStep[] = [missingStep(none)];
  for (const order of requests.filter(isPlacedOrder)) {
    const { outcome, quantity, item } = order;
    if (orderNumber !== undefined && orderNumber !== outcome.order) continue;
    const placed = `Order ${outcome.order}, for ${quantity} ${item}, was carried out.`;
    const steps = [readerStep(order, () => placed, none), ...lesson.steps(order, { ...evidence, requests })];
    if (completedStepCount(steps) >= completedStepCount(best)) best = steps;
  }
  const obstacle = lessonObstacle(lesson, evidence.cluster);
  if (obstacle !== undefined && best.some(isStepMissing)) return [missingStep(obstacle)];
  return best.slice(0, completedStepCount(best) + 1);
}

/**
 * Returns a lesson's final steps, which check that the reader has repaired all faults, because the next lesson uses the
 * same market.
 */
export function repairSteps({ processes, links, leader }: ClusterStatus): readonly LessonStep[] {
  const states = new Set(processes.map(({ life }) => life));
  const subcommand = links
    ? "heal"
    : states.has("paused")
      ? "resume all"
      : states.has("down") || states.has("failed")
        ? "start all"
        : "";
  return [
    readerStep(
      subcommand === "" ? subcommand : undefined,
      () => "Every fault is undone.",
      `Repair what you broke: ${commandToType(subcommand)}`,
    ),
    marketStep(leader ?? undefined, (name) => `${name} leads.`, "Nobody leads yet."),
  ];
}
