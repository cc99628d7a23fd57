/**
 * Loads the roles of a standalone market. The computed URL keeps them out of the command line's bundle, which every
 * supervisor loads in full.
 */
import { programFolder } from "../../lib/module-url.ts";
import { isInstalledPackage } from "../arguments/invocation.ts";
import type * as standalone from "./standalone.ts";
import { unbundledUrl } from "./unbundled-url.ts";

export async function loadStandalone(): Promise<typeof standalone> {
  const { bundleOf } = await import(new URL("bin/bundles.mjs", programFolder).href);
  return await import(
    bundleOf("standalone", !isInstalledPackage) ?? unbundledUrl("src/cli/programs/standalone")
  );
}
