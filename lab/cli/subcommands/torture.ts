/** `torture`: starts a market, injects faults under load, and checks every reply that its clients received. */

import { randomInt } from "node:crypto";
import type { FlagsOf } from "../../../src/cli/arguments/subcommand-table.ts";
import { onStopSignals } from "../../../src/cli/output/stop-signals.ts";
import { type ExitCode, exitCodes, usageFailure } from "../../../src/lib/command-line/command-failure.ts";
import { parseFaultsFlag } from "../../torture/fault-kinds.ts";
import { torture } from "../../torture/main.ts";
import { formatTortureReport } from "../../torture/report.ts";

export async function run(flags: FlagsOf<"torture">): Promise<ExitCode> {
  const chosen = parseFaultsFlag(flags.faults);
  if ("unknown" in chosen) {
    throw usageFailure(
      `There is no fault named ${chosen.unknown}.`,
      "`torture --help` lists the valid values of --faults.",
    );
  }
  const { seconds, clients, rate, frontends, catalogs, record } = flags;
  const shape = { orders: Number(flags.orders), frontends, catalogs };
  const seed = flags.seed ?? randomInt(2 ** 32);
  const options = { ...shape, seconds, clients, rate, seed, kinds: chosen.kinds };
  // On the first signal, the run undoes its faults, checks the history so far, and removes its files.
  const stopped = new AbortController();
  onStopSignals({ stop: () => stopped.abort() });
  const report = await torture(
    record === undefined ? options : { ...options, record },
    (line) => process.stderr.write(`${line}\n`),
    stopped.signal,
  );
  process.stdout.write(
    flags.json ? `${JSON.stringify(report, undefined, 2)}\n` : formatTortureReport(report),
  );
  return report.anomalies.length === 0 ? exitCodes.ok : exitCodes.verification;
}
