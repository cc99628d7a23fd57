/**
 * Names that subcommands and the console accept instead of a process name, to select the leader or a group of
 * processes.
 */

export const processGroups = ["leader", "followers", "frontends", "catalogs", "all"] as const;

export interface NamedProcess {
  readonly name: string;
  readonly role: "order" | "catalog" | "frontend";
}

/** Whether `given` is the name of this process, or of a group that it belongs to. */
export function matchesProcessName(
  given: string,
  { name, role }: NamedProcess,
  leader: string | null,
): boolean {
  const group = role === "order" ? (name === leader ? "leader" : "followers") : `${role}s`;
  return given === name || given === group || given === "all";
}
