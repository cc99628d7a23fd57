/** The types of a demo scene, which plays one scenario from the published systems' documents. */
import type { DialectName } from "../../src/protocol/dialects.ts";
import type { Market } from "../harness/market.ts";
import type { DemoClient } from "./demo-client.ts";
import type { PublishedSystem } from "./systems.ts";
import type { TracedMarket } from "./traced-market.ts";
import type { Transcript } from "./transcript.ts";

export interface SceneContext extends PublishedSystem {
  readonly market: Market;
  readonly traced: TracedMarket;
  readonly client: DemoClient;
  readonly transcript: Transcript;
}

export interface Scene {
  readonly title: string;
  /** What the scene is about. It claims no result. */
  readonly introduction: string;
  /** The systems that have this scenario. By default, all have it. */
  readonly only?: readonly DialectName[];
  /** Rejects if an expectation fails. */
  play(context: SceneContext): Promise<void>;
}

/** The cache is so small that a third item evicts another. */
export const cacheEntries = 2;

export const formatList = (names: readonly string[]): string => new Intl.ListFormat("en-GB").format(names);
