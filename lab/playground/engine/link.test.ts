import assert from "node:assert/strict";
import { test } from "node:test";
import type { Action } from "../protocol.ts";
import { decodeLink, encodeLink, type RunRecord, runMicrosecondsMax } from "./link.ts";

const sampleRun: RunRecord = {
  seed: 7,
  story: "reply-lost",
  actions: [
    { atUs: 0, action: { kind: "next-step" } },
    { atUs: 250, action: { kind: "buy", item: "Lamp", quantity: 2 } },
    { atUs: 250, action: { kind: "cut", a: "leader", b: "order-1" } },
  ],
  untilUs: 900,
};
const encodeSampleLink = (changes: Partial<RunRecord> = {}): string =>
  encodeLink("0.5", { ...sampleRun, ...changes }) ?? "";

test("a playground link round-trips a run's seed, story and actions through a URL fragment", () => {
  assert.deepEqual(decodeLink("0.5", new URL(`file:///page#${encodeSampleLink()}`).hash.slice(1)), sampleRun);
  assert.equal(decodeLink("9.9", "story=leader-dies").story, "leader-dies");
});

test("a playground link that is truncated or altered at any character is refused as damaged", () => {
  const link = encodeSampleLink();
  for (let at = 0; at < link.length; at++) {
    const altered = `${link.slice(0, at)}${link[at] === "1" ? 2 : 1}${link.slice(at + 1)}`;
    for (const text of [link.slice(0, at), altered]) assert.throws(() => decodeLink("0.5", text), /damaged/);
  }
});

test("a playground link with impossible actions or times is refused even if its checksum is correct", () => {
  const only = (action: Action) => ({ actions: [{ atUs: 0, action }] });
  for (const changes of [
    only({ kind: "crowd", buyers: 1e6 }),
    only({ kind: "wipe", target: "catalog-1" }),
    { actions: sampleRun.actions.toReversed() },
    { untilUs: 249 },
    { untilUs: runMicrosecondsMax + 1 },
  ])
    assert.throws(() => decodeLink("0.5", encodeSampleLink(changes)), /damaged/);
});

test("a playground link from another version, with an unknown story, or of excessive length is refused with a specific message", () => {
  assert.throws(() => decodeLink("0.6", encodeSampleLink()), /made by version 0\.5/);
  for (const name of ["constructor", "<b>"])
    assert.throws(
      () => decodeLink("0.5", `story=${name}`),
      /^Refusal: This link names a story that does not exist/,
    );
  assert.throws(() => decodeLink("0.5", "x".repeat(1e6)), /at most 8000 characters/);
  assert.equal(encodeSampleLink({ actions: Array(1_000).fill(sampleRun.actions[0]) }), "");
});
