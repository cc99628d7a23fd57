/**
 * Loads lab/, the simulation and testing tools. This is the only import from production code into lab/. Its URL is
 * computed at run time, so that the bundler leaves lab/ out of the JavaScript bundles.
 */
import type * as lab from "../../../lab/cli/entry.ts";
import { unbundledUrl } from "./unbundled-url.ts";

export const loadLab = (): Promise<typeof lab> => import(unbundledUrl("lab/cli/entry"));
