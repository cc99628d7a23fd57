/** The tables of the failover benchmark. */
import { formatInteger, formatSignificant, median, percentile } from "../numbers.ts";
import type { Table } from "../report.ts";
import { type FailureKind, phaseNames, type Sample } from "./sample.ts";
import { type Fault, faults, type Log, logs } from "./system.ts";

export const [ownName, baseName] = ["this checkout", "base version"];

export interface Row {
  readonly log: Log;
  readonly load: "idle" | "loaded";
  readonly fault: Fault;
  readonly system: string;
  readonly samples: Sample[];
}

const gapsOf = ({ samples }: Row): number[] => samples.map(({ gapMs }) => gapMs);

function formatFailures(failures: readonly FailureKind[]): string {
  const byKind = [...Map.groupBy(failures.toSorted(), (kind) => kind)];
  const counts = byKind.map(([kind, { length }]) => `${formatInteger(length)} ${kind}`);
  return counts.join(", ") || "0";
}

function ratioToBase(row: Row, rows: readonly Row[]): string {
  const base = rows.find(
    ({ log, load, fault, system }) =>
      log === row.log && load === row.load && fault === row.fault && system === baseName,
  );
  return base === undefined || base === row
    ? ""
    : formatSignificant(median(gapsOf(row)) / median(gapsOf(base)));
}

export function gapTable(rows: readonly Row[]): Table {
  const cellsOf = (row: Row): string[] => {
    const { load, fault, system, samples } = row;
    const handBacks = samples.flatMap((sample) => sample.handBacks ?? []);
    const loadRate = median(samples.map((sample) => sample.loadOrdersPerSecond));
    return [
      ...[load, faults[fault].title, system, `${samples.length}`],
      ...[median(gapsOf(row)), percentile(gapsOf(row), 0.99)].map(formatInteger),
      ratioToBase(row, rows),
      handBacks.length === 0 ? "" : `${handBacks.reduce((sum, count) => sum + count)}`,
      formatFailures(samples.flatMap((sample) => sample.clientFailures)),
      load === "idle" ? "" : formatFailures(samples.flatMap((sample) => sample.loadFailures)),
      load === "idle" ? "" : formatInteger(loadRate),
    ];
  };
  return {
    title: "The longest time between two answered orders, in ms",
    head: [
      ...["market", "fault", "system", "n", "p50", "p99", "p50 of base's", "hand-backs"],
      ...["failed: client", "failed: load", "load's orders/s"],
    ],
    rows: rows.map(cellsOf),
    caption:
      "With fewer than 100 faults, p99 is the longest gap. Hand-backs and failed requests are totals.\n" +
      "The load's rate is taken from the fault to the recovery, so it includes the gap.\n" +
      "A broken request was in flight when its connection closed. A refused one got no connection.",
  };
}

export function phaseTable(rows: readonly Row[]): Table {
  return {
    title: "Where the time goes after the leader is killed, in ms",
    head: ["market", "system", "n", ...phaseNames.map((name) => `→ ${name}`)],
    rows: rows.flatMap(({ load, fault, system, samples }) => {
      const profiled = samples.flatMap(({ phasesMs }) => (phasesMs === undefined ? [] : [phasesMs]));
      if (fault !== "killed" || profiled.length === 0) return [];
      const medians = phaseNames.map((_, i) => median(profiled.map((phasesMs) => phasesMs[i] ?? Number.NaN)));
      return [[load, system, `${profiled.length}`, ...medians.map((ms) => ms.toFixed(1))]];
    }),
    caption:
      "Medians of each phase, from the kill on. Clocks of different processes agree within about 1 ms.",
  };
}

export function hostsTable(rows: readonly Row[]): Table {
  const cellsOf = (row: Row): string[] => {
    const { log, load, fault, system, samples } = row;
    const takeOvers = samples.flatMap(({ takeOver }) => takeOver ?? []);
    const phases = [takeOvers.map((each) => each.untilLeaderMs), takeOvers.map((each) => each.untilAnswerMs)];
    return [
      ...[logs[log].title, load, faults[fault].title, system, `${samples.length}`],
      ...[median(gapsOf(row)), Math.max(...gapsOf(row))].map(formatInteger),
      ratioToBase(row, rows),
      ...phases.map((times) => formatInteger(median(times))),
      `${takeOvers.reduce((sum, { terms }) => sum + terms, 0)}`,
      formatFailures(samples.flatMap((sample) => [...sample.clientFailures, ...sample.loadFailures])),
    ];
  };
  return {
    title: "Gaps on three hosts, in ms",
    head: [
      ...["log", "market", "fault", "system", "n", "p50", "max", "p50 of base's"],
      ...["→ new leader", "→ first answer", "take-overs", "failed"],
    ],
    rows: rows.map(cellsOf),
    caption:
      "The two phases are medians, from the last answer before the take-over. Take-overs and failed requests are totals.\n" +
      "The clients use every host that survives the fault. The measuring client orders at a host that does not lead.",
  };
}
