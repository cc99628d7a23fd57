/**
 * Detects how the user runs this program (`npm start`, `npm run bazaar --`, `npx --no-install bazaar`, or `bazaar`), so
 * that messages can suggest commands in the same form. npm passes on only the flags that follow `--`. It treats earlier
 * flags as its own, and only prints a warning.
 */
import { existsSync } from "node:fs";
import { programFolder } from "../../lib/module-url.ts";
import { dialectNames } from "../../protocol/dialects.ts";

export type Environment = Readonly<NodeJS.ProcessEnv>;

/** Returns what the user types to run this subcommand, such as `npm run bazaar -- status`. */
export function commandToType(subcommand: string, { npm_lifecycle_event: script }: Environment): string {
  if (script === "start" && subcommand === "up") return "npm start --";
  if (script === subcommand && ["demo", "playground"].includes(script)) return `npm run ${script} --`;
  if (["bazaar", ...dialectNames].some((name) => name === script)) return `npm run bazaar -- ${subcommand}`;
  return script === "start" || script === "demo" || script === "npx"
    ? `npx --no-install bazaar ${subcommand}`
    : `bazaar ${subcommand}`;
}

/**
 * Whether Bazaar runs as a dependency of another project, rather than from a checkout of its repository. Some messages
 * name npm scripts, which exist only in a checkout. Looking for src/ is not enough to tell the two apart, because Yarn
 * 1 installs the sources too.
 */
export const isInstalledPackage =
  programFolder.href.includes("/node_modules/") || !existsSync(new URL("src/cli/main.ts", programFolder));

/**
 * Rewrites every `bazaar SUBCOMMAND …` in a message to match how the user started the program, such as `npm run bazaar
 * -- SUBCOMMAND …`.
 */
export function rewriteCommandHints(
  text: string,
  environment: Environment,
  isInstalled = isInstalledPackage,
): string {
  const rewritten = text.replaceAll(
    /`bazaar ([a-z]+)/g,
    (_, subcommand: string) => `\`${commandToType(subcommand, environment)}`,
  );
  if (!isInstalled) return rewritten;
  return rewritten
    .replaceAll(/\bnpm run bazaar -- ([a-z]+)/g, (_, subcommand: string) =>
      commandToType(subcommand, environment),
    )
    .replaceAll(/\bnpm start\b( --)?/g, () => commandToType("up", environment));
}

/**
 * Returns a warning for the user if `npm run bazaar` has printed its banner (the script's name and command), which
 * would end up in redirected output. A project cannot turn the banner off without also silencing npm's errors. Returns
 * `undefined` under `npx`, which prints no banner, and under the user's own npm scripts.
 */
export function npmBannerWarning(environment: Environment): string | undefined {
  const { npm_lifecycle_event, npm_package_name, npm_config_loglevel, npm_config_json } = environment;
  const isOurScript = npm_package_name === "bazaar" && npm_lifecycle_event === "bazaar";
  if (!isOurScript || npm_config_loglevel === "silent" || npm_config_json === "true") return undefined;
  return "npm run has written its own lines before this output. To write to a file or a program, use `npx --no-install bazaar` instead of `npm run bazaar --`.";
}
