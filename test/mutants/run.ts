/**
 * Checks that the simulator finds deliberate bugs (mutants). Each bug is simulated until a run violates a guarantee:
 *
 *     npm run mutants [-- --only NAME … --part 1/4 --from 1 --seeds 1000 --seconds 30 --histories 2000 --control 200 --workers 2 --json]
 *
 * A bug in the Raft core is first sought with the Raft-only simulation (test/cluster), which runs thousands of seeds a
 * minute. If that misses it, the simulation of the whole system is used.
 *
 * As a control, the unmodified code must first pass `--control` seeds. With `--part`, only the first part does this.
 * Exits with 3 if the control fails or a bug is not caught. A seed that catches a bug is run again without it. If it
 * fails then too, this program stops with that error.
 */
import { enableCompileCache } from "node:module";
import { parseArgs } from "node:util";
import { type HuntOptions, type HuntResult, huntMutant } from "../../lab/sim/mutant-hunt.test-support.ts";
import { mutantNamed, mutants } from "../../lab/sim/mutants.ts";
import { findMutantInClusterSimulation } from "./cluster-hunt.ts";

const { values } = parseArgs({
  options: {
    only: { type: "string", multiple: true },
    part: { type: "string", default: "1/1" },
    from: { type: "string", default: "1" },
    seeds: { type: "string", default: "1000" },
    seconds: { type: "string", default: "30" },
    histories: { type: "string", default: "2000" },
    workers: { type: "string", default: "2" },
    control: { type: "string", default: "200" },
    json: { type: "boolean", default: false },
  },
});

// Each bug needs a new worker, which would otherwise compile all the sources again.
enableCompileCache();

const workers = Number(values.workers);
const options: HuntOptions = {
  from: Number(values.from),
  seeds: Number(values.seeds),
  seconds: Number(values.seconds),
  workers,
};
const [part = 1, parts = 1] = values.part.split("/").map(Number);
const selectedMutants = values.only?.map(mutantNamed) ?? mutants.filter((_, i) => i % parts === part - 1);
const nameWidth = Math.max(...selectedMutants.map(({ name }) => name.length));
const ruleWidth = Math.max(...selectedMutants.map(({ rule }) => rule.length));

interface MutantResult extends HuntResult {
  readonly mutant: string;
  readonly rule: string;
}

function formatRow({ mutant, rule, seeds, caught, cpuSeconds }: MutantResult): string {
  const columns = [
    mutant.padEnd(nameWidth),
    rule.padEnd(ruleWidth),
    String(seeds).padStart(5),
    cpuSeconds.toFixed(0).padStart(6),
    caught?.by ?? "NOT CAUGHT",
  ];
  return columns.join("  ");
}

function median(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length / 2)] ?? 0;
}

let controlPassed = true;
let controlResult: HuntResult | undefined;
if (Number(values.control) > 0 && part === 1) {
  controlResult = await huntMutant(undefined, { ...options, seeds: Number(values.control) });
  controlPassed = controlResult.caught === undefined;
  const what = controlPassed
    ? "broke nothing"
    : `seed ${controlResult.caught?.seed}: ${controlResult.caught?.by}`;
  if (!values.json) console.log(`the code as it is, ${controlResult.seeds} seeds: ${what}\n`);
}
if (!values.json) {
  const heads = [
    "mutant".padEnd(nameWidth),
    "what it breaks".padEnd(ruleWidth),
    "seeds",
    " CPU s",
    "caught by",
  ];
  console.log(heads.join("  "));
}
const mutantResults: MutantResult[] = [];
// Most bugs are caught within a few seeds, which cost less than a worker's start. So each worker takes a bug of its own.
const laneCount = Math.min(workers, selectedMutants.length);
const laneOptions: HuntOptions = { ...options, workers: Math.floor(workers / laneCount) };
const waiting = selectedMutants.values();
async function huntInLane(): Promise<void> {
  for (const { name, rule, file } of waiting) {
    const inCluster = file.startsWith("replication/raft/")
      ? await findMutantInClusterSimulation(name, options.from, Number(values.histories))
      : undefined;
    const found = inCluster?.caught === undefined ? await huntMutant(name, laneOptions) : inCluster;
    const row: MutantResult = { mutant: name, rule, ...found };
    mutantResults.push(row);
    if (!values.json) console.log(formatRow(row));
  }
}
await Promise.all(Array.from({ length: laneCount }, huntInLane));
const seedsNeeded = mutantResults.filter(({ caught }) => caught !== undefined).map(({ seeds }) => seeds);
const medianSeeds = median(seedsNeeded);
if (values.json)
  console.log(
    JSON.stringify({ options, control: controlResult, rows: mutantResults, medianSeeds }, undefined, 2),
  );
else {
  // List again the bugs that no check caught, because `npm run prove` shows only the end of this output.
  const doubtful = mutantResults.filter(
    ({ caught }) => caught === undefined || caught.by.endsWith("ended its worker"),
  );
  if (doubtful.length > 0) console.log(`\nnot caught by a check:\n${doubtful.map(formatRow).join("\n")}`);
  if (!controlPassed) console.log(`\nthe code as it is failed: seed ${controlResult?.caught?.seed}`);
  const most = Math.max(0, ...seedsNeeded);
  console.log(
    `\ncaught ${seedsNeeded.length} of ${mutantResults.length}, median ${medianSeeds} seeds, at most ${most}`,
  );
}
process.exitCode = controlPassed && seedsNeeded.length === mutantResults.length ? 0 : 3;
