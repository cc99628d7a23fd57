/**
 * Runs the requests of the course's guides. They are in `text` blocks, because `console` blocks run against a shop. To
 * save processor time, only one order server runs.
 */
import assert from "node:assert/strict";
import { exec } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";
import { present } from "../../../src/lib/assert.ts";
import { readSection } from "../../../src/ui/manual/read-section.test-support.ts";
import { needsPyro, pyroPython } from "../../pyro/python.test-support.ts";
import { type GuideStep, parseGuideSteps, showsOutput } from "../guide-steps.test-support.ts";
import { playScenario, type Tiers } from "./tiers.test-support.ts";

const tierNames = ["catalog-1", "order-1", "order-2", "order-3", "frontend-1"];

/** Returns the steps of a page's first example, with the published ports replaced by those of `tiers`. */
function readSteps(page: string, tiers: Tiers): readonly GuideStep[] {
  return parseGuideSteps(
    readSection(`docs/course/${page}`)
      .replace(/^## Next\n.*/ms, "")
      .replaceAll("```text\n$ ", "```console\n$ ")
      .replace(/8003|30001|10001/g, (port) => `${tiers.port(port === "10001" ? "catalog-1" : "frontend-1")}`),
  );
}

async function assertOutputs(steps: readonly GuideStep[]): Promise<void> {
  const commands = steps.filter((step) => step.kind === "command");
  assert.notEqual(commands.length, 0);
  for (const { command, shown } of commands) {
    const { stdout } = await promisify(exec)(command, { timeout: 30_000 });
    assert.ok(showsOutput(shown, stdout), `${command} printed ${stdout}`);
  }
}

test("the toy store answers as its guide shows", (t) =>
  playScenario(t, "toystore", tierNames, async (tiers) => {
    tiers.flags.push("--exact");
    await tiers.startSystem(["catalog-1", "order-3"]);
    await assertOutputs(readSteps("published-systems.md", tiers));
  }));

test("Flask's tiers trade through the Python catalog of the guide", needsPyro, (t) =>
  playScenario(t, "flask", tierNames, async (tiers) => {
    const steps = readSteps("your-own-server.md", tiers);
    const catalog = present(
      steps.find((step) => step.kind === "file"),
      "catalog.py",
    );
    await tiers.run("catalog-1", [pyroPython(), "-I", "-c", catalog.text], /listening/);
    tiers.flags.push("--exact");
    await tiers.startSystem(["order-3"]);
    await assertOutputs(steps);
  }),
);
