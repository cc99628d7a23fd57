/** Remembers which client's request has led to which order, for the console. No decision of a protocol reads it. */
import { contentsLimits, type Execution, type TierContents } from "../../src/protocol/tier-contents.ts";
import type { CourseOrder } from "../protocol/messages.ts";

/** A request's second execution is not recognized if more orders than this lie between the two. */
const executionsMax = 1_000;

export class ExecutionRecord {
  readonly #executions: Execution[] = [];
  #repeated: readonly (readonly [Execution, Execution])[] = [];

  /** Ignores an order whose request has no trace id, because it has not passed our front-end. */
  add(request: string | undefined, { number, name, side, quantity }: CourseOrder): void {
    if (request === undefined) return;
    const execution = { number, name, side, quantity, request, at: Date.now() };
    const first = this.#executions.findLast(
      (each) => each.request === request && each.name === name && each.quantity === quantity,
    );
    if (first)
      this.#repeated = [...this.#repeated, [first, execution] as const].slice(-contentsLimits.orders);
    if (this.#executions.push(execution) > executionsMax) this.#executions.shift();
  }

  inspect(): NonNullable<TierContents["executions"]> {
    return { latest: this.#executions.slice(-contentsLimits.orders), repeated: this.#repeated };
  }
}
