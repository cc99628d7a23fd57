/** The feed of changes. It has no state of its own: every command describes the changes that it shows there. */
import type { Feature } from "../../market/core/feature.ts";

export const changes = { name: "changes", tables: [], commands: [], queries: [] } as const satisfies Feature;
