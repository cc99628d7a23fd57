/**
 * Implements `sim --log course`: simulates an unsafe published protocol with one seed after another, until every
 * expected kind of violation is found. For each kind, it reports a minimized history that proves it, and the command
 * that replays it. With `--fault-model`, it runs all seeds, and counts the histories that show each kind.
 */
import { commandToType } from "../../src/lib/command-to-type.ts";
import type { DialectName } from "../../src/protocol/dialects.ts";
import type { Recording } from "../check/history.ts";
import { expectations } from "./course/expectations.ts";
import { replayTask, runTasks, type SeedRange } from "./runner.ts";
import { formatViolation, type ViolationKind, violationDescriptions } from "./world/course-violations.ts";
import { type FaultModel, faultModels, type Task, type TaskResult } from "./world/task.ts";

export interface ViolationSearchOptions extends SeedRange {
  readonly protocol: DialectName;
  /**
   * Restricts the injected faults to those of this fault model. The search then runs all seeds, and expects no
   * particular violation.
   */
  readonly model?: FaultModel | undefined;
}

/** A kind of violation, with a simulated history that proves that it can happen. */
export interface ViolationProof {
  readonly kind: ViolationKind;
  /** The lowest seed whose simulated history shows the violation. */
  readonly seed: number;
  /** The number of histories that were simulated until this violation was found. */
  readonly histories: number;
  /** The command that replays the history. */
  readonly replay: string;
  readonly recording: Recording;
}

export type ViolationSearch = Awaited<ReturnType<typeof searchViolations>>;

/** The wall-clock time limit for one history. */
const historyLimitMs = 120_000;

function replayCommand(seed: number, { protocol, seconds, faults, model }: ViolationSearchOptions): string {
  const modelFlag = model === undefined ? "" : ` --fault-model ${model}`;
  return `${commandToType("sim")} --protocol ${protocol} --seed ${seed} --seconds ${seconds}${faults ? modelFlag : " --no-faults"}`;
}

function taskForSeed(
  seed: number,
  { protocol, seconds, faults, model }: ViolationSearchOptions,
  traced: boolean,
): Task {
  return { seed, ms: seconds * 1_000, faults, traced, log: "course", protocol, model };
}

function* tasksForAllSeeds(options: ViolationSearchOptions): Generator<Task> {
  for (let i = 0; i < options.seeds; i++) yield taskForSeed(options.from + i, options, false);
}

/**
 * Passes results on to `take` in the order of their seeds, until it returns true. Workers finish out of order, and the
 * counts must not depend on their timing.
 */
function inSeedOrder(from: number, take: (answer: TaskResult) => boolean): (answer: TaskResult) => boolean {
  const waiting = new Map<number, TaskResult>();
  let nextSeed = from;
  let isDone = false;
  return (answer) => {
    waiting.set(answer.seed, answer);
    for (let next = waiting.get(nextSeed); next !== undefined && !isDone; next = waiting.get(nextSeed)) {
      waiting.delete(nextSeed++);
      isDone = take(next);
    }
    return isDone;
  };
}

/**
 * Simulates one seed after another, and collects the violations found. Rejects if a run crashes instead of producing a
 * verdict.
 */
export async function searchViolations(options: ViolationSearchOptions) {
  const began = performance.now();
  const { protocol, from, faults, model, workers } = options;
  const requiredViolations = expectations[protocol].knownViolations;
  /**
   * The number of histories that prove each kind of violation; one history may prove several. `other` counts rejected
   * histories that prove none of the known kinds.
   */
  const counts: Partial<Record<ViolationKind | "other", number>> = {};
  const proofs = new Map<ViolationKind, ViolationProof>();
  /** `rejected` counts the histories for which no sequential execution explains the answers. */
  const sums = { histories: 0, rejected: 0, operations: 0 };
  let failure: string | undefined;
  const count = (answer: TaskResult): boolean => {
    const { seed } = answer;
    sums.histories++;
    if (answer.kind === "ok") {
      sums.operations += answer.verdict.operations;
      return false;
    }
    if (answer.violations === undefined) {
      failure ??= `${replayCommand(seed, options)}\n${answer.message}`;
      return true;
    }
    sums.rejected++;
    sums.operations += answer.history.length;
    if (answer.violations.length === 0) counts.other = (counts.other ?? 0) + 1;
    for (const { kind, recording } of answer.violations) {
      counts[kind] = (counts[kind] ?? 0) + 1;
      if (proofs.has(kind)) continue;
      proofs.set(kind, {
        kind,
        seed,
        histories: seed - from + 1,
        replay: replayCommand(seed, options),
        recording,
      });
    }
    return model === undefined && requiredViolations.every((kind) => proofs.has(kind));
  };
  const answered = inSeedOrder(from, count);
  await runTasks({ tasks: tasksForAllSeeds(options), limitMs: historyLimitMs, workers, answered });
  if (failure !== undefined) throw new Error(failure);
  return {
    ...sums,
    counts,
    proofs: typedKeys(violationDescriptions).flatMap((kind) => proofs.get(kind) ?? []),
    /** The kinds of violation that the search was required to find, but did not. */
    missing: faults && model === undefined ? requiredViolations.filter((kind) => !proofs.has(kind)) : [],
    realSeconds: (performance.now() - began) / 1_000,
  };
}

const typedKeys = <Kind extends string>(table: Readonly<Record<Kind, string>>): readonly Kind[] =>
  Object.keys(table) as Kind[];

/** Whether the result is as expected: violations with faults, none without. */
export function isExpectedSearchResult(
  { missing, rejected }: ViolationSearch,
  { faults }: ViolationSearchOptions,
): boolean {
  return faults ? missing.length === 0 : rejected === 0;
}

/** Run one seed with its trace and print its violations. Returns whether the result is as expected. */
export async function replayCourse(options: ViolationSearchOptions): Promise<boolean> {
  return (
    (await replayTask(taskForSeed(options.from, options, true), "accepted", "REJECTED")) !== options.faults
  );
}

/** Formats the search's result for the terminal. */
export function formatSearch(result: ViolationSearch, options: ViolationSearchOptions): string {
  const { histories, rejected, operations, proofs, missing, realSeconds } = result;
  const told = proofs.map((proof) => {
    const after = `seed ${proof.seed}, ${ordinal(proof.histories)} history`;
    return `${formatViolation(proof, expectations[options.protocol].orderNumbers)}\n    ${after}: ${proof.replay}\n`;
  });
  const sums = `${histories} histories, ${operations} operations, ${rejected} histories rejected, ${realSeconds.toFixed(1)} s`;
  return [
    ...told,
    ...missing.map((kind) => `NOT FOUND: ${kind}: ${violationDescriptions[kind]}`),
    sums,
    formatConclusion(result, options),
  ].join("\n");
}

function formatConclusion(
  { missing, rejected, counts }: ViolationSearch,
  { protocol, faults, model }: ViolationSearchOptions,
): string {
  if (model !== undefined) {
    const rows = [...typedKeys(violationDescriptions), "other" as const].map(
      (kind) => `${String(counts[kind] ?? 0).padStart(7)}  ${kind}`,
    );
    return [`Histories with each violation, if ${faultModels[model]}:`, ...rows].join("\n");
  }
  if (!faults)
    return rejected === 0
      ? "Accepted: without faults and concurrency the protocol is correct."
      : "REJECTED, although there were no faults.";
  if (missing.length > 0) return `INCOMPLETE: no history shows ${missing.join(", ")}. Try more seeds.`;
  return `VIOLATIONS FOUND, as expected: the published protocol ${expectations[protocol].summary}.\nThe injected faults go beyond what its documents assume; --fault-model counts each class apart.`;
}

const ordinal = (n: number): string => {
  const teen = n % 100 >= 11 && n % 100 <= 13;
  return `${n}${teen ? "th" : ({ 1: "st", 2: "nd", 3: "rd" }[n % 10] ?? "th")}`;
};
