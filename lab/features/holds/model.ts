/**
 * Derives from a history of operations what is known about each hold: its minimum lifetime, how it ended, and which
 * answers about it contradict each other. Both history checkers use this.
 *
 * A hold expires without any request, so the checkers add a synthetic operation, `expire-hold`. It may take effect at
 * any moment after the hold's expiry time. It may also never take effect, because the market's clock advances only
 * while there is a leader.
 */
import type { FeatureModel } from "../../check/feature-model.ts";
import { endTimeOf, type HoldState, type Operation, placesOrder, positionOf } from "../../check/history.ts";
import { type Contradiction, findDifferingField, type MergedWrite } from "../../check/requests.ts";
import type { CheckerRule } from "../../check/verdict.ts";

/**
 * The shortest real time, in nanoseconds, that one second on the market's clock can take. Clock rates may differ by up
 * to 10 %.
 */
export const shortestSecondNs = 900_000_000;
/**
 * The maximum number of lines of expired holds that the market restocks at once. Any others may be restocked later. So
 * if a history's holds have more lines, the checker does not assume that an expired hold's units are back in stock.
 */
const linesRestockedAtOnceMax = 2_000;

type FinalState = Exclude<HoldState, "active">;

const finalStatesByReason: ReadonlyMap<unknown, FinalState> = new Map([
  ["hold-confirmed", "confirmed"],
  ["payment-in-doubt", "confirmed"],
  ["hold-released", "released"],
  ["hold-expired", "expired"],
]);

/**
 * Returns the hold's final state (confirmed, released or expired) according to this operation's answer, or `undefined`
 * if the answer shows none.
 */
function reportedFinalState({ op, status, state, reason }: Operation): FinalState | undefined {
  if (status !== 200) return finalStatesByReason.get(reason);
  if (op === "confirm-hold") return "confirmed";
  if (op === "release-hold") return "released";
  return state === "active" ? undefined : state;
}

export const model: FeatureModel = ({ operations }, { writes }) => {
  const done = Map.groupBy(
    writes.filter(({ outcome }) => outcome === "done"),
    ({ operation }) => operation.hold,
  );
  const about = Map.groupBy(operations, ({ hold }) => hold);
  const all = [...new Set([...done.keys(), ...about.keys()])].flatMap((id) =>
    id === undefined ? [] : [holdHistory(id, done.get(id) ?? [], about.get(id) ?? [])],
  );
  const lines = all.reduce((sum, { made }) => sum + (made === undefined ? 0 : lineCount(made.operation)), 0);
  return {
    unrequested: all.flatMap((hold) => hold.expiryWrite(lines <= linesRestockedAtOnceMax) ?? []),
    contradictions: all.flatMap((hold) => hold.contradictions),
  };
};

const lineCount = ({ lines }: Operation): number => lines?.length ?? 1;

/** Checks the writes that took effect on one hold, and the operations about it, for contradictions. */
function holdHistory(id: string, writes: readonly MergedWrite[], about: readonly Operation[]) {
  const made = writes.find(({ operation }) => operation.op === "hold");
  const extensions = writes.filter(({ operation }) => operation.op === "extend-hold");
  /** Confirmations and releases that took effect; more than one is a contradiction. */
  const endingWrites = writes.filter(({ operation: { op } }) => op !== "hold" && op !== "extend-hold");
  const answers = about.filter(({ status }) => status !== null);
  /** The answers that say how the hold ended, the earliest first. */
  const endings = answers
    .filter((operation) => reportedFinalState(operation) !== undefined)
    .sort((a, b) => endTimeOf(a) - endTimeOf(b));
  /**
   * The latest time until which the market promised to keep this hold, and the operation whose answer made that
   * promise.
   */
  let [until, by]: [number, Operation | undefined] = [Number.NEGATIVE_INFINITY, undefined];
  const active = answers.flatMap((operation) =>
    operation.state === "active" ? { start: operation.start, operation } : [],
  );
  for (const { start, operation } of [made ?? [], extensions, active].flat()) {
    const to = start + (operation.expiresIn ?? 0) * shortestSecondNs;
    if (to > until) [until, by] = [to, operation];
  }
  const contradictions: Contradiction[] = [];
  const report = (rule: CheckerRule, message: string, told: readonly (Operation | undefined)[]): void => {
    const operations = told.filter((operation) => operation !== undefined);
    contradictions.push({ rule, message: `hold ${id} ${message}`, operations, ofPositions: false });
  };

  /**
   * Returns a synthetic operation that represents the hold's expiry, or `undefined` if the hold cannot have expired.
   * `isAtOnce` says whether its units are restocked at the moment of expiry.
   */
  function expiryWrite(isAtOnce: boolean): MergedWrite | undefined {
    if (made === undefined || endings.some((operation) => reportedFinalState(operation) !== "expired"))
      return undefined;
    const [first] = isAtOnce ? endings : [];
    const end = first === undefined ? null : endTimeOf(first);
    const start = Math.min(until, end ?? Number.POSITIVE_INFINITY);
    const positions = isAtOnce ? endings.map(positionOf).filter((position) => position >= 0) : [];
    const { client, item, quantity, lines } = made.operation;
    const operation: Operation = {
      client,
      op: "expire-hold",
      hold: id,
      start,
      end,
      status: null,
      ...(lines === undefined ? { item, quantity } : { lines }),
      ...(positions.length > 0 && { position: Math.min(...positions) }),
    } as Operation;
    return { operation, start, end: end ?? Number.POSITIVE_INFINITY, outcome: "unknown" };
  }

  function checkSameContents(): void {
    const [first, ...others] = [
      ...(made === undefined ? [] : [made.operation]),
      ...answers.filter(({ status }) => status === 200),
    ];
    if (first === undefined) return;
    for (const other of others) {
      const field = other === first ? undefined : findDifferingField(first, other);
      if (field === undefined) continue;
      const fact = field === "priceMinor" ? "price" : field;
      const what = placesOrder(other)
        ? `became an order with another ${fact}`
        : `is shown with another ${fact}`;
      report("hold-mismatch", what, [first, other]);
      return;
    }
  }

  function checkFinalStateConsistency(): void {
    const [first, ...others] = endings;
    if (first === undefined) return;
    const how = reportedFinalState(first);
    const other = others.find((operation) => reportedFinalState(operation) !== how);
    const [one, another] = endingWrites;
    if (other !== undefined)
      report(
        "hold-ended-twice",
        `has ${finalStateTexts[how ?? "expired"]}, and has ${finalStateTexts[reportedFinalState(other) ?? "expired"]}`,
        [first, other],
      );
    else if (another !== undefined)
      report("hold-ended-twice", `was ${how} twice`, [one?.operation, another.operation]);
    const ended = endTimeOf(first);
    const later =
      extensions.find(({ start }) => start > ended)?.operation ??
      answers.find(({ state, start }) => state === "active" && start > ended);
    if (later === undefined) return;
    const what = later.op === "extend-hold" ? "was extended" : "is shown as active";
    report(
      "hold-after-end",
      `${what} after an answer said that it has ${finalStateTexts[how ?? "expired"]}`,
      [first, later],
    );
  }

  function checkLifetime(): void {
    const early = answers.find((operation) => {
      return reportedFinalState(operation) === "expired" && endTimeOf(operation) < until;
    });
    if (early !== undefined)
      report("hold-expired-early", "has expired before the time for which its units were promised", [
        by,
        early,
      ]);
    if (made === undefined) return;
    const lost = answers.find(({ reason, status, start, end }) => {
      const isMissing = status === 404 && (reason === undefined || reason === "hold-not-found");
      const isEnded = endingWrites.some((write) => write.start <= (end ?? start));
      return isMissing && !isEnded && start > made.end && (end ?? start) < until;
    });
    if (lost !== undefined)
      report("hold-lost", "was acknowledged and is not found, although it cannot have ended", [
        made.operation,
        lost,
      ]);
  }

  checkSameContents();
  checkFinalStateConsistency();
  checkLifetime();
  return { made, expiryWrite, contradictions };
}

const finalStateTexts: Readonly<Record<FinalState, string>> = {
  confirmed: "been confirmed",
  released: "been released",
  expired: "expired",
};
