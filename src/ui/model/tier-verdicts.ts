/** Words the findings about a published system (tier-findings.ts): as problems, and as verdicts on its own promises. */

import { type ObservedCluster, reportedContents, serverNames } from "../../health/observed-cluster.ts";
import type { Problem } from "../../health/problems.ts";
import { countWithNoun } from "../../protocol/process-events.ts";
import type { SeenOrder } from "../../protocol/tier-contents.ts";
import type { PromiseVerdict } from "./frames.ts";
import { stockSum } from "./stock-sums.ts";
import {
  type Finding,
  findDifferences,
  lastingFindings,
  orderIn,
  seenStock,
  severityRank,
} from "./tier-findings.ts";

const factsShownMax = 3;

export const orderText = ({ side, quantity, name }: SeenOrder): string => `${side} ${quantity} ${name}`;

/** Returns a title, which findings of one sort share, and a sentence with this finding's facts. */
function describe(finding: Finding, { processes }: ObservedCluster): readonly [title: string, fact: string] {
  const stockOf = (name: string): string =>
    [...(seenStock(processes).get(name) ?? [])].map(([server, units]) => `${server} has ${units}`).join(", ");
  switch (finding.kind) {
    case "failing": {
      const { requestKind, count, last } = finding;
      return [
        `The last ${requestKind} failed`,
        `${last.line} got ${last.status}${count > 1 ? `. ${count} have failed in a row` : ""}.`,
      ];
    }
    case "lost": {
      const { server, order } = finding;
      const fact = `A client got the number ${order.number} for ${orderText(order)}, which ${server} does not have.`;
      return ["The leader lacks a confirmed order", fact];
    }
    case "twice": {
      const { firstNumber, order } = finding;
      const [low, high] = [firstNumber, order.number].sort((a, b) => a - b);
      const numbers = low === high ? `both times as number ${low}` : `as the numbers ${low} and ${high}`;
      return [
        "An order was carried out twice",
        `One request to ${orderText(order)} was carried out ${numbers}.`,
      ];
    }
    case "refused": {
      const { order } = finding;
      return [
        "A refused order exists",
        `A client was refused, but has order ${order.number}: ${orderText(order)}.`,
      ];
    }
    case "wrong-sum": {
      const { name, server, traded, ordered } = finding;
      const fact = `${name}: ${server} has traded ${countWithNoun(traded, "unit")}, and the orders have ${ordered}.`;
      return ["The stock does not match the orders", fact];
    }
    case "oversold":
      return ["An item is oversold", `${finding.name}: ${stockOf(finding.name)}.`];
    case "negative-sum":
      return [
        "An item is oversold",
        `${finding.name}: its first stock, refills and orders add up to ${finding.sum}.`,
      ];
    case "stale":
      return [
        "The cache is stale",
        `${finding.name}: the cache has ${finding.cached}, ${stockOf(finding.name)}.`,
      ];
    case "behind": {
      const { server, last } = finding;
      return ["The order logs differ", `${server} has no order${last < 0 ? "s" : ` after number ${last}`}.`];
    }
    case "missing":
      return ["The order logs differ", `${finding.server} lacks order ${finding.number}.`];
    case "differing":
      return ["The order logs differ", `The number ${finding.number} stands for different orders.`];
    case "older-orders":
      return ["The order logs differ", `${finding.server} differs in older orders than those shown.`];
    case "unequal-stock":
      return ["The catalogs differ", `${finding.name}: ${stockOf(finding.name)}.`];
  }
}

function listFacts(findings: readonly Finding[], cluster: ObservedCluster): string {
  const facts = [...new Set(findings.map((finding) => describe(finding, cluster)[1]))];
  const more = facts.length > factsShownMax ? ["Further cases are not listed."] : [];
  return [...facts.slice(0, factsShownMax), ...more].join(" ");
}

/** One problem for each sort of finding. */
export function tierProblems(cluster: ObservedCluster): readonly Problem[] {
  return [...Map.groupBy(lastingFindings(cluster), (finding) => describe(finding, cluster)[0])].map(
    ([title, all]) => ({
      severity: all.some(({ kind }) => severityRank[kind] <= severityRank.failing) ? "critical" : "warning",
      title,
      meaning: listFacts(all, cluster),
    }),
  );
}

export interface TierVerdict extends Pick<PromiseVerdict, "verdict" | "evidence"> {
  readonly title: string;
  readonly text: string;
}

/** A promise that is judged by comparing the tiers' contents. */
interface ComparedPromise extends Pick<TierVerdict, "title" | "text"> {
  readonly brokenBy: readonly Finding["kind"][];
  readonly compared: readonly [what: string, count: number];
  /** The servers that the promise covers, but whose contents are unknown. */
  readonly unseen?: readonly string[];
  /** A sentence that says why the comparison does not prove the promise. */
  readonly doubt?: string | false;
}

/** The promises that this system's documents can express. Pygmy has no order numbers, and replicates no orders. */
function comparedPromises(cluster: ObservedCluster): readonly ComparedPromise[] {
  const { processes, leader, isLeaderless } = cluster;
  const [clients] = reportedContents(processes, "clients").values();
  const [cache] = reportedContents(processes, "cache").values();
  const [logs, catalogs] = [reportedContents(processes, "log"), reportedContents(processes, "stock")];
  const stock = seenStock(processes);
  const sums = [...stock.keys()].map((name) => stockSum(cluster, name));
  const unseenCatalogs = serverNames(cluster, "catalog").filter((name) => !catalogs.has(name));
  const cached = cache?.first.flatMap(({ items }) => items).filter(({ name }) => stock.has(name)) ?? [];
  const kept = clients?.confirmed.filter(({ number }) => orderIn(logs.get(leader ?? ""), number)) ?? [];
  const ofCatalogs: readonly ComparedPromise[] = [
    {
      title: "Same stock",
      text: "The catalogs hold the same quantities.",
      brokenBy: ["unequal-stock"],
      compared: ["Items", [...stock.values()].filter(({ size }) => size > 1).length],
      unseen: unseenCatalogs,
    },
  ];
  const ofReplicas: readonly ComparedPromise[] = [
    {
      title: "Same orders",
      text: "The replicas hold the same orders.",
      brokenBy: ["behind", "missing", "differing", "older-orders"],
      compared: ["Logs", logs.size > 1 ? logs.size : 0],
      unseen: serverNames(cluster, "order").filter((name) => !logs.has(name)),
    },
    {
      title: "Orders are kept",
      text: "The leader has each confirmed order under its number.",
      brokenBy: ["lost"],
      compared: ["Latest orders", kept.length],
    },
  ];
  return [
    {
      title: "Fresh cache",
      text: "A cached quantity is the catalog's.",
      brokenBy: ["stale"],
      compared: ["Cached quantities", cached.length],
      unseen: unseenCatalogs,
      doubt:
        cached.some(({ name }) => new Set(stock.get(name)?.values()).size > 1) &&
        "This cannot be judged while the catalogs differ.",
    },
    {
      title: "Never oversold",
      text: "Orders take no more units than exist, and no stock is below zero.",
      brokenBy: ["oversold", "negative-sum"],
      compared: ["Items", stock.size],
      unseen: unseenCatalogs,
      doubt: sums.some(({ expected }) => expected === undefined) && "An item's sum is unknown.",
    },
    {
      title: "Stock adds up",
      text: "Each traded unit belongs to an order.",
      brokenBy: ["wrong-sum"],
      compared: ["Items", sums.filter(({ orders }) => orders !== undefined).length],
      unseen: unseenCatalogs,
    },
    {
      title: "At most once",
      text: "A request leads to at most one order, and a refused one to none.",
      brokenBy: ["twice", "refused"],
      compared: ["Latest orders", clients?.confirmed.length ?? 0],
      unseen: serverNames(cluster, "order").filter((name) => !logs.has(name)),
    },
    ...(isLeaderless ? ofCatalogs : ofReplicas),
  ];
}

/** Judges a published system's promises. A promise about several servers holds only if all of them are seen. */
export function judgeTierPromises(cluster: ObservedCluster): readonly TierVerdict[] {
  const [lasting, current] = [lastingFindings(cluster), findDifferences(cluster)];
  const [clients] = reportedContents(cluster.processes, "clients").values();
  const answered: TierVerdict = {
    title: "Answered",
    text: "No request of a client fails.",
    verdict: clients?.failed ? "broken" : clients?.answered ? "holds" : "not-judged",
    evidence: clients
      ? `${clients.failed} of ${clients.answered} requests have failed since the front-end started.`
      : "The front-end's answers are unknown.",
  };
  const judge = ({ title, text, brokenBy, compared, unseen = [], doubt }: ComparedPromise): TierVerdict => {
    const broken = lasting.filter(({ kind }) => brokenBy.includes(kind));
    if (broken.length > 0) return { title, text, verdict: "broken", evidence: listFacts(broken, cluster) };
    if (current.some(({ kind }) => brokenBy.includes(kind)))
      return {
        title,
        text,
        verdict: "not-judged",
        evidence: "A difference was seen, but not yet for a second.",
      };
    const [what, count] = compared;
    const verdict = count > 0 && unseen.length === 0 && !doubt ? "holds" : "not-judged";
    const unknown = unseen.length > 0 ? ` Unknown: ${unseen.join(", ")}.` : doubt ? ` ${doubt}` : "";
    return { title, text, verdict, evidence: `${what} compared: ${count}.${unknown}` };
  };
  return [answered, ...comparedPromises(cluster).map(judge)];
}
