/**
 * The costly part of the *survey*, which gathers the facts for a start or a recovery. This module compares the *sources*:
 * the databases, the log, and each *history* (one sequence of changes) in the archive. The *engine* is the etcd or
 * PostgreSQL that holds the log, if the log is not embedded. To *give up* a history is to decide to go on without it.
 */

import { basename, join } from "node:path";
import { originOf } from "../../processes/inspection/market-origin.ts";
import type { LocalData } from "../../storage/archive/comparison/compare-folder.ts";
import { readLocalHistory } from "../../storage/archive/comparison/local-history.ts";
import { summarizeIfNameMatches } from "../../storage/archive/reading/earlier-markets.ts";
import type { MarketSummary } from "../../storage/archive/reading/market-summary.ts";
import { areRelated, readArchivedOrigin } from "../../storage/archive/reading/related-histories.ts";
import type { Facts, History } from "../plan/facts.ts";
import { isDisputed } from "../plan/queries.ts";
import { readAccepted } from "./accepted-losses.ts";
import { examineArchive } from "./archive-facts.ts";
import { listHistoryEnds } from "./history-ends.ts";
import { lacksMajority, withLocalReplicas } from "./local-replicas.ts";
import { loadEngineAccess } from "./start-context.ts";
import type { Inquiry, Survey } from "./survey.ts";

function once<Value>(compute: () => Promise<Value>): () => Promise<Value> {
  let value: Promise<Value> | undefined;
  return () => (value ??= compute());
}

/**
 * Adds to the `basic` survey a *finding* (the result of a comparison) for each archived history, and for `recover` the
 * counts of each source's irreversible changes. `start` has the settings, and `cluster` the local market. Replays use the
 * directory `scratch`.
 */
export function examineSources(
  basic: Survey,
  { by: caller, isRunning: knownToRun, say, scratch }: Inquiry & { readonly scratch: string },
): Promise<Survey> {
  const { start, cluster, record: logRecord } = basic;
  const { location: archiveLocation, engineUrl } = start;
  const isThorough = caller === "recover";
  // It takes seconds to see that no leader writes to the engine, so this check runs only on demand.
  const isMarketRunning = once(async () => {
    if (knownToRun !== undefined) return knownToRun;
    if (engineUrl === undefined || !logRecord) return false;
    return (await (await loadEngineAccess()).pollForLeaderActivity(engineUrl, logRecord)) === true;
  });
  return withLocalReplicas(basic, { checksHighestPosition: isThorough }, async (local) => {
    const { replicas, newest: newestReplica, disk: diskStatus } = local;
    const announceReplayAndPickDirectory = ({
      id,
      location,
    }: {
      readonly id: string;
      readonly location: string;
    }): string => {
      say(`replaying ${location} to see whether it has changes that this market lacks`);
      return join(scratch, id);
    };
    const localData: LocalData | undefined = cluster && {
      origin: originOf(cluster),
      replicas,
      // The search for the archive's last segment starts at this log index.
      recentIndex: Math.max(logRecord?.last ?? 0, newestReplica?.database?.index ?? 0),
      // The local data can be read for a comparison by replay only while the market is stopped.
      ifStopped: once(async () => {
        if (await isMarketRunning()) return undefined;
        return { history: await readLocalHistory(replicas), scratchFor: announceReplayAndPickDirectory };
      }),
    };
    // The given-up histories are called `ignored`, after the flag `--ignore-archived`. Earlier decisions add to that flag.
    const givenUpEarlier = await readAccepted(start, cluster?.file.cluster);
    const ignored = [...new Set([...start.ignored, ...givenUpEarlier])];
    // A choice gives up each history to the log index listed here. Listing before counting ensures that no uncounted change
    // is given up.
    const endsByLocation = isThorough && archiveLocation ? await listHistoryEnds(archiveLocation) : undefined;
    const { archive, histories, isUncheckedCopy, ...archiveDetails } = await examineArchive(
      { ...basic, ignored },
      localData,
      isThorough,
    );
    // A disputed history, such as one with changes that the market lacks, and an unchecked copy are reasons to refuse
    // only if no host runs the market yet.
    const needsRunningCheck = isThorough || isUncheckedCopy || histories.some(isDisputed);
    const facts: Facts = {
      ...{ ...basic.facts, archive, histories, disk: diskStatus },
      ...(isUncheckedCopy && { isUncheckedCopy }),
      log: needsRunningCheck && (await isMarketRunning()) ? "running" : basic.facts.log,
      lacksMajority: caller !== "up" && (await lacksMajority(basic)),
    };
    const replicaName = newestReplica && basename(newestReplica.directory);
    const survey = { ...basic, facts, ignored, ...archiveDetails, newestReplica: replicaName };
    if (!isThorough) return survey;
    const { countContents } = await import("./count-contents.ts");
    // A history that could not be compared is not counted, and so must not be given up.
    const compared = histories.filter(({ verdict }) => verdict !== "unchecked");
    const ends = compared.flatMap(({ location }) => endsByLocation?.get(location) ?? []);
    const summaries = summarizeOtherHistories(survey);
    const factsWithRelations = { ...facts, histories: await relateHistories(survey) };
    const contents = await countContents({ ...survey, facts: factsWithRelations }, local, scratch, say);
    return { ...survey, ends, summaries: await summaries, facts: { ...factsWithRelations, contents } };
  });
}

/** Marks the histories that have a common beginning with the local market. */
function relateHistories({ start, cluster, facts, findings, earlier }: Survey): Promise<readonly History[]> {
  const relate = async (history: History): Promise<History> => {
    const finding = [...findings, ...earlier].find(
      ({ location, objects }) => objects && location === history.location,
    );
    if (cluster === undefined || finding?.objects === undefined) return history;
    const origin = await readArchivedOrigin(finding.objects).catch(() => undefined);
    return { ...history, isRelated: origin?.market === start.name && areRelated(originOf(cluster), origin) };
  };
  return Promise.all(facts.histories.map(relate));
}

/**
 * For the report, summarizes the histories of markets called `start.name` that the local market does not continue, and
 * whose changes it has or has given up. `of` is "other" for a history that is not the market's own; `objects` are its files.
 */
async function summarizeOtherHistories({ findings, start }: Survey): Promise<readonly MarketSummary[]> {
  const summaries = findings.map(async ({ objects, verdict, of, isForked, ...folder }) => {
    const isNotContinued = of === "other" || isForked;
    const lacksNothing = verdict.kind === "clear";
    if (!objects || !isNotContinued || !lacksNothing) return undefined;
    return await summarizeIfNameMatches({ ...folder, objects }, start.name).catch(() => undefined);
  });
  return (await Promise.all(summaries)).filter((each) => each !== undefined);
}
