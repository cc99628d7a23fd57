/**
 * Error replies to requests that reach no handler: Node's parser rejected them, they arrived too slowly, or they used
 * CONNECT. Each reply is a complete raw HTTP response that closes its connection.
 */

import { cacheControl, jsonType } from "../../../api/http/request/http-context.ts";
import { httpLimits } from "../../../api/http/request/limits.ts";
import { malformed, type Problem, problem, renderProblem } from "../../../api/http/request/problem.ts";
import { systemErrorCode } from "../../../lib/failure.ts";

/** Formats a problem as a raw HTTP response. `headers` contains additional, complete header lines. */
function rawReply(refused: Problem, headers = ""): string {
  const body = `${renderProblem(refused)}\n`;
  return `HTTP/1.1 ${refused.status} ${refused.reason}\r\n${headers}Cache-Control: ${cacheControl}\r\nContent-Type: ${jsonType}\r\nContent-Length: ${Buffer.byteLength(body)}\r\nConnection: close\r\n\r\n${body}`;
}

const allMethods = "DELETE, GET, HEAD, PATCH, POST";

export const connectMethodReply = rawReply(
  problem("method-not-allowed", `CONNECT is not allowed here; use ${allMethods}.`),
  `Allow: ${allMethods}\r\n`,
);

export const timeoutReply = rawReply(
  problem(
    "request-timeout",
    "The request did not arrive in time, and nothing was done. Send it again, on another connection.",
  ),
);

/** Builds the reply for the error of Node's `clientError` event. */
export function parserErrorReply(error: Error): string {
  return rawReply(
    systemErrorCode(error) === "HPE_HEADER_OVERFLOW"
      ? problem(
          "headers-too-large",
          `The request's URL and headers are larger than ${httpLimits.headerBytes} bytes in total. Shorten them.`,
        )
      : malformed("The request is not well-formed HTTP/1.1."),
  );
}
