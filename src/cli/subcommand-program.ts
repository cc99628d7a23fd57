import { labSubcommands } from "./arguments/lab-subcommands.ts";
import type { SubcommandProgram } from "./arguments/subcommand-spec.ts";
import { loadLab } from "./programs/load-lab.ts";
import { unbundledUrl } from "./programs/unbundled-url.ts";

export async function loadProgram(subcommand: string): Promise<SubcommandProgram> {
  // These imports make the two programs a part of the command line's bundle (scripts/bundle.ts).
  if (subcommand === "up") return await import("./subcommands/up.ts");
  if (subcommand === "status") return await import("./subcommands/status.ts");
  if (Object.hasOwn(labSubcommands, subcommand)) return await (await loadLab()).loadProgram(subcommand);
  return await import(unbundledUrl(`src/cli/subcommands/${subcommand}`));
}
