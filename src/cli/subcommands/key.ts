/** `key`: adds, lists, revokes and resumes the API keys of the running market. */

import type { components } from "../../client/api.generated.ts";
import type { accessSubcommands } from "../../features/access/operation.ts";
import { scopes as allScopes } from "../../features/access/tables.ts";
import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import type { FlagValues } from "../../lib/command-line/flags.ts";
import { requestJsonAsOperator } from "../../processes/supervisor/control/running-market.ts";
import { alignColumns } from "../output/columns.ts";

type ApiKey = components["schemas"]["Key"] & { readonly secret?: string };

type Flags = FlagValues<typeof accessSubcommands.key.flags>;

const usage = "Usage: `key add NAME --scope SCOPE`, `key list`, `key revoke ID` or `key resume ID`.";

function formatKeyTable(keys: readonly ApiKey[]): string {
  const rows = keys.map(({ id, status, scopes, addedAt, name }) => [
    String(id),
    status,
    scopes.join(),
    addedAt,
    name,
  ]);
  const headings = ["ID", "STATUS", "SCOPES", "ADDED", "NAME"];
  return keys.length === 0 ? "no keys" : alignColumns([headings, ...rows], [10, 10, 20, 25]);
}

/**
 * Performs `key add`, `list`, `revoke` or `resume`. Returns the API reply's data for `--json`, and the text to print
 * otherwise.
 */
async function performKeyAction(
  { data, scope }: Flags,
  [action, operand]: readonly string[],
): Promise<readonly [unknown, string]> {
  if (action === "list" && operand === undefined) {
    const keys = await requestJsonAsOperator<readonly ApiKey[]>(data, { method: "GET", path: "-/keys" });
    return [keys, formatKeyTable(keys)];
  }
  if (operand === undefined) throw usageFailure(usage);
  if (action === "add") {
    const scopes = scope.flatMap((given) => given.split(","));
    if (scopes.length === 0 || !scopes.every((given) => allScopes.some((known) => known === given)))
      throw usageFailure(`A key needs --scope with one or more of ${allScopes.join(", ")}.`);
    const key = await requestJsonAsOperator<ApiKey>(data, {
      method: "POST",
      path: "-/keys",
      body: { name: operand, scopes: [...new Set(scopes)] },
    });
    return [
      key,
      `key ${key.id} (${key.name}) has the scope ${key.scopes.join(", ")}\nsecret (not shown again): ${key.secret}`,
    ];
  }
  if (action !== "revoke" && action !== "resume") throw usageFailure(usage);
  if (!/^\d+$/.test(operand))
    throw usageFailure("The ID of a key must be a number. `key list` shows the IDs.", usage);
  const path = `-/keys/${operand}`;
  const key = await requestJsonAsOperator<ApiKey>(
    data,
    action === "revoke" ? { method: "DELETE", path } : { method: "POST", path: `${path}/resume` },
  );
  return [key, `key ${key.id} (${key.name}) is ${key.status}`];
}

export async function run(flags: Flags, operands: readonly string[]): Promise<ExitCode> {
  const [data, text] = await performKeyAction(flags, operands);
  process.stdout.write(`${flags.json ? JSON.stringify(data) : text}\n`);
  return exitCodes.ok;
}
