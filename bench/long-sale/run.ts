/**
 * Shows whether a checkout costs more as a sale ages. `sale.ts` lists the bounds and lifetimes that the sale passes.
 *
 *     npm run bench -- long-sale                        a million checkouts; then the same on BAZAAR_BENCH_BASE, if set
 *     npm run bench -- long-sale --plain                450,000 holds and confirmations, and nothing else
 *     npm run bench -- long-sale --emails               name the buyers by e-mail addresses instead of numbers
 *     npm run bench -- long-sale --entry DIR --name 1.0 --checkouts 100000      only another built checkout
 *     npm run bench -- long-sale --archive-keep 0.005   let the archive expire after this many days
 *     npm run bench -- long-sale --json FILE --plot FILE.svg                    save the results
 *     npm run bench -- long-sale --from FILE --from FILE --plot FILE.svg        plot saved results, and run nothing
 */

import { readFileSync, writeFileSync } from "node:fs";
import { basename, resolve } from "node:path";
import { parseArgs } from "node:util";
import { exitWithError } from "../exit-with-error.ts";
import { requireWrk } from "../load.ts";
import {
  countErrors,
  formatSummary,
  formatTenth,
  plottedSalesMax,
  type SaleResult,
  salesPlot,
  tenthsHead,
} from "./report.ts";
import { runSale } from "./sale.ts";

const { values } = parseArgs({
  options: {
    checkouts: { type: "string" },
    plain: { type: "boolean", default: false },
    emails: { type: "boolean", default: false },
    entry: { type: "string" },
    name: { type: "string" },
    "archive-keep": { type: "string", default: "7" },
    from: { type: "string", multiple: true },
    json: { type: "string" },
    plot: { type: "string" },
  },
});

async function runSales(): Promise<readonly SaleResult[]> {
  const checkouts = Number(values.checkouts ?? (values.plain ? 450_000 : 1_000_000));
  if (checkouts < 1_000 || checkouts % 10 !== 0)
    exitWithError("--checkouts must be a multiple of 10, and at least 1000");
  await requireWrk().catch((error: Error) => exitWithError(error.message));
  const { entry, name = entry === undefined ? "this version" : basename(resolve(entry)) } = values;
  const base = entry === undefined ? process.env.BAZAAR_BENCH_BASE : undefined;
  const results: SaleResult[] = [];
  for (const version of [{ name, entry }, ...(base ? [{ name: "base version", entry: base }] : [])]) {
    console.log(`${version.name}\n${tenthsHead}`);
    const sale = await runSale({
      ...version,
      checkouts,
      isPlain: values.plain,
      hasEmails: values.emails,
      archiveKeepDays: values["archive-keep"],
      onTenth: (tenth) => console.log(formatTenth(tenth)),
    });
    console.log(`${formatSummary(sale)}\n`);
    results.push(sale);
    if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(results, undefined, 1)}\n`);
    if (countErrors(sale) > 0) process.exitCode = 1;
  }
  return results;
}

const saved = values.from?.flatMap((file) => JSON.parse(readFileSync(file, "utf8")) as SaleResult[]);
for (const sale of saved ?? [])
  console.log([sale.name, tenthsHead, ...sale.tenths.map(formatTenth), formatSummary(sale), ""].join("\n"));
const sales = saved ?? (await runSales());
if (values.plot !== undefined) {
  if (sales.length > plottedSalesMax || new Set(sales.map(({ tenths }) => tenths[0]?.checkouts)).size > 1)
    exitWithError(
      `a plot shows up to ${plottedSalesMax} sales with the same number of checkouts; give --from only those`,
    );
  writeFileSync(values.plot, salesPlot(sales));
}
