/**
 * Helpers that unpack the data of released versions from test/released, and check a market's replies against those
 * recorded at the release.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { gunzipSync } from "node:zlib";
import { call } from "../../lab/harness/http.ts";
import type { Market } from "../../lab/harness/market.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { latestRules } from "../../src/app/schema.ts";
import { currentDataDirectory } from "../../src/processes/supervisor/data-directory/successor.ts";
import { openDatabase } from "../../src/storage/sqlite/databases.test-support.ts";
import { prepare } from "../../src/storage/sqlite/tables/statements.ts";
import {
  assertKeepsList,
  assertKeepsPurchase,
  hasRemovedFilter,
  type Listed,
  type NewNeeds,
  withoutRemovedFields,
} from "../frozen/listed-purchases.test-support.ts";

/** Identifies the test data of one released version: the part after `format-` in its folder's name in test/released. */
export type ReleasedFormat = number | `${number}-${string}`;

export const releasedFile = (format: ReleasedFormat, name: string): string =>
  fileURLToPath(new URL(`../released/format-${format}/${name}`, import.meta.url));

export function unpackReleasedData(format: ReleasedFormat, data: string, name = "data.tar.gz"): void {
  mkdirSync(data);
  const archive = releasedFile(format, name);
  execFileSync("tar", ["-xzf", archive, "-C", data, "--strip-components=1", "--no-same-owner"]);
}

export const databasePath = (data: string, replica: string): string =>
  join(currentDataDirectory(data), replica, "orders.sqlite");

export function deleteDatabase(data: string, replica: string): void {
  for (const suffix of ["", "-wal", "-shm"])
    rmSync(`${databasePath(data, replica)}${suffix}`, { force: true });
}

export function readOrderRows(
  data: string,
  replica = "order-1",
): readonly Readonly<Record<string, unknown>>[] {
  const database = openDatabase(databasePath(data, replica));
  try {
    return prepare<[], Record<string, unknown>>(database, "SELECT * FROM orders ORDER BY number").all();
  } finally {
    database.close();
  }
}

interface RecordedCall {
  readonly method: string;
  readonly path: string;
  readonly body?: unknown;
  readonly key?: string;
  readonly status: number;
  readonly reply: unknown;
}

interface ReleasedPage {
  readonly data: unknown;
  readonly next?: string;
}

/** The recorded reads still show what the requests with these removed routes and fields did. */
const removedRoute = /^\/orders\/\d+\/(refunds\/reverse|purchase\/outcome)$/;
const removedBodyFields = ["correction", "formerMethod"];

function readCalls(format: ReleasedFormat): readonly RecordedCall[] {
  const path = releasedFile(format, "expected.json");
  const bytes = existsSync(path) ? readFileSync(path) : gunzipSync(readFileSync(`${path}.gz`));
  return Object.values(withoutRemovedFields<object>(JSON.parse(bytes.toString())))
    .filter(Array.isArray)
    .flat()
    .filter((recorded) => !removedRoute.test(recorded.path) && !hasRemovedFilter(recorded.path))
    .filter(({ body }) => !removedBodyFields.some((field) => field in Object(body)));
}

/** Reduces `given` to the shape of `expected`, because later versions may add fields and reword messages. */
function pickExpectedFields(expected: unknown, given: unknown): unknown {
  if (Array.isArray(expected) && Array.isArray(given))
    return given.map((one, i) => pickExpectedFields(expected[i], one));
  if (typeof expected !== "object" || typeof given !== "object" || !expected || !given) return given;
  return Object.fromEntries(
    Object.entries(expected).map(([name, value]) => {
      const found = (given as Readonly<Record<string, unknown>>)[name];
      return [
        name,
        name === "message" && typeof found === "string" ? value : pickExpectedFields(value, found),
      ];
    }),
  );
}

/**
 * Asserts that the change feed still matches the page that was recorded at the release. Reading that far may take
 * several requests: a page can end early at its time limit, and never goes beyond the market's newest position.
 */
async function assertFeedMatchesRelease(url: string, expected: ReleasedPage): Promise<void> {
  const changes: unknown[] = [];
  for (let after = 0; after < Number(expected.next);) {
    const { data, next } = JSON.parse((await call(`${url}&after=${after}`)).body);
    // Ignore the changes after the end of the expected page. A restore adds such changes, because it pauses the
    // market's sales.
    changes.push(...data.filter(({ position }: { position: number }) => position <= Number(expected.next)));
    after = Number(next);
  }
  assert.deepEqual(pickExpectedFields(expected.data, changes), expected.data, url);
}

/**
 * Repeats a recorded search of orders by status, and compares the results. A page of results can end early at its time
 * limit, so this keeps paging down to the order number where the recorded page ended.
 */
async function assertSearchMatchesRelease(url: string, expected: ReleasedPage): Promise<void> {
  const lowest = Number(expected.next ?? 0);
  const orders: unknown[] = [];
  for (let before = ""; ;) {
    const { data, next = 0 } = JSON.parse((await call(`${url}${before}`)).body);
    orders.push(...data.filter(({ number }: { number: number }) => number >= lowest));
    if (Number(next) <= lowest) break;
    before = `&before=${next}`;
  }
  assert.deepEqual(pickExpectedFields(expected.data, orders), expected.data, url);
}

/** Compares the cash book with a recorded page that had all its rows. A page can end early at its time limit. */
async function assertCashBookMatchesRelease(url: string, expected: ReleasedPage): Promise<void> {
  const rows: unknown[] = [];
  for (let after = ""; ;) {
    const { data, next } = JSON.parse((await call(`${url}${after}`)).body);
    rows.push(...data);
    if (next === undefined) break;
    after = `&after=${next}`;
  }
  assert.deepEqual(pickExpectedFields(expected.data, rows), expected.data, url);
}

/** These releases listed a plain debt, an unconfirmed card refund or an erased shared payment only on request, if at all. */
const newNeeds: Readonly<Partial<Record<ReleasedFormat, NewNeeds>>> = {
  11: { shortfall: [7], shared: [8], unconfirmed: [12] },
  12: { shortfall: [2, 3, 6, 8, 11] },
  13: { shortfall: [5] },
};

/** It holds for the formats that have purchases. */
const rulesOf = (format: ReleasedFormat): number => Number.parseInt(`${format}`, 10) + 2;

/** Compares the list of purchases with a recorded page that had all of them. A page can end early at its time limit. */
async function assertPurchasesMatchRelease(
  url: string,
  expected: ReleasedPage,
  format: ReleasedFormat,
): Promise<void> {
  const [address, recorded, listed] = [new URL(url), expected.data as readonly Listed[], [] as Listed[]];
  for (;;) {
    const { data, next } = JSON.parse((await call(address.href)).body);
    listed.push(...data);
    if (next === undefined) break;
    address.searchParams.set("before", next);
  }
  assertKeepsList(listed, recorded, rulesOf(format), newNeeds[format]);
}

/** These writes need the book's rules, so they wait until the market has adopted them. */
const bookRoute = /^\/orders\/\d+\/(payment|movements|purchase\/settle)$/;

export async function assertRecordedReplies(
  { url }: Market,
  format: ReleasedFormat,
  { hasOlderRules = false } = {},
): Promise<void> {
  const calls = readCalls(format);
  assert.ok(calls.length > 30);
  for (const { method, path, body, key, status, reply } of calls) {
    if (path.startsWith("/changes?")) {
      await assertFeedMatchesRelease(`${url}${path}`, reply as ReleasedPage);
      continue;
    }
    if (path.startsWith("/orders?status=")) {
      await assertSearchMatchesRelease(`${url}${path}`, reply as ReleasedPage);
      continue;
    }
    if (path.startsWith("/reports/cash-book?")) {
      await assertCashBookMatchesRelease(`${url}${path}`, reply as ReleasedPage);
      continue;
    }
    if (path.startsWith("/purchases")) {
      await assertPurchasesMatchRelease(`${url}${path}`, reply as ReleasedPage, format);
      continue;
    }
    if (path.endsWith("/purchase") && status === 200) {
      const { data } = JSON.parse((await call(`${url}${path}`)).body);
      assertKeepsPurchase(data, (reply as ReleasedPage).data as Listed, rulesOf(format));
      continue;
    }
    const given = { method, ...(body !== undefined && { body }), ...(key !== undefined && { key }) };
    const answer = await call(`${url}${path}`, given);
    const what = `${method} ${path} ${key ?? ""}`;
    if (hasOlderRules && bookRoute.test(path)) {
      assert.equal(answer.status, 503, what);
      continue;
    }
    // A repeated request shows its hold as it is now, which the recorded reads and feed have.
    const { id, expiresAt } = (reply as { data?: { id?: string; expiresAt?: string } }).data ?? {};
    const isRepeatedHold = key !== undefined && path.startsWith("/holds") && expiresAt !== undefined;
    const expected = isRepeatedHold ? JSON.parse((await call(`${url}/holds/${id}`)).body) : reply;
    assert.deepEqual(pickExpectedFields(expected, JSON.parse(answer.body)), expected, what);
    assert.equal(answer.status, status, what);
    if (key !== undefined) assert.equal(answer.headers.get("idempotent-replayed"), "true", what);
  }
}

/** Returns the rules version in force on each replica. */
export async function replicaRulesVersions(market: Market): Promise<readonly (number | undefined)[]> {
  const { processes } = await market.status();
  return processes.filter(({ role, up }) => role === "order" && up).map(({ rules }) => rules);
}

export async function assertReplicasAgree(market: Market): Promise<void> {
  await market.untilHealthy();
  assert.equal(await market.findReplicaDifferences("--deep"), "");
}

export async function waitForNewestRules(market: Market, replicas = 3): Promise<void> {
  await eventually("the newest rules", async () => {
    const rules = await replicaRulesVersions(market);
    return rules.length === replicas && rules.every((version) => version === latestRules);
  });
}

/**
 * Returns the rows of a CSV text, reduced to the `wanted` columns. Splitting at commas is enough, because the released
 * exports have no quoted values.
 */
function selectCsvColumns(csv: string, wanted: readonly string[]): readonly string[] {
  const [header = "", ...rows] = csv.trimEnd().split("\r\n");
  const places = wanted.map((name) => header.split(",").indexOf(name));
  return rows.map((row) => {
    const cells = row.split(",");
    return places.map((place) => cells[place]).join(",");
  });
}

export async function assertExportMatchesRelease(
  market: Market,
  format: ReleasedFormat,
  name: string,
): Promise<void> {
  const expected = gunzipSync(readFileSync(releasedFile(format, "orders.csv.gz"))).toString();
  const columns = expected.slice(0, expected.indexOf("\r\n")).split(",");
  const { stdout, stderr } = await market.run("export", name);
  assert.deepEqual(selectCsvColumns(stdout, columns), selectCsvColumns(expected, columns), stderr);
}
