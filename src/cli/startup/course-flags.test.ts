import assert from "node:assert/strict";
import { test } from "node:test";
import { parseCommandLine } from "../arguments/parse.ts";
import { resolveFlags } from "../arguments/settings.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { applyCourseFlags } from "./course-flags.ts";

async function apply(words: string, environment = {}) {
  const parsed = parseCommandLine(["up", "--data", "/nonexistent", ...words.split(" ")]);
  assert.equal(parsed.kind, "run");
  const { flags, settings } = await resolveFlags(parsed, environment);
  return await applyCourseFlags(flags as FlagsOf<"up">, settings);
}

test("--protocol alone chooses the published protocol, and conflicts with flags that choose Bazaar's", async () => {
  const { flags, warnings } = await apply("--protocol flask");
  assert.deepEqual([flags.log.engine, flags.dialect, warnings], ["course", "flask", []]);
  assert.deepEqual((await apply("--protocol flask --log course")).flags, flags);
  for (const other of ["--log embedded", "--standalone", "--join etcd://127.0.0.1"])
    await assert.rejects(apply(`--protocol flask ${other}`), /chooses Bazaar's own/);
  await assert.rejects(apply("--addresses file"), /needs --protocol/);
});

test("each setting that a published protocol ignores gets a warning", async () => {
  const { warnings } = await apply("--protocol flask --catalogs 2 --office --cache 3", { BAZAAR_TOKEN: "t" });
  assert.deepEqual(
    warnings.map((text) => text.split(" ")[0]),
    ["--catalogs", "--office", "BAZAAR_TOKEN"],
  );
  assert.deepEqual((await apply("--protocol pygmy --catalogs 2")).warnings, []);
});
