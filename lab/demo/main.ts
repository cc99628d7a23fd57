/** Plays the scenarios of one published system on a temporary market of real processes. */
import type { DialectName } from "../../src/protocol/dialects.ts";
import { Market } from "../harness/market.ts";
import { DemoClient } from "./demo-client.ts";
import {
  deadCatalogScene,
  deadFollowerScene,
  deadLeaderScene,
  equalOrderLogsScene,
  finalComparisonScene,
} from "./failure-scenes.ts";
import { demoCacheCapacity, formatList } from "./scene.ts";
import { publishedSystems } from "./systems.ts";
import { TracedMarket } from "./traced-market.ts";
import {
  evictionScene,
  freshAfterTradeScene,
  missThenHitScene,
  periodicRestockScene,
  refusalsScene,
  restockByUpdateScene,
  searchByTopicScene,
} from "./trading-scenes.ts";
import type { Transcript } from "./transcript.ts";

/**
 * The demo's scenes, in sequence. The scene with the periodic restock comes late, so that it need not wait long for the
 * restock, which happens every ten seconds.
 */
const scenes = [
  missThenHitScene,
  freshAfterTradeScene,
  evictionScene,
  searchByTopicScene,
  refusalsScene,
  restockByUpdateScene,
  deadFollowerScene,
  deadLeaderScene,
  deadCatalogScene,
  periodicRestockScene,
  equalOrderLogsScene,
  finalComparisonScene,
];

/**
 * Plays the demo's scenes for one published system, and stops at the first expectation that fails. Returns whether all
 * were met. Rejects if `signal` is aborted.
 */
export async function runSystemDemo(
  name: DialectName,
  transcript: Transcript,
  signal: AbortSignal,
): Promise<boolean> {
  const system = publishedSystems[name];
  transcript.add("", transcript.styled("bold", `══ ${name}: ${system.title} `.padEnd(100, "═")));
  const shape = { orders: 3, catalogs: 2, frontends: 1, cache: demoCacheCapacity };
  const market = await Market.start({ ...shape, words: ["--dialect", name], freshStatusWithinMs: 10_000 });
  try {
    const traced = await TracedMarket.watch(market, system, transcript, signal);
    const { processes, leader } = await market.untilHealthy();
    transcript.add(`Started ${formatList(processes.map((row) => row.name))}. The leader is ${leader}.`, "");
    const context = { ...system, market, traced, transcript, client: new DemoClient(name, traced) };
    for (const [i, scene] of scenes.filter(({ only }) => only?.includes(name) ?? true).entries()) {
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
