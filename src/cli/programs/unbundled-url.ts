import { programFolder } from "../../lib/module-url.ts";
import { isInstalledPackage } from "../arguments/invocation.ts";

/**
 * Returns the URL of a module that is not part of any JavaScript bundle. `path` is relative to Bazaar's root folder,
 * and has no extension.
 */
export const unbundledUrl = (path: string): string =>
  new URL(isInstalledPackage ? `dist/${path}.js` : `${path}.ts`, programFolder).href;
