/** `drain`: tells the supervisor to drain, and waits until the host can be stopped without a client noticing. */

import { resolve } from "node:path";
import { commandFailure, type ExitCode, exitCodes } from "../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { poll } from "../../lib/waiting.ts";
import type { ControlReply, ControlRequest } from "../../processes/supervisor/control/control.ts";
import { askSupervisor } from "../../processes/supervisor/control/control-client.ts";
import type { ClusterStatus } from "../../protocol/process.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { drainBlockers } from "../diagnosis/drain-progress.ts";

/**
 * How long to wait for the supervisor's reply. It is shorter than for other subcommands, because a service manager
 * allows only a limited time for stopping.
 */
const replyTimeoutMs = 5_000;
const pollEveryMs = 200;

function leaderText({ leader, processes }: ClusterStatus): string {
  const row = processes.find(({ name }) => name === leader);
  if (row === undefined) return "the market has no leader";
  if (row.host === undefined) return `${leader} still leads, because no other host can`;
  return `${leader} on the host ${row.host} leads`;
}

export async function run({ data, undo, grace, timeout }: FlagsOf<"drain">): Promise<ExitCode> {
  const ask = (request: ControlRequest): Promise<ControlReply> =>
    askSupervisor(resolve(data), request, replyTimeoutMs);
  const reply = await ask({ verb: "drain", on: !undo });
  if (reply.kind === "refused") throw commandFailure(reply.message);
  if (reply.kind === "done") process.stderr.write(`${reply.message}\n`);
  if (undo) return exitCodes.ok;

  const status = async (): Promise<ClusterStatus> => {
    const found = await ask({ verb: "status" });
    if (found.kind === "status" && found.cluster.drain !== undefined) return found.cluster;
    throw commandFailure(`Draining was cancelled by ${quoteCommand("drain", "--undo")} or by a restart.`);
  };
  const cluster = await poll(
    { withinMs: (grace + timeout) * 1_000, everyMs: pollEveryMs },
    status,
    (seen) => (seen.drain?.forMs ?? 0) >= grace * 1_000 && drainBlockers(seen).length === 0,
  );
  const pending = drainBlockers(cluster);
  if (pending.length > 0)
    throw commandFailure(
      `This host is not drained after ${grace + timeout} s: ${pending.join("; ")}.`,
      `The host is still draining. Run ${quoteCommand("drain")} again to wait longer, or stop the host anyway with ${quoteCommand("down")}.`,
      "If requests keep arriving, check that the load balancer asks GET /readyz.",
    );
  process.stderr.write(`drained: no request is in progress; ${leaderText(cluster)}\n`);
  return exitCodes.ok;
}
