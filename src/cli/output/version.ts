/** Reports the version of Bazaar. */
import { execFileSync, type StdioOptions } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { programFolder } from "../../lib/module-url.ts";

export function versionText(): string {
  const manifest: unknown = JSON.parse(readFileSync(new URL("package.json", programFolder), "utf8"));
  return (manifest as { version: string }).version;
}

/** Returns the version and, in a checkout, the commit, so that measurements can be traced to the exact code. */
export function exactVersion(): string {
  // If Bazaar is installed as a package inside another project, git would report that project's commit. So require
  // Bazaar's own .git.
  if (!existsSync(new URL(".git", programFolder))) return versionText();
  try {
    const words = ["describe", "--always", "--dirty", "--exclude=*"];
    const stdio: StdioOptions = ["ignore", "pipe", "ignore"];
    return `${versionText()}, commit ${execFileSync("git", words, { cwd: programFolder, encoding: "utf8", stdio }).trim()}`;
  } catch {
    return versionText(); // There is no git, or it does not trust the directory.
  }
}
