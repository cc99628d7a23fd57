/**
 * Creates a temporary npm project for toolchain tests. The tools are large, so they are installed there and not in the
 * checkout.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { registerCleanup } from "../processes/market.test-support.ts";
import { root, Terminal } from "../processes/terminal.test-support.ts";

export const installTimeoutMs = 400_000;

/** The folders of Bazaar's two npm packages. Their content comes from the most recent build. */
export const serverPackage = root;
export const clientPackage = join(root, "dist/client");

/**
 * Creates a project and installs `packages`. Each is a `name@version`, or a folder, which is packed and installed as a
 * tarball.
 */
export async function createProjectWith(t: TestContext, ...packages: readonly string[]): Promise<Terminal> {
  const project = new Terminal("empty");
  registerCleanup(t, () => project.close());
  writeFiles(project, { "package.json": '{ "private": true }' });
  const words: string[] = [];
  for (const name of packages)
    words.push(
      name.startsWith("/")
        ? `./${(await project.run(`npm pack --silent --ignore-scripts '${name}'`)).trim()}`
        : name,
    );
  if (words.length > 0)
    await project.run(
      `npm install --prefer-offline --no-audit --ignore-scripts ${words.join(" ")}`,
      installTimeoutMs,
    );
  return project;
}

export function writeFiles({ directory }: Terminal, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
}
