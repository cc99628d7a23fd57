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
  const holds = new Map<string, HoldHistory>();
  const holdOf = ({ hold: id }: Operation): HoldHistory | undefined => {
    if (id === undefined) return undefined;
    const hold = holds.get(id) ?? new HoldHistory(id);
    holds.set(id, hold);
    return hold;
  };
  for (const write of writes) if (write.outcome === "done") holdOf(write.operation)?.addWrite(write);
  for (const operation of operations) holdOf(operation)?.addAnswer(operation);
  const all = [...holds.values()];
  const lines = all.reduce(
    (sum, { creatingWrite: made }) => sum + (made === undefined ? 0 : lineCount(made.operation)),
    0,
  );
  return {
    unrequested: all.flatMap((hold) => hold.expiryWrite(lines <= linesRestockedAtOnceMax) ?? []),
    contradictions: all.flatMap((hold) => hold.findContradictions()),
  };
};

const lineCount = ({ lines }: Operation): number => lines?.length ?? 1;

/** Collects all writes and answers in a history that concern one hold, and checks them for contradictions. */
class HoldHistory {
  readonly id: string;
  creatingWrite: MergedWrite | undefined;
  readonly #extensions: MergedWrite[] = [];
  /** Confirmations and releases that took effect; more than one is a contradiction. */
  readonly #endingWrites: MergedWrite[] = [];
  readonly #answers: Operation[] = [];

  constructor(id: string) {
    this.id = id;
  }

  addWrite(write: MergedWrite): void {
    const { op } = write.operation;
    if (op === "hold") this.creatingWrite ??= write;
    else if (op === "extend-hold") this.#extensions.push(write);
    else this.#endingWrites.push(write);
  }

  addAnswer(operation: Operation): void {
    if (operation.status !== null) this.#answers.push(operation);
  }

  /**
   * The latest time until which the market promised to keep this hold, and the operation whose answer made that
   * promise.
   */
  get #promisedLifetime(): { readonly until: number; readonly by: Operation | undefined } {
    let [until, by]: [number, Operation | undefined] = [Number.NEGATIVE_INFINITY, undefined];
    const consider = (from: number, operation: Operation): void => {
      const to = from + (operation.expiresIn ?? 0) * shortestSecondNs;
      if (to > until) [until, by] = [to, operation];
    };
    for (const { start, operation } of [this.creatingWrite ?? [], ...this.#extensions].flat())
      consider(start, operation);
    for (const operation of this.#answers)
      if (operation.state === "active") consider(operation.start, operation);
    return { until, by };
  }

  /** The answers that say how the hold ended, the earliest first. */
  get #answersReportingEnd(): Operation[] {
    const told = this.#answers.filter((operation) => reportedFinalState(operation) !== undefined);
    return told.sort((a, b) => endTimeOf(a) - endTimeOf(b));
  }

  /**
   * Returns a synthetic operation that represents the hold's expiry, or `undefined` if the hold cannot have expired.
   * `isAtOnce` says whether its units are restocked at the moment of expiry.
   */
  expiryWrite(isAtOnce: boolean): MergedWrite | undefined {
    const { creatingWrite: made, id } = this;
    const told = this.#answersReportingEnd;
    if (made === undefined || told.some((operation) => reportedFinalState(operation) !== "expired"))
      return undefined;
    const [first] = isAtOnce ? told : [];
    const end = first === undefined ? null : endTimeOf(first);
    const start = Math.min(this.#promisedLifetime.until, end ?? Number.POSITIVE_INFINITY);
    const positions = isAtOnce ? told.map(positionOf).filter((position) => position >= 0) : [];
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

  findContradictions(): Contradiction[] {
    const found: Contradiction[] = [];
    const report = (rule: CheckerRule, message: string, told: readonly (Operation | undefined)[]): void => {
      const operations = told.filter((operation) => operation !== undefined);
      found.push({ rule, message: `hold ${this.id} ${message}`, operations, ofPositions: false });
    };
    this.#checkSameContents(report);
    this.#checkFinalStateConsistency(report);
    this.#checkLifetime(report);
    return found;
  }

  #checkSameContents(report: ReportContradiction): void {
    const [first, ...others] = [
      ...(this.creatingWrite === undefined ? [] : [this.creatingWrite.operation]),
      ...this.#answers.filter(({ status }) => status === 200),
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

  #checkFinalStateConsistency(report: ReportContradiction): void {
    const [first, ...others] = this.#answersReportingEnd;
    if (first === undefined) return;
    const how = reportedFinalState(first);
    const other = others.find((operation) => reportedFinalState(operation) !== how);
    const [one, another] = this.#endingWrites;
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
      this.#extensions.find(({ start }) => start > ended)?.operation ??
      this.#answers.find(({ state, start }) => state === "active" && start > ended);
    if (later === undefined) return;
    const what = later.op === "extend-hold" ? "was extended" : "is shown as active";
    report(
      "hold-after-end",
      `${what} after an answer said that it has ${finalStateTexts[how ?? "expired"]}`,
      [first, later],
    );
  }

  #checkLifetime(report: ReportContradiction): void {
    const { until, by } = this.#promisedLifetime;
    const early = this.#answers.find((operation) => {
      return reportedFinalState(operation) === "expired" && endTimeOf(operation) < until;
    });
    if (early !== undefined)
      report("hold-expired-early", "has expired before the time for which its units were promised", [
        by,
        early,
      ]);
    const { creatingWrite: made } = this;
    if (made === undefined) return;
    const lost = this.#answers.find(({ reason, status, start, end }) => {
      const isMissing = status === 404 && (reason === undefined || reason === "hold-not-found");
      const isEnded = this.#endingWrites.some((write) => write.start <= (end ?? start));
      return isMissing && !isEnded && start > made.end && (end ?? start) < until;
    });
    if (lost !== undefined)
      report("hold-lost", "was acknowledged and is not found, although it cannot have ended", [
        made.operation,
        lost,
      ]);
  }
}

type ReportContradiction = (
  rule: CheckerRule,
  message: string,
  told: readonly (Operation | undefined)[],
) => void;

const finalStateTexts: Readonly<Record<FinalState, string>> = {
  confirmed: "been confirmed",
  released: "been released",
  expired: "expired",
};
