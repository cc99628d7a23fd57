/**
 * A *sample* is a market to play with: the console of `up` may change and break it without `--control` and `--lab`.
 * A marker file records that a market was created as one. A market that has once been protected is no sample again.
 */
import { accessSync, constants, existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readTextFile } from "../../lib/files/text-file.ts";
import { builtinMarkets } from "../../market/definition/builtin-markets.ts";
import type { RunningSystem } from "../../processes/supervisor/system.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";

const markerPath = (data: string): string => join(data, "sample");

/** Whether a running sample still is one. A front-end creates the file `access` when the market first requires keys. */
export function isStillSample(data: string): boolean {
  try {
    accessSync(data, constants.W_OK);
    return existsSync(markerPath(data)) && !existsSync(join(data, "access"));
  } catch {
    return false; // A front-end could neither create that file nor remove the marker.
  }
}

/** Creates or removes the marker at a start, and returns whether the market is a sample. `isNew`: this start created it. */
export function updateSampleMarker(
  flags: FlagsOf<"up"> & { readonly access?: string; readonly "min-access"?: string },
  { file, token }: RunningSystem["cluster"],
  isNew: boolean,
): boolean {
  const path = markerPath(flags.data);
  const isBuiltin = flags.market === undefined || builtinMarkets.has(flags.market);
  // The marker names the cluster, because a restore may put another one into the same directory.
  const wasSample = isNew ? isBuiltin && file.engine === "embedded" : readTextFile(path) === file.cluster;
  // A market that listens beyond loopback always has a token.
  const isOpen =
    token === undefined && [flags.access, flags["min-access"]].every((kind = "open") => kind === "open");
  try {
    if (!wasSample || !isOpen) rmSync(path, { force: true });
    else if (isNew) writeFileSync(path, file.cluster, { mode: 0o600 });
    return isStillSample(flags.data);
  } catch {
    return false; // A full disk must not abort the start.
  }
}
