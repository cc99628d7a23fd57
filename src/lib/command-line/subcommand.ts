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
   * Which settings of `bazaar up`, besides `data`, this subcommand reads from the environment and from the `--config`
   * file. With `all`, the subcommand also accepts the flags of `up`. A subcommand that has this property receives every
   * secret. Other subcommands receive only `BAZAAR_TOKEN`.
   */
  readonly settings?: "all" | readonly string[];
  /** Paragraphs below the flags in `--help`. */
  readonly notes?: readonly string[];
  /**
   * For a feature's subcommand: the name of the subcommand that precedes it in `--help`. By default it is listed after
   * the subcommands that operate a market.
   */
  readonly after?: string;
}

/** The flags that most subcommands have. */
export const data = text("DIR", "the market's data directory", "data");
/** `--config` is added automatically to every subcommand that has `--data`. */
export const config = text("FILE", "read settings from this JSON file, see docs/configuration.md");
export const json = toggle("print JSON");
