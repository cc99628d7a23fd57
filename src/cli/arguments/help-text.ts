/** Formats the text of `--help` for a terminal. */

import { groupByPurpose, upFlagGroups } from "./help-groups.ts";
import { flagsListedInHelp, listedSubcommands, subcommandSpec } from "./parse.ts";

const columnsInPipe = 80;
/** Longer lines are hard to read, even if the terminal has room for them. */
const columnsMax = 100;

const exampleCommands = `
    bazaar init . --name "My shop" --currency EUR
    bazaar up --config bazaar.json --office`;

/** Breaks a text into lines at spaces. A word that is longer than `width` gets a line of its own. */
function wrap(text: string, width: number): readonly string[] {
  return text.match(new RegExp(`\\S.{0,${Math.max(0, width - 1)}}(?<=\\S)(?=\\s|$)|\\S+`, "g")) ?? [];
}

/** Formats each group as two columns, below its heading if it has one. A long usage gets a line of its own. */
function formatGroups<T>(
  groups: ReadonlyMap<string, readonly (readonly [string, T])[]>,
  width: number,
  toRow: (name: string, entry: T) => readonly [usage: string, meaning: string],
): readonly string[] {
  const indent = " ".repeat(Math.floor(width * 0.3));
  return Array.from(groups, ([heading, entries]) => {
    const rows = entries.map(([name, entry]) => {
      const [usage, meaning] = toRow(name, entry);
      const left = `  ${wrap(usage, width - 4).join("\n    ")}`;
      const start = left.length + 2 <= indent.length ? left.padEnd(indent.length) : `${left}\n${indent}`;
      return start + wrap(meaning, width - indent.length).join(`\n${indent}`);
    });
    return (heading && `${heading}:\n`) + rows.join("\n");
  });
}

/**
 * Returns the help of a subcommand, or the list of all subcommands. `columns` is the terminal's width, which is
 * undefined or 0 if it is unknown. The examples' commands are never wrapped, so that they can be pasted.
 */
export function helpText(subcommand: string | undefined, columns?: number): string {
  const width = Math.min(columns || columnsInPipe, columnsMax);
  const paragraph = (text: string): string => wrap(text, width).join("\n");
  const example = paragraph("Example: create a shop in this folder, and start it.") + exampleCommands;
  if (subcommand === undefined) {
    return joinBlocks([
      paragraph("bazaar: an order-and-inventory service that never oversells."),
      paragraph("Usage: bazaar <subcommand> [flags]"),
      example,
      paragraph("A market is one shop's items and orders, with the processes that serve them."),
      ...formatGroups(listedSubcommands, width, (name, { operands = [], summary }) => [
        [name, ...operands].join(" "),
        summary,
      ]),
      paragraph("bazaar <subcommand> --help lists the flags of a subcommand."),
    ]);
  }
  const { summary, operands = [], notes = [] } = subcommandSpec(subcommand);
  const flags = flagsListedInHelp(subcommand);
  const groups =
    subcommand === "up" ? groupByPurpose(flags, upFlagGroups) : new Map([["", Object.entries(flags)]]);
  return joinBlocks([
    paragraph(`bazaar ${[subcommand, ...operands].join(" ")}: ${summary}`),
    ...(["init", "up"].includes(subcommand) ? [example] : []),
    ...formatGroups(groups, width, (name, flag) => {
      const usage = flag.placeholder === undefined ? `--${name}` : `--${name} ${flag.placeholder}`;
      const hasDefault = typeof flag.default === "string" || typeof flag.default === "number";
      return [usage, flag.help + (hasDefault ? ` (default ${flag.default})` : "")];
    }),
    ...notes.map(paragraph),
  ]);
}

const joinBlocks = (blocks: readonly string[]): string => `${blocks.join("\n\n")}\n`;
