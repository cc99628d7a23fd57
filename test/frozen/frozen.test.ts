/**
 * Checks the frozen encodings and hashes of every released rules version. A failure means that data stored by a release
 * would be misread.
 */

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";
import { decodeBatch, encodeBatch, encodeCommand, schema } from "../../src/app/schema.ts";
import { present } from "../../src/lib/assert.ts";
import { ByteReader, ByteWriter } from "../../src/lib/bytes.ts";
import type { Codec } from "../../src/lib/codec.ts";
import { variants } from "../../src/lib/codec.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import type { Frame } from "../../src/lib/net/frame.ts";
import { cancellationRow, orderRow } from "../../src/market/tables/rows.ts";
import { copyReplies, copyRequests } from "../../src/protocol/copy.ts";
import { readRequests } from "../../src/protocol/reads/read-request.ts";
import { serviceFrames } from "../../src/protocol/service.ts";
import { type ReplaySummary, replay, withoutRemovedTables } from "./replay.test-support.ts";

const read = (name: string): Buffer => readFileSync(new URL(name, import.meta.url));
const historyFiles = readdirSync(import.meta.dirname).filter((name) => name.endsWith(".json.gz"));
const latestReleasedRules = Math.max(
  ...historyFiles.map((name) => Number(/^rules-(\d+)/.exec(name)?.[1] ?? 0)),
);

for (const name of byDepth([`rules-${latestReleasedRules}.json.gz`], historyFiles)) {
  test(`replaying the recorded history ${name} gives the same state hashes, replies, changes and tables as when it was recorded`, async () => {
    const frozen: ReplaySummary & { entries: string[] } = JSON.parse(gunzipSync(read(name)).toString());
    const entries = frozen.entries.map((hex) => new Uint8Array(Buffer.from(hex, "hex")));
    for (const entry of entries) {
      const { at, commands } = decodeBatch(entry);
      assert.deepEqual(encodeBatch(at, commands.map(encodeCommand)), entry);
    }
    const { stateHashes, digests } = await replay(entries);
    assert.deepEqual(stateHashes, frozen.stateHashes);
    assert.partialDeepStrictEqual(digests, withoutRemovedTables(frozen.digests));
  });
}

interface Sample {
  readonly type: string;
  readonly hex: string;
  readonly value: { readonly kind?: string };
}

const reviveBytes = (_: string, value: { hex?: unknown; type?: unknown } | null) =>
  typeof value?.hex === "string" && value.type === undefined
    ? new Uint8Array(Buffer.from(value.hex, "hex"))
    : value;
const samples: readonly Sample[] = read("samples.jsonl")
  .toString()
  .trim()
  .split("\n")
  .map((line) => JSON.parse(line, reviveBytes));

/** Returns a named codec for each frame type. It writes the frame's kind first, as the frozen samples do. */
const frameCodecs = (prefix: string, frames: Readonly<Record<string, Frame<unknown>>>) =>
  Object.entries(frames).map(([name, each]) => [
    `${prefix} ${name}`,
    variants(name, () => each.kind, { [each.kind]: each }),
  ]);

const codecs: Readonly<Record<string, Codec<unknown>>> = Object.fromEntries([
  ...Object.entries({ command: schema.command, reply: schema.reply, journal: schema.journalRow }),
  ...Object.entries({ orders: orderRow, cancellations: cancellationRow }),
  ...schema.tables.map(({ name, row }) => [name, row]),
  ...frameCodecs("frame", { ...serviceFrames, readRequests }),
  ...frameCodecs("copy request", copyRequests),
  ...frameCodecs("copy reply", copyReplies),
]);

test("every frozen sample of a command, reply, row or frame still encodes to the same bytes, and decodes back", () => {
  for (const { type, hex, value } of samples) {
    const codec = present(codecs[type], type);
    const writer = new ByteWriter();
    codec.write(writer, value);
    assert.equal(Buffer.from(writer.peek()).toString("hex"), hex, `${type} ${JSON.stringify(value)}`);
    assert.deepEqual(codec.read(new ByteReader(writer.finish())), value);
  }
});

test("no command or table is added to an already released rules version, and that version's settings are unchanged", () => {
  const frozen = new Set(samples.map(({ type, value }) => (type === "command" ? value.kind : type)));
  const claims = [...schema.commands, ...schema.featureTables].filter(
    ({ since }) => typeof since === "number" && since <= latestReleasedRules,
  );
  assert.deepEqual(
    claims.map(({ name }) => name).filter((name) => !frozen.has(name)),
    [],
    `their \`since\` must be ${latestReleasedRules + 1}`,
  );
  const rules: readonly object[] = JSON.parse(read("rules.json").toString());
  // Pass the values through JSON, because the frozen file has `null` in place of Infinity.
  const now = rules.map((_, i) => JSON.parse(JSON.stringify(schema.rulesOf(i + 1))));
  for (const [i, each] of rules.entries()) assert.partialDeepStrictEqual(now[i], each);
});
