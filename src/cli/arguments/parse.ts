/**
 * Parses the command line into a subcommand with its flags and operands, or into a request for help. Invalid input
 * throws `CommandFailure`.
 */

import { parseArgs } from "node:util";
import { present } from "../../lib/assert.ts";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { type Flag, type Flags, quoteForMessage } from "../../lib/command-line/flags.ts";
import { config } from "../../lib/command-line/subcommand.ts";
import { commandUnderScript } from "../../lib/command-to-type.ts";
import { nearest } from "../../lib/nearest.ts";
import { dialectNames } from "../../protocol/dialects.ts";
import { groupByPurpose, subcommandGroups } from "./help-groups.ts";
import type { Environment } from "./invocation.ts";
import type { SubcommandSpec } from "./subcommand-spec.ts";
import { subcommands } from "./subcommand-table.ts";

export interface ParsedSubcommand {
  readonly kind: "run";
  readonly subcommand: string;
  /** The unparsed values of each flag on the command line, by flag name. settings.ts parses them. */
  readonly given: ReadonlyMap<string, readonly string[]>;
  readonly operands: readonly string[];
}

type ParsedCommandLine =
  | { readonly kind: "help"; readonly subcommand: string | undefined }
  | { readonly kind: "version" }
  | ParsedSubcommand;

const isSubcommand = (word: string): boolean => Object.hasOwn(subcommands, word);
export const subcommandSpec = (subcommand: string): SubcommandSpec =>
  present(subcommands[subcommand], subcommand);

/** Returns the flags that the subcommand's `--help` lists. */
export function flagsListedInHelp(subcommand: string): Flags {
  const { flags, internal } = subcommandSpec(subcommand);
  return flags.data === undefined || internal ? flags : { ...flags, config };
}

/** Every flag that the subcommand accepts. */
export function acceptedFlags(subcommand: string): Flags {
  return {
    ...(subcommandSpec(subcommand).settings === "all" && subcommandSpec("up").flags),
    ...flagsListedInHelp(subcommand),
  };
}

function unknownFlagFailure(subcommand: string, flags: SubcommandSpec["flags"], name: string): Error {
  const names = Object.keys(flags);
  const suggestion = nearest(name, [...names, "help"]);
  return usageFailure(
    `\`${subcommand}\` has no flag --${name.slice(0, 80)}.`,
    ...(suggestion === undefined ? [] : [`Did you mean --${suggestion}?`]),
    `Its flags are ${names.map((known) => `--${known}`).join(", ")}; see \`${subcommand} --help\`.`,
  );
}

type Token = ReturnType<typeof tokenizeArguments>[number];

function tokenizeArguments(flags: SubcommandSpec["flags"], words: readonly string[]) {
  const options = Object.fromEntries(
    Object.entries(flags).map(([name, { placeholder }]) => {
      return [name, { type: placeholder === undefined ? ("boolean" as const) : ("string" as const) }];
    }),
  );
  // Parsing is not strict: every token is checked below, with messages that name the valid alternatives.
  const args = [...words];
  return parseArgs({ args, options, strict: false, allowPositionals: true, tokens: true }).tokens;
}

/** Returns the value of one flag as text, or `true` for a switch. */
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

function parseSubcommand(subcommand: string, words: readonly string[]): ParsedCommandLine {
  const { operands: names = [] } = subcommandSpec(subcommand);
  const flags = acceptedFlags(subcommand);
  const given = new Map<string, readonly string[]>();
  const operands: string[] = [];
  for (const token of tokenizeArguments(flags, words)) {
    if (token.kind === "positional") operands.push(token.value);
    if (token.kind !== "option") continue;
    const { name } = token;
    if (name === "help" || token.rawName === "-h") return { kind: "help", subcommand };
    const flag = Object.hasOwn(flags, name) ? flags[name] : undefined;
    if (flag === undefined) throw unknownFlagFailure(subcommand, flags, name);
    const before = given.get(name) ?? [];
    if (before.length > 0 && !flag.isRepeatable) throw usageFailure(`--${name} is given twice.`);
    given.set(name, [...before, readFlag(flag, token)]);
  }
  checkOperands(subcommand, names, operands);
  return { kind: "run", subcommand, given, operands };
}

function checkOperands(subcommand: string, names: readonly string[], operands: readonly string[]): void {
  const missing = names[operands.length];
  const usage = `Usage: bazaar ${[subcommand, ...names].join(" ")}`;
  if (missing !== undefined && !missing.startsWith("["))
    throw usageFailure(`\`${subcommand}\` needs ${missing}.`, usage);
  const extra = operands[names.length];
  if (extra !== undefined)
    throw usageFailure(`\`${subcommand}\` does not take ${quoteForMessage(extra)}.`, `${usage} [flags]`);
}

/**
 * Flag names that are also npm's own flags. If npm consumed one of these instead of passing it on, the user may have
 * intended that, so it is not an error.
 */
const npmFlags: ReadonlySet<string> = new Set(["all", "cache", "json", "name", "only", "p"]);

/**
 * Throws `CommandFailure` if npm swallowed one of the subcommand's flags because the user left out `--`. Otherwise the
 * subcommand would silently run without that flag.
 */
export function rejectFlagsSwallowedByNpm(
  [subcommand = "", ...words]: readonly string[],
  environment: Environment,
): void {
  const { npm_lifecycle_event: script = "" } = environment;
  if (
    !["start", "bazaar", "demo", "playground", ...dialectNames].includes(script) ||
    !isSubcommand(subcommand)
  )
    return;
  const notPassedOn = Object.keys(acceptedFlags(subcommand)).filter((name) => {
    const isGiven = words.some((word) => word === `--${name}` || word.startsWith(`--${name}=`));
    return (
      !npmFlags.has(name) && !isGiven && environment[`npm_config_${name.replaceAll("-", "_")}`] !== undefined
    );
  });
  if (notPassedOn.length === 0) return;
  const names = notPassedOn.map((name) => `--${name}`).join(" and ");
  const isSystem = dialectNames.some((name) => name === script);
  const command = isSystem ? `npm run ${script} --` : commandUnderScript(subcommand, script);
  throw usageFailure(
    `npm did not pass ${names} on to bazaar.`,
    `Put the flags of bazaar after a double dash: \`${command} --${notPassedOn[0]} …\`.`,
  );
}

/** Parses the command-line arguments. Throws `CommandFailure` with exit code 2 if they are invalid. */
export function parseCommandLine(words: readonly string[]): ParsedCommandLine {
  const [first, ...rest] = words;
  if (first === undefined || first === "--help" || first === "-h")
    return { kind: "help", subcommand: undefined };
  if (first === "--version" || first === "-v") return { kind: "version" };
  if (first === "help") {
    const [subcommand] = rest;
    return {
      kind: "help",
      subcommand: subcommand !== undefined && isSubcommand(subcommand) ? subcommand : undefined,
    };
  }
  if (isSubcommand(first)) return parseSubcommand(first, rest);
  const names = publicSubcommands.map(([name]) => name);
  const suggestion = subcommandSuggestions.get(first) ?? nearest(first, names);
  throw usageFailure(
    `There is no subcommand ${quoteForMessage(first)}.`,
    ...(suggestion === undefined ? [] : [`Did you mean \`${suggestion}\`?`]),
    `The subcommands are ${names.join(", ")}; see --help.`,
  );
}

/** Maps subcommands that people know from other programs to the Bazaar subcommand to suggest instead. */
const subcommandSuggestions: ReadonlyMap<string, string> = new Map([
  ["stop", "down"],
  ["quit", "down"],
  ["exit", "down"],
  ["run", "up"],
]);

export const listedSubcommands = groupByPurpose(
  Object.fromEntries(Object.entries(subcommands).filter(([, { internal }]) => internal !== true)),
  subcommandGroups,
);
export const publicSubcommands = [...listedSubcommands.values()].flat();
