/**
 * Describes a subcommand of the command line. Its implementation is the function `run` in `subcommands/NAME.ts`, under
 * src/cli or lab/cli. Only the implementation of the invoked subcommand is loaded.
 */
import { type Flags, text, toggle } from "./flags.ts";

export interface Subcommand<Given extends Flags = Flags> {
  readonly summary: string;
  /** Names of the positional arguments. A name in brackets, such as `[NAME]`, is optional. The others are required. */
  readonly operands?: readonly string[];
  readonly flags: Given;
  /**
   * The settings of `bazaar up` that this subcommand also reads from the environment and from the `--config` file.
   * `data` need not be listed. With `all`, the subcommand reads every setting, and accepts the flags of `up` too.
   *
   * If this property is set, the subcommand is also given all configured secrets. Otherwise it is given only
   * `BAZAAR_TOKEN`.
   */
  readonly settings?: "all" | readonly string[];
  /** Paragraphs below the flags in `--help`. */
  readonly notes?: readonly string[];
}

/** `data`, `config` and `json` below are the flags that most subcommands have. */
export const data = text("DIR", "the market's data directory", "data");
/** `--config` is added automatically to every subcommand that has `--data`. */
export const config = text("FILE", "read settings from this JSON file, see docs/reference/configuration.md");
export const json = toggle("print JSON");
