/** The costly part of the survey, loaded on demand: reads the databases, the log and the archive, and compares them. */

import { basename, join } from "node:path";
import { originOf } from "../../processes/inspection/market-origin.ts";
import type { LocalData } from "../../storage/archive/comparison/compare-folder.ts";
import { readLocalHistory } from "../../storage/archive/comparison/local-history.ts";
import { summarizeIfNameMatches } from "../../storage/archive/reading/earlier-markets.ts";
import { isDisputed } from "../plan/plan.ts";
import { readAccepted } from "./accepted-losses.ts";
import { examineArchive, listHistoryEnds, relateHistories } from "./archive-facts.ts";
import { lacksMajority, withLocalReplicas } from "./local-replicas.ts";
import { loadEngineAccess } from "./start-context.ts";
import type { Inquiry, Survey } from "./survey.ts";

function once<Value>(compute: () => Promise<Value>): () => Promise<Value> {
  let value: Promise<Value> | undefined;
  return () => (value ??= compute());
}

export function examineSources(
  basic: Survey,
  { by, isRunning, say, scratch }: Inquiry & { readonly scratch: string },
): Promise<Survey> {
  const { start, cluster, record } = basic;
  const isThorough = by === "recover";
  // Watching a stopped market takes seconds, so an ordinary start does not ask.
  const runs = once(async () => {
    if (isRunning !== undefined || start.engineUrl === undefined || !record) return isRunning === true;
    return (await (await loadEngineAccess()).pollForLeaderActivity(start.engineUrl, record)) === true;
  });
  return withLocalReplicas(basic, isThorough, async (local) => {
    const { replicas, newest, disk } = local;
    const scratchFor = ({ id, location }: { readonly id: string; readonly location: string }): string => {
      say(`replaying ${location} to see whether it has sales that this market lacks`);
      return join(scratch, id);
    };
    const data: LocalData | undefined = cluster && {
      origin: originOf(cluster),
      replicas,
      recentIndex: Math.max(record?.last ?? 0, newest?.database?.index ?? 0),
      ifStopped: once(async () =>
        (await runs()) ? undefined : { history: await readLocalHistory(replicas), scratchFor },
      ),
    };
    const ignored = [...new Set([...start.ignored, ...(await readAccepted(start, cluster?.file.cluster))])];
    // The ends are listed first, so that every sale before them is compared and counted.
    const listed = isThorough && start.location ? await listHistoryEnds(start.location) : undefined;
    const { findings, earlier, ...archived } = await examineArchive({ ...basic, ignored }, data, isThorough);
    const matters = isThorough || archived.histories.some(isDisputed);
    const log = matters && (await runs()) ? "running" : basic.facts.log;
    const isMinority = by !== "up" && (await lacksMajority(basic));
    const facts = { ...basic.facts, ...archived, disk, log, lacksMajority: isMinority };
    const newestReplica = newest && basename(newest.directory);
    const survey = { ...basic, facts, ignored, findings, earlier, newestReplica };
    if (!isThorough) return survey;
    const { countContents } = await import("./count-contents.ts");
    const compared = facts.histories.filter(({ verdict }) => verdict !== "unchecked");
    const ends = compared.flatMap(({ location }) => listed?.get(location) ?? []);
    const summaries = findings.map(async ({ objects, verdict, of, isForked, ...folder }) =>
      objects && verdict.kind === "clear" && (of === "other" || isForked)
        ? await summarizeIfNameMatches({ ...folder, objects }, start.name).catch(() => undefined)
        : undefined,
    );
    const related = { ...facts, histories: await relateHistories(survey, listed) };
    const contents = await countContents({ ...survey, facts: related }, local, scratch, say);
    return {
      ...survey,
      ends,
      summaries: (await Promise.all(summaries)).filter((each) => each !== undefined),
      facts: { ...related, contents },
    };
  });
}
