import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { affectedByChanges } from "./test-changes.ts";

const sampleSources = {
  "a/deep.ts": "",
  "a/middle.ts": 'import "./deep.ts";',
  "a/imports.test.ts": 'import "./middle.ts";',
  "b/page.test.ts": 'read("pages/one.txt");',
  "c/plugins.test.ts": `import(\`../plugins/\${name}.ts\`);`,
};

test("`--changed` selects exactly the tests that import or mention a changed file, directly or indirectly", (t) => {
  const root = mkdtempSync(join(tmpdir(), "bazaar-changes-"));
  t.after(() => rmSync(root, { recursive: true }));
  const git = (command: string): unknown =>
    execFileSync(
      "git",
      `-c user.name=a -c user.email=a@example.org -c commit.gpgsign=false ${command}`.split(" "),
      { cwd: root, stdio: "pipe" },
    );
  const write = (file: string, text = "\n"): void => {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    appendFileSync(join(root, file), text);
  };
  const commit = (): unknown => ["add .", "commit -m change"].map(git);
  const tests = Object.keys(sampleSources).filter((file) => file.endsWith(".test.ts"));
  const selected = (): readonly string[] => tests.filter(affectedByChanges(root));
  git("init -b main");
  for (const [file, text] of Object.entries(sampleSources)) write(file, text);
  commit();
  assert.deepEqual(selected(), []);
  for (const [file, expected] of Object.entries({
    "a/deep.ts": ["a/imports.test.ts"],
    "pages/one.txt": ["b/page.test.ts"],
    "plugins/new.ts": ["c/plugins.test.ts"],
    "b/scenarios/new.txt": ["b/page.test.ts"],
    "package-lock.json": tests,
  })) {
    write(file);
    assert.deepEqual(selected(), expected, file);
    commit();
  }
  git("checkout --track -b work main");
  rmSync(join(root, "a/deep.ts"));
  commit();
  assert.deepEqual(selected(), ["a/imports.test.ts"], "a deletion that is committed but not pushed");
});
