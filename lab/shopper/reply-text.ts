/** Formats a server's replies for quoting in error messages: shortened, and without control characters. */
import type { ClientFailure } from "../../src/client/failure.ts";
import type { Answered, Attempt } from "../../src/client/transport.ts";

const bodyCharactersMax = 300;

/** Replaces control characters, so that a server's text can neither start a line nor control the terminal. */
export function replaceControlCharacters(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Bidi_Control}]/gu, " ");
}

function shortenBody(body: string): string {
  const line = replaceControlCharacters(body).replaceAll(/\s+/g, " ").trim();
  return line.length > bodyCharactersMax ? `${line.slice(0, bodyCharactersMax)}…` : line;
}

/** The failure's message in one line, with the reply if that was malformed. */
export function failureText({ message, body }: ClientFailure): string {
  return replaceControlCharacters(
    body === undefined ? message : `${message}; the reply was ${shortenBody(body) || "empty"}`,
  );
}

/** Describes a request and its reply in one line, such as `GET /stocks/FishCo was answered with 404 not found`. */
export function describeRequestAndReply(request: Attempt, { status, body }: Answered): string {
  const sent = request.body === undefined ? "" : ` ${request.body}`;
  return `${request.method} ${request.path}${sent} was answered with ${status} ${shortenBody(body) || "and no body"}`;
}
