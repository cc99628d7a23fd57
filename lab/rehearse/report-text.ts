/** The report of `rehearse` as text. */
import { formatCount, formatInteger } from "../shopper/report-text.ts";
import type { RehearsalReport } from "./report.ts";
import { buyerKinds } from "./roles.ts";
import { type BuyerOutcome, buyerOutcomes } from "./tally.ts";

const maxListedProblems = 20;

const outcomeTexts: Readonly<Record<BuyerOutcome, string>> = {
  bought: "bought",
  cancelled: "bought, then cancelled",
  refunded: "paid too late, refunded",
  unpaid: "never paid",
  "left-waiting": "left the queue",
  "left-admitted": "left when admitted",
  "waiting-list": "still on the waiting list",
  "sold-out": "were told: sold out",
  refused: "were refused",
  unfinished: "had no answer",
};

const formatTableRow = (name: string, cells: readonly string[]): string =>
  name.padEnd(26) + cells.map((cell) => cell.padStart(10)).join("");

const formatDurationMs = (ms: number): string =>
  ms < 1_000 ? `${ms.toFixed(0)} ms` : `${(ms / 1_000).toFixed(1)} s`;

function outcomeTable(report: RehearsalReport): string[] {
  const rows = buyerOutcomes.flatMap((outcome) => {
    const counts = buyerKinds.map((kind) => report.outcomes[kind][outcome]);
    return counts.some((count) => count > 0)
      ? [formatTableRow(outcomeTexts[outcome], counts.map(formatInteger))]
      : [];
  });
  return [formatTableRow("buyers who", buyerKinds), ...rows];
}

function timeTable({ times }: RehearsalReport): string[] {
  const named = {
    "wait until admitted": times.untilAdmitted,
    "wait until sold out": times.untilSoldOut,
    "request for a hold": times.holds,
    "request to the queue": times.polls,
  };
  const rows = Object.entries(named).flatMap(([name, { count, p50Ms, p99Ms, maxMs }]) =>
    count === 0
      ? []
      : [formatTableRow(name, [formatInteger(count), ...[p50Ms, p99Ms, maxMs].map(formatDurationMs)])],
  );
  return [formatTableRow("time", ["count", "p50", "p99", "max"]), ...rows];
}

function summaryTextsByLabel(report: RehearsalReport): Readonly<Record<string, string>> {
  const { seconds, room, ranks, waitingList, log, requests, connections, accounts } = report;
  const { received, ordered, retaken, refundedTooLate, refundedPaidTwice } = accounts.payments;
  const cheats = Object.values(report.cheats);
  const sum = (field: "tried" | "succeeded"): number =>
    cheats.reduce((total, each) => total + each[field], 0);
  const right = ({ buyers, wrong }: typeof ranks.greedy): string =>
    `${formatInteger(buyers - wrong)} of ${formatInteger(buyers)}`;
  const refusals = Object.entries(requests.refusals).map(
    ([reason, count]) => `${formatInteger(count)} ${reason}`,
  );
  const units = accounts.units.map(({ item, before, restocked, sold, left }) => {
    const added = restocked === 0 ? "" : ` + ${formatInteger(restocked)} restocked`;
    return `${item}: ${formatInteger(before)}${added} = ${formatInteger(sold)} sold + ${formatInteger(left)} left`;
  });
  const lastOrder =
    seconds.lastOrder === null ? "no order" : `last order after ${seconds.lastOrder.toFixed(1)} s`;
  const limit = report.unitsPerBuyer === null ? "" : ` and ${formatCount(report.unitsPerBuyer, "unit")}`;
  return {
    duration: `from the opening, ${lastOrder}, last answer after ${seconds.lastAnswer.toFixed(1)} s; ${seconds.all.toFixed(1)} s in all`,
    admissions: `${formatInteger(room.admitted)} admitted for ${report.admissionSeconds} s${limit}; ${formatInteger(room.foundNothing)} found nothing, ${formatInteger(room.missed)} missed their turn`,
    ranks: `as the published seed gives them for ${right(ranks.greedy)} greedy buyers, and ${right(ranks.others)} others`,
    draw: `${formatInteger(ranks.greedy.early)} of these greedy buyers and ${formatInteger(ranks.others.early)} of the others had a ticket before the opening`,
    cheating: `${formatCount(sum("tried"), "attempt")} without an admission; ${formatInteger(sum("succeeded"))} succeeded`,
    "waiting list": `${formatInteger(waitingList.joined)} joined; ${formatCount(waitingList.cancelledOrders, "order")} cancelled, ${formatCount(waitingList.offers, "offer")}`,
    log: `the room added ${formatCount(log.commands, "command")} (${log.commandsPerSecond.toFixed(2)} a second) in ${formatInteger(log.entries)} entries (${log.entriesPerSecond.toFixed(2)} a second), ${formatInteger(log.ownEntries)} of them its own`,
    requests: `${formatInteger(requests.sent)}, ${formatInteger(requests.repeated)} repeated; refused: ${refusals.join(", ") || "none"}`,
    connections: `${formatInteger(connections.opened)} opened, ${formatInteger(connections.refused)} refused; at most ${formatInteger(connections.peak)} at once to a front-end`,
    units: units.join(`\n${" ".repeat(14)}`),
    payments: `${formatInteger(received)} = ${formatCount(ordered, "order")} (${formatInteger(retaken)} after the hold's end) + ${formatInteger(refundedTooLate)} refunded as too late + ${formatInteger(refundedPaidTwice)} as paid twice`,
  };
}

function loadGeneratorLimitLines({
  ownLimits: { saturatedSeconds, copyFilesMax },
}: RehearsalReport): string[] {
  const notes = [
    saturatedSeconds > 1 &&
      `The simulated buyers were the bottleneck for ${saturatedSeconds} s: their process was fully busy.\nThe times above include their delays, and the market got less load than so many browsers send. Try fewer --buyers.`,
    copyFilesMax !== null &&
      `The simulated buyers had too few open files for a connection each. Raise \`ulimit -n\` for more.\nThe copy was limited to ${formatInteger(copyFilesMax)} open files, to bring its limit on connections within their reach.`,
  ];
  return notes.flatMap((note) => (note ? [note, ""] : []));
}

function verdictLines({ problems, orders }: RehearsalReport): string[] {
  if (problems.length === 0) {
    const verified = "verified: every unit and every payment is accounted for, and every rank is as drawn";
    return orders.length > 0 ? [verified] : [verified, "But nobody bought anything, so this proves little."];
  }
  const more = problems.length - maxListedProblems;
  const shown = [
    ...problems.slice(0, maxListedProblems),
    ...(more > 0 ? [`and ${formatInteger(more)} more`] : []),
  ];
  return [`WRONG: ${formatCount(problems.length, "problem")}`, ...shown.map((problem) => `  ${problem}`)];
}

export function formatRehearsal(report: RehearsalReport): string {
  const { buyers, units, sold, items, frontends, killedLeader, seed } = report;
  const goods = items.length === 1 ? items[0] : formatCount(items.length, "item");
  const killed = killedLeader === null ? "" : ", the leader killed";
  const lines = [
    `${formatCount(buyers, "buyer")} for ${formatCount(units, "unit")} of ${goods}, ${formatCount(frontends, "front-end")}${killed}, seed ${seed}: ${formatInteger(sold)} sold`,
    "",
    ...outcomeTable(report),
    "",
    ...timeTable(report),
    "",
    ...Object.entries(summaryTextsByLabel(report)).map(([name, text]) => name.padEnd(14) + text),
    "",
    ...loadGeneratorLimitLines(report),
    ...verdictLines(report),
  ];
  return `${lines.join("\n")}\n`;
}
