/** Runs one import at a time, because each keeps its whole file in memory. */
import { type HttpExchange, respondProblem } from "../../http/exchange/http-exchange.ts";
import { problem } from "../../http/exchange/problem.ts";

const busy = problem(
  { reason: "import-in-progress", status: 409 },
  "Another import is in progress at this front-end. Nothing happened; try again in a few seconds.",
);

export class ImportSlot {
  #isTaken = false;

  /** Refuses the request if an import is running. Otherwise `work` answers it, and must not reject. */
  run(exchange: HttpExchange, work: () => Promise<void>): void {
    if (this.#isTaken) return respondProblem(exchange, busy);
    this.#isTaken = true;
    return void work().finally(() => {
      this.#isTaken = false;
    });
  }
}
