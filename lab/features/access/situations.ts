/**
 * Coverage goals for access control: each of these situations must occur at least once in a large set of simulated
 * runs.
 */
export const situations = [
  "the kind of access was changed",
  "a key was rotated",
  "a front-end was out of reach while the access changed",
  "a revoked key was refused",
  "a key was revoked while its change was under way",
  "an answer was replayed to a rotated key",
  "a stranger ordered while the market was open",
  "a stranger was refused",
  "a stranger asked for a hidden item",
  "a buyer held units",
  "a buyer's hold was confirmed",
  "a buyer reached a limit",
  "a buyer asked for another's hold",
  "an expired token was refused",
] as const;
export type AccessSituation = (typeof situations)[number];
