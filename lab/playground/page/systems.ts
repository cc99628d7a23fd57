/**
 * The two simulated systems, from left to right on the page: the course assignment's published protocol, and Bazaar.
 */
import type { SystemName } from "../protocol.ts";

export const systemNames: readonly SystemName[] = ["published", "bazaar"];
export const systemTitles = { published: "The published protocol", bazaar: "Bazaar" } as const;
