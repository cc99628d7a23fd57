/** Type-level tests of the policy table. `tsc` fails if one of the deliberate mistakes below compiles. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { holdOwnerOnlyPolicy } from "../features/access/buyer-rules.ts";
import type { AnyCommand } from "../market/core/command.ts";
import type { Policy } from "../market/core/policy.ts";
import { type MarketPolicies, policies } from "./policies.ts";
import { schema } from "./schema.ts";

type Table = MarketPolicies["commands"];
const { "release-hold": release, ...others } = policies.commands;

({ ...others, "release-hold": release }) satisfies Table;
// @ts-expect-error: a command has no entry.
others satisfies Table;
// @ts-expect-error: a command is misspelt.
({ ...policies.commands, "relaese-hold": release }) satisfies Table;
// @ts-expect-error: the policy needs a field that the command lacks.
({ ...policies.commands, cancel: [holdOwnerOnlyPolicy] }) satisfies Table;
// @ts-expect-error: the policy has not declared its refusal.
({ refusals: [], decide: () => ({ reason: "hold-not-found" }) }) satisfies Policy<AnyCommand>;

test("the table of policies lists exactly the market's commands", () => {
  assert.deepEqual(Object.keys(policies.commands).sort(), schema.commands.map(({ name }) => name).sort());
});
