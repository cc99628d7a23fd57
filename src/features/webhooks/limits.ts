/** Limits on a webhook's options, which the command line also needs. */

/** The most requests that one webhook may have in flight. */
export const concurrencyMax = 256;
/** The most event types in one list. */
export const eventTypesMax = 100;
