/** Fuzz targets for the PyRO wire: the parser of Python literals, the frame decoders, and a daemon in memory. */
import assert from "node:assert/strict";
import { deflateSync } from "node:zlib";
import * as fc from "fast-check";
import { converse, frameOf, handshake } from "../../published/pyro/fixture.test-support.ts";
import { frameFlags, frameTypes, readFrames } from "../../published/pyro/frame.ts";
import { parseLiteral, writeLiteral } from "../../published/pyro/literal.ts";
import { decodeCall, decodeRefusal, decodeResult, serializers } from "../../published/pyro/payload.ts";
import { DecodeError } from "../../src/lib/bytes.ts";
import { mutationsOfCorpus, splitBytes, splitPositions } from "./mutations.ts";
import { defineCaseTarget, type Target, tryDecode } from "./target.ts";

const literals = [
  "# serpent utf-8 python3.2\n('shop','echo',('FishCo',-1.5e-07),{'a':None})",
  "('Pyro.NameServer','lookup',('shop',True),{})",
  "{'name':{0:'é',1000:\"'\"},'__proto__':{1,2},'n':{'__class__':'float','value':'nan'}}",
  String.raw`['\x00\u2028\U0001f98a\101\n\\\'',(),(False,),1e30000]`,
  "[".repeat(62) + "]".repeat(62),
].map((text) => Buffer.from(text));

const frames = [
  handshake,
  ...literals.flatMap((bytes) => [
    frameOf(bytes),
    frameOf(deflateSync(bytes), { flags: frameFlags.compressed }),
  ]),
  frameOf(
    { object: "shop", method: "echo", params: [1], kwargs: {} },
    { serializer: serializers.json },
    { trace: "1" },
  ),
  frameOf(["shop", "echo", [], {}], { flags: frameFlags.oneway }),
  frameOf(
    { __class__: "builtins.KeyError", args: [1] },
    { type: frameTypes.result, flags: frameFlags.exception },
  ),
  frameOf(Buffer.from("z\x02no"), { type: frameTypes.refused, serializer: serializers.marshal }),
  frameOf(Buffer.from("ping"), { type: frameTypes.ping }),
];

function checkLiteral(bytes: Uint8Array): boolean {
  const parsed = tryDecode(() => parseLiteral(Buffer.from(bytes).toString()));
  if (parsed) assert.deepEqual(parseLiteral(writeLiteral(parsed.value)), parsed.value);
  return parsed !== undefined;
}

async function checkFrames([bytes, positions]: [Uint8Array, readonly number[]]): Promise<boolean> {
  // The daemon catches every error, so only direct calls show a decoder that throws the wrong kind.
  try {
    for await (const frame of readFrames([Buffer.from(bytes)], 4_096))
      for (const decode of [decodeCall, decodeResult, decodeRefusal]) tryDecode(() => decode(frame));
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
  const replies = await converse([handshake, ...splitBytes(bytes, positions)]);
  const results = replies.filter(({ type }) => type === frameTypes.result).map(decodeResult);
  assert.doesNotMatch(JSON.stringify(results), /RuntimeError/);
  return replies.length > 1;
}

export const pyroTargets = (): Target[] => [
  defineCaseTarget("pyro/literals", "texts", 50_000, mutationsOfCorpus(literals), checkLiteral),
  defineCaseTarget(
    "pyro/frames",
    "frames",
    20_000,
    fc.tuple(mutationsOfCorpus(frames), splitPositions),
    checkFrames,
  ),
];
