/**
 * Parses the command line: to a verb with its flags and operands, to a request for help, or to a
 * `CommandFailure`.
 */
import { parseArgs } from "node:util";
import { present } from "../base/assert.ts";
import { usageFailure } from "../base/command-failure.ts";
import { type Flag, type Flags, shown } from "../base/flags.ts";
import { nearest } from "../base/nearest.ts";
import { config } from "../base/verb.ts";
import { type Environment, invocationOf } from "./invocation.ts";
import { type VerbSpec, verbs } from "./verbs.ts";

export interface Run {
  readonly kind: "run";
  readonly verb: string;
  /** The texts of the flags, which settings.ts turns into values. */
  readonly given: ReadonlyMap<string, readonly string[]>;
  readonly operands: readonly string[];
}

type Parsed =
  | { readonly kind: "help"; readonly verb: string | undefined }
  | { readonly kind: "version" }
  | Run;

const isVerb = (word: string): boolean => Object.hasOwn(verbs, word);
export const specOf = (verb: string): VerbSpec => present(verbs[verb], verb);

/** The flags in the verb's `--help`. */
export function listedFlags(verb: string): Flags {
  const { flags, internal } = specOf(verb);
  return flags.data === undefined || internal ? flags : { ...flags, config };
}

/** Every flag that the verb accepts. */
export function flagsOf(verb: string): Flags {
  return { ...(specOf(verb).settings === "all" && specOf("up").flags), ...listedFlags(verb) };
}

function unknownFlag(verb: string, flags: VerbSpec["flags"], name: string): Error {
  const names = Object.keys(flags);
  const meant = nearest(name, [...names, "help"]);
  return usageFailure(
    `${verb} has no flag --${name.slice(0, 80)}.`,
    ...(meant === undefined ? [] : [`Did you mean --${meant}?`]),
    `Its flags are ${names.map((known) => `--${known}`).join(", ")}; see \`${verb} --help\`.`,
  );
}

type Token = ReturnType<typeof tokensOf>[number];

function tokensOf(flags: VerbSpec["flags"], words: readonly string[]) {
  const options = Object.fromEntries(
    Object.entries(flags).map(([name, { placeholder }]) => {
      return [name, { type: placeholder === undefined ? ("boolean" as const) : ("string" as const) }];
    }),
  );
  // Not strict: every token is checked below, with messages that name the valid alternatives.
  const args = [...words];
  return parseArgs({ args, options, strict: false, allowPositionals: true, tokens: true }).tokens;
}

/** The text of one flag; `true` for a switch. */
function readFlag(flag: Flag, { name, value, inlineValue }: Extract<Token, { kind: "option" }>): string {
  if (flag.placeholder === undefined) {
    if (value !== undefined) throw usageFailure(`--${name} takes no value.`);
    return "true";
  }
  const isFlag = inlineValue === false && /^--?[a-z]/.test(value ?? "");
  if (value === undefined || isFlag)
    throw usageFailure(`--${name} needs a value: --${name} ${flag.placeholder}.`);
  if (value === "" && flag === config) throw usageFailure("--config must not be empty.");
  return value;
}

function parseVerb(verb: string, words: readonly string[]): Parsed {
  const { operands: names = [] } = specOf(verb);
  const flags = flagsOf(verb);
  const given = new Map<string, readonly string[]>();
  const operands: string[] = [];
  for (const token of tokensOf(flags, words)) {
    if (token.kind === "positional") operands.push(token.value);
    if (token.kind !== "option") continue;
    const { name } = token;
    if (name === "help" || token.rawName === "-h") return { kind: "help", verb };
    const flag = Object.hasOwn(flags, name) ? flags[name] : undefined;
    if (flag === undefined) throw unknownFlag(verb, flags, name);
    const before = given.get(name) ?? [];
    if (before.length > 0 && !flag.isRepeatable) throw usageFailure(`--${name} is given twice.`);
    given.set(name, [...before, readFlag(flag, token)]);
  }
  checkOperands(verb, names, operands);
  return { kind: "run", verb, given, operands };
}

function checkOperands(verb: string, names: readonly string[], operands: readonly string[]): void {
  const missing = names[operands.length];
  const usage = `Usage: bazaar ${[verb, ...names].join(" ")}`;
  if (missing !== undefined && !missing.startsWith("["))
    throw usageFailure(`${verb} needs ${missing}.`, usage);
  const extra = operands[names.length];
  if (extra !== undefined) throw usageFailure(`${verb} does not take ${shown(extra)}.`, `${usage} [flags]`);
}

/** Flags that npm has too: if one is set, the user may have meant npm's. */
const npmFlags: ReadonlySet<string> = new Set(["all", "cache", "json", "name", "only", "p"]);

/** Throws `CommandFailure` if npm did not pass on a flag of the verb, which would then run without it. */
export function requireFlagsPassedOn(
  [verb = "", ...words]: readonly string[],
  environment: Environment,
): void {
  const { npm_lifecycle_event: script = "" } = environment;
  if (!["start", "bazaar"].includes(script) || !isVerb(verb)) return;
  const notPassedOn = Object.keys(flagsOf(verb)).filter((name) => {
    const isGiven = words.some((word) => word === `--${name}` || word.startsWith(`--${name}=`));
    return (
      !npmFlags.has(name) && !isGiven && environment[`npm_config_${name.replaceAll("-", "_")}`] !== undefined
    );
  });
  if (notPassedOn.length === 0) return;
  const names = notPassedOn.map((name) => `--${name}`).join(" and ");
  throw usageFailure(
    `npm did not pass on ${names}.`,
    `Put the flags of bazaar after a double dash: \`${invocationOf(verb, environment)} --${notPassedOn[0]} …\`.`,
  );
}

/** Throws `CommandFailure` with exit code 2. */
export function parseCommandLine(words: readonly string[]): Parsed {
  const [first, ...rest] = words;
  if (first === undefined || first === "--help" || first === "-h") return { kind: "help", verb: undefined };
  if (first === "--version" || first === "-v") return { kind: "version" };
  if (first === "help") {
    const [verb] = rest;
    return { kind: "help", verb: verb !== undefined && isVerb(verb) ? verb : undefined };
  }
  if (isVerb(first)) return parseVerb(first, rest);
  const names = publicVerbs.map(([name]) => name);
  const meant = otherWords.get(first) ?? nearest(first, names);
  throw usageFailure(
    `There is no verb ${shown(first)}.`,
    ...(meant === undefined ? [] : [`Did you mean \`${meant}\`?`]),
    `The verbs are ${names.join(", ")}; see --help.`,
  );
}

/** Verbs of other programs that people may try here. */
const otherWords: ReadonlyMap<string, string> = new Map([
  ["stop", "down"],
  ["quit", "down"],
  ["exit", "down"],
  ["run", "up"],
]);

export const publicVerbs = Object.entries(verbs).filter(([, { internal }]) => internal !== true);

function columns(rows: readonly (readonly [string, string])[]): string {
  const width = Math.max(...rows.map(([left]) => left.length));
  return rows.map(([left, right]) => `  ${left.padEnd(width)}  ${right}\n`).join("");
}

export function helpText(verb: string | undefined): string {
  if (verb === undefined) {
    const rows = publicVerbs.map(([name, { operands = [], summary }]): [string, string] => {
      return [[name, ...operands].join(" "), summary];
    });
    return `bazaar: an order-and-inventory service that never oversells.\n\nUsage: bazaar <verb> [flags]\n\n${columns(rows)}\nbazaar <verb> --help lists the flags of a verb.\n`;
  }
  const { summary, operands = [], notes = [] } = specOf(verb);
  const rows = Object.entries(listedFlags(verb)).map(([name, flag]): [string, string] => {
    const usage = flag.placeholder === undefined ? `--${name}` : `--${name} ${flag.placeholder}`;
    const hasDefault = typeof flag.default === "string" || typeof flag.default === "number";
    return [usage, flag.help + (hasDefault ? ` (default ${flag.default})` : "")];
  });
  const paragraphs = notes.map((note) => `\n${note}\n`).join("");
  return `bazaar ${[verb, ...operands].join(" ")}: ${summary}\n\n${columns(rows)}${paragraphs}`;
}
