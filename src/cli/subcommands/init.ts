/** `init`: prepares a directory for a new shop, and prints the command that starts it. */

import { basename, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { commandToType } from "../../lib/command-to-type.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { shopDefaults } from "../../market/definition/definition.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { requireNoShop, secretPatterns, shopPaths, writeShop } from "../new-shop/shop-files.ts";
import { collectShopChoices, type ShopChoices } from "../new-shop/shop-questions.ts";

async function chooseInTerminal(flags: FlagsOf<"init">, defaultName: string): Promise<ShopChoices> {
  using terminal = createInterface({ input: process.stdin, output: process.stderr });
  // Read lines with the iterator instead of `terminal.question`: it does not lose pasted lines, and it ends at Ctrl-C
  // and Ctrl-D.
  const lines = terminal[Symbol.asyncIterator]();
  let isOpen = true;
  terminal.once("close", () => {
    isOpen = false;
  });
  return await collectShopChoices(flags, defaultName, async (prompt) => {
    terminal.setPrompt(prompt);
    if (isOpen) terminal.prompt();
    const line = await lines.next();
    if (!line.done) return line.value;
    process.stderr.write("\n");
    throw usageFailure("`init` was cancelled, and has written nothing.");
  });
}

export async function run(flags: FlagsOf<"init">, [directory = ""]: readonly string[]): Promise<ExitCode> {
  requireNoShop(directory);
  const choose = process.stdin.isTTY ? chooseInTerminal : collectShopChoices;
  const choices = await choose(flags, basename(resolve(directory)));
  const { keptGitignore } = writeShop(directory, choices);
  const path = (name: keyof typeof shopPaths): string => join(directory, shopPaths[name]);
  const facts = [
    "Orders need a key, and strangers see no sales figures.",
    choices.ships && "Sold units count as on hand until they are shipped.",
    choices.cardRefunds === "staff" && "The back office lists each card refund until staff have made it.",
    choices.cardRefunds === undefined &&
      `If your staff make card refunds, set "card-refunds" in ${shopPaths.settings}, so that the back office lists them.`,
    "An item's limits and sale dates also apply to its bundles.",
    `In a sale with a queue, a buyer gets the items' limit, or else ${shopDefaults.itemDefaults.saleUnitsPerBuyer} units.`,
    `${path("archive")} gets a continuous backup. Before a real sale, choose another disk in ${shopPaths.settings}.`,
    keptGitignore &&
      `Add these patterns to your .gitignore, because their files will contain secrets: ${secretPatterns.join(" ")}`,
  ];
  const lines = [
    `Wrote ${path("settings")} and ${path("market")} for ${choices.name}, which sells in ${choices.currency}.`,
    ...facts.filter(Boolean).map((fact) => `- ${fact}`),
    "\nThis starts the shop, and prints the address of its back office and your key:\n",
    `    ${commandToType("up")} --config ${quoteForShell(path("settings"))} --office`,
  ];
  process.stdout.write(`${lines.join("\n")}\n`);
  return exitCodes.ok;
}
