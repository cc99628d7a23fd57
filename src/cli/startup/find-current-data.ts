/** Finds the directory that `--data` means for `up` and `recover`, which can also ask etcd or PostgreSQL. */
import { resolve } from "node:path";
import {
  currentDataDirectory,
  followSuccessors,
} from "../../processes/supervisor/data-directory/successor.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { archiveConfigFromFlags } from "./archive-flags.ts";

/** After a broken pointer, `up` fails with `CommandFailure`, and `recover` gets the data that was set aside. */
export async function findCurrentData(
  by: "up" | "recover",
  flags: FlagsOf<"up">,
  warn: (line: string) => void,
): Promise<string> {
  const { engine, url } = flags.join ?? flags.log;
  if (url !== undefined) {
    const { followReplacement } = await import("../../processes/supervisor/hosts/follow-replacement.ts");
    const archive = archiveConfigFromFlags(flags)?.location;
    await followReplacement({ given: resolve(flags.data), engine, url, archive, mayJoin: by === "up", warn });
  }
  if (by === "up") return currentDataDirectory(flags.data);
  const { directory, problem } = followSuccessors(flags.data);
  if (problem !== undefined) warn(`Warning: ${problem}`);
  return directory;
}
