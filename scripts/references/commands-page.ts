/** Generates the reference of subcommands and flags from the table that `--help` prints. */

import { subcommandGroups } from "../../src/cli/arguments/help-groups.ts";
import { flagsListedInHelp, publicSubcommands } from "../../src/cli/arguments/parse.ts";
import type { Flag } from "../../src/lib/command-line/flags.ts";
import { config, data, json } from "../../src/lib/command-line/subcommand.ts";
import { formatNumber, inlineCode, type MarkdownBlocks, toMarkdown } from "./blocks.ts";
import { createTableWriter } from "./shared-rows.ts";

/**
 * A flag's maximum is omitted from the docs if it exceeds this value, because such a limit only guards against
 * overflow.
 */
const largestDocumentedMaximum = 10_000_000;

function flagRow([name, flag]: [string, Flag]): readonly string[] {
  const { placeholder, help, range, isRepeatable, defaultText } = flag;
  const value = defaultText ?? flag.default;
  // If a flag's default is not a plain value, take it from the "(default: …)" at the end of its help text.
  const [, meaning = help, described = ""] = /^(.*) \(default:? (.*)\)$/.exec(help) ?? [];
  const plain =
    typeof value === "number" || typeof value === "string" ? inlineCode(String(value)) : undefined;
  const bounds =
    range &&
    (range[1] > largestDocumentedMaximum
      ? `at least ${formatNumber(range[0])}`
      : range.map(formatNumber).join(" to "));
  return [
    inlineCode(placeholder === undefined ? `--${name}` : `--${name} ${placeholder}`),
    toMarkdown(meaning) +
      (isRepeatable && !help.includes("repeated") ? "; may be repeated" : "") +
      (bounds === undefined ? "" : ` (allowed: ${bounds})`),
    plain ?? toMarkdown(described),
  ];
}

/** The guides that say all that a subcommand's notes do. The reference links to them instead of repeating the notes. */
const guides: Readonly<Record<string, string>> = {
  up: "docs/reference/configuration.md",
  console: "docs/operate/console.md",
  sale: "docs/build/waiting-room.md",
  rehearse: "docs/build/rehearse-a-sale.md",
  key: "docs/build/access.md",
  access: "docs/build/access.md",
  webhook: "docs/build/webhooks.md",
  "forget-customer": "docs/office/erase-a-customer.md",
  lesson: "docs/course/lessons.md",
};

const linkTo = (name: string): string => `[${inlineCode(name)}](#${name})`;

export function commandsPage(): MarkdownBlocks {
  const withoutData = publicSubcommands
    .filter(([, { flags }]) => flags.data === undefined)
    .map(([name]) => inlineCode(name));
  const withJson = publicSubcommands.filter(([, { flags }]) => flags.json === json);
  const flagTable = createTableWriter(["flag", "meaning", "default"]);
  const describeNotes = (name: string, summary: string, notes: readonly string[]): MarkdownBlocks => {
    const guide = guides[name];
    if (guide === undefined) return notes.map(toMarkdown);
    return summary.includes(guide) ? [] : [toMarkdown(`The guide ${guide} says more about this command.`)];
  };
  return [
    "# Commands and flags",
    "`bazaar --help` and `bazaar COMMAND --help` print the commands and flags of this page in your terminal. [Command line](../operate/command-line.md) says how to run commands, and explains their exit codes and output.",
    Object.entries(subcommandGroups)
      .map(([heading, names]) => `- **${heading}:** ${names.split(" ").map(linkTo).join(", ")}`)
      .join("\n"),
    `All commands except ${withoutData.join(", ")} have the following flags:`,
    ...flagTable(
      "[all commands](#commands-and-flags)",
      "Every command",
      Object.entries({ data, config }).map(flagRow),
    ),
    `The following commands print JSON if you add \`--json\`: ${withJson.map(([name]) => inlineCode(name)).join(", ")}.`,
    ...publicSubcommands.flatMap(([name, { summary, operands = [], notes = [] }]) => [
      `## ${name}`,
      `${inlineCode(["bazaar", name, ...operands].join(" "))}: ${toMarkdown(summary)}.`,
      ...flagTable(
        linkTo(name),
        "This command",
        Object.entries(flagsListedInHelp(name))
          .filter(([, flag]) => ![data, config, json].some((common) => common === flag))
          .map(flagRow),
      ),
      ...describeNotes(name, summary, notes),
    ]),
  ];
}
