/** Formats a server's replies for quoting in error messages: shortened, and without control characters. */
import type { ClientFailure } from "../../src/client/failure.ts";
import type { Answered, Attempt } from "../../src/client/transport.ts";
import type { ReplyFacts } from "../../src/client/types.ts";

const bodyCharactersMax = 300;
/** The limit for `--verbose`, which has room for the reply to a search. */
const tracedCharactersMax = 4_000;

/** Replaces control characters, so that a server's text can neither start a line nor control the terminal. */
export function replaceControlCharacters(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Bidi_Control}]/gu, " ");
}

function shortenBody(body: string, max = bodyCharactersMax): string {
  const line = replaceControlCharacters(body).replaceAll(/\s+/g, " ").trim();
  return line.length > max ? `${line.slice(0, max)}…` : line;
}

/** The failure's message in one line, with the reply if that was malformed. */
export function failureText({ message, body }: ClientFailure): string {
  return replaceControlCharacters(
    body === undefined ? message : `${message}; the reply was ${shortenBody(body) || "empty"}`,
  );
}

/** Formats a request and its reply for `--verbose`, such as `GET /buy?item=1 -> 200 Out of Stock`. */
export function formatExchange(
  request: Attempt | string,
  { status, body }: Pick<Answered, "status" | "body">,
): string {
  const sent =
    typeof request === "string" ? request : `${request.method} ${request.path} ${request.body ?? ""}`;
  return `${sent.trimEnd()} -> ${status} ${shortenBody(body, tracedCharactersMax)}`;
}

export const formatElapsed = ({ startNs, endNs }: Pick<ReplyFacts, "startNs" | "endNs">): string =>
  `${((endNs - startNs) / 1e6).toFixed(3)} ms`;

/** Describes a request and its reply in one line, such as `GET /stocks/FishCo was answered with 404 not found`. */
export function describeRequestAndReply(request: Attempt, { status, body }: Answered): string {
  const sent = request.body === undefined ? "" : ` ${request.body}`;
  return `${request.method} ${request.path}${sent} was answered with ${status} ${shortenBody(body) || "and no body"}`;
}
