/** Generates the reference of subcommands and flags from the table that `--help` prints. */

import { listedFlags, publicSubcommands } from "../../src/cli/arguments/parse.ts";
import type { Flag } from "../../src/lib/command-line/flags.ts";
import { config, data } from "../../src/lib/command-line/subcommand.ts";
import { type Blocks, code, formatNumber, table, toMarkdown } from "./blocks.ts";

/**
 * A flag's maximum is omitted from the docs if it exceeds this value, because such a limit only guards against
 * overflow.
 */
const shownBoundMax = 10_000_000;

function flagRow([name, flag]: [string, Flag]): readonly string[] {
  const { placeholder, help, range, isRepeatable, defaultText } = flag;
  const value = defaultText ?? flag.default;
  // If a flag's default is not a plain value, take it from the "(default: …)" at the end of its help text.
  const [, meaning = help, described = ""] = /^(.*) \(default:? (.*)\)$/.exec(help) ?? [];
  const plain = typeof value === "number" || typeof value === "string" ? code(String(value)) : undefined;
  const bounds =
    range &&
    (range[1] > shownBoundMax ? `from ${formatNumber(range[0])}` : range.map(formatNumber).join(" to "));
  return [
    code(placeholder === undefined ? `--${name}` : `--${name} ${placeholder}`),
    toMarkdown(meaning) +
      (isRepeatable && !help.includes("repeated") ? "; may be repeated" : "") +
      (bounds === undefined ? "" : ` (${bounds})`),
    plain ?? toMarkdown(described),
  ];
}

const flagTable = (flags: readonly [string, Flag][]): string =>
  table(["flag", "meaning", "default"], flags.map(flagRow));

export function commandsPage(): Blocks {
  const withoutData = publicSubcommands
    .filter(([, { flags }]) => flags.data === undefined)
    .map(([name]) => code(name));
  return [
    "# Commands and flags",
    "`bazaar --help` and `bazaar COMMAND --help` print the same. [Command line](../command-line.md) says how to run commands, and explains their exit codes and output.",
    table(
      ["command", "does"],
      publicSubcommands.map(([name, { summary }]) => [`[${code(name)}](#${name})`, toMarkdown(summary)]),
    ),
    `All commands have these flags, except ${withoutData.join(", ")}:`,
    flagTable(Object.entries({ data, config })),
    ...publicSubcommands.flatMap(([name, { summary, operands = [], notes = [] }]) => [
      `## ${name}`,
      `${code(["bazaar", name, ...operands].join(" "))}: ${toMarkdown(summary)}.`,
      flagTable(Object.entries(listedFlags(name)).filter(([, flag]) => flag !== data && flag !== config)),
      ...notes.map(toMarkdown),
    ]),
  ];
}
