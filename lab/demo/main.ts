/** Plays the scenarios of one published system on a temporary market of real processes. */
import type { DialectName } from "../../src/protocol/dialects.ts";
import { Market } from "../harness/market.ts";
import { createDemoClient } from "./demo-client.ts";
import { demoCacheCapacity, formatList, type Scenario } from "./scene.ts";
import { publishedSystems } from "./systems.ts";
import { watchMarket } from "./traced-market.ts";
import type { Transcript } from "./transcript.ts";

/**
 * Plays the demo's scenes for one published system, and stops at the first expectation that fails. Returns whether all
 * were met. Rejects if `signal` is aborted.
 */
export async function runSystemDemo(
  name: DialectName,
  scenario: Scenario,
  transcript: Transcript,
  signal: AbortSignal,
): Promise<boolean> {
  const system = publishedSystems[name];
  transcript.add("", transcript.styled("bold", `══ ${name}: ${system.title} `.padEnd(100, "═")));
  const market = await Market.start({
    ...scenario.market,
    cache: demoCacheCapacity,
    freshStatusWithinMs: 10_000,
  });
  try {
    const traced = await watchMarket(market, system, transcript, signal);
    // A published front-end is ready only after it has pinged the servers, and Pygmy never has a leader.
    const { processes, leader } = traced.isCourse ? await market.status() : await market.untilHealthy();
    const started = `Started ${formatList(processes.map((row) => row.name))}.`;
    transcript.add(leader === null ? started : `${started} The leader is ${leader}.`, "");
    const context = { ...system, market, traced, transcript, client: createDemoClient(name, traced) };
    for (const [i, scene] of scenario.scenes.entries()) {
      transcript.beginScene(i + 1, scene.title, scene.introduction);
      await scene.play(context);
      transcript.endScene();
    }
    return true;
  } catch (error) {
    signal.throwIfAborted();
    transcript.fail(error instanceof Error ? error.message : String(error));
    return false;
  } finally {
    await market.close();
  }
}
