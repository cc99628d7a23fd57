/** `recover`: shows what disk, log and archive hold, and carries out the operator's choice among them. */
import { resolve } from "node:path";
import { present } from "../../lib/assert.ts";
import {
  CommandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../lib/command-line/command-failure.ts";
import { quoteForMessage } from "../../lib/command-line/flags.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import {
  isBeingRestored,
  type OpenedCluster,
  prepareDirectory,
  readCluster,
  readSecret,
} from "../../processes/supervisor/data-directory/data-directory.ts";
import { lockDataDirectory } from "../../processes/supervisor/data-directory/data-directory-lock.ts";
import { followSuccessors, refuseIfSetAside } from "../../processes/supervisor/data-directory/successor.ts";
import { allocateHostNumber, defaultHostName } from "../../processes/supervisor/hosts/host-identity.ts";
import {
  hasMarket,
  readLogRecord,
  readMarketToJoin,
} from "../../processes/supervisor/hosts/shared-market.ts";
import { carryOut } from "../../recovery/carry-out/carry-out.ts";
import { type Plan, planRecovery } from "../../recovery/plan/plan.ts";
import { reportText } from "../../recovery/report/plan-text.ts";
import { listArchivedNames, otherMarketsNotice } from "../../recovery/survey/archived-names.ts";
import type { StartContext } from "../../recovery/survey/start-context.ts";
import type { Survey } from "../../recovery/survey/survey.ts";
import { surveySources } from "../../recovery/survey/survey-sources.ts";
import { isDirectoryLocked } from "../../storage/sqlite/file/directory-lock.ts";
import { rewriteCommandHints } from "../arguments/invocation.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { findCurrentData } from "../startup/find-current-data.ts";
import { chooseMarket } from "../startup/market-choice.ts";
import { startContextOf } from "../startup/recovery-flags.ts";
import { marketOfDialect } from "../startup/up-options.ts";

type Flags = FlagsOf<"up"> & FlagsOf<"recover">;

interface Outcome {
  readonly text: string;
  /** `data` is the directory of the restored market, which `--data` now leads to. */
  readonly done?: { readonly choice: string; readonly data?: string };
}

const say = (line: string): boolean => process.stderr.write(`${line}\n`);

export async function run(flags: Flags): Promise<ExitCode> {
  const data = resolve(await findCurrentData("recover", flags, say));
  const { engine, url } = flags.join ?? flags.log;
  if (!isBeingRestored(data)) prepareDirectory(data, "--data DIR");
  const isBesideHost = isDirectoryLocked(data) && !flags.choose?.startsWith("restore");
  const advice = "A restore needs a stopped market: run `bazaar down` on every host.";
  const lock = isBesideHost ? undefined : await lockDataDirectory(data, { advice });
  try {
    refuseIfSetAside(data, followSuccessors(data).directory);
    const cluster = readCluster(data, { engine }) ?? (await readMarketOnEngine(url));
    const settings = startContextOf({ ...flags, data }, cluster?.file.market.name);
    const start = { ...settings, ...(!cluster && (await chooseName(flags, settings))) };
    const isRunning = url === undefined ? isBesideHost : undefined;
    const survey = await surveySources(start, { by: "recover", cluster, isRunning, say });
    const [{ facts }, plan] = [survey, planRecovery(survey.facts)];
    const { text, done }: Outcome =
      flags.choose === undefined
        ? { text: reportText(survey, plan) }
        : await choose(flags.choose, plan, survey, flags);
    const json = `${JSON.stringify({ facts, plan, done }, undefined, 2)}\n`;
    process.stdout.write(flags.json ? json : rewriteCommandHints(text, process.env));
    return exitCodes.ok;
  } finally {
    lock?.release();
  }
}

/**
 * Chooses the market for an empty directory. Its file may be lost with the disk, so `--market` may be an archived name,
 * and defaults to the only one.
 */
async function chooseName(
  flags: Flags,
  { location }: StartContext,
): Promise<Pick<StartContext, "name" | "isNameFromArchive">> {
  const names = location === undefined ? [] : await listArchivedNames(location);
  const takesOnlyName = flags.market === undefined && !flags.dialect && names.length === 1;
  const archived = names.find((each) => takesOnlyName || each === flags.market);
  const nameOfStart = await requestedName(flags).catch((error: unknown) => {
    if (archived === undefined) throw error;
    return undefined;
  });
  const name = present(takesOnlyName ? archived : (nameOfStart ?? archived), "a market's name");
  otherMarketsNotice(names, name).forEach(say);
  return { name, isNameFromArchive: name !== nameOfStart };
}

const requestedName = async ({ market, dialect }: Flags): Promise<string> =>
  (market === undefined && dialect ? marketOfDialect(dialect) : await chooseMarket(market ?? "stocks")).name;

async function readMarketOnEngine(url: string | undefined): Promise<OpenedCluster | undefined> {
  if (url === undefined || (await readLogRecord(url)) === undefined) return undefined;
  // The log of a `restore` has no market until its first start, which its directory may not have survived.
  if (!(await hasMarket(url))) return undefined;
  const secret = process.env.BAZAAR_SECRET;
  if (secret) return { file: { ...(await readMarketToJoin(url, secret)), replicas: [] }, secret };
  throw usageFailure(
    "The data directory has no market, so `recover` needs the market's secret.",
    "Set BAZAAR_SECRET as for --join, or give --data a host's directory.",
  );
}

async function choose(id: string, plan: Plan, survey: Survey, flags: Flags): Promise<Outcome> {
  const choice = plan.choices.find((each) => each.id === id);
  if (choice === undefined)
    throw new CommandFailure(
      exitCodes.failure,
      `${quoteForMessage(id)} is not among the choices now. No orders or stock were changed.`,
      [
        "A market may have run since it was offered. Run this command without --choose to see the current choices.",
      ],
    );
  const log = flags.join ?? flags.log;
  const name = survey.cluster?.file.host?.name ?? flags["host-name"] ?? defaultHostName();
  const host =
    log.url !== undefined && choice.action.startsWith("restore")
      ? { name, number: await allocateHostNumber(log.url, name) }
      : undefined;
  const orders = flags.standalone ? "1" : flags.orders;
  const data = await carryOut(
    choice,
    survey,
    { log, host, orders },
    say,
    flags["quiet-for"],
    resolve(flags.data),
  );
  if (data === undefined)
    return { text: "The choice is stored. Hosts start with their usual settings.\n", done: { choice: id } };
  const [secret, old] = [readSecret(data), survey.start.data];
  const isDisposable = flags.join && flags["auto-restore"] && secret === process.env.BAZAAR_SECRET;
  const lines = [
    `Restored. Start the ${log.url ? "hosts with their" : "market with its"} usual settings.`,
    log.url && !isDisposable && `Start this host first, because ${data} has the only database.`,
    log.url &&
      secret !== (survey.cluster?.secret ?? process.env.BAZAAR_SECRET) &&
      `Other hosts need the secret in ${data}/secret. Those that had another one need empty data directories.`,
    data !== old &&
      `The market's files, logs and reports are now in ${data}, and --data ${quoteForShell(flags.data)} leads there. The old data is set aside in ${old}/order-*, with any customers who were erased since. Delete those folders when you no longer need them.`,
    "After the start, run `bazaar doctor`, which lists the keys, sales and webhooks to resume.",
  ];
  return {
    text: `${lines.filter(Boolean).join("\n")}\n`,
    done: { choice: id, ...(!isDisposable && { data }) },
  };
}
