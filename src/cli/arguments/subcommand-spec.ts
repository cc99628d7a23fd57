import type { ExitCode } from "../../lib/command-line/command-failure.ts";
import { type Flags, type FlagValues, number, text, toggle } from "../../lib/command-line/flags.ts";
import type { EffectiveSetting } from "../../lib/command-line/setting.ts";
import type { Subcommand } from "../../lib/command-line/subcommand.ts";
import type { ControlRequest } from "../../processes/supervisor/control/control.ts";

export interface SubcommandSpec<Given extends Flags = Flags> extends Subcommand<Given> {
  /** Marks a subcommand that only Bazaar itself runs. `--help` does not list it. */
  readonly internal?: true;
  /**
   * Builds the request that the subcommand sends to the supervisor. A subcommand that defines this method must declare
   * a `data` flag, and needs no module with a `run` function.
   */
  request?(operands: readonly string[], flags: FlagValues<Given>): ControlRequest;
}

export interface SubcommandProgram {
  /** Runs the subcommand. The actual type of `flags` is inferred from the subcommand's declaration. */
  run(flags: never, operands: readonly string[], settings: readonly EffectiveSetting[]): Promise<ExitCode>;
}

/** Returns the subcommand declaration unchanged. It exists so that the compiler infers the types of the flags. */
export const subcommand = <Given extends Flags>(spec: SubcommandSpec<Given>): SubcommandSpec<Given> => spec;

export const replicaCounts = ["1", "3", "5"] as const;
export const integerMax = Number.MAX_SAFE_INTEGER;
export const portMax = 65_535;

/** The flag of every subcommand that sends simulated buyers or faults to an existing market. */
export const realShopFlag = {
  "real-shop": toggle("go ahead even if the market requires keys, or is not a built-in one"),
};

export const archiveFlags = {
  archive: text(
    "DIR|URL",
    "keep a continuous backup in this directory, or in s3://BUCKET/PATH; the backup contains the market's secret, see docs/operate/backups.md",
  ),
  "archive-keep": number("DAYS", [0.0001, 3_650], "how far back the archive can be restored", 7),
};
