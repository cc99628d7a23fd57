/** The default and the maximum time for which deliveries are also signed with the previous secret after a rotation. */
export const secretOverlapSeconds = { default: 24 * 60 * 60, max: 30 * 24 * 60 * 60 } as const;
