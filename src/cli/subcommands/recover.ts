/** `recover`: shows what disk, log and archive hold, and carries out the operator's choice among them. */
import { present } from "../../lib/assert.ts";
import { CommandFailure, type ExitCode, exitCodes } from "../../lib/command-line/command-failure.ts";
import { showProgress } from "../../lib/command-line/progress.ts";
import type { EffectiveSetting } from "../../lib/command-line/setting.ts";
import { containsCluster } from "../../processes/supervisor/data-directory/data-directory.ts";
import { type ChosenName, recover, sayWithProgress } from "../../recovery/entrances/recover.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { findCurrentData } from "../startup/find-current-data.ts";
import { chooseMarket } from "../startup/market-choice.ts";
import { startContextOf } from "../startup/recovery-flags.ts";
import { validateUpFlags } from "../startup/run-settings.ts";
import { applyStandaloneFlags } from "../startup/standalone-flags.ts";
import { marketOfDialect } from "../startup/up-options.ts";

type Flags = FlagsOf<"up"> & FlagsOf<"recover">;

export async function run(
  flags: Flags,
  _operands: readonly string[],
  settings: readonly EffectiveSetting[],
): Promise<ExitCode> {
  const say = (line: string): boolean => process.stderr.write(`${line}\n`);
  const start = startContextOf({ ...flags, data: await findCurrentData("recover", flags, say) });
  const [log, orders] = [flags.join ?? flags.log, flags.standalone ? "1" : flags.orders];
  const request = { ...flags, log, orders, chooseName: chooseName.bind(undefined, flags) };
  const { text, ...result } = await showProgress((progress) =>
    recover(start, {
      ...request,
      findStartRefusal: () => findStartRefusal(flags, settings, start.data),
      say: sayWithProgress(progress),
    }),
  );
  const json = `${JSON.stringify(result, undefined, 2)}\n`;
  process.stdout.write(flags.json ? json : text);
  return exitCodes.ok;
}

/** Returns the reason why `up` would refuse to start the market in `data`. An empty directory needs no market file here. */
async function findStartRefusal(
  given: Flags,
  settings: readonly EffectiveSetting[],
  data: string,
): Promise<string | undefined> {
  if (!containsCluster(data)) return undefined;
  try {
    await validateUpFlags({ ...applyStandaloneFlags(given, settings).flags, data }, data);
    return undefined;
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    return error.message;
  }
}

/**
 * Chooses the market for an empty directory. Its file may be lost with the disk, so `--market` may be an archived name,
 * and defaults to the only one.
 */
async function chooseName(flags: Flags, names: readonly string[]): Promise<ChosenName> {
  const takesOnlyName = flags.market === undefined && !flags.dialect && names.length === 1;
  const archived = names.find((each) => takesOnlyName || each === flags.market);
  const nameOfStart = await requestedName(flags).catch((error: unknown) => {
    if (archived === undefined) throw error;
    return undefined;
  });
  const name = present(takesOnlyName ? archived : (nameOfStart ?? archived), "a market's name");
  return { name, isNameFromArchive: name !== nameOfStart };
}

const requestedName = async ({ market, dialect }: Flags): Promise<string> =>
  (market === undefined && dialect ? marketOfDialect(dialect) : await chooseMarket(market ?? "stocks")).name;
