/** `torture`: starts a market, injects faults under load, and checks every reply that its clients received. */

import type { FlagsOf } from "../../../src/cli/arguments/subcommand-table.ts";
import { forcedStopExitCode, onStopSignals } from "../../../src/cli/output/stop-signals.ts";
import { type ExitCode, usageFailure } from "../../../src/lib/command-line/command-failure.ts";
import { chooseFaults } from "../../torture/fault-kinds.ts";
import { newSeed, torture } from "../../torture/main.ts";
import { formatTorture, tortureExitCode } from "../../torture/report.ts";

export async function run(flags: FlagsOf<"torture">): Promise<ExitCode> {
  const chosen = chooseFaults(flags.faults);
  if ("unknown" in chosen) {
    throw usageFailure(`There is no fault ${chosen.unknown}.`, "`torture --help` lists the names.");
  }
  const { seconds, clients, rate, frontends, catalogs, record } = flags;
  const shape = { orders: Number(flags.orders), frontends, catalogs };
  const seed = flags.seed ?? newSeed();
  const options = { ...shape, seconds, clients, rate, seed, kinds: chosen.kinds };
  // On the first signal, the run undoes its faults, checks the history so far, and removes its files.
  const stopped = new AbortController();
  onStopSignals({ stop: () => stopped.abort(), kill: () => process.exit(forcedStopExitCode) });
  const report = await torture(
    record === undefined ? options : { ...options, record },
    (line) => process.stderr.write(`${line}\n`),
    stopped.signal,
  );
  process.stdout.write(flags.json ? `${JSON.stringify(report, undefined, 2)}\n` : formatTorture(report));
  return tortureExitCode(report);
}
