import assert from "node:assert/strict";
import { test } from "node:test";
import { parseCommandLine } from "../arguments/parse.ts";
import { resolveFlags } from "../arguments/settings.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { applyStandaloneFlags } from "./standalone-flags.ts";

async function resolveStandaloneFlags(...words: readonly string[]) {
  const parsed = parseCommandLine(["up", ...words]);
  assert.ok(parsed.kind === "run");
  const { flags, settings } = await resolveFlags(parsed, { BAZAAR_STANDALONE: "true" });
  return applyStandaloneFlags(flags as FlagsOf<"up">, settings);
}

test("--standalone implies one replica, one front-end and no catalog, and may be combined with flags that set the same counts", async () => {
  for (const words of [[], ["--orders=1", "--frontends=1", "--catalogs=0"]]) {
    const { flags, settings } = await resolveStandaloneFlags(...words);
    assert.partialDeepStrictEqual(flags, { orders: "1", frontends: 1, catalogs: 0 });
    assert.equal(settings.find(({ name }) => name === "catalogs")?.value, 0);
  }
});

test("--standalone is refused together with flags that ask for more processes, another log or other hosts", async () => {
  const flags = { orders: "3", frontends: "2", catalogs: "2", log: "course", join: "etcd://127.0.0.1:2379" };
  for (const [name, value] of Object.entries(flags))
    await assert.rejects(resolveStandaloneFlags(`--${name}`, value), new RegExp(`--${name} conflicts`));
});
