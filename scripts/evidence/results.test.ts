import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { runPart, uncommittedChanges, whyDue } from "./results.ts";

test("only a part's latest run counts, and only if it passed with this command for this version", async (t) => {
  const root = mkdtempSync(join(tmpdir(), "bazaar-evidence-"));
  t.after(() => rmSync(root, { recursive: true }));
  const settings = ["user.name=Test", "user.email=test@shop.example", "commit.gpgsign=false"];
  const git = (...words: string[]) =>
    execFileSync("git", [...settings.flatMap((each) => ["-c", each]), ...words], {
      cwd: root,
      encoding: "utf8",
    });
  const commit = (file: string, text: string) => {
    writeFileSync(join(root, file), text);
    assert.equal(uncommittedChanges(root).slice(3), file);
    git("add", file);
    git("commit", "--message", file);
    return git("rev-parse", "HEAD").slice(0, 8);
  };
  const run = () => runPart(root, "sale", "sale.js", () => {});
  const due = (command = "sale.js") => whyDue(root, "sale", command);
  git("init", "--quiet");
  commit("package.json", '{"version": "1.0.0"}');
  const first = commit("sale.js", 'console.log("sold 3\\nlost 0")');
  assert.equal(due(), "has no result");

  await run();
  assert.partialDeepStrictEqual(JSON.parse(readFileSync(join(root, "evidence/sale.json"), "utf8")), {
    version: "1.0.0",
    commit: first,
    output: ["sold 3", "lost 0"],
  });
  assert.equal(due("sale.js --long"), "has only the result of another command");
  commit("package.json", '{"version": "1.1.0"}');
  assert.equal(due(), "has only a result of version 1.0.0");

  await run();
  commit("other.js", "");
  assert.equal(due(), undefined);
  for (const failure of ["process.exit(3)", 'process.kill(process.pid, "SIGKILL")']) {
    const broken = commit("sale.js", failure);
    await run();
    assert.equal(due(), `failed at commit ${broken}`);
  }
  writeFileSync(join(root, "evidence/sale.json"), '{"version": "1.1.0", "pas');
  assert.equal(due(), "has a result that is not valid JSON");
});
