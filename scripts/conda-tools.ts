/**
 * Provides the programs that some suites of `npm run prove` need and Debian does not package. `micromamba` installs
 * them from conda-forge into a folder of this checkout.
 */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { root } from "./check.ts";
import { findProgram } from "./debian-tools.ts";

const condaPackageByProgram = {
  "docker-compose": "docker-compose=5.5.1",
  dotnet: "dotnet=10.0.100",
  helm: "kubernetes-helm=4.2.0",
  weed: "seaweedfs=4.18",
} as const;

export type CondaProgram = keyof typeof condaPackageByProgram;

/**
 * Returns a program's path, or `undefined` if it is unavailable. If it is not on the PATH, and this process runs as
 * root, tries to install it with `micromamba`.
 */
export function provideCondaProgram(command: CondaProgram): string | undefined {
  const found = findProgram(command);
  if (found !== undefined) return found;
  const prefix = join(
    root,
    "node_modules/.cache/conda-forge",
    condaPackageByProgram[command].replace("=", "-"),
  );
  const path = join(prefix, command === "dotnet" ? "lib/dotnet" : "bin", command);
  if (!existsSync(path) && process.getuid?.() === 0) {
    const words = [
      "create",
      "--yes",
      "--prefix",
      prefix,
      "--channel",
      "conda-forge",
      condaPackageByProgram[command],
    ];
    spawnSync("micromamba", words, { stdio: "ignore" });
  }
  return existsSync(path) ? path : undefined;
}

/** Returns the skip reason for a test whose program is missing, including where to get the program. */
export const describeMissingProgram = (command: CondaProgram): string =>
  `${command} is not on the path; conda-forge has it as ${condaPackageByProgram[command]}`;
