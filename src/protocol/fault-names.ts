/**
 * The faults that `bazaar torture --help` lists. The compiler checks that lab/torture/fault-kinds.ts defines exactly
 * these.
 */
export const faultNames = [
  "kill-leader",
  "kill-follower",
  "kill-front-end",
  "kill-catalog",
  "kill-several",
  "kill-unseen",
  "kill-all",
  "pause-leader",
  "pause-follower",
  "pause-front-end",
  "pause-catalog",
  "pause-several",
  "stutter",
  "cut-link",
  "cut-one-way",
  "isolate",
  "isolate-one-way",
  "slow-links",
  "lossy-links",
  "failed-sync",
  "hung-disk",
  "full-disk",
  "flipped-bit",
  "torn-log",
  "lost-disk",
  "clock-jump",
  "rolling-restart",
  "hand-over",
] as const;
