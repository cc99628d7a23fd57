/**
 * Fuzzes the market's internal ports with unknown and faulty peers. A peer that does not know the cluster's name is
 * rejected at the handshake. A peer that knows it is trusted, so the fuzzer sends no valid Raft message as a replica,
 * and no valid command as a front-end. It sends everything else: random bytes, and mutated frames. The only permitted
 * effect is that the peer's own connection is closed.
 */
import * as fc from "fast-check";
import { ByteReader } from "../../src/lib/bytes.ts";
import { helloFrame } from "../../src/protocol/hello.ts";
import { serviceFrames } from "../../src/protocol/service.ts";
import { buildSampleHistory, encodeWith, requestFrames } from "./corpus.ts";
import { readRaftFrame } from "./decoders.ts";
import { withLengthPrefix } from "./framing.ts";
import type { FuzzedMarket } from "./fuzzed-market.ts";
import { sendAndReceive } from "./http.ts";
import { mutationsOfCorpus, splitBytes, splitPositions } from "./mutations.ts";
import { type FuzzBudget, type FuzzResult, runCases, tryDecode } from "./target.ts";

const concurrentConnections = 8;
/** The average number of frames that the fuzzer sends per connection, including the handshake. */
const framesPerConnection = 7;

const peerRoles = ["order", "frontend", "catalog", "copier"] as const;
type Role = (typeof peerRoles)[number];

interface FuzzedConnection {
  /** The internal port of the replica or catalog to connect to. */
  readonly port: number;
  readonly role: Role;
  readonly hello: "right" | "wrong" | "none";
  readonly frames: readonly Uint8Array[];
  /** With "frames", each frame is sent with its length prefix. With "bytes", the prefix is left out. */
  readonly framing: "frames" | "bytes";
  readonly cuts: readonly number[];
}

/**
 * Whether the fuzzer may send this frame while it poses as a replica or front-end. The frame must be invalid, or affect
 * only its sender.
 */
function isHarmless(role: Role, frame: Uint8Array): boolean {
  const kind = frame[0] ?? 0;
  const body = (): ByteReader => new ByteReader(frame, 1);
  if (role === "order") return tryDecode(() => readRaftFrame(kind, body())) === undefined;
  if (role !== "frontend") return true;
  // A fake front-end may acknowledge or end its own lease, but must not submit valid commands, which would change the
  // market.
  const { acknowledgement, leaseEnd, submissions } = serviceFrames;
  if (kind === acknowledgement.kind || kind === leaseEnd.kind) return true;
  return kind !== submissions.kind || tryDecode(() => submissions.read(body())) === undefined;
}

function fuzzedConnections(ports: readonly number[]): fc.Arbitrary<FuzzedConnection> {
  const frames = fc.array(mutationsOfCorpus(requestFrames(buildSampleHistory())), { maxLength: 12 });
  return fc.record({
    port: fc.constantFrom(...ports),
    role: fc.constantFrom(...peerRoles),
    hello: fc.constantFrom("right", "right", "right", "right", "wrong", "none"),
    frames,
    framing: fc.constantFrom("frames", "frames", "frames", "bytes"),
    cuts: splitPositions,
  });
}

function encodeConnectionBytes({ role, hello, frames, framing }: FuzzedConnection, cluster: string): Buffer {
  const said = { cluster: hello === "wrong" ? "another" : cluster, role, name: "mad", id: 9, incarnation: 1 };
  const greeting = withLengthPrefix(
    Uint8Array.of(helloFrame.kind, ...encodeWith((body) => helloFrame.write(body, said))),
  );
  const harmless = hello === "right" ? frames.filter((frame) => isHarmless(role, frame)) : frames;
  const rest = harmless.map((frame) => (framing === "frames" ? withLengthPrefix(frame) : frame));
  return Buffer.concat(hello === "none" ? rest : [greeting, ...rest]);
}

export async function runWireTarget({ market }: FuzzedMarket, budget: FuzzBudget): Promise<FuzzResult> {
  const { processes } = await market.status();
  const ports = processes.filter(({ role }) => role !== "frontend").map(({ port }) => port);
  let count = 0;
  const visit = async (given: FuzzedConnection): Promise<void> => {
    // The server passes if it closes its side of the connection after the fuzzer has closed its own.
    await sendAndReceive(
      given.port,
      splitBytes(encodeConnectionBytes(given, market.clusterName), given.cuts),
      true,
    );
    count += given.frames.length + 1;
  };
  const visitors = { ...budget, count: budget.count / framesPerConnection };
  const { failures } = await runCases(
    "wire",
    visitors,
    fuzzedConnections(ports),
    visit,
    concurrentConnections,
  );
  const wrong = await market.findReplicaDifferences("--deep");
  const differences = wrong === "" ? [] : [{ what: wrong, replay: "" }];
  return { count, figures: { ports: ports.length }, failures: [...failures, ...differences] };
}
