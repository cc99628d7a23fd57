/** The flags with which a peer is started. */
import { parseArgs } from "node:util";
import { itemCount, unitsPerItem } from "../workload.ts";

export const { values: options } = parseArgs({
  options: {
    items: { type: "string", default: `${itemCount}` },
    units: { type: "string", default: `${unitsPerItem}` },
    /** The secret of the shop's key, which confirms holds and signs the buyers' tokens. Without it there are no holds. */
    secret: { type: "string" },
    /** SQLite only: a larger cache and fewer checkpoints than by default. */
    tuned: { type: "boolean", default: false },
    /** PostgreSQL only: every commit waits until a second server has it on disk. */
    standby: { type: "boolean", default: false },
  },
});
