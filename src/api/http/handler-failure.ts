/** An error in one asynchronous handler must not end the process, which serves other requests. */
import { isLastReplySent, respondProblem } from "./exchange/http-exchange.ts";
import { problem } from "./exchange/problem.ts";
import type { Call } from "./route.ts";

/** Logs the error, and answers `internal`. `what` is a noun such as "import", and `advice` is a sentence. */
export function answerFailure(
  { context, exchange }: Pick<Call, "context" | "exchange">,
  error: unknown,
  what: string,
  advice: string,
): void {
  const cause = error instanceof Error ? error.stack : String(error);
  context.emit({ kind: "warning", message: `${what} failed: ${cause}` });
  const message = `The ${what} failed because of an error in Bazaar, which its log describes. ${advice}`;
  if (!isLastReplySent(exchange)) respondProblem(exchange, problem("internal", message));
}
