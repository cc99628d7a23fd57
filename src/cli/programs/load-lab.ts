/** The only way from production code into lab/. The computed URL keeps the lab out of the bundles. */
import type * as lab from "../../../lab/cli/entry.ts";
import { unbundledUrl } from "./unbundled-url.ts";

export const loadLab = (): Promise<typeof lab> => import(unbundledUrl("lab/cli/entry"));
