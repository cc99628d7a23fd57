/**
 * The query options in the URL of etcd or PostgreSQL. Options of libpq, PostgreSQL's own client library, have the same
 * meaning as in libpq, so that a hosting provider's URL works unchanged. An option that Bazaar would not honour is
 * refused.
 */

type UrlOptions = ReadonlyMap<string, string>;

/**
 * Maps each option to its valid values: "text" for any string, a list of allowed values, or a function that returns why
 * a value is invalid.
 */
export type OptionRules = Readonly<
  Record<string, "text" | readonly string[] | ((value: string) => string | undefined)>
>;

/** libpq's values of `sslmode`, from the weakest to the strongest. */
const tlsModes = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"] as const;
export type TlsMode = (typeof tlsModes)[number];

const trueValues = ["yes", "true", "on", "1", "require", "required", "enable", "enabled", "verify-full"];
const falseValues = ["no", "false", "off", "0", "disable", "disabled", "none"];
const isTrueValue = (value: string): boolean => trueValues.includes(value.toLowerCase());
const booleanValueProblem = (value: string): string | undefined =>
  isTrueValue(value) || falseValues.includes(value.toLowerCase()) ? undefined : 'write "yes" or "no"';

const tlsOptionRules: OptionRules = { tls: booleanValueProblem, ca: "text", cert: "text", key: "text" };

export const etcdOptionRules: OptionRules = { ...tlsOptionRules, compaction: ["external"] };

export const postgresOptionRules: OptionRules = {
  name: "text",
  replication: ["external", "none"],
  ...tlsOptionRules,
  ssl: booleanValueProblem,
  sslmode: tlsModes,
  sslrootcert: "text",
  sslcert: "text",
  sslkey: "text",
  channel_binding: ["disable", "prefer", "require"],
  connect_timeout: (value) => (/^[1-9]\d{0,2}$/.test(value) ? undefined : "write 1 to 999 seconds"),
  application_name: "text",
  options: "text",
  // These libpq options are accepted only with the values that match what Bazaar does anyway.
  target_session_attrs: ["any", "read-write", "primary"],
  sslnegotiation: ["postgres"],
  gssencmode: ["disable", "prefer"],
  // Accepted and ignored: hosting providers add these options for other clients (Prisma, Supabase's client and
  // node-postgres).
  pgbouncer: "text",
  supa: "text",
  uselibpqcompat: ["true"],
};

/** Options of other clients that Bazaar does not support, and what to use instead. */
const adviceForUnsupportedOptions: readonly (readonly [RegExp, string])[] = [
  [/^(user|password|host|hostaddr|port|dbname)$/, "write USER:PASSWORD@HOST:PORT/DATABASE instead"],
  [/^(schema|currentSchema|search_path)$/, "remove it, or name the market with name=NAME"],
];

/**
 * Returns why these URL options are invalid, or `undefined` if they are valid. The text is the rest of a sentence whose
 * subject is the URL, such as "has the unknown option …".
 */
export function optionsProblem(options: UrlOptions, rules: OptionRules): string | undefined {
  for (const [key, value] of options) {
    const rule = Object.hasOwn(rules, key) ? rules[key] : undefined;
    if (rule === undefined) {
      const instead =
        rules === postgresOptionRules && adviceForUnsupportedOptions.find(([keys]) => keys.test(key))?.[1];
      return `has the unknown option "${key}"; ${instead || `remove it, or use one of ${Object.keys(rules).join(", ")}`}`;
    }
    if (rule === "text") continue;
    const problem = typeof rule === "function" ? rule(value) : choiceProblem(value, rule);
    if (problem !== undefined) return `has ${key}=${value}; ${problem}`;
  }
  return tlsProblem(options);
}

function choiceProblem(value: string, choices: readonly string[]): string | undefined {
  if (choices.includes(value)) return undefined;
  return `only ${choices.map((one) => `"${one}"`).join(" or ")} is possible`;
}

const libpqFileOptionNames = { ca: "sslrootcert", cert: "sslcert", key: "sslkey" } as const;

/**
 * Returns the path of a TLS file, given by Bazaar's option (such as `ca`) or by libpq's (`sslrootcert`).
 * `sslrootcert=system` names no file.
 */
export function tlsFilePath(
  options: UrlOptions,
  name: keyof typeof libpqFileOptionNames,
): string | undefined {
  const ofLibpq = options.get(libpqFileOptionNames[name]);
  return options.get(name) ?? (name === "ca" && ofLibpq === "system" ? undefined : ofLibpq);
}

/** The TLS modes that the options `tls`, `ssl` and `sslmode` request, the weakest first. */
function requestedTlsModes(options: UrlOptions): readonly TlsMode[] {
  const modeOf = (key: string, ifOn: TlsMode): TlsMode | undefined => {
    const value = options.get(key);
    return value === undefined ? undefined : isTrueValue(value) ? ifOn : "disable";
  };
  const requested = [modeOf("tls", "verify-full"), modeOf("ssl", "require"), options.get("sslmode")];
  return tlsModes.filter((mode) => requested.includes(mode));
}

/**
 * Returns the strongest TLS mode that the (already validated) options ask for. A certificate or key file implies TLS,
 * unless `sslmode` says otherwise.
 */
export function tlsModeOf(options: UrlOptions): TlsMode {
  const mode = requestedTlsModes(options).at(-1) ?? "disable";
  const hasFile = Object.entries(libpqFileOptionNames).some((names) =>
    names.some((name) => options.has(name)),
  );
  return mode === "disable" && hasFile && !options.has("sslmode") ? "verify-full" : mode;
}

/**
 * Completes the valid options of a PostgreSQL URL that says nothing about TLS. As in libpq, the mode is then PGSSLMODE,
 * or `prefer`. Returns a text like `optionsProblem` if the variables are invalid.
 */
export function withDefaultTls(options: UrlOptions, environment: NodeJS.ProcessEnv): UrlOptions | string {
  if (requestedTlsModes(options).length > 0 || tlsModeOf(options) !== "disable") return options;
  const { PGSSLMODE: mode, PGSSLROOTCERT: authority } = environment;
  // `no-verify` is node-postgres's word for `require`, which the shop's own server may need in the same environment.
  const completed = new Map(options).set("sslmode", mode === "no-verify" ? "require" : mode || "prefer");
  if (mode && authority) completed.set("sslrootcert", authority);
  const problem = optionsProblem(completed, postgresOptionRules);
  return problem === undefined ? completed : `follows the variable PGSSLMODE, and so ${problem}`;
}

function tlsProblem(options: UrlOptions): string | undefined {
  const insists = (mode: TlsMode): boolean => tlsModes.indexOf(mode) >= tlsModes.indexOf("require");
  const requested = requestedTlsModes(options);
  if (requested.length > 1 && !requested.every(insists))
    return "contradicts itself about TLS; keep only one of tls, ssl and sslmode";
  const twice = Object.entries(libpqFileOptionNames).find((names) =>
    names.every((name) => options.has(name)),
  );
  if (twice !== undefined) return `has both ${twice.join(" and ")}, which mean the same; keep only one`;
  const mode = tlsModeOf(options);
  // Anybody can get a certificate from a public authority, so trusting those authorities is pointless unless the host
  // name is checked.
  if (mode !== "verify-full" && options.get("sslrootcert") === "system")
    return "has sslrootcert=system, which proves nothing unless the host's name is checked; write sslmode=verify-full";
  if (mode === "verify-ca" && tlsFilePath(options, "ca") === undefined)
    return "has sslmode=verify-ca, but names no authority; add sslrootcert=FILE, or write sslmode=verify-full";
  if (options.get("channel_binding") === "require" && !insists(mode))
    return "has channel_binding=require, which needs TLS; add sslmode=require";
  return undefined;
}
