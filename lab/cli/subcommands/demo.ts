/**
 * The `demo` subcommand: runs the scenarios of the published course systems, and shows how each request passes through
 * front-end, catalog and replicas.
 */

import type { FlagsOf } from "../../../src/cli/arguments/subcommand-table.ts";
import { useColours } from "../../../src/cli/output/event-text.ts";
import { onStopSignals } from "../../../src/cli/output/stop-signals.ts";
import {
  CommandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../../src/lib/command-line/command-failure.ts";
import { commandToType } from "../../../src/lib/command-to-type.ts";
import { type DialectName, dialectNames } from "../../../src/protocol/dialects.ts";
import { bazaarScenario } from "../../demo/bazaar-scenario.ts";
import { courseScenario } from "../../demo/course/course-scenario.ts";
import { runSystemDemo } from "../../demo/main.ts";
import { formatList } from "../../demo/scene.ts";
import { createTranscript } from "../../demo/transcript.ts";

const unsafeAtStart: readonly string[] = [
  "UNSAFE, for teaching: each system runs on the protocol of its own documents.",
  "These protocols can lose confirmed orders, oversell, and show stale stock.",
];
const unsafeAtEnd: readonly string[] = [
  "These protocols are UNSAFE all the same: the scenes have one client, and kill processes only between",
  "requests. docs/course/published-protocols.md shows what goes wrong otherwise.",
];
const unsafeAfterFailure: readonly string[] = [
  "These protocols are UNSAFE: they take a slow process for dead. If a running process gave no answer",
  "above, an overloaded machine may be the cause.",
];

/** Returns the one system that the flags choose, if any. Throws `CommandFailure` if they contradict each other. */
function chosenSystem({ dialect, protocol, log }: FlagsOf<"demo">): DialectName | undefined {
  if (protocol === undefined) return dialect;
  if (log === "embedded")
    throw usageFailure(
      "--protocol chooses one of the unsafe published protocols, and `--log embedded` Bazaar's own.",
      `Leave --log out. To play on Bazaar's protocol, ${protocol === "all" ? "leave --protocol out" : `use \`--dialect ${protocol}\``} instead.`,
    );
  if (protocol === "all") return dialect;
  if (dialect !== undefined && dialect !== protocol)
    throw usageFailure(
      `--protocol ${protocol} and --dialect ${dialect} name different systems, but the demo plays each system on its own protocol.`,
      "Leave one of the two flags out.",
    );
  return protocol;
}

export async function run(flags: FlagsOf<"demo">): Promise<ExitCode> {
  const dialect = chosenSystem(flags);
  const isCourse = flags.log === "course" || flags.protocol !== undefined;
  const { stdout, env } = process;
  const transcript = createTranscript((line) => stdout.write(`${line}\n`), useColours(stdout, env));
  const stopped = new AbortController();
  onStopSignals({
    stop: () => stopped.abort(new CommandFailure(exitCodes.failure, "The demo was stopped.")),
  });
  transcript.add(
    "Bazaar plays the scenarios of published course systems, on real processes in a temporary directory.",
    "→ is the client's request, and ← the reply. The lines between them are reported by the processes,",
    "with the time since the request arrived.",
  );
  if (isCourse) transcript.add("", ...unsafeAtStart);
  const names = dialect === undefined ? dialectNames : [dialect];
  for (const name of names) {
    const scenario = isCourse ? courseScenario(name) : bazaarScenario(name);
    if (await runSystemDemo(name, scenario, transcript, stopped.signal)) continue;
    transcript.add(transcript.styled("red", `FAILED: ${name}.`));
    if (isCourse) transcript.add(...unsafeAfterFailure);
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
  if (isCourse) transcript.add(...unsafeAtEnd);
  const demo = commandToType("demo");
  if (dialect === undefined)
    transcript.add(`To see all of one system:  ${demo} ${isCourse ? "--protocol" : "--dialect"} toystore`);
  transcript.add(`To trace a running market: ${commandToType("watch")} --requests`);
  return exitCodes.ok;
}
