/**
 * Reduces an illegal history to as few operations as possible by delta debugging: it removes ever smaller parts as long
 * as the history stays illegal (Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", 2002).
 *
 * Removing operations must not create a violation, or the result would show something that never happened. Observations
 * can always be removed. Writes (orders, cancellations and changes) can be removed freely from an open history, which
 * allows for unrecorded clients, so a complete history is first tried as an open one. If it is illegal only as a
 * complete history, a write is removed only in these cases:
 * - its whole item is removed;
 * - it ended before all remaining operations on its item began. Then the header's `initial` is adjusted;
 * - it began after all those operations ended.
 *
 * Writes of linked items are not removed in these cases.
 *
 * An adjusted `initial` can hide the cause: a stale read contradicts it even without the order that the read missed. So
 * the last step puts back the writes since the last correct read.
 */
import { checkByPosition } from "./by-position.ts";
import {
  type HistoryHeader,
  type InitialItem,
  type ItemShare,
  isWrite,
  type Operation,
  type Recording,
  splitIntoItemShares,
  splitListRows,
  availableUnitsDelta as stockUnitsOf,
} from "./history.ts";
import { checkLinearizable } from "./linearizable.ts";
import { mergeRequests } from "./requests.ts";
import type { Violation } from "./verdict.ts";

/** Whether a candidate history still shows the violation that is being minimized. */
export type ViolationPredicate = (recording: Recording) => boolean;

/**
 * Lines of a history that the minimizer keeps or removes together: one write with its retries, a hold with its
 * confirmation or release, or one observation.
 */
interface OperationGroup {
  readonly lines: readonly Operation[];
  readonly kind: "done" | "unknown" | "observation";
  readonly start: number;
  /** The end time, or infinity if the outcome is unknown. */
  readonly end: number;
}

/** The most candidate histories that the minimizer tries. It then returns the smallest illegal one so far. */
const maxCandidateHistories = 4_000;

/**
 * The most states that the linearizability search explores per item of a candidate history. A candidate that needs more
 * is too large to be useful.
 */
const maxSearchConfigurations = 20_000;

/**
 * The minimizer puts removed writes back, to show what caused a violation. It puts back at most this many while it
 * looks for a read that confirms the history's initial state.
 */
const restoredWritesMax = 20;

/** Shrinks `recording` as far as it can, so that the result still violates the same checker rule, and `isKept`. */
export function minimizeViolation(
  recording: Recording,
  { rule }: Violation,
  isKept: ViolationPredicate = () => true,
): Recording {
  const orders = ({ operations }: Recording): number => operations.filter(({ op }) => op === "order").length;
  const all = orders(recording);
  return minimizeHistory(recording, (candidate) => {
    // Removing an order creates a gap in the order numbers, so a gap proves something only if all orders are kept.
    if (rule === "number-gap" && candidate.header.complete && orders(candidate) < all) return false;
    if (!isKept(candidate)) return false;
    if (rule === "linearizable")
      return checkLinearizable(candidate, { configurationsMax: maxSearchConfigurations }).kind === "illegal";
    const verdict = checkByPosition(candidate);
    return verdict.kind === "illegal" && verdict.violations.some((violation) => violation.rule === rule);
  });
}

/**
 * Removes operations from `recording` for as long as the predicate `faulty` stays true, trying at most
 * `maxCandidateHistories` candidates. `faulty` must be true of `recording` itself.
 */
export function minimizeHistory(recording: Recording, faulty: ViolationPredicate): Recording {
  let left = maxCandidateHistories;
  const judge = (candidate: Recording | undefined): boolean =>
    candidate !== undefined && left-- > 0 && faulty(candidate);
  const { initial: _, linked, ...claims } = recording.header;
  const header = { ...claims, complete: false };
  let best = recording;
  // First try to treat the history as incomplete, because then any operation can be removed. If the header claimed to
  // have all writes (`complete`, or `linked` for some items), the violation must also show without that claim.
  if ((!claims.complete && linked === undefined) || judge({ header, operations: recording.operations })) {
    const units = groupOperations(recording.operations);
    best = {
      header,
      operations: flattenGroups(
        deltaDebug(units, (kept) => judge({ header, operations: flattenGroups(kept) })),
      ),
    };
  } else {
    const ofItems = withFewerItems(recording, judge);
    best = ofItems;
    for (let size = -1; size !== best.operations.length;) {
      size = best.operations.length;
      best = withFewerOperations(best, judge);
    }
    best = restoreWritesThatExplainViolation(best, ofItems, faulty);
  }
  return withFewerRows(best, judge);
}

/** Removes chunks of `all`, large ones first and single elements last, as long as `holds` is true of the remainder. */
function deltaDebug<T>(all: readonly T[], holds: (kept: readonly T[]) => boolean): readonly T[] {
  let kept = all;
  for (let size = all.length; size >= 1;) {
    let removed = false;
    for (let at = 0; at < kept.length;) {
      const fewer = [...kept.slice(0, at), ...kept.slice(at + size)];
      if (holds(fewer)) {
        kept = fewer;
        removed = true;
      } else at += size;
    }
    if (!removed || size > 1) size = size === 1 && !removed ? 0 : Math.max(1, size >> 1);
  }
  return kept;
}

function flattenGroups(units: readonly OperationGroup[]): Operation[] {
  return units.flatMap(({ lines }) => lines).sort((a, b) => a.start - b.start);
}

/** Collects the operations into groups that are kept or removed together, sorted by start time. */
function groupOperations(operations: readonly Operation[]): OperationGroup[] {
  const byName = Map.groupBy(operations, (operation) => (isWrite(operation) && operation.key) || operation);
  return mergeHoldGroups([...byName.values()].map(toOperationGroup)).sort((a, b) => a.start - b.start);
}

function mergeHoldGroups(units: readonly OperationGroup[]): OperationGroup[] {
  const holdOf = ({ lines, kind }: OperationGroup): string | undefined =>
    kind === "observation" ? undefined : lines.find(({ hold }) => hold !== undefined)?.hold;
  return [...Map.groupBy(units, (unit) => holdOf(unit) ?? unit).values()].map((parts): OperationGroup => {
    const [only, ...more] = parts as [OperationGroup, ...OperationGroup[]];
    if (more.length === 0) return only;
    return {
      lines: parts.flatMap(({ lines }) => lines),
      kind: parts.some(({ kind }) => kind === "unknown") ? "unknown" : "done",
      start: Math.min(...parts.map(({ start }) => start)),
      end: Math.max(...parts.map(({ end }) => end)),
    };
  });
}

function toOperationGroup(lines: readonly Operation[]): OperationGroup {
  const [write] = mergeRequests({ header: { complete: false }, operations: lines }).writes;
  const [{ start, end }] = lines as readonly [Operation];
  // A refusal changes nothing, and extending a hold changes no item.
  const outcome = write?.operation.op === "extend-hold" ? undefined : write?.outcome;
  const kind = outcome === "done" || outcome === "unknown" ? outcome : "observation";
  return { lines, kind, start: write?.start ?? start, end: write?.end ?? end ?? Number.POSITIVE_INFINITY };
}

type CandidatePredicate = (candidate: Recording | undefined) => boolean;

function withFewerItems({ header, operations }: Recording, judge: CandidatePredicate): Recording {
  const initial = header.initial ?? [];
  const only = (kept: readonly InitialItem[]): Recording => {
    const names = new Set(kept.map(({ item }) => item));
    const some = operations.flatMap((operation) => {
      if (operation.linked !== undefined) return [operation];
      if (operation.rows !== undefined) {
        return [{ ...operation, rows: operation.rows.filter(({ item }) => names.has(item)) }];
      }
      if (operation.item !== undefined && !names.has(operation.item)) return [];
      if (operation.lines === undefined) return [operation];
      const lines = operation.lines.filter(({ item }) => names.has(item));
      return lines.length === 0 ? [] : [{ ...operation, lines }];
    });
    return { header: { ...header, initial: kept }, operations: some };
  };
  const kept = deltaDebug(initial.toReversed(), (some) => judge(only(some)));
  return kept.length === initial.length ? { header, operations } : only(kept);
}

function withFewerOperations(recording: Recording, judge: CandidatePredicate): Recording {
  const units = groupOperations(recording.operations);
  const observations = units.filter(({ kind }) => kind === "observation");
  const writes = units.filter(({ kind }) => kind !== "observation");
  // The latest observations are removed first, so that the first wrong answer remains. Later ones may only be its
  // consequences.
  const seen = deltaDebug(observations.toReversed(), (kept) => {
    return judge({ ...recording, operations: flattenGroups([...writes, ...kept]) });
  });
  const without = (kept: readonly OperationGroup[]): Recording | undefined => {
    const dropped = new Set(writes);
    for (const unit of kept) dropped.delete(unit);
    return withoutWrites(recording.header, [...dropped], [...kept, ...seen]);
  };
  const kept = deltaDebug(writes, (some) => judge(without(some)));
  return without(kept) ?? recording;
}

/**
 * Makes the minimized history `small` show the cause of its wrong answer. Earlier writes of the original history
 * `whole`, including refused ones, are put back, the latest first, until a read confirms the initial state. The last
 * write that was acknowledged before the wrong answer is always put back.
 */
function restoreWritesThatExplainViolation(
  small: Recording,
  whole: Recording,
  faulty: ViolationPredicate,
): Recording {
  const units = groupOperations(whole.operations);
  const needed = new Set(small.operations);
  const kept = new Set(units.filter(({ lines }) => lines.some((line) => needed.has(line))));
  const wrong = [...kept].findLast(({ kind }) => kind === "observation") ?? [...kept].at(-1);
  const earlier = units.filter(({ end }) => end < (wrong?.start ?? 0));
  const writes = earlier.filter(({ lines }) => lines.some(isWrite));
  const reads = earlier.filter(({ lines }) => lines.some(({ op }) => op === "read" || op === "list"));
  const lastDone = writes.findLast(({ kind }) => kind === "done");
  const keptWith = (read?: OperationGroup): Recording | undefined => {
    const dropped = units.filter((unit) => unit.kind !== "observation" && !kept.has(unit));
    const candidate = withoutWrites(
      whole.header,
      dropped,
      units.filter((unit) => kept.has(unit) || unit === read),
    );
    return candidate !== undefined && faulty(candidate) ? candidate : undefined;
  };
  if (lastDone !== undefined) kept.add(lastDone);
  const missing = writes.filter((unit) => !kept.has(unit));
  let unconfirmed: Recording | undefined;
  for (let restored = 0; restored <= restoredWritesMax; restored++) {
    const from = [...kept].reduce((first, { start }) => Math.min(first, start), Number.POSITIVE_INFINITY);
    const next = missing.pop();
    const candidate = keptWith();
    if (next === undefined) return candidate ?? unconfirmed ?? small;
    unconfirmed ??= candidate;
    const read = reads.findLast(({ end }) => end < from);
    const confirmed = read !== undefined && next.start < read.start ? keptWith(read) : undefined;
    if (read !== undefined && confirmed !== undefined && confirmsInitialState(read, confirmed.header))
      return confirmed;
    kept.add(next);
  }
  if (unconfirmed !== undefined) return unconfirmed;
  // No shorter selection of the earlier writes is valid, because they overlap in time. Put all of them back.
  for (const unit of missing) kept.add(unit);
  return keptWith() ?? small;
}

function confirmsInitialState({ lines }: OperationGroup, { initial = [] }: HistoryHeader): boolean {
  const shown = lines.flatMap((line) => [line, ...splitListRows(line)]);
  return initial.every(({ item, quantity }) =>
    shown.some((one) => one.item === item && one.value?.quantity === quantity),
  );
}

/** The recording without some writes, or `undefined` if removing them could create a violation. */
function withoutWrites(
  header: HistoryHeader,
  dropped: readonly OperationGroup[],
  kept: readonly OperationGroup[],
): Recording | undefined {
  const spans = timeSpansByItem(kept);
  const numbers = new Set(
    kept.flatMap(({ lines }) => lines.flatMap(({ op, number }) => (op === "query" ? [number] : []))),
  );
  const initial = new Map((header.initial ?? []).map((item) => [item.item, item]));
  for (const unit of dropped) {
    const [write] = unit.lines as [Operation];
    if (write.linked !== undefined) return undefined;
    if (unit.lines.some(({ number }) => number !== undefined && numbers.has(number))) return undefined;
    for (const share of splitIntoItemShares(write)) {
      const span = spans.get(share.item);
      if (span === undefined || unit.start > span.last) continue;
      // A removed write is applied to the history's initial state instead. That is impossible for a hold, because the
      // time of its expiry is unknown.
      const isOfHold = unit.lines.some(({ op }) => op.endsWith("hold"));
      if (unit.kind === "unknown" || isOfHold || unit.end >= span.first) return undefined;
      const before = initial.get(share.item);
      if (before === undefined) continue;
      const after = applyWriteToInitialItem(before, write, share);
      if (after.quantity < 0) return undefined;
      initial.set(share.item, after);
    }
  }
  return { header: { ...header, initial: [...initial.values()] }, operations: flattenGroups(kept) };
}

function applyWriteToInitialItem(before: InitialItem, write: Operation, share: ItemShare): InitialItem {
  const quantity = before.quantity + stockUnitsOf(write, share);
  if (write.op === "order") return { ...before, quantity, volume: before.volume + (share.quantity ?? 0) };
  // If price changes were concurrent, the final price is unknown. Omit it, so that the checkers adopt the first price
  // that an answer reports.
  const { priceMinor: _, ...unpriced } = before;
  return { ...(write.priceMinor === undefined ? before : unpriced), quantity };
}

interface TimeSpan {
  readonly first: number;
  /** The latest end time among the operations that are known to have ended. */
  readonly last: number;
}

/** For each item, the first start and last end of the remaining operations. */
function timeSpansByItem(units: readonly OperationGroup[]): Map<string, TimeSpan> {
  const spans = new Map<string, TimeSpan>();
  for (const { lines, start, end } of units) {
    for (const { item } of lines.flatMap((line) => [...splitIntoItemShares(line), ...(line.rows ?? [])])) {
      const { first, last } = spans.get(item) ?? { first: start, last: Number.NEGATIVE_INFINITY };
      const ended = Number.isFinite(end) ? end : last;
      spans.set(item, { first: Math.min(first, start), last: Math.max(last, ended) });
    }
  }
  return spans;
}

/** Removes the rows of "list" operations that the violation does not need. */
function withFewerRows(recording: Recording, judge: CandidatePredicate): Recording {
  let best = recording;
  recording.operations.forEach((list, at) => {
    if (list.rows === undefined) return;
    const withRows = (rows: Operation["rows"] = []): Recording => {
      return { ...best, operations: best.operations.with(at, { ...list, rows }) };
    };
    const rows = deltaDebug(list.rows, (some) => judge(withRows(some)));
    best = withRows(rows);
  });
  return best;
}
