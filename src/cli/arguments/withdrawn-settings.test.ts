import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import type { CommandFailure } from "../../lib/command-line/command-failure.ts";
import { envVariableOf } from "../../lib/command-line/setting.ts";
import { parseCommandLine } from "./parse.ts";
import { misspeltVariableWarnings, type ResolvedFlags, resolveFlags } from "./settings.ts";

async function resolveWords(
  words: readonly string[],
  environment: NodeJS.ProcessEnv,
): Promise<ResolvedFlags> {
  const parsed = parseCommandLine(words);
  assert.ok(parsed.kind === "run");
  return await resolveFlags(parsed, environment);
}

test("a withdrawn setting changes nothing if a variable or the settings file has it", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-withdrawn-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "bazaar.json");
  for (const subcommand of ["up", "config", "recover"])
    for (const name of ["import-similar", "import-locations", "import-surplus"])
      for (const value of ["ask", "warn"]) {
        const words = [subcommand, "--config", path];
        writeFileSync(path, JSON.stringify({ port: 8123 }));
        const expected = await resolveWords(words, {});
        assert.equal(expected.flags.port, 8123);
        assert.ok(!JSON.stringify(expected.settings).includes(name));
        writeFileSync(path, JSON.stringify({ [name]: value, port: 8123 }));
        const environment = { [envVariableOf(name)]: value };
        assert.deepEqual(await resolveWords(words, environment), expected);
        assert.deepEqual(misspeltVariableWarnings(environment), []);
      }
});

test("a withdrawn setting is never suggested, and is no flag", () => {
  assert.throws(
    () => parseCommandLine(["up", "--import-similer", "ask"]),
    ({ message, advice }: CommandFailure) => /has no flag/.test(message) && !`${advice}`.includes("import-"),
  );
  assert.throws(() => parseCommandLine(["up", "--import-similar", "warn"]), /has no flag/);
});

test("`import --similar warn` is refused with the values that exist", async () => {
  await assert.rejects(resolveWords(["import", "a.csv", "--similar", "warn"], {}), /one of ask, same, new/);
});
