/** Writes the files of a new shop for `init`. They state only names, paths and the operator's answers. */

import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { systemErrorCode } from "../../lib/failure.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { folderSettingsFile } from "../arguments/folder-settings.ts";
import type { ShopChoices } from "./shop-questions.ts";

export const shopPaths = {
  settings: folderSettingsFile,
  market: "market.json",
  data: "data",
  archive: "archive",
} as const;

const settingsFileText = ({ cardRefunds }: ShopChoices): string => `{
  // Each key is a flag of "bazaar up". Relative paths start at this file's directory.
  "data": "${shopPaths.data}",
  // The first start creates the market from this file. Do not edit it afterwards.
  "market": "${shopPaths.market}",
  // Who makes card refunds: "staff" or "program". A payout program needs "program".
  ${cardRefunds ? "" : "// "}"card-refunds": "${cardRefunds ?? "staff"}",
  // A continuous backup. Before a real sale, name a directory on another disk, or s3://BUCKET/PATH.
  "archive": "${shopPaths.archive}"
}
`;

/** Patterns for `.gitignore`. The last two match the files that docs/operate/upgrade.md has the operator create. */
export const secretPatterns: readonly string[] = [
  `/${shopPaths.data}/`,
  `/${shopPaths.archive}/`,
  "/abandoned*/",
  "*.bak",
];

const gitignoreText = `# These contain the market's secret and its customers' data.\n${secretPatterns.join("\n")}\n`;

function marketFileText({ name, currency, ships }: ShopChoices): string {
  const downloads = !ships && { itemDefaults: { requiresShipping: false } };
  const market = { name, resource: "items", currency, ...downloads, items: [] };
  return `${JSON.stringify(market, undefined, 2)}\n`;
}

/** Throws `CommandFailure` if the directory has anything that a new shop would overwrite or adopt. */
export function requireNoShop(directory: string): void {
  const taken = Object.values(shopPaths).find((name) => existsSync(join(directory, name)));
  if (taken === undefined) return;
  const path = join(directory, taken);
  throw usageFailure(
    `${path} already exists, and \`init\` does not overwrite files.`,
    taken === shopPaths.settings
      ? `Start that shop with ${quoteCommand("up", `--config ${quoteForShell(path)} --office`)}, or name another directory.`
      : "Name another directory.",
  );
}

/**
 * Writes all files of a new shop. On failure, removes those already written and throws `CommandFailure`. An existing
 * `.gitignore` is kept.
 */
export function writeShop(directory: string, choices: ShopChoices): { readonly keptGitignore: boolean } {
  const keptGitignore = existsSync(join(directory, ".gitignore"));
  const files = {
    [shopPaths.market]: marketFileText(choices),
    [shopPaths.settings]: settingsFileText(choices),
    ...(!keptGitignore && { ".gitignore": gitignoreText }),
  };
  const createdFiles: string[] = [];
  try {
    mkdirSync(directory, { recursive: true });
    for (const [name, text] of Object.entries(files)) {
      createdFiles.push(name);
      writeFileSync(join(directory, name), text, { flag: "wx", flush: true });
    }
  } catch (error) {
    // EEXIST means that the file being written existed before. `init` did not create it, and must not delete it.
    if (systemErrorCode(error) === "EEXIST") createdFiles.pop();
    for (const path of createdFiles.map((name) => join(directory, name)).filter(existsSync)) rmSync(path);
    throw usageFailure(
      `The shop's files cannot be written: ${error instanceof Error ? error.message : error}.`,
      "Name a directory in which you can create files.",
    );
  }
  return { keptGitignore };
}
