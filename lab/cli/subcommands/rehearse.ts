/**
 * The `rehearse` subcommand: runs a sale with simulated buyers on a copy of a market, and reports whether every unit
 * and payment is accounted for.
 */

import type { FlagsOf } from "../../../src/cli/arguments/subcommand-table.ts";
import { onStopSignals } from "../../../src/cli/output/stop-signals.ts";
import { chooseMarket } from "../../../src/cli/startup/market-choice.ts";
import {
  CommandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../../src/lib/command-line/command-failure.ts";
import type { EffectiveSetting } from "../../../src/lib/command-line/setting.ts";
import { rehearse } from "../../rehearse/main.ts";
import type { BuyerShares, RehearsalOptions } from "../../rehearse/options.ts";
import { rehearsalExitCode } from "../../rehearse/report.ts";
import { formatRehearsal } from "../../rehearse/report-text.ts";

type Flags = FlagsOf<"rehearse">;

function buyerSharesFromFlags(flags: Flags): BuyerShares {
  const exclusive = [
    ["greedy", "leave"],
    ["pay-late", "pay-twice", "pay-never"],
  ] as const;
  for (const names of exclusive) {
    // The 1e-9 allows for floating-point error in the sum.
    if (names.reduce((sum, name) => sum + flags[name], 0) <= 1 + 1e-9) continue;
    const given = names.map((name) => `--${name} ${flags[name]}`).join(" and ");
    throw usageFailure(
      `${given} add up to more than 1, but each is the fraction of buyers in a separate group.`,
      "Lower them until their sum is at most 1.",
    );
  }
  const { greedy, leave, cancel } = flags;
  const payments = { payLate: flags["pay-late"], payTwice: flags["pay-twice"], payNever: flags["pay-never"] };
  return { greedy, leave, ...payments, waitingList: flags["waiting-list"], cancel };
}

async function rehearsalOptionsFromFlags(
  flags: Flags,
  settings: readonly EffectiveSetting[],
): Promise<RehearsalOptions> {
  const { market, sale, item: items, product: products, units, buyers, frontends, catalogs, seed } = flags;
  if (market !== undefined && settings.some(({ name, source }) => name === "data" && source === "flag"))
    throw usageFailure("--market and --data cannot be used together.", "Leave one of them out.");
  if (sale !== undefined && items.length + products.length > 0)
    throw usageFailure(
      "--sale names an existing sale, whose items are already chosen.",
      "Leave out either --sale, or --item and --product.",
    );
  // Validate the market file now: its errors would be harder to read in the output of the `up` child process.
  if (market !== undefined) await chooseMarket(market);
  return {
    ...{ sale, items, products, units, buyers, frontends, catalogs, seed },
    source: market === undefined ? { data: flags.data } : { market },
    shares: buyerSharesFromFlags(flags),
    admissionSeconds: flags["admission-seconds"],
    unitsPerBuyer: flags["units-per-buyer"],
    wantsMax: flags.wants,
    holdSeconds: flags["hold-seconds"],
    hasBuyerTokens: flags["buyer-tokens"],
    killsLeader: !flags["no-kill"],
    orders: Number(flags.orders),
  };
}

export async function run(
  flags: Flags,
  _: readonly string[],
  settings: readonly EffectiveSetting[],
): Promise<ExitCode> {
  const options = await rehearsalOptionsFromFlags(flags, settings);
  const stopped = new AbortController();
  onStopSignals({ stop: () => stopped.abort() });
  try {
    const report = await rehearse(options, (line) => process.stderr.write(`${line}\n`), stopped.signal);
    process.stdout.write(flags.json ? `${JSON.stringify(report)}\n` : formatRehearsal(report));
    return rehearsalExitCode(report);
  } catch (error) {
    if (!stopped.signal.aborted) throw error;
    throw new CommandFailure(
      exitCodes.failure,
      "The rehearsal was stopped, and its copy of the market was removed.",
    );
  }
}
