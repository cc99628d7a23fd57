/**
 * Proves that a sale is fair, by running `bazaar rehearse` with 100,000 simulated buyers for 500 units. A third of the
 * buyers leave, there are two front-ends, and the leader is killed. It prints the rehearsal's report, and exits with 3
 * if a promise was broken.
 */
import { spawn } from "node:child_process";
import { bazaarScriptPath, waitForExit } from "../../lab/harness/processes.ts";
import type { RehearsalReport } from "../../lab/rehearse/report.ts";
import { formatRehearsal } from "../../lab/rehearse/report-text.ts";
import { Findings, formatProofReport, proofExitCode } from "./findings.ts";

const unitsOnSale = 500;
const rehearseArguments = [
  "rehearse",
  "--market",
  "stocks",
  "--buyers",
  "100000",
  "--units",
  `${unitsOnSale}`,
  "--json",
];

const { stdout } = await waitForExit(
  spawn(process.execPath, [bazaarScriptPath, ...rehearseArguments], { stdio: ["ignore", "pipe", "inherit"] }),
);
if (stdout === "") process.exit(1);
const report = JSON.parse(stdout) as RehearsalReport;
const { sold, room, ranks, log, killedLeader, problems } = report;
const findings = new Findings("rehearsal");
for (const problem of problems) findings.addFaultIfAny(problem);
findings.addFaultUnless(killedLeader !== null, "no leader was killed");
findings.addFaultUnless(sold === unitsOnSale, `${sold} units were sold`);
findings.addFaultUnless(
  room.foundNothing <= unitsOnSale,
  `${room.foundNothing} admitted buyers found nothing`,
);
findings.addFaultUnless(ranks.greedy.early > 0, "no greedy buyer came before the opening");
findings.addFaultUnless(
  log.entries > 0 && log.entriesPerSecond <= 1,
  `the room logged ${log.entriesPerSecond} entries a second`,
);
process.stdout.write(`${formatRehearsal(report)}\n${formatProofReport(findings.report)}`);
process.exitCode = proofExitCode(findings.report);
