/** Who may use the market: its kind of access with the limits, and its keys. */
import {
  choice,
  constant,
  type Described,
  extendedRecord,
  integer,
  list,
  optional,
  record,
  varint,
} from "../../lib/codec.ts";
import type { Position } from "../../lib/units.ts";
import { type Market, rowsOf } from "../../market/state/market.ts";
import { table } from "../../market/tables/table.ts";
import { commandPosition, hash, text } from "../../market/values/field-codecs.ts";
import { accessSince } from "../../market/versions.ts";

/** The kinds of access, from the most open to the strictest. */
export const accessKinds = ["open", "shop", "private"] as const;
export type AccessKind = (typeof accessKinds)[number];

/** Set in the level of a leadership notice, beside the index of the kind, while sales figures are hidden. */
export const figuresHiddenBit = 64;

export const scopes = ["read", "checkout", "stock", "admin", "fulfill"] as const;

/** Keys that are not revoked. */
export const keysMax = 200;
/** Beyond this, the oldest revoked key is forgotten. */
export const keyRowsMax = 500;
export const runsKept = 64;
export const limitMax = 1_000_000;

const limit = integer(0, limitMax, "a limit");

/** They do not apply to an open market. 0 turns one off. */
export const limitFields = {
  /** Requests a second at one front-end. */
  requestsPerBuyer: limit,
  requestsPerAddress: limit,
  /** Units in all active holds of a buyer. */
  unitsPerBuyer: limit,
  /** See buyer-holds.ts. */
  secondsPerItem: limit,
};

const firstAccessRow = record("the access", {
  /** There is only one row. */
  id: integer(1, 1, "the row's id"),
  kind: choice(accessKinds),
  ...limitFields,
  /** The position of the last change of this row or of a key. */
  changed: varint<Position>(),
  /** The newest runs of `up` whose `--access` was applied, so that it is applied once. */
  runs: list(varint(), 0, runsKept, "a number of runs"),
});
export const accessRow = extendedRecord(firstAccessRow, 1, { hideSalesFigures: optional(1, constant(true)) });
export type AccessRow = Described<typeof accessRow>;

/**
 * The access settings of a market that has no row. Its limits are stored with the first change, so later versions may
 * have others.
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
  later: { hideSalesFigures: ["access_privacy", "access", "hide_sales_figures"] },
  key: ["id"],
});

export const accessOf = (market: Market): AccessRow =>
  rowsOf(market, accessTable).get(1) ??
  (market.definition?.hideSalesFigures ? { ...defaultAccess, hideSalesFigures: true } : defaultAccess);

const keyScopes = list(choice(scopes), 1, scopes.length, "a number of scopes");

/** What anybody who reads the feed may know of a key. */
export const keyFacts = {
  /** The position of the command that added it. */
  id: commandPosition,
  name: text("a key's name"),
  scopes: keyScopes,
  at: varint(),
  status: choice(["active", "revoked", "suspended"]),
};

export const keyRow = record("a key", {
  ...keyFacts,
  /** Random. The key's secret follows from it and the market's secret. */
  nonce: hash,
});
export type KeyRow = Described<typeof keyRow>;

export const keysTable = table({
  name: "api_keys",
  since: accessSince,
  code: 13,
  row: keyRow,
  key: ["id"],
  problem: (rows, { position }) =>
    rows.length > keyRowsMax || rows.some(({ id }) => id > position)
      ? "too many keys, or one from the future"
      : undefined,
  // It may have been revoked after the backup was taken.
  restored: (key): KeyRow => (key.status === "active" ? { ...key, status: "suspended" } : key),
});
