/** `up --office`: prints the address of the back office, and the key with which the owner of a new shop signs in. */

import { commandToType } from "../../lib/command-to-type.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { requestJsonAsOperator } from "../../processes/supervisor/control/running-market.ts";
import type { UpOutput } from "./up-output.ts";

/**
 * Creates an admin API key and returns its secret, but only if the market has never had a key. That way, a restart does
 * not create a replacement for a key that was revoked on purpose.
 */
async function addFirstKey(data: string): Promise<string | undefined> {
  const keys = await requestJsonAsOperator<readonly unknown[]>(data, { method: "GET", path: "-/keys" });
  if (keys.length > 0) return undefined;
  const request = { method: "POST", path: "-/keys", body: { name: "owner", scopes: ["admin"] } };
  return (await requestJsonAsOperator<{ readonly secret: string }>(data, request)).secret;
}

export async function announceOffice(url: string, data: string, output: UpOutput): Promise<void> {
  const command = `\`${commandToType("key")} add NAME --scope admin --data ${quoteForShell(data)}\``;
  output.announce("office", `office      ${url}/office`, { message: `back office: ${url}/office` });
  // Do not create an API key if printing its secret is unsafe or impossible: JSON output usually ends up in collected
  // logs, and a log level above `info` would hide the secret.
  if (output.isJson || !output.showsLevel("info")) return;
  try {
    const secret = await addFirstKey(data);
    const text = secret
      ? `${secret} (has every permission; save it, it is not shown again)`
      : `use yours, or make another with ${command}`;
    output.announce("key", `key         ${text}`, {});
  } catch (error) {
    const reason = error instanceof Error ? error.message : error;
    output.warn(`There is no key to show (${reason}). Make one with ${command}.`);
  }
}
