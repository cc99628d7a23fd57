/**
 * Runs the Raft simulation from the command line.
 * - `node test/cluster/run.ts --seed 7` runs one simulated history, and prints its trace.
 * - `--seeds 1000` runs that many seeds, starting at `--from` (default 1). It prints each failure with the command that
 *   replays it, and the coverage counters at the end.
 * - `--members 5`, `--changes yes`, `--no-faults` and `--broken RULE` (see rule-breaker.ts) select what to simulate.
 */
import { parseArgs } from "node:util";
import { Coverage } from "../../lab/sim/world/coverage.ts";
import { type HistoryOptions, runHistory } from "./history.ts";
import { brokenRules } from "./rule-breaker.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string" },
    seeds: { type: "string" },
    from: { type: "string", default: "1" },
    members: { type: "string" },
    /** With `yes`, every run has membership changes. With any other value, none has. */
    changes: { type: "string" },
    "no-faults": { type: "boolean", default: false },
    broken: { type: "string" },
    "hung-disks": { type: "boolean", default: false },
    /** Stop at the first failure. */
    first: { type: "boolean", default: false },
  },
});

const sharedHistoryOptions: Omit<HistoryOptions, "seed"> = {
  faults: !values["no-faults"],
  broken: brokenRules.find((rule) => rule === values.broken),
  ...(values.changes === undefined ? {} : { changes: values.changes === "yes" }),
  ...(values["hung-disks"] === true && { hungDisks: true }),
  ...(values.members === undefined ? {} : { members: Number(values.members) }),
};

function runSeedWithTrace(seed: number): void {
  try {
    const verdict = runHistory({ ...sharedHistoryOptions, seed, trace: (line) => console.log(line) });
    console.log(`seed ${seed}: ok, ${JSON.stringify(verdict)}`);
  } catch (error) {
    console.log(`seed ${seed}: ${error instanceof Error ? error.stack : error}`);
    process.exitCode = 1;
  }
}

function runSeedRange(from: number, count: number): void {
  const coverage = new Coverage("log");
  const flags = process.argv.slice(2).filter((flag, i, all) => {
    const valued = ["--members", "--broken", "--changes"];
    return (
      ["--no-faults", "--hung-disks"].includes(flag) ||
      valued.includes(flag) ||
      valued.includes(all[i - 1] ?? "")
    );
  });
  let failures = 0;
  let steps = 0;
  const began = performance.now();
  let seed = from;
  for (; seed < from + count; seed++) {
    try {
      steps += runHistory({ ...sharedHistoryOptions, seed, coverage }).steps;
    } catch (error) {
      failures++;
      console.log(`node test/cluster/run.ts --seed ${seed} ${flags.join(" ")}  # ${error}`);
      if (values.first) break;
    }
  }
  const seconds = (performance.now() - began) / 1000;
  for (const [name, times] of coverage.counts) console.log(`${String(times).padStart(10)}  ${name}`);
  console.log(
    `${Math.min(count, seed - from + 1)} histories, ${steps} steps, ${failures} failures, ${seconds.toFixed(1)} s`,
  );
  if (failures > 0) process.exitCode = 1;
}

if (values.seed !== undefined) runSeedWithTrace(Number(values.seed));
else runSeedRange(Number(values.from), Number(values.seeds ?? "100"));
