/** Live stock: streams of what can be bought, for a shop's pages. It has no state: front-ends read the items. */
import type { Feature } from "../../market/core/feature.ts";

export const live = { name: "live", tables: [], commands: [], queries: [] } as const satisfies Feature;
