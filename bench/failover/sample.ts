/** Computes the figures of one fault from what the clients and the market's timeline saw. Times are Unix milliseconds. */
import type { TimelineEvent } from "../../src/protocol/timeline.ts";

/** `broken` is a request that was in flight when its connection closed. `refused` never got a connection. */
export type FailureKind = "broken" | "refused" | "timed out" | `answered ${number}`;

export interface ClientReport {
  /** The acknowledged orders, in the sequence of their answers. */
  readonly answers: readonly { readonly at: number; readonly id: string }[];
  /** The failed orders and reads. */
  readonly failures: readonly { readonly at: number; readonly kind: FailureKind }[];
}

/** The period in which a fault is measured. */
export interface FaultWindow {
  readonly from: number;
  readonly to: number;
  /** The process that the fault struck. */
  readonly victim?: string;
  /** The market's events in this period. Undefined for a system that is not Bazaar. */
  readonly events?: readonly TimelineEvent[] | undefined;
}

export const phaseNames = ["pre-vote", "candidate", "leader", "front-end sees it", "first answer"] as const;

export interface Sample {
  readonly victim: string | undefined;
  readonly gapMs: number;
  readonly clientFailures: readonly FailureKind[];
  readonly loadFailures: readonly FailureKind[];
  readonly loadOrdersPerSecond: number;
  readonly handBacks: number | undefined;
  /** The duration of each of `phaseNames`, if the window has a whole election. */
  readonly phasesMs: readonly number[] | undefined;
  readonly takeOver?: TakeOver | undefined;
}

/** The time between the two answers around a window's first new leader, split where that leader began. */
interface TakeOver {
  readonly untilLeaderMs: number;
  readonly untilAnswerMs: number;
  /** The number of terms that had a new leader in the window. */
  readonly terms: number;
}

export const isElection = ({ event }: TimelineEvent): boolean =>
  event.kind === "state-changed" && event.state === "leader";

function splitAtTakeOver(answeredAt: readonly number[], { events = [] }: FaultWindow): TakeOver | undefined {
  const elections = events.filter(isElection);
  const electedAt = elections[0]?.at ?? Number.NaN;
  const [before, after] = [
    answeredAt.findLast((at) => at <= electedAt),
    answeredAt.find((at) => at > electedAt),
  ];
  if (before === undefined || after === undefined) return undefined;
  // Several hosts report the same event.
  const terms = new Set(elections.map(({ event }) => "term" in event && event.term)).size;
  return { untilLeaderMs: electedAt - before, untilAnswerMs: after - electedAt, terms };
}

/** The longest time between two answers that overlaps the window. It is infinite if an end of the window has no answer beyond it. */
export function longestGapMs(answeredAt: readonly number[], { from, to }: FaultWindow): number {
  let [longest, previous] = [0, Number.NEGATIVE_INFINITY];
  for (const at of [...answeredAt, Number.POSITIVE_INFINITY]) {
    if (at > from && previous < to) longest = Math.max(longest, at - previous);
    previous = at;
  }
  return longest;
}

/** Counts the transfers of leadership, except those of the victim, which may hand over because it is stopping. */
export const countHandBacks = ({ events, victim }: FaultWindow): number | undefined =>
  events?.filter(({ process, event }) => event.kind === "leadership-transferred" && process !== victim)
    .length;

/** Splits the time from the window's start to the first answer under the next leader, by that leader's own events. */
export function splitIntoPhases(
  answeredAt: readonly number[],
  { from, events = [] }: FaultWindow,
): readonly number[] | undefined {
  const findState = (state: string, name?: string): TimelineEvent | undefined =>
    events.find(
      ({ process, event }) =>
        event.kind === "state-changed" && event.state === state && process === (name ?? process),
    );
  const elected = findState("leader");
  if (elected === undefined) return undefined;
  const seen = events.find(
    ({ event }) => event.kind === "leader-seen" && `order-${event.leader}` === elected.process,
  );
  const ends = [
    findState("pre-candidate", elected.process)?.at,
    findState("candidate", elected.process)?.at,
    elected.at,
    seen?.at,
    answeredAt.find((at) => at > elected.at),
  ];
  if (!ends.every((at) => at !== undefined)) return undefined;
  return ends.map((at, i) => at - (ends[i - 1] ?? from));
}

export function buildSample(
  window: FaultWindow,
  client: ClientReport,
  load: ClientReport | undefined,
): Sample {
  const { from, to, victim } = window;
  const answeredAt = client.answers.map(({ at }) => at);
  // Failures after the window count too, because those requests may have been waiting since the fault.
  const failuresOf = (report: ClientReport | undefined): FailureKind[] =>
    report?.failures.filter(({ at }) => at >= from).map(({ kind }) => kind) ?? [];
  const loadOrders = load?.answers.filter(({ at }) => at >= from && at <= to).length ?? 0;
  return {
    victim,
    gapMs: longestGapMs(answeredAt, window),
    clientFailures: failuresOf(client),
    loadFailures: failuresOf(load),
    loadOrdersPerSecond: (loadOrders * 1_000) / (to - from),
    handBacks: countHandBacks(window),
    phasesMs: splitIntoPhases(answeredAt, window),
    takeOver: splitAtTakeOver(answeredAt, window),
  };
}

/** Counts the acknowledged ids that are not stored, and the surplus copies of stored ids. */
export function compareOrders(
  acknowledged: readonly string[],
  stored: readonly string[],
): { readonly missing: number; readonly repeated: number } {
  const distinct = new Set(stored);
  return {
    missing: acknowledged.filter((id) => !distinct.has(id)).length,
    repeated: stored.length - distinct.size,
  };
}
