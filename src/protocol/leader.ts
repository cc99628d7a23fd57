/** Decides who leads and who votes, by the rules of the system that runs. The supervisor's status and the console's replay both use it. */
import type { ProcessRow } from "./process.ts";

/** A former leader may not know yet that it was replaced. Of several ready replicas that claim to lead, the highest term wins. */
export const electedLeader = (rows: readonly ProcessRow[]): ProcessRow | undefined =>
  rows.filter(({ up, state }) => up && state === "leader").sort((a, b) => (b.term ?? 0) - (a.term ?? 0))[0];

/** Returns the leader's name, or `null` if no ready replica is known to lead. `unobserved` are servers that have no row, but may lead. */
export function leaderName(
  engine: string,
  rows: readonly ProcessRow[],
  unobserved: readonly { readonly name: string }[],
): string | null {
  if (engine !== "course") return electedLeader(rows)?.name ?? null;
  // In a published protocol, the front-end chooses. A restarted leader does not know that it still leads, and a replaced
  // one may believe that it does. So the replicas' reports count only while the front-end reports nothing, and if they agree.
  const ready = rows.filter(({ up }) => up);
  const frontend = ready.find(({ role }) => role === "frontend");
  const [id, ...rivals] = new Set((frontend ? [frontend] : ready).flatMap(({ leader }) => leader ?? []));
  if (rivals.length > 0) return null;
  return [...unobserved, ...ready].find(({ name }) => name === `order-${id}`)?.name ?? null;
}

/** Adds to each order replica's status row its membership in the Raft group, if the leader has reported the members. */
export function withMemberships(
  rows: readonly ProcessRow[],
  leader: Pick<ProcessRow, "members"> | undefined,
): readonly ProcessRow[] {
  const members = leader?.members;
  return rows.map((row) => {
    const membership = members?.find(({ id }) => id === row.id)?.role ?? "none";
    return row.role === "order" && members ? { ...row, membership } : row;
  });
}
