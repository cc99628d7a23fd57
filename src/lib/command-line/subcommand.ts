/**
 * The description of a subcommand of the command line. Its program is the function `run` in `subcommands/NAME.ts`,
 * in src/cli or lab/cli. Only the program of the subcommand that is used is loaded.
 */
import { type Flags, text, toggle } from "./flags.ts";

export interface Subcommand<Given extends Flags = Flags> {
  readonly summary: string;
  /** Names of the positional arguments. All are required but those in brackets, such as `[NAME]`. */
  readonly operands?: readonly string[];
  readonly flags: Given;
  /**
   * The settings of `up` that the subcommand also takes from the environment and the file of `--config`, besides `data`. With
   * `all`, it has the flags of `up` too. If this is present, the subcommand gets every secret, and otherwise only the token.
   */
  readonly settings?: "all" | readonly string[];
  /** Paragraphs below the flags in `--help`. */
  readonly notes?: readonly string[];
  /** For a feature's subcommand: the subcommand after which `--help` lists it. By default it follows those that operate a market. */
  readonly after?: string;
}

/** The flags that most subcommands have. */
export const data = text("DIR", "the market's data directory", "data");
/** Every subcommand with `data` has this flag, without listing it. */
export const config = text("FILE", "read settings from this JSON file, see docs/configuration.md");
export const json = toggle("print JSON");
