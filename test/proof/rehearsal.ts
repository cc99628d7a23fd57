/**
 * Proves that a sale is fair, by running `bazaar rehearse` with 100,000 simulated buyers for 500 units. A third of the
 * buyers leave, there are two front-ends, and the leader is killed. It prints the rehearsal's report, and exits with 3
 * if a promise was broken.
 */
import { spawn } from "node:child_process";
import { entry, exitOf } from "../../lab/harness/processes.ts";
import type { RehearsalReport } from "../../lab/rehearse/report.ts";
import { formatRehearsal } from "../../lab/rehearse/report-text.ts";
import { Findings, formatProof, proofExitCode } from "./findings.ts";

const units = 500;
const words = ["rehearse", "--market", "stocks", "--buyers", "100000", "--units", `${units}`, "--json"];

const { stdout } = await exitOf(
  spawn(process.execPath, [entry, ...words], { stdio: ["ignore", "pipe", "inherit"] }),
);
if (stdout === "") process.exit(1);
const report = JSON.parse(stdout) as RehearsalReport;
const { sold, room, ranks, log, killedLeader, problems } = report;
const findings = new Findings("rehearsal");
for (const problem of problems) findings.none(problem);
findings.need(killedLeader !== null, "no leader was killed");
findings.need(sold === units, `${sold} units were sold`);
findings.need(room.foundNothing <= units, `${room.foundNothing} admitted buyers found nothing`);
findings.need(ranks.greedy.early > 0, "no greedy buyer came before the opening");
findings.need(
  log.entries > 0 && log.entriesPerSecond <= 1,
  `the room logged ${log.entriesPerSecond} entries a second`,
);
process.stdout.write(`${formatRehearsal(report)}\n${formatProof(findings.report)}`);
process.exitCode = proofExitCode(findings.report);
