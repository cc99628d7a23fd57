/**
 * The client's clock, in nanoseconds. It is the machine's monotonic clock, which all processes share, so that the
 * recorded histories of several clients can be compared. Above 2^53 (104 days of uptime) the number is rounded, which
 * never reverses two times. In a browser the clock starts when the page loads.
 */
export type ClockNs = () => number;

export const monotonicNs: ClockNs =
  typeof globalThis.process?.hrtime?.bigint === "function"
    ? () => Number(process.hrtime.bigint())
    : () => performance.now() * 1e6;
