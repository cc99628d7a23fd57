/** Loads the program of a subcommand, which is `subcommands/NAME.ts`. */
import type { ExitCode } from "../lib/command-line/command-failure.ts";
import type { SettingInForce } from "../lib/command-line/setting.ts";
import { programFolder } from "../lib/module-url.ts";
import { runsInstalled } from "./arguments/invocation.ts";

export interface SubcommandProgram {
  /** `flags` have the type that follows from the subcommand's description. */
  run(flags: never, operands: readonly string[], settings: readonly SettingInForce[]): Promise<ExitCode>;
}

export function loadProgram(subcommand: string): Promise<SubcommandProgram> {
  // These imports make the two programs a part of the command line's bundle (scripts/bundle.ts).
  if (subcommand === "up") return import("./subcommands/up.ts");
  if (subcommand === "status") return import("./subcommands/status.ts");
  const path = `src/cli/subcommands/${subcommand}`;
  return import(new URL(runsInstalled ? `dist/${path}.js` : `${path}.ts`, programFolder).href);
}
