/**
 * After a secret is rotated, deliveries are also signed with the previous secret for a while. These are the default and
 * maximum lengths of that overlap.
 */
export const secretOverlapSeconds = { default: 24 * 60 * 60, max: 30 * 24 * 60 * 60 } as const;
