/**
 * Derives from a history what is known about each hold: how long it lasted at least, how it ended, and which answers
 * about it contradict each other. Both history checkers use this.
 *
 * A hold expires without any request. So the checkers add a synthetic operation, `expire-hold`. It may take effect at
 * any moment after the hold's expiry time, or not at all within the history, because the market's clock advances only
 * while there is a leader.
 */
import type { FeatureModel } from "../../check/feature-model.ts";
import { endOf, type HoldState, type Operation, placesOrder, positionOf } from "../../check/history.ts";
import { type Contradiction, differentFact, type Write } from "../../check/requests.ts";
import type { Rule } from "../../check/verdict.ts";

/**
 * The shortest real time, in nanoseconds, that one second on the market's clock can take. Clock rates may differ by up
 * to 10 %.
 */
export const secondNs = 900_000_000;
/**
 * The market returns the units of an expired hold at once, unless more than this many lines expire together. If a
 * history has that many held lines, a reported expiry says nothing about the stock.
 */
const linesReturnedAtOnceMax = 2_000;

type FinalState = Exclude<HoldState, "active">;

const finalStates: ReadonlyMap<unknown, FinalState> = new Map([
  ["hold-confirmed", "confirmed"],
  ["hold-released", "released"],
  ["hold-expired", "expired"],
]);

/**
 * Returns the hold's final state (confirmed, released or expired) according to this operation's answer, or `undefined`
 * if the answer shows none.
 */
function finalStateOf({ op, status, state, reason }: Operation): FinalState | undefined {
  if (status !== 200) return finalStates.get(reason);
  if (op === "confirm-hold") return "confirmed";
  if (op === "release-hold") return "released";
  return state === "active" ? undefined : state;
}

export const model: FeatureModel = ({ operations }, { writes }) => {
  const holds = new Map<string, Hold>();
  const holdOf = ({ hold: id }: Operation): Hold | undefined => {
    if (id === undefined) return undefined;
    const hold = holds.get(id) ?? new Hold(id);
    holds.set(id, hold);
    return hold;
  };
  for (const write of writes) if (write.outcome === "done") holdOf(write.operation)?.addWrite(write);
  for (const operation of operations) holdOf(operation)?.addAnswer(operation);
  const all = [...holds.values()];
  const lines = all.reduce((sum, { made }) => sum + (made === undefined ? 0 : linesOf(made.operation)), 0);
  return {
    unrequested: all.flatMap((hold) => hold.expiry(lines <= linesReturnedAtOnceMax) ?? []),
    contradictions: all.flatMap((hold) => hold.contradictions()),
  };
};

const linesOf = ({ lines }: Operation): number => lines?.length ?? 1;

/** Collects all writes and answers in a history that concern one hold, and checks them for contradictions. */
class Hold {
  readonly id: string;
  made: Write | undefined;
  readonly #extensions: Write[] = [];
  /** Confirmations and releases that took effect; more than one is a contradiction. */
  readonly #ends: Write[] = [];
  readonly #answers: Operation[] = [];

  constructor(id: string) {
    this.id = id;
  }

  addWrite(write: Write): void {
    const { op } = write.operation;
    if (op === "hold") this.made ??= write;
    else if (op === "extend-hold") this.#extensions.push(write);
    else this.#ends.push(write);
  }

  addAnswer(operation: Operation): void {
    if (operation.status !== null) this.#answers.push(operation);
  }

  /**
   * The latest time until which the market promised to keep this hold, and the operation whose answer made that
   * promise.
   */
  get #promise(): { readonly until: number; readonly by: Operation | undefined } {
    let [until, by]: [number, Operation | undefined] = [Number.NEGATIVE_INFINITY, undefined];
    const consider = (from: number, operation: Operation): void => {
      const to = from + (operation.expiresIn ?? 0) * secondNs;
      if (to > until) [until, by] = [to, operation];
    };
    for (const { start, operation } of [this.made ?? [], ...this.#extensions].flat())
      consider(start, operation);
    for (const operation of this.#answers)
      if (operation.state === "active") consider(operation.start, operation);
    return { until, by };
  }

  /** The answers that say how the hold ended, the earliest first. */
  get #endings(): Operation[] {
    const told = this.#answers.filter((operation) => finalStateOf(operation) !== undefined);
    return told.sort((a, b) => endOf(a) - endOf(b));
  }

  /**
   * Returns a synthetic write for the hold's expiry, or `undefined` if the hold cannot have expired. `isAtOnce` says
   * whether the market returns the units to the stock in the same step as the hold expires.
   */
  expiry(isAtOnce: boolean): Write | undefined {
    const { made, id } = this;
    const told = this.#endings;
    if (made === undefined || told.some((operation) => finalStateOf(operation) !== "expired"))
      return undefined;
    const [first] = isAtOnce ? told : [];
    const end = first === undefined ? null : endOf(first);
    const start = Math.min(this.#promise.until, end ?? Number.POSITIVE_INFINITY);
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

  contradictions(): Contradiction[] {
    const found: Contradiction[] = [];
    const report = (rule: Rule, message: string, told: readonly (Operation | undefined)[]): void => {
      const operations = told.filter((operation) => operation !== undefined);
      found.push({ rule, message: `hold ${this.id} ${message}`, operations, ofPositions: false });
    };
    this.#compareFacts(report);
    this.#checkEnds(report);
    this.#checkTime(report);
    return found;
  }

  #compareFacts(report: Report): void {
    const [first, ...others] = [
      ...(this.made === undefined ? [] : [this.made.operation]),
      ...this.#answers.filter(({ status }) => status === 200),
    ];
    if (first === undefined) return;
    for (const other of others) {
      const field = other === first ? undefined : differentFact(first, other);
      if (field === undefined) continue;
      const fact = field === "priceMinor" ? "price" : field;
      const what = placesOrder(other)
        ? `became an order with another ${fact}`
        : `is shown with another ${fact}`;
      report("hold-mismatch", what, [first, other]);
      return;
    }
  }

  #checkEnds(report: Report): void {
    const [first, ...others] = this.#endings;
    if (first === undefined) return;
    const how = finalStateOf(first);
    const other = others.find((operation) => finalStateOf(operation) !== how);
    const [one, another] = this.#ends;
    if (other !== undefined)
      report(
        "hold-ended-twice",
        `has ${finalStateTexts[how ?? "expired"]}, and has ${finalStateTexts[finalStateOf(other) ?? "expired"]}`,
        [first, other],
      );
    else if (another !== undefined)
      report("hold-ended-twice", `was ${how} twice`, [one?.operation, another.operation]);
    const ended = endOf(first);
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

  #checkTime(report: Report): void {
    const { until, by } = this.#promise;
    const early = this.#answers.find((operation) => {
      return finalStateOf(operation) === "expired" && endOf(operation) < until;
    });
    if (early !== undefined)
      report("hold-expired-early", "has expired before the time for which its units were promised", [
        by,
        early,
      ]);
    const { made } = this;
    if (made === undefined) return;
    const lost = this.#answers.find(({ reason, status, start, end }) => {
      const isMissing = status === 404 && (reason === undefined || reason === "hold-not-found");
      const isEnded = this.#ends.some((write) => write.start <= (end ?? start));
      return isMissing && !isEnded && start > made.end && (end ?? start) < until;
    });
    if (lost !== undefined)
      report("hold-lost", "was acknowledged and is not found, although it cannot have ended", [
        made.operation,
        lost,
      ]);
  }
}

type Report = (rule: Rule, message: string, told: readonly (Operation | undefined)[]) => void;

const finalStateTexts: Readonly<Record<FinalState, string>> = {
  confirmed: "been confirmed",
  released: "been released",
  expired: "expired",
};
