/** `archive`: what an operator tells this host about its archive. */
import { resolve } from "node:path";
import { notesIn, standingWarnings } from "../../archive/local-notes.ts";
import { type ExitCode, exitCodes, usageFailure } from "../../base/command-failure.ts";
import { shown } from "../../base/flags.ts";
import { readOrigin } from "../backup-origin.ts";
import type { FlagsOf } from "../verbs.ts";

export async function run({ data }: FlagsOf<"archive">, [action = ""]: readonly string[]): Promise<ExitCode> {
  if (action === "acknowledge") await acknowledge(resolve(data));
  else throw usageFailure(`\`archive\` takes acknowledge, not ${shown(action)}.`);
  return exitCodes.ok;
}

async function acknowledge(data: string): Promise<void> {
  // Refuses a directory without a market.
  readOrigin(data);
  const notes = notesIn(data);
  const warnings = await standingWarnings(notes);
  for (const [key, { title, meaning }] of warnings) {
    await notes.delete(key);
    process.stdout.write(`acknowledged: The archive ${title}. ${meaning}\n`);
  }
  if (warnings.size === 0) process.stdout.write("This host has no warning to acknowledge.\n");
}
