/**
 * Runs `recover`: examines disk, log and archive, and reports the *choices*, the ways in which the market can go on (continue,
 * restore or create). Or it carries out the choice that the operator names. A restore may fill a new directory. The old
 * directory is then *set aside*: its market no longer starts, and a *pointer* (the file `successor`) leads to the new one.
 */

import { resolve } from "node:path";
import { commandFailure, usageFailure } from "../../lib/command-line/command-failure.ts";
import { quoteForMessage } from "../../lib/command-line/flags.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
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
import { lostSecretAdvice } from "../../protocol/recovery-advice.ts";
import { isDirectoryLocked } from "../../storage/sqlite/file/directory-lock.ts";
import { carryOut } from "../carry-out/carry-out.ts";
import type { RestoreTarget } from "../carry-out/restore-market.ts";
import type { Facts } from "../plan/facts.ts";
import { type Plan, planRecovery } from "../plan/plan.ts";
import { describeRefusedSettings, reportText } from "../report/plan-text.ts";
import type { Say } from "../sources/restore-progress.ts";
import { listArchivedNames, otherMarketsNotice } from "../survey/archived-names.ts";
import type { StartContext } from "../survey/start-context.ts";
import type { Survey } from "../survey/survey.ts";
import { surveySources } from "../survey/survey-sources.ts";

export { sayWithProgress } from "../sources/restore-progress.ts";

export type ChosenName = Pick<StartContext, "name" | "isNameFromArchive">;

/** `orders` is the number of order replicas for a restored market. */
interface RecoverRequest extends Pick<RestoreTarget, "log" | "orders"> {
  /** The value of `--data`. Its pointers lead to the market's current directory. */
  readonly data: string;
  /** The id of the choice to carry out. Without it, the choices are only reported. */
  readonly choose: string | undefined;
  readonly "host-name": string | undefined;
  /** The seconds for which an archived history must be unchanged before its market counts as stopped. */
  readonly "quiet-for": number;
  /** Names the market of an empty directory, given the names in the archive. */
  chooseName(archived: readonly string[]): Promise<ChosenName>;
  /** Returns the reason why `up` would refuse these settings for the market in the data directory, if it would. */
  findStartRefusal?(): Promise<string | undefined>;
  readonly say: Say;
}

interface Outcome {
  readonly text: string;
  /** The reason why `up` refuses the settings, whatever the sources hold. */
  readonly refusal?: string;
  /** Set once a choice is carried out. `data` is the restored market's directory, if the hosts need that directory. */
  readonly done?: { readonly choice: string; readonly data?: string };
}

/** `givenSettings` are those that `up` would get. Their `data` is the directory to which the pointers of `--data` lead. */
export async function recover(
  givenSettings: StartContext,
  request: RecoverRequest,
): Promise<Outcome & { readonly facts: Facts; readonly plan: Plan }> {
  const { data: current, engineUrl } = givenSettings;
  const { choose: id, log, say } = request;
  if (!isBeingRestored(current)) prepareDirectory(current, "--data DIR");
  // Take the directory's lock, unless a running host has it and the request is no restore: such a request works without it.
  const runsBesideHost = isDirectoryLocked(current) && !id?.startsWith("restore");
  const advice = `A restore needs a stopped market: run ${quoteCommand("down")} on every host.`;
  using _lock = runsBesideHost ? undefined : await lockDataDirectory(current, { advice });
  // Another recovery may have written a pointer while this one waited for the lock.
  refuseIfSetAside(current, followSuccessors(current).directory);
  const cluster = readCluster(current, log) ?? (await readMarketOnEngine(engineUrl));
  const settings = cluster
    ? { ...givenSettings, name: cluster.file.market.name }
    : await withMarketName(givenSettings, request);
  // With etcd or PostgreSQL, the market may run on another host, so the survey must find out.
  const isRunning = engineUrl === undefined ? runsBesideHost : undefined;
  say.progress?.report("checking the databases, the log and the archive");
  const survey = await surveySources(settings, { by: "recover", cluster, isRunning, say });
  const [{ facts }, plan] = [survey, planRecovery(survey.facts)];
  if (id !== undefined) return { facts, plan, ...(await carryOutChoice(id, plan, survey, request)) };
  const refusal = await request.findStartRefusal?.();
  if (refusal === undefined) return { facts, plan, text: reportText(survey, plan) };
  const text = reportText(survey, plan, describeRefusedSettings(refusal, resolve(request.data)));
  return { facts, plan: { ...plan, step: "refuse" }, refusal, text };
}

/** Decides which market an empty data directory is meant for. */
async function withMarketName(
  settings: StartContext,
  { chooseName, say }: RecoverRequest,
): Promise<StartContext> {
  const names = settings.location === undefined ? [] : await listArchivedNames(settings.location);
  const chosen = await chooseName(names);
  for (const line of otherMarketsNotice(names, chosen.name)) say(line);
  return { ...settings, ...chosen };
}

/** Reads from etcd or PostgreSQL what `cluster.json` would say of the market. This host has no replicas of it. */
async function readMarketOnEngine(url: string | undefined): Promise<OpenedCluster | undefined> {
  if (url === undefined || (await readLogRecord(url)) === undefined) return undefined;
  // `restore` creates the log, but only the first start registers the market. The directory may be lost in between.
  if (!(await hasMarket(url))) return undefined;
  const secret = process.env.BAZAAR_SECRET;
  if (secret) return { file: { ...(await readMarketToJoin(url, secret)), replicas: [] }, secret };
  throw usageFailure(
    "The data directory has no market, so `recover` needs the market's secret.",
    "Set BAZAAR_SECRET as for --join, or give --data a host's directory.",
    lostSecretAdvice,
  );
}

async function carryOutChoice(
  id: string,
  plan: Plan,
  survey: Survey,
  request: RecoverRequest,
): Promise<Outcome> {
  const choice = [...plan.choices, ...(plan.otherChoices ?? [])].find((each) => each.id === id);
  if (choice === undefined)
    throw commandFailure(
      `${quoteForMessage(id)} is not among the choices now. No orders or stock were changed.`,
      "A market may have run since it was offered, or --until or --undo has changed. Run this command without --choose to see the current choices.",
    );
  const { log, orders, say, data: dataFlag, "quiet-for": quietSeconds } = request;
  const name = survey.cluster?.file.host?.name ?? request["host-name"] ?? defaultHostName();
  const host =
    log.url !== undefined && choice.action.startsWith("restore")
      ? { name, number: await allocateHostNumber(log.url, name) }
      : undefined;
  say.progress?.report("carrying out the choice");
  const restoredDirectory = await carryOut(
    choice,
    survey,
    { log, host, orders },
    say,
    quietSeconds,
    resolve(dataFlag),
  );
  if (restoredDirectory === undefined)
    return { text: "The choice is stored. Hosts start with their usual settings.\n", done: { choice: id } };
  const [secret, oldDirectory] = [readSecret(restoredDirectory), survey.start.data];
  // Hosts with `--join`, `--auto-restore` and the right secret rebuild from the archive, and need no restored directory.
  const hostsRebuildThemselves =
    survey.start.joins && survey.start.autoRestores && secret === process.env.BAZAAR_SECRET;
  const lines = [
    `Restored. Start the ${log.url ? "hosts with their" : "market with its"} usual settings.`,
    log.url &&
      !hostsRebuildThemselves &&
      `Start this host first, because ${restoredDirectory} has the only database.`,
    log.url &&
      secret !== (survey.cluster?.secret ?? process.env.BAZAAR_SECRET) &&
      `Other hosts need the secret in ${restoredDirectory}/secret. Those that had another one need empty data directories.`,
    restoredDirectory !== oldDirectory &&
      `The market's files, logs and reports are now in ${restoredDirectory}, and --data ${quoteForShell(dataFlag)} leads there. The old data is set aside in ${oldDirectory}/order-*, with any customers who were erased since. Delete those folders when you no longer need them.`,
    `After the start, run ${quoteCommand("doctor")}, which lists the keys, sales and webhooks to resume.`,
  ];
  const text = `${lines.filter(Boolean).join("\n")}\n`;
  return { text, done: { choice: id, ...(!hostsRebuildThemselves && { data: restoredDirectory }) } };
}
