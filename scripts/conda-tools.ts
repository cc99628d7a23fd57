/**
 * Provides the programs that some of the slow test suites need and Debian does not package. `micromamba` installs
 * them from conda-forge into a folder of this checkout.
 */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { root } from "./check.ts";
import { findProgram } from "./debian-tools.ts";

const condaPackageByProgram = {
  "docker-compose": "docker-compose=5.5.1",
  dotnet: "dotnet=10.0.100",
  helm: "kubernetes-helm=4.2.0",
  weed: "seaweedfs=4.18",
} as const;

export type CondaProgram = keyof typeof condaPackageByProgram;

export const pyroPackages: readonly string[] = [
  "pyro5=5.16",
  "serpent=1.42",
  "pandas=3.0.6",
  "numpy=2.4.6",
  "python=3.11.17",
];

/** Returns the path of a file in an environment with these packages. As root, installs the environment if necessary. */
function provideFile(packages: readonly string[], file: string): string | undefined {
  const prefix = join(root, "node_modules/.cache/conda-forge", packages.join("_").replaceAll("=", "-"));
  const isInstalled = (): boolean => existsSync(join(prefix, ".installed"));
  if (!isInstalled() && process.getuid?.() === 0) {
    mkdirSync(dirname(prefix), { recursive: true });
    // Test files run concurrently. The lock and the marker keep them from using a half-installed environment.
    const create = 'micromamba create --yes --prefix "$0" --channel conda-forge "$@"';
    const script = `test -e "$0/.installed" || { ${create} && touch "$0/.installed"; }`;
    spawnSync("flock", [`${prefix}.lock`, "sh", "-c", script, prefix, ...packages], { stdio: "ignore" });
  }
  return isInstalled() ? join(prefix, file) : undefined;
}

/**
 * Returns a program's path, or `undefined` if it is unavailable. If it is not on the PATH, and this process runs as
 * root, tries to install it with `micromamba`.
 */
export function provideCondaProgram(command: CondaProgram): string | undefined {
  const found = findProgram(command);
  if (found !== undefined) return found;
  return provideFile(
    [condaPackageByProgram[command]],
    join(command === "dotnet" ? "lib/dotnet" : "bin", command),
  );
}

/** Returns the path of a Python that has `pyroPackages`, or `undefined` if it cannot be installed. */
export const providePyroPython = (): string | undefined => provideFile(pyroPackages, "bin/python");

/** Returns the skip reason for a test whose program is missing, including where to get the program. */
export const describeMissingProgram = (command: CondaProgram): string =>
  `${command} is not on the path; conda-forge has it as ${condaPackageByProgram[command]}`;
