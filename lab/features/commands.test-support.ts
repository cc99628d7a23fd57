/** Generates random commands of the market's core and of all features, for property tests. */
import * as fc from "fast-check";
import { acknowledgement, tick } from "../../src/app/fixture.test-support.ts";
import type { Command } from "../../src/app/schema.ts";
import { strangerActor } from "../../src/market/changes/stranger.ts";
import { loadFeatureParts } from "../feature-parts.ts";

type ArbitrariesByKind = Readonly<Record<string, fc.WeightedArbitrary<Command>>>;

const acknowledgeCommand: fc.Arbitrary<Command> = fc
  .tuple(
    fc.integer({ min: 0, max: 30 }),
    fc.uniqueArray(fc.integer({ min: 0, max: 29 }), { maxLength: 5 }),
    fc.integer({ min: 2, max: 4 }),
  )
  .map(([below, open, session]) =>
    acknowledgement(
      below,
      open.filter((sequence) => sequence < below).sort((a, b) => a - b),
      session,
    ),
  );

const kernelGenerator: ArbitrariesByKind = {
  "open-session": { weight: 3, arbitrary: fc.constant({ kind: "open-session" }) },
  acknowledge: { weight: 6, arbitrary: acknowledgeCommand },
  tick: { weight: 6, arbitrary: fc.constant(tick) },
};

export const generators: ArbitrariesByKind = Object.assign(
  {},
  kernelGenerator,
  ...(await loadFeatureParts<ArbitrariesByKind>("generator.test-support.ts")),
);

const operatorKey = { id: 0, name: "local" };

/**
 * Generates the caller of a command. It is usually the operator, whose commands are accepted even when the market
 * requires API keys.
 */
const actorArbitrary = fc.oneof(
  { weight: 3, arbitrary: fc.constant(undefined) },
  { weight: 6, arbitrary: fc.constant({ key: operatorKey }) },
  fc.constant({ key: operatorKey, note: "counted" }),
  fc.constant({ key: operatorKey, movement: { method: "bank", reference: "RF-1" } } as const),
  fc.constant({ key: operatorKey, buyer: "ann" }),
  fc.constant(strangerActor),
  fc.integer({ min: 3, max: 12 }).map((id) => ({ key: { id, name: "web" } })),
);

/** Generates any command except those that bootstrap a market or change its rules version. */
export const someCommand: fc.Arbitrary<Command> = fc
  .tuple(fc.oneof(...Object.values(generators)), actorArbitrary)
  .map(([command, by]) => (by === undefined || !("id" in command) ? command : { ...command, by }));
