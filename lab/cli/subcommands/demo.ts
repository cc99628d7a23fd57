/**
 * The `demo` subcommand: runs the scenarios of the published course systems, and shows how each request passes through
 * front-end, catalog and replicas.
 */
import { commandToType } from "../../../src/cli/arguments/invocation.ts";
import type { FlagsOf } from "../../../src/cli/arguments/subcommand-table.ts";
import { useColours } from "../../../src/cli/output/event-text.ts";
import { forcedStopExitCode, onStopSignals } from "../../../src/cli/output/stop-signals.ts";
import { CommandFailure, type ExitCode, exitCodes } from "../../../src/lib/command-line/command-failure.ts";
import { dialectNames } from "../../../src/protocol/dialects.ts";
import { runSystemDemo } from "../../demo/main.ts";
import { formatList } from "../../demo/scene.ts";
import { Transcript } from "../../demo/transcript.ts";

export async function run({ dialect }: FlagsOf<"demo">): Promise<ExitCode> {
  const { stdout, env } = process;
  const transcript = new Transcript((line) => stdout.write(`${line}\n`), useColours(stdout, env));
  const stopped = new AbortController();
  onStopSignals({
    stop: () => stopped.abort(new CommandFailure(exitCodes.failure, "The demo was stopped.")),
    kill: () => process.exit(forcedStopExitCode),
  });
  transcript.add(
    "Bazaar plays the scenarios of published course systems, on real processes in a temporary directory.",
    "→ is the client's request, and ← the reply. The lines between them are reported by the processes,",
    "with the time since the request arrived.",
  );
  const names = dialect === undefined ? dialectNames : [dialect];
  for (const name of names) {
    if (await runSystemDemo(name, transcript, stopped.signal)) continue;
    transcript.add(transcript.styled("red", `FAILED: ${name}.`));
    return exitCodes.verification;
  }
  const seconds = Math.round(performance.now() / 1_000);
  transcript.add(
    "",
    transcript.styled(
      "green",
      `PASSED: ${formatList(names)}; ${transcript.metExpectationCount} expectations in ${seconds} s.`,
    ),
  );
  if (dialect === undefined)
    transcript.add(`To see all of one system:  ${commandToType("demo", env)} --dialect toystore`);
  transcript.add(`To trace a running market: ${commandToType("watch", env)} --requests`);
  return exitCodes.ok;
}
