/**
 * Defines the lessons of docs/course, and how to detect that a reader has completed one. The reader begins a lesson by
 * placing an order whose `reference` names the lesson. The other steps are looked up in the market's events and log,
 * relative to that order. So steps of one lesson never count for another, and the reader's pace and other activity do
 * not matter. A step's sentence states only what the log or an event records. This module does no I/O;
 * evidence.ts collects the data.
 */
import type { ClusterStatus, ProcessRow } from "../../src/protocol/process.ts";
import type { EventHistory } from "./event-history.ts";

/** An order request from the replicated log whose `reference` names a lesson. */
export interface LessonRequest {
  /** When the leader logged the request, in Unix milliseconds by its clock. */
  readonly at: number;
  readonly term: number;
  readonly reference: string | undefined;
  readonly item: string;
  readonly quantity: number;
  readonly outcome:
    | { readonly kind: "placed"; readonly order: number; readonly position: number }
    /** The request had been answered before, at `position`, and got the same answer again. */
    | { readonly kind: "repeated"; readonly position: number }
    | { readonly kind: "sold-out" }
    | { readonly kind: "refused" };
}

export interface PlacedOrder extends LessonRequest {
  readonly outcome: Extract<LessonRequest["outcome"], { readonly kind: "placed" }>;
}

export interface LessonEvidence {
  readonly events: EventHistory;
  /** The requests in log order. */
  readonly requests: readonly LessonRequest[];
  readonly cluster: ClusterStatus;
}

export interface LessonStep {
  /** Description of what happened; `undefined` if it has not happened yet. */
  readonly seen: string | undefined;
  /** The hint to print while the step has not happened. */
  readonly missing: string;
  /** Who has to act: the reader, or the market by itself after a moment. */
  readonly by: "reader" | "market";
}

export interface Lesson {
  readonly title: string;
  /** The lesson's page in docs/course. */
  readonly page: string;
  /** Says why a market with these processes cannot show the lesson, if it cannot. */
  obstacle?(cluster: ClusterStatus): string | undefined;
  /**
   * Returns the steps that complete the lesson, each marked as seen or missing. `order` is the order with which the
   * reader began the lesson.
   */
  steps(order: PlacedOrder, evidence: LessonEvidence): readonly LessonStep[];
}

const stepBuilder =
  (by: LessonStep["by"]) =>
  <Found>(found: Found | undefined, words: (found: Found) => string, missing: string): LessonStep => {
    return { seen: found === undefined ? undefined : words(found), missing, by };
  };

/**
 * Builds a lesson step that the reader must perform. It counts as done if `found` is defined; otherwise the hint
 * `missing` is shown.
 */
export const readerStep = stepBuilder("reader");

/** Builds a lesson step that the market performs by itself, such as electing a leader. */
export const marketStep = stepBuilder("market");

/** Returns the order requests logged after the event `happened`, or none if that event is `undefined`. */
export function requestsAfter(
  happened: { readonly at: number } | undefined,
  requests: readonly LessonRequest[],
): readonly LessonRequest[] {
  return happened === undefined ? [] : requests.filter(({ at }) => at > happened.at);
}

export const repeatsOf = (order: PlacedOrder, requests: readonly LessonRequest[]): readonly LessonRequest[] =>
  requests.filter(
    ({ outcome }) => outcome.kind === "repeated" && outcome.position === order.outcome.position,
  );

export const processNames = ({ processes }: ClusterStatus, role: ProcessRow["role"]): readonly string[] =>
  processes.filter((row) => row.role === role).map(({ name }) => name);
