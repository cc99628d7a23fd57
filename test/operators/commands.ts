/**
 * In-process versions of the startup check of `bazaar up`, of `recover` and `restore`, and of archive maintenance, for tests
 * of operators' actions.
 */

import { CommandFailure } from "../../src/lib/command-line/command-failure.ts";
import { readMarketOrigin } from "../../src/processes/inspection/market-origin.ts";
import {
  prepareForRestore,
  readCluster,
} from "../../src/processes/supervisor/data-directory/data-directory.ts";
import { carryOut } from "../../src/recovery/carry-out/carry-out.ts";
import { restoreInto } from "../../src/recovery/carry-out/restore-market.ts";
import { openSource } from "../../src/recovery/carry-out/restore-source.ts";
import { decideStart } from "../../src/recovery/entrances/decide-start.ts";
import { restore } from "../../src/recovery/entrances/restore.ts";
import type { Choice } from "../../src/recovery/plan/choices.ts";
import { planRecovery } from "../../src/recovery/plan/plan.ts";
import { reportText } from "../../src/recovery/report/plan-text.ts";
import { RestoreProgressReporter } from "../../src/recovery/sources/restore-progress.ts";
import type { StartContext } from "../../src/recovery/survey/start-context.ts";
import { surveySources } from "../../src/recovery/survey/survey-sources.ts";
import { compareWhileRunning } from "../../src/storage/archive/comparison/record-findings.ts";
import { openArchive } from "../../src/storage/archive/objects/location.ts";
import { openArchiveNotes } from "../../src/storage/archive/shipping/local-notes.ts";
import { openFileOutput } from "../../src/storage/backup/output.ts";
import { BoxOffice, seatsMarket } from "./box-office.ts";

const ignoreOutput = (): void => {};

/**
 * Runs the startup check of `bazaar up`. Returns the message with which it refuses to start, or `undefined` if it would
 * start.
 */
export async function findStartupRefusal(
  data: string,
  location: string,
  ignored: readonly string[] = [],
): Promise<string | undefined> {
  try {
    await decideStart(
      { data, location, name: seatsMarket.name, ignored },
      readCluster(data, {}),
      ignoreOutput,
    );
    return undefined;
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    return [error.message, ...error.advice].join("\n");
  }
}

/** Runs `bazaar recover`. `choose` carries out one of the plan's choices, and returns any restored directory. */
export async function runRecover(data: string, location: string, flags: Partial<StartContext> = {}) {
  const said: string[] = [];
  const start = { data, location, name: seatsMarket.name, ignored: [], ...flags };
  const survey = await surveySources(start, {
    by: "recover",
    cluster: readCluster(data, {}),
    say: ignoreOutput,
  });
  const target = { log: { engine: "embedded" }, host: undefined, orders: "1" } as const;
  const choose = (choice: Choice, quietSeconds = 0) =>
    carryOut(choice, survey, target, (line) => said.push(line), quietSeconds);
  const plan = planRecovery(survey.facts);
  return { ...plan, text: reportText(survey, plan), histories: survey.facts.histories, choose, said };
}

export const runArchiveComparison = (data: string, location: string, mark?: string): Promise<void> =>
  compareWhileRunning(
    openArchive(location, {}),
    location,
    openArchiveNotes(data),
    readMarketOrigin(data),
    mark,
  );

export async function writeBackup(data: string, file: string): Promise<void> {
  const [office, output] = [await BoxOffice.open(data), await openFileOutput(file, false)];
  await office.backUp(output).finally(() => office.close());
  await output.finish();
}

/** Runs `bazaar restore FILE --archive ARCHIVE`, and returns all that it prints. */
export async function runFileRestore(
  file: string,
  data: string,
  archive: string | undefined,
  ...undo: string[]
): Promise<string> {
  const printed: string[] = [];
  const say = (text: string): void => void printed.push(text);
  const unset = { until: undefined, "host-name": undefined, log: undefined, replaces: undefined };
  const flags = {
    ...unset,
    data,
    archive,
    undo,
    orders: "1",
    check: false,
    staging: false,
    "keep-log": false,
  };
  say(await restore(file, flags, { say, print: say }));
  return printed.join("\n");
}

export async function runRestore(path: string, data: string, untilMs?: number, orders = "1"): Promise<void> {
  const output = {
    say: ignoreOutput,
    print: ignoreOutput,
    progress: new RestoreProgressReporter(ignoreOutput),
  };
  const until = untilMs === undefined ? undefined : new Date(untilMs).toISOString();
  try {
    prepareForRestore(data);
    const source = await openSource(path, { data, until }, output);
    const target = { directory: data, log: { engine: "embedded" }, host: undefined, orders } as const;
    try {
      await restoreInto(target, source, output);
    } finally {
      await source.close?.();
    }
  } finally {
    output.progress.close();
  }
}
