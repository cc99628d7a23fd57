/**
 * Loads the front-end and order replica code for a standalone (single-process) market. The URL is computed at run time,
 * so that the bundler leaves this code out of the CLI's bundle, which every supervisor loads in full.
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
