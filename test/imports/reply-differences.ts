/** Finds what a reply has lost or changed since an earlier release. Added fields and added warnings do not count. */

export interface ReplyDifference {
  /** The names of the fields that lead to the value, such as `error.problems.line`. */
  readonly path: string;
  readonly before: unknown;
  readonly now: unknown;
}

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null;

export function replyDifferences(before: unknown, now: unknown, path = ""): ReplyDifference[] {
  const difference = [{ path, before, now }];
  if (path.endsWith("warningCount")) return Number(now) >= Number(before) ? [] : difference;
  if (!isObject(before) || !isObject(now)) return before === now ? [] : difference;
  // If one reply is an error and the other is not, their fields need no comparison.
  if (path === "" && before.status !== now.status) return [{ path: "status", before, now }];
  if (!Array.isArray(before) || !Array.isArray(now))
    return Object.keys(before).flatMap((key) =>
      replyDifferences(before[key], now[key], path ? `${path}.${key}` : key),
    );
  if (path.endsWith("warnings"))
    return before
      .filter((warning) => now.every((other) => replyDifferences(warning, other).length > 0))
      .map((warning) => ({ path, before: warning, now }));
  return before.length === now.length
    ? before.flatMap((one, i) => replyDifferences(one, now[i], path))
    : difference;
}
