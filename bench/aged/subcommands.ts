/** Runs subcommands that may take longer, and print more, than `Market.run` allows. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import type { Market } from "../../lab/harness/market.ts";
import { bazaarScriptPath, environmentWithoutBazaarSettings } from "../../lab/harness/processes.ts";

export const jobTimeoutMs = 3_600_000;
const keptCharactersMin = 65_536;

/** Requires the exit code 0. `output` is only the beginning of the standard output, and `lines` counts all of it. */
export async function runSubcommand(
  data: string,
  ...words: readonly string[]
): Promise<{ readonly output: string; readonly errors: string; readonly lines: number }> {
  const child = spawn(process.execPath, [bazaarScriptPath, ...words, "--data", data], {
    env: environmentWithoutBazaarSettings(),
    timeout: jobTimeoutMs,
  });
  let [output, lines] = ["", 0];
  child.stdout.setEncoding("utf8").on("data", (chunk: string) => {
    if (output.length < keptCharactersMin) output += chunk;
    lines += chunk.split("\n").length - 1;
  });
  const [errors, [code]] = await Promise.all([text(child.stderr), once(child, "close")]);
  assert.equal(code, 0, `${words.join(" ")} ended with ${code}: ${errors}${output.slice(0, 1_000)}`);
  return { output, errors, lines };
}

/** Runs `check --deep`, and requires that every replica has recomputed its hash. */
export async function checkDeep(market: Market): Promise<void> {
  const { output } = await runSubcommand(market.data, "check", "--deep", "--json");
  const { deep } = JSON.parse(output) as { deep: { sightings: readonly unknown[] } };
  assert.equal(deep.sightings.length, (await market.processes("order")).length, output);
}
