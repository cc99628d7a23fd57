/** An error in one asynchronous handler must not end the process, which serves other requests. */
import { isLastReplySent, respondProblem } from "./request/http-context.ts";
import { problem } from "./request/problem.ts";
import type { Call } from "./route.ts";

/** Logs the error, and answers `internal`. `what` is a noun such as "import", and `advice` is a sentence. */
export function answerFailure(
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
