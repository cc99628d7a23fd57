/**
 * How the user runs this program: `npm start`, `npm run bazaar --`, `npx --no-install bazaar`, or `bazaar`. Messages show commands
 * in the same form. npm passes flags on only after a `--`; it takes flags before it as its own, and only warns.
 */
import { existsSync } from "node:fs";
import { programFolder } from "../../lib/module-url.ts";

export type Environment = Readonly<NodeJS.ProcessEnv>;

/** The beginning of a command with this subcommand. */
export function invocationOf(subcommand: string, { npm_lifecycle_event: script }: Environment): string {
  if (script === "start" && subcommand === "up") return "npm start --";
  if (script === subcommand && ["demo", "playground"].includes(script)) return `npm run ${script} --`;
  if (script === "bazaar") return `npm run bazaar -- ${subcommand}`;
  return script === "start" || script === "demo" || script === "npx"
    ? `npx --no-install bazaar ${subcommand}`
    : `bazaar ${subcommand}`;
}

/** Some texts name npm scripts, which exist in a checkout but not in a package that another project has installed. Yarn 1 keeps the sources there. */
export const runsInstalled =
  programFolder.href.includes("/node_modules/") || !existsSync(new URL("src/cli/main.ts", programFolder));

/** Rewrites each command in a text, which is written as `bazaar SUBCOMMAND …` in backticks, to the form that the user typed. */
export function asInvoked(text: string, environment: Environment, isInstalled = runsInstalled): string {
  const rewritten = text.replaceAll(
    /`bazaar ([a-z]+)/g,
    (_, subcommand: string) => `\`${invocationOf(subcommand, environment)}`,
  );
  if (!isInstalled) return rewritten;
  return rewritten
    .replaceAll(/\bnpm run bazaar -- ([a-z]+)/g, (_, subcommand: string) =>
      invocationOf(subcommand, environment),
    )
    .replaceAll(/\bnpm start\b( --)?/g, () => invocationOf("up", environment));
}

/**
 * A warning for readers of redirected output: `npm run bazaar` has written the script's name and command before it. A
 * project can turn these lines off only together with npm's error messages. `undefined`: there are none; `npx` does not
 * write them, and the user's own npm scripts may call bazaar too.
 */
export function bannerNote(environment: Environment): string | undefined {
  const { npm_lifecycle_event, npm_package_name, npm_config_loglevel, npm_config_json } = environment;
  const isOurScript = npm_package_name === "bazaar" && npm_lifecycle_event === "bazaar";
  if (!isOurScript || npm_config_loglevel === "silent" || npm_config_json === "true") return undefined;
  return "npm run has written its own lines before this output. To write to a file or a program, use `npx --no-install bazaar` instead of `npm run bazaar --`.";
}
