/** `status`: shows all processes, the leader, and each replica's position in the log. */

import { join, resolve } from "node:path";
import { type ExitCode, exitCodes } from "../../lib/command-line/command-failure.ts";
import type { EffectiveSetting } from "../../lib/command-line/setting.ts";
import { askStatus } from "../../processes/supervisor/control/control-client.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { lostLogAdvice } from "../diagnosis/repair-advice.ts";
import { failedMarketAdvice } from "../diagnosis/stopped-market.ts";
import { statusText } from "../output/status-text.ts";

export async function run(
  flags: FlagsOf<"status">,
  _: readonly string[],
  settings: readonly EffectiveSetting[],
): Promise<ExitCode> {
  const cluster = await askStatus(flags.data);
  const logs = join(resolve(flags.data), "logs", "NAME.log");
  const advice = lostLogAdvice(flags.data, cluster).map((line) => `${line}\n`);
  const text = `${statusText(cluster)}${advice.join("")}\nlogs: ${logs} (one JSON object per line)\n`;
  process.stdout.write(flags.json ? `${JSON.stringify(cluster, undefined, 2)}\n` : text);
  if (!flags.json) process.stdout.write(await failedMarketAdvice(flags.data, cluster, settings));
  return exitCodes.ok;
}
