/**
 * Opens the port of the browser console for `bazaar up`. This happens after the market is ready, so that it does not
 * delay startup.
 */
import { randomBytes } from "node:crypto";
import { fileURLToPath } from "node:url";
import { programFolder } from "../../lib/module-url.ts";
import { ConsolePort } from "../../processes/console/console-port.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";

/** The console process gets its token in this variable, because every user of the machine can read a command line. */
export const consoleTokenVariable = "BAZAAR_CONSOLE_TOKEN";
/** "true" if `up` grants its console the rights of a sample (sample-market.ts). */
export const consoleSampleVariable = "BAZAAR_CONSOLE_SAMPLE";

/** The console's port is this far above the public port: a market on port 8000 has its console on 8100. */
const consolePortOffset = 100;
const portMax = 65_535;

/**
 * Opens the browser console's port, and returns its URL, which includes an access token. `directory` is the data
 * directory.
 */
export async function openConsole(
  directory: string,
  { port, console: requested, control, lab }: FlagsOf<"up">,
  isSample: boolean,
): Promise<string> {
  const token = randomBytes(16).toString("base64url");
  const entry = fileURLToPath(new URL("bin/bazaar.mjs", programFolder));
  const rights = [...(control ? ["--control"] : []), ...(lab ? ["--lab"] : [])];
  const preferred =
    requested ?? (port === 0 || port + consolePortOffset > portMax ? 0 : port + consolePortOffset);
  const opened = await ConsolePort.open(preferred, {
    command: [
      process.execPath,
      "--disable-warning=ExperimentalWarning",
      entry,
      "console",
      "--data",
      directory,
      ...rights,
    ],
    environment: { [consoleTokenVariable]: token, [consoleSampleVariable]: `${isSample}` },
  });
  return `${opened.url}#${token}`;
}
