import { programFolder } from "../../lib/module-url.ts";
import { isInstalledPackage } from "../arguments/invocation.ts";

/** The URL of a module that is in no bundle. `path` begins at the program's folder, and has no extension. */
export const unbundledUrl = (path: string): string =>
  new URL(isInstalledPackage ? `dist/${path}.js` : `${path}.ts`, programFolder).href;
