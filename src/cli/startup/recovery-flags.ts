/** Turns the flags of `up` and `recover` into the settings of a recovery. */
import { resolve } from "node:path";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { parseUntilFlag } from "../../lib/command-line/time-flag.ts";
import {
  isHistoryId,
  type StartContext,
  undoWords,
  writeOffsGroup,
} from "../../recovery/entrances/decide-start.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { archiveConfigFromFlags } from "./archive-flags.ts";

type StartFlags = FlagsOf<"up"> & Partial<Pick<FlagsOf<"recover">, "until" | "undo">>;

function restorePointOf({ until, undo = [], archive }: StartFlags): Pick<StartContext, "untilMs" | "undo"> {
  if (until === undefined && undo.length === 0) return {};
  // A history's id marks it as a test copy, which also matters when the operator goes back to another history's end.
  if (until === undefined && undoWords(undo).every((word) => isHistoryId(word) || word === writeOffsGroup))
    return { undo };
  if (until === undefined)
    throw usageFailure(
      "--undo needs --until, unless it names write-offs or a history's id.",
      "Give the time just before the mistake.",
    );
  if (!archive)
    throw usageFailure("--until needs an archive.", "Give --archive the directory or URL that `up` uses.");
  return { untilMs: parseUntilFlag(until), undo };
}

export const startContextOf = (flags: StartFlags, name = ""): StartContext => ({
  data: resolve(flags.data),
  location: archiveConfigFromFlags(flags)?.location,
  name,
  ignored: flags["ignore-archived"],
  engineUrl: (flags.join ?? flags.log).url,
  isStandalone: flags.standalone,
  autoRestores: flags["auto-restore"],
  joins: flags.join !== undefined,
  hasCreator: flags["create-on"] !== undefined,
  ...restorePointOf(flags),
});
