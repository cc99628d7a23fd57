/** Runs `bazaar shop` as a child process that keeps shopping until the test stops it with Ctrl-C. */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import type { TestContext } from "node:test";
import type { Market } from "../../lab/harness/market.ts";
import {
  bazaarScriptPath,
  type CommandResult,
  collectOutput,
  type Output,
  waitForExit,
} from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";
import type { ShopReport } from "../../lab/shopper/report.ts";
import { countOrders } from "../proof/large-market.ts";

/**
 * Makes a process send itself a second SIGINT as soon as it has handled the first. From outside, the second signal
 * could merge with the first, or arrive while Node exits and has no handler any more.
 */
const repeatSignal =
  'data:text/javascript,process.once("SIGINT", () => setImmediate(() => process.kill(process.pid, "SIGINT")))';

export class ShopCommand {
  readonly #child: ChildProcess;
  readonly #output: Output;
  readonly #exited: Promise<CommandResult>;

  constructor(t: TestContext, { url }: Market, ...words: readonly string[]) {
    const endless = ["--seconds", "3600", "--json", "--real-shop"];
    const command = [bazaarScriptPath, "shop", "--url", url, ...endless, ...words];
    this.#child = spawn(process.execPath, ["--import", repeatSignal, ...command]);
    this.#output = collectOutput(this.#child);
    this.#exited = waitForExit(this.#child);
    t.after(() => this.#child.kill("SIGKILL"));
  }

  /** Waits until `bazaar shop` has started shopping, by which time its Ctrl-C handler is installed. */
  async untilShopping(): Promise<void> {
    await eventually("`shop` to begin", () => this.#output.stderr.includes("shopping at"), 60_000);
  }

  /**
   * Stops `bazaar shop` with two SIGINTs, as Ctrl-C under npm does. Asserts that it verified its orders, and returns
   * its report.
   */
  async stopAndVerify(): Promise<ShopReport> {
    await this.untilShopping();
    this.#child.kill("SIGINT");
    const { code, stdout, stderr } = await this.#exited;
    assert.notEqual(stdout, "", `shop ended with ${code}: ${stderr}`);
    const report = JSON.parse(stdout) as ShopReport;
    const { errors, errorMessages, mismatches, requests } = report;
    assert.deepEqual([code, errors, errorMessages, mismatches], [0, 0, [], []]);
    assert.notDeepEqual(requests, {});
    return report;
  }
}

export async function waitForOrderCount(market: Market, orders: number, withinMs?: number): Promise<void> {
  await eventually(`${orders} orders`, async () => (await countOrders(market)) >= orders, withinMs);
}

export async function awaitMoreOrders(market: Market, more: number): Promise<void> {
  await waitForOrderCount(market, (await countOrders(market)) + more, 60_000);
}

/** Kills the leader, and waits until a new leader has accepted more than `more` further orders. */
export async function killLeaderAndAwaitOrders(market: Market, more: number): Promise<void> {
  await market.untilHealthy();
  const before = await countOrders(market);
  await market.waitForLeaderOtherThan(await market.killOrPauseLeader("kill"));
  await waitForOrderCount(market, before + more + 1);
}
