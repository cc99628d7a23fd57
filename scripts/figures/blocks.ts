/** The blocks of measured figures in the README and the manual, each as Markdown that is made from `evidence/`. */
import type { Result } from "../evidence/results.ts";
import { formatNumber, markdownTable } from "../references/blocks.ts";
import { findFigures, findPlainTable, findRow, type Row } from "./printed-output.ts";

/** Returns the latest result of a part of the evidence. */
export type Evidence = (part: string) => Result;

const agedParts = ["aged-reads", "aged-copies", "aged-archive"];
const mutantParts = ["mutants-1", "mutants-2", "mutants-3", "mutants-4"];

const count = (digits = ""): string => formatNumber(Number(digits));

/** Says how these parts were measured. The version and the commit stay in `evidence/`. */
function caption(evidence: Evidence, parts: readonly string[]): string {
  const byMachine = Map.groupBy(parts, (part) => evidence(part).machine);
  const sentences = [...byMachine].map(
    ([machine, own]) => `Measured by \`npm run evidence -- ${own.join(" ")}\` on ${machine}.`,
  );
  return sentences.join("\n");
}

const peerRows = (evidence: Evidence): readonly Row[] => findPlainTable(evidence("peers").output, "Results");
const gapRows = (evidence: Evidence): readonly Row[] =>
  findPlainTable(evidence("failover").output, "The longest time between two answered orders");
const peakMiB = (evidence: Evidence): string =>
  findFigures(evidence("long-sale").output, /^peak memory: (.+) MiB/).join();

function headline(evidence: Evidence): readonly string[] {
  const ratio = (work: string, peer: string): string => {
    const { ratio: cell = "" } = findRow(peerRows(evidence), { work: `${work}, 3 copies`, peer });
    return Number(findFigures([cell], /([\d.]+) \(/)).toFixed(2);
  };
  const gap = (system: string): string | undefined =>
    findRow(gapRows(evidence), { market: "loaded", fault: "leader killed", system }).p50;
  const [redis, postgres] = ["Redis, 3 copies", "PostgreSQL, 2 copies"];
  const bullets = [
    `[A killed leader](docs/reference/measurements.md#failover) pauses orders for ${gap("this checkout")} ms under load (the median). In the same run, three etcd members with default settings paused for ${gap("etcd, 3 members")} ms.`,
    `[Checkouts of one item](docs/reference/measurements.md#results), each stored three times, have ${ratio("checkouts", redis)} times the rate of Redis with a Lua script, \`appendfsync always\` and three copies, and ${ratio("checkouts", postgres)} times that of PostgreSQL with a synchronous standby.`,
    `Plain orders have ${ratio("orders", redis)} times the rate of that Redis, and ${ratio("orders", postgres)} times that of that PostgreSQL.`,
    "That Redis answers before a replica has saved the order, and does not replace a failed primary. A replica that you promote may lack answered orders.",
    `[A sale of a million checkouts](docs/reference/measurements.md#a-long-sale) took ${peakMiB(evidence)} MiB of memory at its peak, for all processes together.`,
  ];
  const list = bullets.map((bullet) => `- ${bullet}`).join("\n");
  return [list, caption(evidence, ["failover", "peers", "long-sale"])];
}

function peers(evidence: Evidence): readonly string[] {
  const rows = peerRows(evidence);
  const [others] = findFigures(evidence("peers").output, /(Other programs used .+)/);
  return [
    markdownTable(Object.keys(rows[0] ?? {}), rows.map(Object.values)),
    `${caption(evidence, ["peers"])} Results are medians of the rounds, and ratios are means with their 95 % interval. ${others}`,
  ];
}

function failover(evidence: Evidence): readonly string[] {
  const rows = gapRows(evidence);
  const cellsOf = ({ fault = "", system = "", n = "" }: Row): readonly string[] => {
    const both = ["idle", "loaded"].map((market) => findRow(rows, { market, fault, system }));
    const failed = [both[0]?.["failed: client"], both[1]?.["failed: client"], both[1]?.["failed: load"]].join(
      " / ",
    );
    const name = system === "this checkout" ? "Bazaar" : system;
    return [name, fault, n, ...both.map(({ p50, p99 }) => `${p50} / ${p99}`), failed];
  };
  const head = [
    "system",
    "fault",
    "faults for each cell",
    "idle",
    "loaded",
    "failed requests: idle / loaded / of the load itself",
  ];
  const idle = rows.filter(({ market }) => market === "idle");
  return [markdownTable(head, idle.map(cellsOf)), caption(evidence, ["failover"])];
}

/** What happens in each phase of `bench/failover`, by the phase's heading. */
const failoverSteps: Row = {
  "→ pre-vote":
    "The kernel frees the dead process's memory and closes its connections, and a follower starts its pre-vote.",
  "→ candidate": "The pre-vote succeeds.",
  "→ leader": "The candidate, and then a voter, write their votes to disk.",
  "→ front-end sees it":
    "The new leader commits its first entry, while the front-end surrenders its lease, and then confirms its leadership.",
  "→ first answer": "The front-end resends the order, which is committed and answered.",
};

function failoverPhases(evidence: Evidence): readonly string[] {
  const idle = findRow(findPlainTable(evidence("failover").output, "Where the time goes"), {
    market: "idle",
  });
  const rows = Object.entries(failoverSteps).map(([phase, step]) => [step, idle[phase] ?? ""]);
  return [markdownTable(["step", "ms"], rows)];
}

function hostFailover(evidence: Evidence): readonly string[] {
  const rows = findPlainTable(evidence("host-failover").output, "Gaps on three hosts");
  const cellsOf = (own: Row): readonly string[] => {
    const { log = "", market = "", fault = "" } = own;
    const rest = ["→ new leader", "→ first answer", "failed"].map((column) => own[column] ?? "");
    return [log, market, fault, `${own.p50} / ${own.max}`, ...rest];
  };
  const head = ["log", "market", "fault", "gap", "until a replica leads"];
  const own = rows.filter(({ system }) => system === "this checkout");
  return [
    markdownTable([...head, "from then until an answer", "failed requests"], own.map(cellsOf)),
    `${caption(evidence, ["host-failover"])} Each cell has ${own[0]?.n} faults.`,
  ];
}

function longSale(evidence: Evidence): readonly string[] {
  const find = (pattern: RegExp): readonly string[] => findFigures(evidence("long-sale").output, pattern);
  const [market, generator] = find(/^last tenth .* market µs ([\d.]+),.* wrk µs ([\d.]+)/);
  const rows = [
    ["failed requests", ...find(/^errors: ([\d,]+),/)],
    [
      "processor time of the last 100,000 checkouts, divided by that of the second 100,000",
      `${market}; the load generator's own ratio, which shows the machine's drift, was ${generator}`,
    ],
    ["peak memory", `${peakMiB(evidence)} MiB`],
    ["growth of each database", ...find(/^a replica's database: (.+)/)],
  ];
  return [markdownTable(["figure", "result"], rows), caption(evidence, ["long-sale"])];
}

const reads = (evidence: Evidence): readonly string[] => [
  evidence("reads").output.join("\n"),
  caption(evidence, ["reads"]),
];

/** Each part has printed a Markdown table with the same two lines of headings. */
function aged(evidence: Evidence): readonly string[] {
  const lines = agedParts.flatMap((part, i) => evidence(part).output.slice(i === 0 ? 0 : 2));
  return [lines.join("\n"), caption(evidence, agedParts)];
}

function testRuns(evidence: Evidence): readonly string[] {
  const find = (part: string, pattern: RegExp): readonly string[] =>
    findFigures(evidence(part).output, pattern);
  const figure = (part: string, pattern: RegExp): string => count(find(part, pattern)[0]);
  const hunts = mutantParts.map((part) => find(part, /^caught (\d+) of (\d+),.* at most (\d+)/).map(Number));
  const column = (i: number): readonly number[] => hunts.map((figures) => figures[i] ?? Number.NaN);
  const [caught, bugs] = [0, 1].map((i) => column(i).reduce((sum, each) => sum + each));
  const [histories, steps, orders] = find("simulator", /^(\d+) histories,.* (\d+) steps, (\d+) orders/).map(
    count,
  );
  const [longestGap] = find("leader-kills", /by a killed market, ms .* max ([\d.]+)/);
  const rows = [
    [
      "simulator",
      `${histories} histories with new seeds, ${steps} steps and ${orders} orders: ${figure("simulator", / (\d+) failures/)} failures`,
    ],
    ["deliberate bugs", `${caught} of ${bugs} caught, each within ${Math.max(...column(2))} histories`],
    [
      "fault injection",
      `${figure("torture", /^faults, in (\d+) rounds/)} rounds of faults, ${figure("torture", /^ +judged +(\d+)/)} operations and ${figure("torture", /^ +orders +(\d+) placed/)} orders: ${figure("torture", /^anomalies: (\d+)/)} anomalies`,
    ],
    [
      "killed leaders",
      `${figure("leader-kills", /by a killed leader.*\((\d+) times/)} kills, ${figure("leader-kills", /operations judged +(\d+)/)} operations and ${figure("leader-kills", /orders placed +(\d+)/)} orders: ${find("leader-kills", /^leader-kills: (.+)/)}`,
    ],
    [
      "all processes killed at once",
      `${figure("leader-kills", /by a killed market.*\((\d+) times/)} kills, after which orders continued within ${(Number(longestGap) / 1_000).toFixed(1)} s: ${find("leader-kills", /^everything-killed: (.+)/)}`,
    ],
  ];
  const parts = ["simulator", ...mutantParts, "torture", "leader-kills"];
  return [markdownTable(["program", "result"], rows), caption(evidence, parts)];
}

/** `scripts/plots.ts` has printed the findings and the links to their plots as Markdown. */
const experiments = (evidence: Evidence): readonly string[] => [
  caption(evidence, ["experiments"]),
  // The output names its pictures by their paths from docs/.
  evidence("experiments").output.join("\n").replaceAll("](plots/", "](../plots/"),
];

/** The paragraphs of each block, by the page that has the block, and by the name in its marker. */
export const blocksByPage: Readonly<
  Record<string, Readonly<Record<string, (evidence: Evidence) => readonly string[]>>>
> = {
  "README.md": { headline },
  "docs/reference/measurements.md": {
    peers,
    failover,
    "failover-phases": failoverPhases,
    "host-failover": hostFailover,
    "long-sale": longSale,
    reads,
    aged,
  },
  "docs/internals/testing.md": { "test-runs": testRuns },
  "docs/course/experiments.md": { experiments },
};
