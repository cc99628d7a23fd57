/** The tables for access control: the access mode with its limits, and the API keys. */
import {
  type CodecValue,
  choice,
  constant,
  extendedRecord,
  integer,
  list,
  optional,
  record,
  varint,
} from "../../lib/codec.ts";
import type { Position } from "../../lib/units.ts";
import { accessKinds, type MarketDefaults } from "../../market/definition/definition.ts";
import { type Market, rowsOf } from "../../market/state/market.ts";
import type { MarketState } from "../../market/state/state.ts";
import { rowsIn, table } from "../../market/tables/table.ts";
import { commandPosition, hash, text } from "../../market/values/field-codecs.ts";
import { accessSince } from "../../market/versions.ts";

/**
 * The leader sends the access level to front-ends as a single number. This bit means that sales figures are hidden. The
 * lower bits are an index into `accessKinds`.
 */
export const figuresHiddenBit = 64;

export const scopes = ["read", "checkout", "stock", "admin", "fulfill"] as const;

/** Maximum number of API keys that are not revoked. */
export const apiKeysMax = 200;
/** Maximum number of stored API keys, including revoked ones. Beyond it, the oldest revoked key is deleted. */
export const apiKeyRowsMax = 500;
export const rememberedRunsMax = 64;
export const accessLimitMax = 1_000_000;

const limit = integer(0, accessLimitMax, "a limit");

/**
 * The limits on buyers and anonymous callers. They apply only if the market requires API keys. The value 0 disables a
 * limit.
 */
export const limitFields = {
  /** Maximum requests per second from one buyer, counted at each front-end. */
  requestsPerBuyer: limit,
  requestsPerAddress: limit,
  /** Maximum units in all active holds of a buyer. */
  unitsPerBuyer: limit,
  /** How long a buyer may hold one item in total (buyer-holds.ts). */
  secondsPerItem: limit,
};

const baseAccessRow = record("the access", {
  /** There is only one row. */
  id: integer(1, 1, "the row's id"),
  kind: choice(accessKinds),
  ...limitFields,
  /** The position of the last command that changed this row or any API key. */
  changed: varint<Position>(),
  /**
   * Each start of `bazaar up` has an id. These are the ids of the latest starts whose `--access` flag has been applied,
   * so that no start applies its flag twice.
   */
  runs: list(varint(), 0, rememberedRunsMax, "a number of runs"),
});
export const accessRow = extendedRecord(baseAccessRow, 1, {
  hideSalesFigures: optional(1, constant(true)),
});
export type AccessRow = CodecValue<typeof accessRow>;

/**
 * The access settings of a market that has never changed them. The first change stores a value for every limit, so new
 * defaults in a later release do not affect a market that has been configured.
 */
export const defaultAccess: AccessRow = {
  id: 1,
  kind: "open",
  requestsPerBuyer: 10,
  requestsPerAddress: 100,
  unitsPerBuyer: 10,
  secondsPerItem: 1_800,
  changed: 0 as Position,
  runs: [],
};

export const accessTable = table({
  name: "access",
  since: accessSince,
  code: 12,
  row: accessRow,
  key: ["id"],
});

/** The access settings of a market with this definition, until a command changes them. */
export const initialAccess = ({ access = "open", hideSalesFigures }: MarketDefaults = {}): AccessRow => ({
  ...defaultAccess,
  kind: access,
  ...(hideSalesFigures && { hideSalesFigures }),
});

export const accessSettingsOf = (market: Market): AccessRow =>
  rowsOf(market, accessTable).get(1) ?? initialAccess(market.definition);

export const accessSettingsIn = (state: MarketState): AccessRow =>
  rowsIn(state, accessTable)[0] ?? initialAccess(state.definition);

const keyScopes = list(choice(scopes), 1, scopes.length, "a number of scopes");

/** The fields of an API key that the change feed shows. */
export const publicKeyFields = {
  /** The position of the command that added the key. */
  id: commandPosition,
  name: text("a key's name"),
  scopes: keyScopes,
  at: varint(),
  status: choice(["active", "revoked", "suspended"]),
};

export const keyRow = record("a key", {
  ...publicKeyFields,
  /** The key's secret is derived from this random value and the market's secret. */
  nonce: hash,
});
export type KeyRow = CodecValue<typeof keyRow>;

export const apiKeysTable = table({
  name: "api_keys",
  since: accessSince,
  code: 13,
  row: keyRow,
  key: ["id"],
  problem: (rows, { position }) =>
    rows.length > apiKeyRowsMax || rows.some(({ id }) => id > position)
      ? "the state has too many API keys, or an API key is newer than the state"
      : undefined,
  // A restore suspends the key, because it may have been revoked after the backup was taken.
  restored: (key): KeyRow => (key.status === "active" ? { ...key, status: "suspended" } : key),
});
