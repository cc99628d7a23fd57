/**
 * Shows whether an old market is as light and as fast as a new one. Memory is anonymous PSS.
 *
 *     npm run bench -- aged                             every job of `jobs.ts`, after 100,000 and 1,000,000 checkouts
 *     npm run bench -- aged --ages 10000,100000 --only scrub,backup
 *     npm run bench -- aged --keep DIR                  keep the aged markets there, and reuse those that it has
 *     npm run bench -- aged sale                        300,000 checkouts, `check --deep`, and a minute's rest
 *     npm run bench -- aged sale --checkouts 30000 --rest 20 --only standalone      or --only replicas
 *     npm run bench -- aged items                       a million items
 *     npm run bench -- aged items --items 100000 --rest 20
 *
 * `--json FILE` saves the results. The exit code is 1 if a job failed, and 3 if a result exceeds its bound.
 */
import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { requireCurrentBundles } from "../current-bundles.ts";
import { exitWithError } from "../exit-with-error.ts";
import { TemporaryDirectory } from "../temporary-directory.ts";
import { jobs } from "./jobs.ts";
import { type JobCost, measureJobs } from "./measure-jobs.ts";
import { measureItems } from "./million-items.ts";
import { compareAges, formatItems, formatSales } from "./report.ts";
import { deployments, measureSaleMemory, type SaleMemory } from "./sale.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    ages: { type: "string", default: "100000,1000000" },
    checkouts: { type: "string", default: "300000" },
    items: { type: "string", default: "1000000" },
    rest: { type: "string", default: "60" },
    only: { type: "string", multiple: true },
    keep: { type: "string" },
    json: { type: "string" },
  },
});
await requireCurrentBundles();

function parseCount(flag: string, text: string, step = 1): number {
  const count = Number(text);
  if (count > 0 && count % step === 0) return count;
  return exitWithError(
    `--${flag} takes a positive ${step === 1 ? "integer" : `multiple of ${step}`}, not "${text}"`,
  );
}

function select<T extends { readonly name: string }>(all: readonly T[]): readonly T[] {
  const known = all.map(({ name }) => name);
  const names = values.only?.flatMap((list) => list.split(",")) ?? known;
  if (names.some((name) => !known.includes(name))) exitWithError(`--only takes ${known.join(", ")}`);
  return all.filter(({ name }) => names.includes(name));
}

function save(results: object): void {
  if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(results, undefined, 1)}\n`);
}

async function runJobs(): Promise<boolean> {
  const ages = new Set(values.ages.split(",").map((age) => parseCount("ages", age, 1_000)));
  const selected = select(jobs);
  const directory = new TemporaryDirectory("aged");
  const costs: JobCost[] = [];
  for (const checkouts of [...ages].sort((a, b) => a - b))
    for await (const cost of measureJobs(selected, checkouts, values.keep ?? directory.path)) {
      costs.push(cost);
      save(costs);
    }
  directory.remove();
  const { table, isWithinBounds } = compareAges(costs);
  console.log(table);
  return isWithinBounds;
}

async function runSales(): Promise<boolean> {
  const checkouts = parseCount("checkouts", values.checkouts, 1_000);
  const sales: SaleMemory[] = [];
  for (const deployment of select(deployments)) {
    sales.push(await measureSaleMemory(deployment, checkouts, parseCount("rest", values.rest)));
    save(sales);
  }
  console.log(formatSales(sales));
  return sales.every(({ isWithinBounds }) => isWithinBounds);
}

async function runItems(): Promise<boolean> {
  const result = await measureItems(parseCount("items", values.items), parseCount("rest", values.rest));
  save(result);
  console.log(formatItems(result));
  return result.idleElections === 0;
}

/** Each part resolves to whether its results are within their bounds. */
const parts = new Map(Object.entries({ jobs: runJobs, sale: runSales, items: runItems }));
const runPart =
  parts.get(positionals.join(" ") || "jobs") ?? exitWithError("name one part: jobs, sale or items");
if (!(await runPart())) process.exitCode = 3;
