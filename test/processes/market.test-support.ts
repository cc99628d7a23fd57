/**
 * Markets of real processes for tests. Each ends with its test, and shows what its processes wrote last if the test
 * failed: a process that exited unexpectedly is restarted so quietly that the failure itself does not mention it.
 * If the preferred replica starts too slowly to win the first election, a start also waits for the transfer of leadership to it.
 */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, type TestContext } from "node:test";
import { Market, type MarketOptions } from "../../lab/harness/market.ts";
import { present } from "../../src/lib/assert.ts";

/** Whether tests run at full depth (`npm run prove`) instead of the short form of `npm run test:all`. */
export const isFullDepth = process.env.BAZAAR_TEST_DEPTH === "full";

/** A front-end gets no lease for up to 16 s after a slow acknowledgement, which can happen several times in a row. */
export const leaseWithinMs = 60_000;

const freshStatusWithinMs = 3_000;

const cleanups = new WeakMap<TestContext, (() => unknown)[]>();

/**
 * Registers a cleanup for the end of the test. Cleanups run in reverse order, so a market stops before its directory is
 * removed.
 */
export function cleanUp(t: TestContext, cleanup: () => unknown): void {
  const known = cleanups.get(t);
  if (known !== undefined) {
    known.push(cleanup);
    return;
  }
  const stack = [cleanup];
  cleanups.set(t, stack);
  t.after(async () => {
    for (let next = stack.pop(); next !== undefined; next = stack.pop()) await next();
  });
}

export function temporaryDirectory(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-test-"));
  cleanUp(t, () => rmSync(directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 50 }));
  return directory;
}

/** `context` is a test's context, or the argument of its hooks. Node's types lack the fields used here. */
function describeFailure(context: unknown, market: Market | undefined): void {
  const { name, passed } = context as { readonly name: string; readonly passed: boolean };
  if (!passed) console.error(`${name} failed. Its market's last words:\n${market?.describe()}`);
}

/** Start a market for one test. */
export async function startMarket(
  t: TestContext,
  options: MarketOptions = {},
  { awaitsLeader = true } = {},
): Promise<Market> {
  const market = await Market.start({ freshStatusWithinMs, ...options });
  t.afterEach((part) => describeFailure(part, market));
  cleanUp(t, async () => {
    describeFailure(t, market);
    await market.close();
  });
  if (awaitsLeader) await market.awaitPreferredLeader();
  return market;
}

/** Start one market for all tests of the file. Call this once, outside of the tests. */
export function shareMarket(options: MarketOptions = {}): () => Market {
  let market: Market | undefined;
  before(async () => {
    market = await Market.start({ freshStatusWithinMs, ...options });
    await market.awaitPreferredLeader();
  });
  afterEach((context) => describeFailure(context, market));
  after(() => market?.close());
  return () => present(market, "the market");
}

/** Runs a subcommand that must succeed. Returns what it wrote to standard error. */
export async function succeed(
  market: Market,
  subcommand: string,
  ...words: readonly string[]
): Promise<string> {
  const { code, stdout, stderr } = await market.run(subcommand, ...words);
  assert.equal(code, 0, `${subcommand} ${words.join(" ")}: ${stdout}${stderr}`);
  return stderr;
}
