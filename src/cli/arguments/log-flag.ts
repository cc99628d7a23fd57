/**
 * Parses the flags `--log` and `--join` of `up`. Their value names a built-in replication protocol, or is the URL of an
 * external log engine (etcd or PostgreSQL).
 */
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { choice, type Flag } from "../../lib/command-line/flags.ts";
import { isLoopback } from "../../processes/supervisor/data-directory/access-token.ts";
import { tlsModeOf } from "../../replication/external/port/engine-options.ts";
import {
  type EngineScheme,
  engineSchemes,
  looksLikeUrl,
  parseEngineUrl,
} from "../../replication/external/port/engine-url.ts";

export interface LogChoice {
  readonly engine: "embedded" | "course" | EngineScheme;
  /** The URL of the external log engine (etcd or PostgreSQL), if one is used. */
  readonly url?: string;
}

const embeddedLog: LogChoice = { engine: "embedded" };

export function logFlag(help: string): Flag<LogChoice> {
  const protocol = choice(["embedded", "course"], help);
  const parse = (name: string, text: string): LogChoice => {
    if (looksLikeUrl(text)) return parseUrl(name, text);
    // Text that contains ":", "." or "=" is probably an incomplete URL. The generic error for an invalid choice would
    // suggest a protocol name, and would quote the text, which may contain a password.
    if (/[:.=]/.test(text))
      throw usageFailure(
        `An address in --${name} must begin with ${engineSchemes.map((one) => `${one}://`).join(" or ")}.`,
      );
    return { engine: protocol.parse(name, text) ?? "embedded" };
  };
  return { help, placeholder: "embedded|URL|course", default: embeddedLog, defaultText: "embedded", parse };
}

/** Declares a flag that accepts only the URL of an external log engine (etcd or PostgreSQL). */
export function engineFlag(help: string): Flag<LogChoice | undefined> {
  return { help, placeholder: "URL", default: undefined, parse: parseUrl };
}

/**
 * Declares a flag that accepts the URL of an external log engine (etcd or PostgreSQL), or the word "embedded" for the
 * built-in log.
 */
export function engineOrEmbeddedFlag(help: string): Flag<LogChoice | undefined> {
  return {
    ...engineFlag(help),
    parse: (name, text) => (text === "embedded" ? undefined : parseUrl(name, text)),
  };
}

/**
 * Adds the password from the environment to an address that has only a user name. A password on the command line would
 * be visible to every user of the machine.
 */
function addPasswordFromEnvironment(text: string, password = process.env.BAZAAR_LOG_PASSWORD): string {
  if (password === undefined) return text;
  return text.replace(
    /^([a-z]+:\/\/[^:@/]+)@/,
    `$1:${encodeURIComponent(password).replaceAll("$", "$$$$")}@`,
  );
}

function parseUrl(name: string, given: string): LogChoice {
  const text = addPasswordFromEnvironment(given);
  const address = parseEngineUrl(text);
  // The error does not quote the address, which may contain a password.
  if (typeof address === "string") throw usageFailure(`The address in --${name} ${address}.`);
  const { scheme, user, endpoints, options } = address;
  // Unlike PostgreSQL, etcd has no login that hides the password.
  const revealsPassword =
    scheme === "etcd" && user && tlsModeOf(options) === "disable" && !options.has("tls");
  if (revealsPassword && !endpoints.every(({ host }) => isLoopback(host)))
    throw usageFailure(
      `The address in --${name} would send etcd's password over the network unencrypted.`,
      "Add the option tls=yes, as in etcd://USER@HOST?tls=yes. If nobody else can read that network, add tls=no.",
    );
  return { engine: scheme, url: text };
}
