/**
 * Calculates how many connections a process may accept. Each connection takes a file descriptor, and descriptors are
 * limited (`ulimit -n`). Some must be kept in reserve: a process that runs out of them cannot open a log segment, reach
 * its peers, or even read its own memory usage.
 */

/** This many connections are accepted even if the limit on open files is too low, because nothing would work with fewer. */
const connectionsMin = 16;

/**
 * Returns the maximum number of connections to accept.
 *
 * @param openFilesMax The process's limit on open files, or `undefined` if it is unknown.
 * @param reserved The number of file descriptors to keep for other uses.
 * @param most The upper limit on the result.
 */
export function connectionLimitFor(openFilesMax: number | undefined, reserved: number, most: number): number {
  if (openFilesMax === undefined) return most;
  return Math.max(connectionsMin, Math.min(most, openFilesMax - reserved));
}
