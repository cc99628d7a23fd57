/**
 * How many connections a process accepts. Each takes a file descriptor, of which a process has a limited number
 * (`ulimit -n`). Without a reserve for files and connections of its own, a process that has used them all can no
 * longer open a log segment, reach its peers or even read its own memory usage.
 */

/** This many connections are accepted even if the limit on open files is too low, because nothing would work with fewer. */
const connectionsMin = 16;

/**
 * @param openFilesMax The limit on the process's open files; `undefined`: none is known.
 * @param reserved File descriptors for everything but these connections.
 * @param most The upper limit on the result.
 */
export function connectionLimitFor(openFilesMax: number | undefined, reserved: number, most: number): number {
  if (openFilesMax === undefined) return most;
  return Math.max(connectionsMin, Math.min(most, openFilesMax - reserved));
}
