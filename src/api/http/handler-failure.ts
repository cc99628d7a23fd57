/**
 * Reports an exception in an asynchronous request handler. It must not crash the front-end, which is serving other
 * requests too.
 */
import { TableRefused, TableUnavailable } from "./exports/table-reads.ts";
import { isLastReplySent, respondProblem } from "./request/http-context.ts";
import { type Problem, problem } from "./request/problem.ts";
import type { Call } from "./route.ts";

/**
 * Logs the exception, and answers the request with the error `internal`. `what` names the failed operation, such as
 * "import", and `advice` is a sentence that tells the client what to do.
 */
export function respondHandlerFailure(
  { context, http }: Pick<Call, "context" | "http">,
  error: unknown,
  what: string,
  advice: string,
): void {
  const cause = error instanceof Error ? error.stack : String(error);
  context.emit({ kind: "warning", message: `${what} failed: ${cause}` });
  const message = `The ${what} failed because of an error in Bazaar, which its log describes. ${advice}`;
  if (!isLastReplySent(http)) respondProblem(http, problem("internal", message));
}

/**
 * Returns an error handler that answers the request: with `timedOut` if the market did not respond, and otherwise with
 * 500.
 */
export const failureResponder =
  (call: Call, timedOut: Problem) =>
  (error: unknown): void => {
    if (error instanceof TableRefused) respondProblem(call.http, error.problem);
    else if (!(error instanceof TableUnavailable))
      respondHandlerFailure(call, error, "request", "It can be repeated safely.");
    else if (!isLastReplySent(call.http)) respondProblem(call.http, timedOut);
  };
