/**
 * Summarises what the order replicas report about the backup archive. Each host is assessed separately, because each
 * may have its own archive.
 */

import { asSentence } from "../lib/as-sentence.ts";
import { quoteCommand } from "../lib/command-to-type.ts";
import { isoTime } from "../lib/iso-time.ts";
import { quoteForShell } from "../lib/quote-for-shell.ts";
import {
  type ArchiveStatus,
  archiveLagMaxMs,
  isUnwritable,
  mergeArchiveStatuses,
  unarchivedEntriesMax,
} from "../protocol/archive.ts";
import type { ClusterStatus } from "../protocol/process.ts";

export interface ArchiveNote {
  readonly title: string;
  readonly meaning: string;
  readonly advice: string;
  /** If absent, the severity is `warning`. */
  readonly severity?: "notice";
  /** Set if the problem is caused by the market's processes rather than by the archive. */
  readonly topic?: "processes";
}

/**
 * Builds the advice for a gap or a damaged file in the archive. Such a loss cannot be repaired, so once the operator
 * has acknowledged it, its severity drops to `notice`.
 */
function lossAdvice(advice: string, isAcknowledged = false): Pick<ArchiveNote, "advice" | "severity"> {
  return isAcknowledged
    ? {
        advice: "This is acknowledged, and is shown until the archive deletes that period.",
        severity: "notice",
      }
    : { advice: withAcknowledgeAdvice(advice) };
}

const withAcknowledgeAdvice = (advice: string): string =>
  `${advice} Then run ${quoteCommand("archive", "acknowledge")} on each host that reports this.`;

/**
 * Describes which data is missing from the archive. `lagMs` measures only how long new entries have waited to be
 * archived. So it describes the missing data only if all older data can be restored.
 */
function missingDataText(status: ArchiveStatus): string {
  const { isRestorable, fullCopyAtMs, lagMs, sourceFault } = status;
  if (isRestorable === false)
    return fullCopyAtMs === undefined
      ? "It has no full copy, so nothing can be restored from it."
      : "The newest state cannot be restored from it.";
  if (sourceFault === "damaged")
    return "If the damage has affected a change, a restore stops there, until the rebuilt database has given it a new full copy.";
  const seconds = Math.round(lagMs / 1_000);
  if (isRestorable && !isUnwritable(status))
    return seconds === 0 ? "Its log is up to date." : `It lacks the last ${seconds} s.`;
  return `What can be restored from it is unknown${seconds === 0 ? "" : `; commands have waited ${seconds} s for it`}.`;
}

function lagText(status: ArchiveStatus): string {
  const { isRestorable, lagMs, sourceFault } = status;
  if (isRestorable === false) return "not restorable";
  if (isUnwritable(status)) return "not written";
  if (sourceFault === "damaged") return "may not restore to its end";
  return isRestorable ? `${(lagMs / 1_000).toFixed(1)} s behind` : "not examined yet";
}

/** Operators are warned when the entries that the archive cannot restore take this much of their bound. */
const unarchivedWarningRatio = 0.5;

function backlogNote(name: string, ratio: number): ArchiveNote {
  const isOver = ratio >= 1;
  return {
    title: `${name} needs ${isOver ? "more than the log keeps" : `${Math.floor(100 * ratio)} % of what the log keeps`}`,
    meaning: `The log keeps the entries that the archive is not known to restore, up to --log-keep MiB or ${unarchivedEntriesMax.toLocaleString("en-US")} entries. ${isOver ? "Older ones may now be" : "Beyond that, the oldest will be"} only in the hosts' databases, so losing all hosts would lose orders.`,
    advice: "Keep the hosts' data directories, and fix the archive.",
  };
}

function archiveNotes(name: string, status: ArchiveStatus, hasLeader: boolean): ArchiveNote[] {
  const { lagMs, problem, isRestorable, damaged, gaps = [], warnings = [], acknowledged } = status;
  const { unarchivedRatio = 0, fullCopyAtMs } = status;
  const notes: ArchiveNote[] = gaps.map(({ fromMs, toMs }) => ({
    title: `${name} has a gap`,
    meaning: `Moments between ${isoTime(fromMs)} and ${isoTime(toMs)} cannot be restored.`,
    ...lossAdvice(
      damaged === undefined
        ? "The archive lacks that part of the log. Check that every host has --archive. If the archive was unavailable then, raise --log-keep."
        : "Later moments are not affected. Check the storage.",
      acknowledged?.gaps.some((gap) => gap.fromMs <= fromMs && toMs <= gap.toMs),
    ),
  }));
  for (const { title, meaning, advice } of warnings)
    notes.push({
      title: `${name} ${title}`,
      meaning,
      advice: withAcknowledgeAdvice(advice),
    });
  if (damaged !== undefined) {
    notes.push({
      title: `${name} has a damaged file`,
      meaning: `${damaged} cannot be read.${isRestorable ? " The newest state does not need it." : ""}`,
      ...lossAdvice(
        `Check the storage. ${quoteCommand("restore", `${quoteForShell(status.location)} --check`)} lists all damage.`,
        isRestorable && acknowledged?.damaged.includes(damaged),
      ),
    });
  }
  if (unarchivedRatio >= unarchivedWarningRatio) notes.push(backlogNote(name, unarchivedRatio));
  // Without a leader, the hosts may be waiting for the archive, to load the state from it.
  const lack = `${missingDataText(status)}${hasLeader ? " Orders do not wait for it." : ""}`;
  if (problem !== undefined && status.sourceFault) {
    notes.push({
      topic: "processes",
      title: "No database can be copied",
      meaning: `${name} gets no new full copy. ${missingDataText(status)}`,
      advice: problem,
    });
  } else if (problem !== undefined && status.isOnlyCopyFailing) {
    const restorable = isRestorable
      ? "It can still be restored, from an earlier full copy and the log. "
      : "";
    notes.push({
      title: `${name} gets the log, but no full copy`,
      meaning: `${asSentence(problem)} ${restorable}${missingDataText(status)} Without new copies it keeps growing.`,
      advice: `Give it more space, or fix what else is the cause. Then run ${quoteCommand("archive", "copy")}.`,
    });
  } else if (problem !== undefined) {
    const meaning = `${asSentence(problem)} ${lack}`;
    notes.push({
      title: `${name} is not written`,
      meaning,
      advice:
        "Give it more space if its disk is full, or fix what else is the cause. It then catches up by itself.",
    });
  } else if (lagMs > archiveLagMaxMs)
    notes.push({ title: `${name} is behind`, meaning: lack, advice: "Check the speed of its storage." });
  else if (isRestorable === undefined) {
    const meaning = "After a start, it takes a moment to see whether it can be restored.";
    notes.push({ title: `${name} is being examined`, meaning, advice: "Ask again.", severity: "notice" });
  } else if (!isRestorable) {
    notes.push({
      title: `${name} cannot be restored yet`,
      meaning:
        fullCopyAtMs === undefined
          ? "It needs a full copy, which a working market takes by itself."
          : "When it was last examined, its full copy and log did not reach the newest state. A working market adds what is missing.",
      advice: hasLeader
        ? "Wait until this message is gone."
        : "If the market was archived before, check that --archive names that place.",
    });
  }
  return notes;
}

/** Summarises the market's archives. `lines` has one entry per archive. */
export function archiveStatus({ processes, leader }: ClusterStatus): {
  readonly lines: readonly string[];
  readonly notes: readonly ArchiveNote[];
} {
  const working = processes.filter(
    ({ role, life, silent }) => role === "order" && life === "ready" && !silent,
  );
  const hosts = Map.groupBy(working, ({ host }) => host);
  const archives = [...hosts].flatMap(([host, rows]) => {
    const status = mergeArchiveStatuses(
      rows.flatMap(({ archive }) => archive ?? []),
      rows.find(({ name }) => name === leader)?.archive,
    );
    const of = hosts.size === 1 ? "" : ` of ${host === undefined ? "this host" : `the host ${host}`}`;
    return status === undefined ? [] : [{ of, status }];
  });
  const notes = archives.map(({ status }) => archiveNotes("The archive", status, leader !== null));
  return {
    lines: archives.map(({ of, status }) => {
      const { location } = status;
      // Hosts that name the same bucket share it, but each examines it only now and then.
      const sharers = archives.filter((each) =>
        location.includes("://") ? each.status.location === location : each.status === status,
      );
      const copiedAtMs = Math.max(...sharers.map((each) => each.status.fullCopyAtMs ?? -1));
      const copy = copiedAtMs < 0 ? "no full copy known yet" : `full copy of ${isoTime(copiedAtMs)}`;
      return `archive${of}: ${location}, ${lagText(status)}, ${copy}`;
    }),
    // What all hosts report alike is said once.
    notes:
      new Set(notes.map((each) => JSON.stringify(each))).size === 1 && archives.length === hosts.size
        ? (notes[0] ?? [])
        : archives.flatMap(({ of, status }) => archiveNotes(`The archive${of}`, status, leader !== null)),
  };
}
