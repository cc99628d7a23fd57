/**
 * The published systems whose APIs a front-end can serve besides its own: see api/dialects and
 * docs/course/published-systems.md#exact-rules.
 */

export const dialectNames = ["asterix", "toystore", "pygmy", "flask"] as const;

export type DialectName = (typeof dialectNames)[number];
