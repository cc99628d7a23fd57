/**
 * The address of an engine, as `up --log` takes it:
 *
 *     etcd://[user:password@]host[:port],…[/name][?option=value&…]
 *     postgres://[user[:password]@]host[:port],…[/database][?name=NAME&option=value&…]
 *
 * `name` distinguishes the markets of one engine. `postgresql://` is the same as `postgres://`. The options are in
 * engine-options.ts.
 */
import {
  etcdOptionRules,
  type OptionRules,
  optionsProblem,
  postgresOptionRules,
  tlsModeOf,
  withDefaultTls,
} from "./engine-options.ts";

export const engineSchemes = ["etcd", "postgres"] as const;
export type EngineScheme = (typeof engineSchemes)[number];

export type Login = { readonly name: string; readonly password: string };

export interface EngineAddress {
  readonly scheme: EngineScheme;
  readonly user?: Login;
  readonly endpoints: readonly { readonly host: string; readonly port: number }[];
  /** The name that distinguishes this market from others in the same etcd or PostgreSQL. */
  readonly name: string;
  /** The database's name. Only PostgreSQL has one. */
  readonly database?: string;
  readonly options: ReadonlyMap<string, string>;
}

interface SchemeRules {
  readonly port: number;
  readonly options: OptionRules;
  readonly nameLength: number;
}

const rulesByScheme: Readonly<Record<EngineScheme, SchemeRules>> = {
  etcd: { port: 2379, options: etcdOptionRules, nameLength: 64 },
  // A market's name becomes a schema name. PostgreSQL truncates identifiers to 63 bytes, so longer names could collide.
  postgres: { port: 5432, options: postgresOptionRules, nameLength: 63 },
};
const defaultName = "bazaar";
const unescapedCharacterProblem =
  "has an @ or a / in its user or password, or an @ in an option: write %40 for @, and %2F for /";

/** Whether the text looks like a URL, and so is meant as the address of etcd or PostgreSQL. It may still be invalid. */
export function looksLikeUrl(text: string): boolean {
  return text.includes("://");
}

/** Parses the URL of etcd or PostgreSQL. Returns the address, or a message that says why the URL is invalid. */
export function parseEngineUrl(
  text: string,
  environment: NodeJS.ProcessEnv = process.env,
): EngineAddress | string {
  const [, given = "", login, hosts = "", path = "", query = ""] =
    /^([^:]*):\/\/(?:([^@/]*)@)?([^/?]*)(?:\/([^?]*))?(?:\?(.*))?$/.exec(text) ?? [];
  const scheme = engineSchemes.find((one) => one === (given === "postgresql" ? "postgres" : given));
  if (scheme === undefined) return `must begin with ${engineSchemes.map((one) => `${one}://`).join(" or ")}`;
  const { port: defaultPort, options: optionRules, nameLength } = rulesByScheme[scheme];
  // Refuse a stray `@` first. Otherwise part of a password could be mistaken for a host, and appear in an error
  // message.
  if (`${hosts}/${path}`.includes("@")) return unescapedCharacterProblem;
  if (/[&=]/.test(hosts))
    return "has options in the place of a host: write USER:PASSWORD@HOST/…?OPTIONS, and %40 for any other @";
  const refused = (reason: string): string => (query.includes("@") ? unescapedCharacterProblem : reason);
  const endpoints: { host: string; port: number }[] = [];
  for (const part of hosts.split(",")) {
    const [, host, port = `${defaultPort}`] =
      /^(\[[0-9a-f:]+\]|[^:[\]\s]+)(?::(\d{1,5}))?$/i.exec(part) ?? [];
    if (host === undefined || Number(port) > 65_535)
      return refused(`has no valid host and port in "${part.replace(/:[^\]]*$/, ":…")}"`);
    endpoints.push({ host: host.replace(/^\[|\]$/g, ""), port: Number(port) });
  }
  const written = new Map(new URLSearchParams(query));
  const problem = optionsProblem(written, optionRules);
  if (problem !== undefined) return refused(problem);
  const isPostgres = scheme === "postgres";
  const options = isPostgres ? withDefaultTls(written, environment) : written;
  if (typeof options === "string") return options;
  const name = (isPostgres ? options.get("name") : percentDecode(path)) || defaultName;
  if (!/^[\w.-]+$/.test(name) || name.length > nameLength)
    return refused(
      `has the name "${name}" for the market; a name has 1 to ${nameLength} letters, digits, dots, dashes or underscores`,
    );
  const user = login === undefined ? undefined : parseUserAndPassword(login);
  // For etcd, a user name must come with a password. PostgreSQL can authenticate a user without one.
  if (user !== undefined && !login?.includes(":") && !isPostgres)
    return "has a user without a password: write user:password@host";
  // As in PostgreSQL's own programs, the default is the database with the user's name.
  const database = percentDecode(path) || user?.name || "postgres";
  return {
    scheme,
    ...(user !== undefined && { user }),
    endpoints,
    name,
    ...(isPostgres && { database }),
    options,
  };
}

/** Whether libpq would check this server's certificate against PGSSLROOTCERT, while Bazaar does not. */
export function ignoresAuthorityVariable(url: string, environment: NodeJS.ProcessEnv = process.env): boolean {
  const [address, authority] = [parseEngineUrl(url, environment), environment.PGSSLROOTCERT];
  if (!authority || typeof address === "string" || address.scheme !== "postgres") return false;
  if (address.options.has("ca") || address.options.has("sslrootcert")) return false;
  const mode = tlsModeOf(address.options);
  return mode === "verify-full" ? authority !== "system" : mode !== "disable";
}

/** Whether the address itself turns TLS off. PGSSLMODE does not count, because it may be meant for another program. */
export function disablesTls(url: string): boolean {
  const address = parseEngineUrl(url, {});
  return typeof address !== "string" && tlsModeOf(address.options) === "disable";
}

function parseUserAndPassword(login: string): Login {
  const [name = "", ...password] = login.split(":");
  return { name: percentDecode(name), password: percentDecode(password.join(":")) };
}

function percentDecode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** Whether the address says that PostgreSQL is a single server, whose commits nothing replicates. */
export function isUnreplicatedEngine(url: string): boolean {
  const address = parseEngineUrl(url);
  return typeof address !== "string" && address.options.get("replication") === "none";
}
