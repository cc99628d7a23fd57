import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { writeSupervisorFile } from "../../processes/supervisor/data-directory/supervisor-file.ts";
import { resolveFlags } from "../arguments/settings.ts";
import { examineNextStart } from "./next-start.ts";

test("the check of the next start needs none of the running market's passwords and variables", async (t) => {
  const data = mkdtempSync(join(tmpdir(), "bazaar-next-start-"));
  t.after(() => rmSync(data, { recursive: true }));
  const variables = {
    BAZAAR_DATA: data,
    BAZAAR_JOIN: "postgres://shop:password@localhost/shop",
    BAZAAR_ARCHIVE: "s3://bucket/shop",
    BAZAAR_AUTO_RESTORE: "yes",
    BAZAAR_GUARD_SELLS: "yes",
    BAZAAR_ALLOW_ORIGIN: "https://a.example,https://b.example",
    BAZAAR_TOKEN: "the-token-of-the-service",
  };
  const { settings } = await resolveFlags(
    { kind: "run", subcommand: "up", given: new Map(), operands: [] },
    variables,
  );
  writeSupervisorFile(data, { pid: 1, run: "", socket: join(data, "control.sock"), url: "", settings });
  assert.deepEqual(await examineNextStart(data), { kind: "same" });
});

test("an edited file gives advice to restart only if the change was validated", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "bazaar-next-start-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const [data, config] = [join(folder, "data"), join(folder, "bazaar.json")];
  const write = (edit: object): void => writeFileSync(config, JSON.stringify({ data: "data", ...edit }));
  mkdirSync(data);
  write({});
  const { settings } = await resolveFlags(
    { kind: "run", subcommand: "up", given: new Map(), operands: [] },
    { BAZAAR_CONFIG: config },
  );
  const running = { pid: 1, run: "", socket: join(data, "control.sock"), url: "", settings };
  writeSupervisorFile(data, running);
  for (const [edit, expected] of [
    [{ port: 1 }, { kind: "other-settings", names: ["port"] }],
    [{ data: "new" }, { kind: "other-data", current: "data" }],
    [{ exact: true }, { kind: "refused" }],
    [{ archive: "s4://x" }, { kind: "unchecked" }],
    [{ "guard-sells": true }, { kind: "unchecked" }],
  ] as const) {
    write(edit);
    assert.partialDeepStrictEqual(await examineNextStart(data), expected);
  }

  write({});
  mkdirSync(join(data, "cluster.json"));
  assert.equal((await examineNextStart(data)).kind, "refused", "an unreadable cluster.json");
  rmSync(join(data, "cluster.json"), { recursive: true });

  write({ data: "new" });
  writeSupervisorFile(data, { ...running, settings: settings.filter(({ name }) => name !== "config") });
  assert.equal((await examineNextStart(data)).kind, "other-data", "a start without --config");
});
