/** The two systems, in the order in which the page shows them. */
import type { SystemName } from "../protocol.ts";

export const systemNames: readonly SystemName[] = ["published", "bazaar"];
export const systemTitles = { published: "The published protocol", bazaar: "Bazaar" } as const;
