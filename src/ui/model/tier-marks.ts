/** Says where the screen Tiers marks each finding. The header announces the same findings, so none of them lacks a mark. */
import { type ObservedCluster, reportedContents } from "../../health/observed-cluster.ts";
import { type Finding, hasOtherOrder, lastingFindings, orderIn } from "./tier-findings.ts";
import { orderText } from "./tier-verdicts.ts";

/** The screen shows the row of each mark, even if that row is not among the latest. */
export interface Mark {
  readonly table: "cache" | "logs" | "stock" | "clients";
  /** An item's name, an order's number, "in all" for a log's size, or a kind of request. */
  readonly row: string | number;
  /** A server's name, "Sum", or a cached quantity. Absent for the cell that stands for the whole row. */
  readonly column?: string | number;
  readonly word: string;
}

function marksOf(finding: Finding, { processes }: ObservedCluster): readonly Mark[] {
  const inLog = (column: string, row: Mark["row"], word: string): Mark => ({
    table: "logs",
    row,
    column,
    word,
  });
  switch (finding.kind) {
    case "failing":
      return [{ table: "clients", row: finding.requestKind, word: "failed" }];
    case "stale":
      return [{ table: "cache", row: finding.name, column: finding.cached, word: "stale" }];
    case "lost":
      return [inLog(finding.server, finding.order.number, `(lost: ${orderText(finding.order)})`)];
    case "refused":
      return [inLog(finding.server, finding.order.number, finding.kind)];
    case "twice": {
      const { server, order, firstNumber } = finding;
      const log = reportedContents(processes, "log").get(server);
      return [firstNumber, order.number]
        .filter((number) => !hasOtherOrder(log, { ...order, number }))
        .map((number) => inLog(server, number, "twice"));
    }
    case "missing":
      return [inLog(finding.server, finding.number, "missing")];
    case "differing":
      return [...reportedContents(processes, "log")]
        .filter(([, log]) => orderIn(log, finding.number))
        .map(([server]) => inLog(server, finding.number, "differs"));
    case "behind":
      return [inLog(finding.server, "in all", "behind")];
    case "older-orders":
      return [inLog(finding.server, "in all", "older orders differ")];
    case "unequal-stock":
      return [{ table: "stock", row: finding.name, word: "differs" }];
    case "oversold":
      return [{ table: "stock", row: finding.name, column: finding.server, word: "oversold" }];
    case "negative-sum":
      return [{ table: "stock", row: finding.name, column: "Sum", word: "oversold" }];
    case "wrong-sum": {
      const { name, server, traded, ordered } = finding;
      const word =
        traded > ordered ? `(${traded - ordered} without an order)` : `(${ordered - traded} not booked)`;
      return [{ table: "stock", row: name, column: server, word }];
    }
  }
}

export const tierMarks = (cluster: ObservedCluster): readonly Mark[] =>
  lastingFindings(cluster).flatMap((finding) => marksOf(finding, cluster));
