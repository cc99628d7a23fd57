/** Fixtures shared by the tests of the etcd and PostgreSQL drivers. */

import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { sourceFileVariable } from "../../../lib/command-line/setting.ts";
import { logIndex, replicaId, term } from "../../../lib/units.ts";
import { openEngine } from "../open-engine.ts";
import type { Chunk, Engine, LogRecord } from "./engine.ts";

export const firstRecord: LogRecord = {
  sequence: 1,
  term: term(1),
  leader: replicaId(1),
  incarnation: 1,
  last: logIndex(0),
  released: logIndex(0),
  leasesEnded: false,
  base: { index: logIndex(0), term: term(0) },
  bytes: 0,
  baseBytes: 0,
};

/**
 * A sample chunk of the log. Its only entry contains all 256 byte values, to test that drivers store binary data
 * unchanged.
 */
export const firstChunk: Chunk = {
  first: logIndex(1),
  term: term(1),
  payloads: [Uint8Array.from({ length: 256 }, (_, i) => i)],
  bytesBefore: 0,
};

/** Opens an engine that is closed after the test. The default timeout is long enough for a busy machine. */
export function openTestEngine(t: TestContext, url: string, timeoutMs = 20_000): Engine {
  const engine = openEngine(url, timeoutMs);
  t.after(() => engine.close());
  return engine;
}

export async function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  const limitMs = performance.now() + 30_000;
  while (!(await condition())) {
    assert.ok(performance.now() < limitMs, `waited in vain for ${condition}`);
    await sleep(10);
  }
}

/** Sets the variables as `up` does for BAZAAR_LOG_PASSWORD_FILE, until the test ends. Returns the file's path. */
export function usePasswordFile(t: TestContext, password: string): string {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-password-"));
  const file = join(directory, "password");
  writeFileSync(file, password);
  const variables = { BAZAAR_LOG_PASSWORD: password, [sourceFileVariable("BAZAAR_LOG_PASSWORD")]: file };
  Object.assign(process.env, variables);
  t.after(() => {
    for (const name of Object.keys(variables)) delete process.env[name];
    rmSync(directory, { recursive: true });
  });
  return file;
}

/** Checks on an empty log that a write which expects another record with the same sequence number changes nothing. */
export async function assertComparesRecords(engine: Engine): Promise<void> {
  // The fields are stored in another order than that of a decoded record.
  assert.ok(await engine.write({ ...firstRecord, cluster: "new" }, undefined));
  const second = { ...firstRecord, sequence: 2 };
  assert.equal(await engine.write(second, firstChunk, { ...firstRecord, cluster: "old" }), false);
  assert.deepEqual(await engine.chunks(logIndex(0), 1_000), []);
  assert.ok(await engine.write(second, firstChunk, await engine.read()));
  assert.ok(await engine.write({ ...second, sequence: 3 }, undefined, second));
}
