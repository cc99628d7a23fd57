/** Wraps src/replication/raft/step.ts, so that faults, coverage counters and the playground can see a replica's Raft core. */
import type { Input } from "../../../src/replication/raft/effect.ts";
import type { Raft } from "../../../src/replication/raft/raft.ts";
import { step as stepUnwatched } from "../../../src/replication/raft/step.ts";

/** Each is called after each step of any replica, in an event of that replica's machine. */
export const raftWatchers = new Set<(raft: Raft, input: Input) => void>();

export const step: typeof stepUnwatched = (raft, now, input) => {
  const effects = stepUnwatched(raft, now, input);
  for (const watcher of raftWatchers) watcher(raft, input);
  return effects;
};
