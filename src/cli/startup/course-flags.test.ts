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

test("--exact chooses the system's own dialect and ports, on loopback", async () => {
  const portsBySystem = {
    asterix: [9090, 9092, 9094, 9096, 8000],
    toystore: [8010, 8011, 8012, 8001, 8003],
    pygmy: [3212, 3215, 3211, 3214, 3213],
    flask: [20001, 20002, 20003, 10001, 30001],
  };
  for (const [system, ports] of Object.entries(portsBySystem)) {
    const { flags, addresses, warnings } = await apply(`--protocol ${system} --exact`);
    assert.deepEqual([flags.dialect, flags.port, warnings], [system, ports.at(-1), []]);
    assert.deepEqual(
      addresses?.tiers.map(({ host, port }) => [host, port]),
      ports.map((port) => ["127.0.0.1", port]),
    );
  }
  assert.equal((await apply("--protocol flask --exact --market stocks")).flags.dialect, "flask");
  const { flags, addresses } = await apply("--protocol flask");
  assert.deepEqual([flags.port, addresses], [8000, undefined]);
});

test("with --exact, --host and --port move only the front-end", async () => {
  const { flags, addresses } = await apply("--protocol flask --exact --host 127.0.0.2 --port 8000");
  assert.deepEqual([flags.host, flags.port], ["127.0.0.2", 8000]);
  assert.deepEqual(
    addresses?.tiers.map(({ host, port }) => `${host}:${port}`),
    ["127.0.0.1:20001", "127.0.0.1:20002", "127.0.0.1:20003", "127.0.0.1:10001", "127.0.0.2:8000"],
  );
});

test("--exact gives the toy store its original cache size, unless --cache is given", async () => {
  const sizes = { toystore: 64, "toystore --exact": 7, "toystore --exact --cache 3": 3, "flask --exact": 64 };
  for (const [words, size] of Object.entries(sizes))
    assert.equal((await apply(`--protocol ${words}`)).flags.cache, size, words);
});

test("--exact needs --protocol, that system's dialect, and a fixed port for each tier", async () => {
  await assert.rejects(apply("--exact"), /needs --protocol/);
  await assert.rejects(apply("--protocol flask --exact --dialect asterix"), /serves only its own clients/);
  for (const port of [0, 10001])
    await assert.rejects(apply(`--protocol flask --exact --port ${port}`), /fixed port of its own/);
});
