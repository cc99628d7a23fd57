/** The faults that the console can inject, and the equivalent shell commands. */

/**
 * A request to inject a fault or to end one. Its action is in the field `verb`, as in the supervisor's control
 * requests.
 */
export type FaultRequest =
  /** `name` is the target: a process name, or a role such as `leader`. */
  | { readonly verb: "kill"; readonly name: string; readonly stayDown: boolean }
  | { readonly verb: "start" | "pause" | "resume"; readonly name: string }
  | { readonly verb: "cut"; readonly a: string; readonly b: string; readonly oneWay: boolean }
  | { readonly verb: "slow"; readonly name: string; readonly delayMs: number; readonly loss: number }
  | { readonly verb: "heal" }
  /** Kill an order replica, delete its directory, and start it again. */
  | { readonly verb: "lose-disk"; readonly name: string }
  /** End every fault: heal links, resume and start processes. */
  | { readonly verb: "heal-all" };

function faultSubcommands(request: FaultRequest): readonly string[] {
  switch (request.verb) {
    case "kill":
      return [`kill ${request.name}${request.stayDown ? " --stay-down" : ""}`];
    case "start":
    case "pause":
    case "resume":
      return [`${request.verb} ${request.name}`];
    case "cut":
      return [`cut ${request.a} ${request.b}${request.oneWay ? " --one-way" : ""}`];
    case "slow":
      return [
        `slow ${request.name} ${request.delayMs}${request.loss === 0 ? "" : ` --loss ${request.loss}`}`,
      ];
    case "heal":
      return ["heal"];
    case "lose-disk":
      return [`kill ${request.name} --stay-down`, `start ${request.name}`];
    case "heal-all":
      return ["heal", "resume all", "start all"];
  }
}

/** Formats a fault as shell commands. `command` is the command-line template, and `data` is the data directory. */
export function faultCommandLines(
  request: FaultRequest,
  { command, data }: { readonly command: string; readonly data: string },
): readonly string[] {
  const lines = faultSubcommands(request).map((subcommand) =>
    command.replace("SUBCOMMAND", () => subcommand),
  );
  if (request.verb !== "lose-disk") return lines;
  const [kill = "", start = ""] = lines;
  return [kill, `rm -r ${data}/${request.name}`, start];
}
