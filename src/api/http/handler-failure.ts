/**
 * Reports an exception in an asynchronous request handler. It must not crash the front-end, which is serving other
 * requests too.
 */
import { isLastReplySent, respondProblem } from "./request/http-context.ts";
import { problem } from "./request/problem.ts";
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
