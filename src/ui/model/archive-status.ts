/** What the order replicas report about the archive. Each host is judged alone, because hosts need not share one. */
import { isoTime } from "../../lib/iso-time.ts";
import { type ArchiveStatus, combinedStatus, lagMaxMs } from "../../protocol/archive.ts";
import type { ClusterStatus } from "../../protocol/process.ts";

export interface ArchiveNote {
  readonly title: string;
  readonly meaning: string;
  readonly advice: string;
  /** Absent: a warning. */
  readonly severity?: "notice";
}

/** A gap or a damaged file cannot be undone, so it is only a notice once the operator knows of it. */
function lossAdvice(advice: string, isAcknowledged = false): Pick<ArchiveNote, "advice" | "severity"> {
  return isAcknowledged
    ? {
        advice: "This is acknowledged, and is shown until the archive deletes that period.",
        severity: "notice",
      }
    : { advice: thenAcknowledge(advice) };
}

const thenAcknowledge = (advice: string): string => `${advice} Then run \`bazaar archive acknowledge\`.`;

function notesOf(
  name: string,
  { lagMs, problem, isRestorable, damaged, gaps = [], warnings = [], acknowledged }: ArchiveStatus,
): ArchiveNote[] {
  const notes: ArchiveNote[] = gaps.map(({ fromMs, toMs }) => ({
    title: `${name} has a gap`,
    meaning: `Moments between ${isoTime(fromMs)} and ${isoTime(toMs)} cannot be restored.`,
    ...lossAdvice(
      damaged === undefined
        ? "To ride out longer failures of the archive, raise --log-keep."
        : "Later moments are not affected. Check the storage.",
      acknowledged?.gaps.some((gap) => gap.fromMs <= fromMs && toMs <= gap.toMs),
    ),
  }));
  for (const { title, meaning, advice } of warnings)
    notes.push({
      title: `${name} ${title}`,
      meaning,
      advice: thenAcknowledge(advice),
    });
  if (damaged !== undefined) {
    notes.push({
      title: `${name} has a damaged file`,
      meaning: `${damaged} cannot be read.${isRestorable ? " The newest state does not need it." : ""}`,
      ...lossAdvice(
        "Check the storage. `bazaar restore ARCHIVE --check` lists all damage.",
        isRestorable && acknowledged?.damaged.includes(damaged),
      ),
    });
  }
  const lack = `It lacks the last ${Math.round(lagMs / 1_000)} s. Orders do not wait for it.`;
  if (problem !== undefined) {
    const meaning = `${problem.replace(/\.$/, "")}. ${lack}`;
    notes.push({ title: `${name} is not written`, meaning, advice: "It catches up once that is fixed." });
  } else if (lagMs > lagMaxMs)
    notes.push({ title: `${name} is behind`, meaning: lack, advice: "Check the speed of its storage." });
  else if (isRestorable === undefined) {
    const meaning = "After a start, it takes a moment to see whether it can be restored.";
    notes.push({ title: `${name} is being examined`, meaning, advice: "Ask again.", severity: "notice" });
  } else if (!isRestorable) {
    notes.push({
      title: `${name} cannot be restored yet`,
      meaning: "It needs a full copy, which is being taken.",
      advice: "Wait until this message is gone.",
    });
  }
  return notes;
}

/** `lines`: one for each archive; none if the market has none. */
export function archiveStatus({ processes, leader }: ClusterStatus): {
  readonly lines: readonly string[];
  readonly notes: readonly ArchiveNote[];
} {
  const working = processes.filter(
    ({ role, life, silent }) => role === "order" && life === "ready" && !silent,
  );
  const hosts = Map.groupBy(working, ({ host }) => host);
  const archives = [...hosts].flatMap(([host, rows]) => {
    const status = combinedStatus(
      rows.flatMap(({ archive }) => archive ?? []),
      rows.find(({ name }) => name === leader)?.archive,
    );
    const of = hosts.size === 1 ? "" : ` of ${host === undefined ? "this host" : `the host ${host}`}`;
    return status === undefined ? [] : [{ of, status }];
  });
  return {
    lines: archives.map(({ of, status: { location, lagMs, fullCopyAtMs } }) => {
      const copy =
        fullCopyAtMs === undefined ? "no full copy known yet" : `full copy of ${isoTime(fullCopyAtMs)}`;
      return `archive${of}: ${location}, ${(lagMs / 1_000).toFixed(1)} s behind, ${copy}`;
    }),
    notes: archives.flatMap(({ of, status }) => notesOf(`The archive${of}`, status)),
  };
}
