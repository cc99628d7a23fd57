/** The replies and change-feed records of the commands that manage API keys and access settings. */

import { choice, type RecordOf, record, varint } from "../../lib/codec.ts";
import { change } from "../../market/changes/change.ts";
import { asTransient, refusal, reply } from "../../market/state/reply.ts";
import { type AccessRow, accessRow, keyRow, publicKeyFields } from "./tables.ts";

/** Builds an API key as the API shows it. */
export function keyForApi<Secret extends string = never>(
  { id, name, scopes, status, at }: RecordOf<typeof publicKeyFields>,
  secret?: Secret,
) {
  return { id, name, scopes, status, secret, addedAt: new Date(at).toISOString() };
}

export function accessForApi({ id: _, changed: __, runs: ___, ...shown }: AccessRow) {
  return shown;
}

const keyReply = <const Kind extends string>(kind: Kind, code: number) =>
  reply({
    kind,
    code,
    fields: { key: keyRow },
    remembered: "reply",
    describe: ({ key }) => `key ${key.id} is ${key.status}`,
  });

export const keyAddedReply = keyReply("key-added", 42);
export const keyChangedReply = keyReply("key-changed", 43);

export const accessReply = reply({
  kind: "access",
  code: 44,
  fields: { access: accessRow },
  remembered: "reply",
  describe: ({ access }) => `access is ${access.kind}`,
});

const keyChange = <const Kind extends string>(kind: Kind, code: number) =>
  change({
    kind,
    code,
    fields: { key: record("a key", publicKeyFields) },
    personal: undefined,
    stockMovements: () => [],
    show: ({ key }) => ({ number: key.id, details: { key: keyForApi(key) } }),
  });

export const keyAdded = keyChange("key-added", 12);
export const keyChanged = keyChange("key-changed", 13);

export const accessChanged = change({
  kind: "access-changed",
  code: 14,
  fields: { access: accessRow },
  personal: undefined,
  stockMovements: () => [],
  show: ({ access }) => ({ number: 0, details: { access: accessForApi(access) } }),
});

export const unauthorized = asTransient(refusal("unauthorized", 46, {}));
export const keyNotFound = refusal("key-not-found", 43, {});
export const keyRevoked = refusal("key-revoked", 44, {});
export const tooManyKeys = refusal("too-many-keys", 42, {});

/**
 * Refuses a hold that exceeds a per-buyer limit. `allowed` is the limit, and `available` is how much of it the buyer
 * has left. The buyer regains some allowance within `ticks` seconds.
 */
export const buyerLimit = asTransient(
  refusal(
    "buyer-limit",
    45,
    { limit: choice(["units", "seconds", "items"]), allowed: varint(), available: varint(), ticks: varint() },
    ({ limit, allowed }) => `${allowed} ${limit} at most`,
  ),
);
