import assert from "node:assert/strict";
import { stripTypeScriptTypes } from "node:module";
import { test } from "node:test";
import { applyMutant } from "./mutant.ts";
import { mutatedSources } from "./mutant-hunt.test-support.ts";
import { mutantNamed, mutants } from "./mutants.ts";

test("there are at least 36 mutants (deliberate bugs), and no two have the same name or the same source edit", () => {
  assert.ok(mutants.length >= 36);
  assert.equal(new Set(mutants.map(({ name }) => name)).size, mutants.length);
  const changes = mutants.map(({ file, from, to, without }) => JSON.stringify([file, from, to, without]));
  assert.equal(new Set(changes).size, mutants.length);
});

for (const mutant of mutants) {
  test(`the mutant ${mutant.name} applies to exactly one place in ${mutant.file}, and the result is a valid module`, () => {
    // Stripping the types throws if the text is not valid TypeScript.
    for (const changed of mutatedSources(mutant.name))
      assert.doesNotThrow(() => stripTypeScriptTypes(changed));
  });
}

test("injecting a deliberate bug throws if the bug's name is unknown, or the code to replace does not occur exactly once", () => {
  const mutant = { name: "one", rule: "", file: "a.ts", from: "a", to: "b" };
  assert.equal(applyMutant(mutant, "a.ts", "-a-"), "-b-");
  assert.equal(applyMutant(mutant, "other.ts", "-a-"), "-a-");
  assert.throws(() => applyMutant(mutant, "a.ts", "-"), /no place/);
  assert.throws(() => applyMutant(mutant, "a.ts", "a-a"), /several/);
  assert.throws(() => mutantNamed("nobody"), /no mutant/);
});
