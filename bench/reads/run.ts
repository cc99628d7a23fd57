/**
 * Shows whether a read costs what it returns: times every read in a young and an old shop, and ranks them by growth.
 *
 *     npm run bench -- reads                            shops of 60 and 600 days, with 250 orders a day
 *     npm run bench -- reads --keep DIR                 keep the filled shops there, and reuse those that it has
 *     npm run bench -- reads --days 32,320 --orders 50  smaller shops; a month needs 32 days
 *     npm run bench -- reads --only 'purchases|^office' the reads whose names match
 *     npm run bench -- reads --skip-release             do not time the release
 *     npm run bench -- reads --short                    print only the rows for the manual, and time the release only for the daily reads
 *
 * The release of `--against` (1.0, or a built checkout's directory) fills the shops, and this checkout upgrades copies of
 * them. So both read the same data. `--json FILE` saves the results. The exit code is 1 if a read failed, and 3 if a
 * result exceeds its bound.
 */
import { writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { bazaarScriptPath } from "../../lab/harness/processes.ts";
import { present } from "../../src/lib/assert.ts";
import { launchChromium } from "../../test/processes/browser.test-support.ts";
import { requireCurrentBundles } from "../current-bundles.ts";
import { exitWithError } from "../exit-with-error.ts";
import { prepareBaseVersion } from "../failover/base-version.ts";
import { formatSignificant } from "../numbers.ts";
import { TemporaryDirectory } from "../temporary-directory.ts";
import { type ApiDocument, hasRead, listApiReads } from "./api-reads.ts";
import { provideShop, shopSizeMin } from "./fill.ts";
import { type Cost, measureRead, RunningShop } from "./measure.ts";
import { listOfficeReads } from "./office-reads.ts";
import { clientReads, commandReads } from "./program-reads.ts";
import { apiRead, type Read } from "./read.ts";
import { dailyReads, formatReport, type Result } from "./report.ts";

const { values } = parseArgs({
  options: {
    days: { type: "string", default: "60,600" },
    orders: { type: "string", default: "250" },
    against: { type: "string", default: "1.0" },
    "skip-release": { type: "boolean", default: false },
    short: { type: "boolean", default: false },
    only: { type: "string", default: "" },
    keep: { type: "string" },
    json: { type: "string" },
  },
});
const days = values.days.split(",").map(Number);
const [youngDays = 0, oldDays = 0] = days;
const ordersPerDay = Number(values.orders);
if (
  days.length !== 2 ||
  !days.every(Number.isInteger) ||
  youngDays < shopSizeMin.days ||
  oldDays <= youngDays
)
  exitWithError(`--days takes two rising integers from ${shopSizeMin.days}, such as 60,600`);
if (!Number.isInteger(ordersPerDay) || ordersPerDay < shopSizeMin.ordersPerDay)
  exitWithError(`--orders takes an integer from ${shopSizeMin.ordersPerDay}`);

await requireCurrentBundles();
const scratch = new TemporaryDirectory("reads");
const release = basename(values.against);
const releaseEntry = prepareBaseVersion(values.against, scratch.path);
const openShops: RunningShop[] = [];

async function copyShop(entry: string, age: number): Promise<RunningShop> {
  const directory = join(values.keep ?? scratch.path, `${release}-${age}x${ordersPerDay}`);
  const shop = new RunningShop(
    entry,
    directory,
    await provideShop(releaseEntry, directory, { days: age, ordersPerDay }),
  );
  openShops.push(shop);
  return shop;
}

const readDocument = async ({ context }: RunningShop): Promise<ApiDocument> =>
  JSON.parse(await context.shop.text("GET /openapi.json")) as ApiDocument;

async function measureAll(
  reads: readonly Read[],
  shops: readonly RunningShop[],
  isSlowReadRepeated: boolean,
): Promise<Map<string, readonly Cost[]>> {
  const costs = new Map<string, readonly Cost[]>();
  for (const read of reads.filter(({ name }) => new RegExp(values.only).test(name))) {
    const each = await measureRead(read, shops, isSlowReadRepeated);
    costs.set(read.name, each);
    console.error(
      `${read.name}: ${each.map(({ processorMs }) => formatSignificant(processorMs)).join(", ")} ms`,
    );
  }
  return costs;
}

async function measureRelease(templates: readonly string[]): Promise<Map<string, readonly Cost[]>> {
  const shop = await copyShop(releaseEntry, oldDays);
  await shop.start();
  const document = await readDocument(shop);
  return await measureAll(templates.filter((each) => hasRead(document, each)).map(apiRead), [shop], false);
}

const closeShops = (): Promise<unknown> => Promise.all(openShops.splice(0).map((shop) => shop.close()));
const browser = await launchChromium();
try {
  const shops = [
    await copyShop(bazaarScriptPath, youngDays),
    await copyShop(bazaarScriptPath, oldDays),
  ] as const;
  await Promise.all(shops.map((shop) => shop.start()));
  const templates = listApiReads(await readDocument(shops[0]));
  const officeReads = await listOfficeReads(browser, shops[0].context);
  const costs = await measureAll(
    [...templates.map(apiRead), ...officeReads, ...clientReads, ...commandReads],
    shops,
    true,
  );
  if (costs.size === 0) throw new Error(`No read matches --only ${values.only}.`);
  await closeShops();
  const compared = templates.filter((each) => !values.short || dailyReads.includes(`GET ${each}`));
  const baseCosts = values["skip-release"] ? undefined : await measureRelease(compared);
  const results = [...costs].map(([name, [young, old]]): Result => {
    const base = baseCosts?.get(name)?.[0];
    return { name, young: present(young, "a cost"), old: present(old, "a cost"), ...(base && { base }) };
  });
  if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(results, undefined, 1)}\n`);
  const { text, isWithinBounds } = formatReport(results, { days, release, isShort: values.short });
  console.log(text);
  if (!isWithinBounds) process.exitCode = 3;
} finally {
  await Promise.all([browser.close(), closeShops()]);
  scratch.remove();
}
