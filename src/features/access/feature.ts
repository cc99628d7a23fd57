/**
 * Access control: what anonymous callers may do, the API keys of the shop's own programs, and the per-buyer limits.
 * Front-ends enforce these settings in api/services/access/gate.ts.
 */

import {
  boolean,
  choice,
  constant,
  list,
  optional,
  type RecordOf,
  record,
  type ValueOf,
  varint,
} from "../../lib/codec.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import type { Position } from "../../lib/units.ts";
import {
  type AnyCommand,
  affectsAllItems,
  affectsNoItems,
  command,
  excludeFromRetryHash,
  loadsNothing,
} from "../../market/core/command.ts";
import type { Feature, RewindFork } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import { accessKinds } from "../../market/definition/definition.ts";
import { type Market, rowsOf } from "../../market/state/market.ts";
import { putRow, recordChange, removeRows, type Transaction } from "../../market/state/transaction.ts";
import { hash } from "../../market/values/field-codecs.ts";
import { singleItemWork } from "../../market/values/work.ts";
import { accessSince, integritySince, safeDefaultsSince } from "../../market/versions.ts";
import { buyerHoldsTable, forgetIdleBuyers } from "./buyer-holds.ts";
import { accessEvents, accessSettings, accessSubcommands } from "./operation.ts";
import {
  accessChanged,
  accessReply,
  keyAdded,
  keyAddedReply,
  keyChanged,
  keyChangedReply,
  keyNotFound,
  keyRevoked,
  tooManyKeys,
  unauthorized,
} from "./replies.ts";
import {
  type AccessRow,
  accessRow,
  accessSettingsOf,
  accessTable,
  apiKeyRowsMax,
  apiKeysMax,
  apiKeysTable,
  figuresHiddenBit,
  type KeyRow,
  keyRow,
  limitFields,
  publicKeyFields,
  rememberedRunsMax,
} from "./tables.ts";

const commandDefaults = {
  since: accessSince,
  loads: loadsNothing,
  affects: affectsNoItems,
  work: singleItemWork,
} as const;

type AccessChange = Partial<Omit<AccessRow, "hideSalesFigures">> & { readonly hideSalesFigures?: boolean };

/**
 * Updates the access row. Its `changed` position always advances, which tells front-ends that their cached copy is
 * outdated.
 */
function storeAccess(transaction: Transaction, changes: AccessChange): AccessRow {
  const { hideSalesFigures, ...others } = { ...accessSettingsOf(transaction.market), ...changes };
  const access = {
    ...others,
    changed: transaction.market.position,
    ...(hideSalesFigures && { hideSalesFigures }),
  };
  putRow(transaction, accessTable, access);
  return access;
}

function storeKey(
  transaction: Transaction,
  change: typeof keyAdded | typeof keyChanged,
  key: KeyRow,
): KeyRow {
  const { nonce: _, ...facts } = key;
  putRow(transaction, apiKeysTable, key);
  storeAccess(transaction, {});
  recordChange<{ kind: string; key: RecordOf<typeof publicKeyFields> }>(transaction, change, { key: facts });
  return key;
}

const addKey = command({
  ...commandDefaults,
  kind: "add-key",
  code: 34,
  since: accessSince,
  from: "client",
  body: { name: publicKeyFields.name, scopes: publicKeyFields.scopes, nonce: excludeFromRetryHash(hash) },
  replies: [keyAddedReply],
  refusals: [tooManyKeys],
  changes: [keyAdded],
  decide(transaction, { name, scopes, nonce }) {
    const { market, at } = transaction;
    const keys = rowsOf(market, apiKeysTable);
    const revoked = keys.all(({ status }) => status === "revoked");
    if (keys.size - revoked.length >= apiKeysMax) return { reason: "too-many-keys" } as const;
    if (keys.size >= apiKeyRowsMax && revoked[0] !== undefined)
      removeRows(transaction, apiKeysTable, revoked[0].id);
    const key = storeKey(transaction, keyAdded, {
      id: market.position,
      name,
      scopes,
      at,
      status: "active",
      nonce,
    });
    return { kind: "key-added", key } as const;
  },
  describe: ({ name, scopes }) => `add key ${name} for ${scopes.join(", ")}`,
});

/** Revokes an API key, or makes a suspended key active again. Revocation is permanent. */
const changeKey = command({
  ...commandDefaults,
  kind: "change-key",
  code: 35,
  from: "client",
  body: { key: varint<Position>(), status: choice(["revoked", "active"]) },
  replies: [keyChangedReply],
  refusals: [keyNotFound, keyRevoked],
  changes: [keyChanged],
  decide(transaction, { key: id, status }) {
    const key = rowsOf(transaction.market, apiKeysTable).get(id);
    if (key === undefined) return { reason: "key-not-found" } as const;
    if (key.status === status) return { kind: "key-changed", key } as const;
    if (key.status === "revoked") return { reason: "key-revoked" } as const;
    return { kind: "key-changed", key: storeKey(transaction, keyChanged, { ...key, status }) } as const;
  },
  describe: ({ key, status }) => `${status === "active" ? "resume" : "revoke"} key ${key}`,
});

function changeAccess(transaction: Transaction, changes: AccessChange): AccessRow {
  const access = storeAccess(transaction, changes);
  recordChange(transaction, accessChanged, { access });
  return access;
}

const setAccess = command({
  ...commandDefaults,
  // Invalidate every item. Cached replies may show what the new settings hide.
  affects: affectsAllItems,
  kind: "set-access",
  code: 36,
  since: ({ changes }) => (changes.hideSalesFigures === undefined ? accessSince : integritySince),
  from: "client",
  body: {
    changes: record("a change of the access", {
      kind: optional(1, choice(accessKinds)),
      requestsPerBuyer: optional(2, limitFields.requestsPerBuyer),
      requestsPerAddress: optional(4, limitFields.requestsPerAddress),
      unitsPerBuyer: optional(8, limitFields.unitsPerBuyer),
      secondsPerItem: optional(16, limitFields.secondsPerItem),
      hideSalesFigures: optional(32, boolean),
    }),
  },
  replies: [accessReply],
  refusals: [],
  changes: [accessChanged],
  decide: (transaction, { changes }) =>
    ({ kind: "access", access: changeAccess(transaction, changes) }) as const,
  describe: ({ changes }) =>
    `set access: ${Object.entries(changes)
      .map((change) => change.join(" "))
      .join(", ")}`,
});

/**
 * Applies `up --access` or `--min-access`. Every front-end submits this command, but it takes effect only once per run
 * of `up`. So a restarted front-end does not undo a later change of the access mode.
 */
const applyStartupAccessFlag = command({
  ...commandDefaults,
  affects: affectsAllItems,
  kind: "start-access",
  code: 37,
  since: accessSince,
  from: "frontend",
  body: { access: choice(accessKinds), run: varint() },
  later: { code: 231, body: { isMinimum: optional(1, constant(true)) } },
  replies: [],
  refusals: [],
  changes: [accessChanged],
  decide(transaction, { access: requested, run, isMinimum }) {
    const before = accessSettingsOf(transaction.market);
    if (before.runs.includes(run)) return;
    const isStricter = accessKinds.indexOf(before.kind) > accessKinds.indexOf(requested);
    const kind = isMinimum && isStricter ? before.kind : requested;
    const runs = [...before.runs, run].slice(-rememberedRunsMax);
    (before.kind === kind ? storeAccess : changeAccess)(transaction, { kind, runs });
  },
  describe: ({ access, isMinimum }) => `start with access ${access}${isMinimum ? " or stricter" : ""}`,
});

/** The access settings and API keys: everything that a front-end needs to authorise a request. */
export const accessState = record("the access and its keys", {
  access: accessRow,
  keys: list(keyRow, 0, apiKeyRowsMax, "a number of keys"),
});

const accessQuery = query({
  kind: "access",
  code: 20,
  fields: {},
  row: accessState,
  run: (market) => [{ access: accessSettingsOf(market), keys: rowsOf(market, apiKeysTable).all() }],
});

/**
 * A point-in-time restore rolls the market back, but must not roll back its access control. Returns the commands that
 * give the restored `market` the access mode, limits and API key revocations of `newest`.
 */
function commandsToKeepAfterRestore(
  market: Market,
  newest: Market,
  fork?: RewindFork,
): readonly AnyCommand[] {
  const settingsOf = (of: Market): AccessChange => {
    const { id: _, changed: _changed, runs: _runs, ...settings } = accessSettingsOf(of);
    return accessSettingsOf(market).hideSalesFigures ? { hideSalesFigures: false, ...settings } : settings;
  };
  const [own, other] = [settingsOf(market), settingsOf(newest)];
  const shared = (fork ?? market).position;
  const hasChanged = (of: Market): boolean => accessSettingsOf(of).changed > shared;
  const isSame = JSON.stringify(own) === JSON.stringify(other) || (fork && !hasChanged(newest));
  const isContested = fork && !isSame && hasChanged(market);
  if (isContested)
    fork.warn(
      `The two histories have different access settings. The restored market has the stricter kind of access, and its own limits. Check them with ${quoteCommand("access")}.`,
    );
  const stricter = {
    kind: accessKinds.findLast((kind) => kind === own.kind || kind === other.kind),
    ...(other.hideSalesFigures && { hideSalesFigures: true }),
  };
  // Only revoked keys are ever deleted, so a missing key counts as revoked.
  const isRevoked = (id: Position): boolean =>
    id <= shared && (rowsOf(newest, apiKeysTable).get(id)?.status ?? "revoked") === "revoked";
  const revoked = rowsOf(market, apiKeysTable).all(({ id, status }) => status !== "revoked" && isRevoked(id));
  const setting = { kind: "set-access", changes: isContested ? stricter : other };
  return [
    ...(isSame ? [] : [setting]),
    ...revoked.map(({ id: key }) => ({ kind: "change-key", key, status: "revoked" })),
  ];
}

type GateChange = ValueOf<typeof keyAdded | typeof keyChanged | typeof accessChanged>;

const accessAfter = (market: Market, later?: readonly GateChange[]): AccessRow =>
  later?.findLast((change) => "access" in change)?.access ?? accessSettingsOf(market);

const keyAfter = (
  market: Market,
  id: number,
  later?: readonly GateChange[],
): Pick<KeyRow, "status"> | undefined =>
  later?.filter((change) => "key" in change).findLast(({ key }) => key.id === id)?.key ??
  rowsOf(market, apiKeysTable).get(id);

export const access = {
  name: "access",
  tables: [accessTable, apiKeysTable, buyerHoldsTable],
  commands: [addKey, changeKey, setAccess, applyStartupAccessFlag],
  queries: [accessQuery],
  subcommands: accessSubcommands,
  settings: accessSettings,
  events: accessEvents,
  tick: { changes: [], affects: affectsNoItems, run: forgetIdleBuyers },
  rewind: { carryOver: commandsToKeepAfterRestore },
  gate: {
    state(market) {
      const { changed, kind, hideSalesFigures } = accessSettingsOf(market);
      const level = accessKinds.indexOf(kind);
      const rulesForKind = kind === "open" ? 1 : accessSince;
      const rules = Math.max(
        rulesForKind,
        hideSalesFigures ? integritySince : 1,
        market.definition?.access ? safeDefaultsSince : 1,
      );
      return { changed, level: hideSalesFigures ? level | figuresHiddenBit : level, rules };
    },
    refusal: unauthorized,
    changes: [keyAdded, keyChanged, accessChanged],
    // The front-end has already checked the API key, but the key may have been revoked while the command was in flight.
    admits(market, { kind, id, by }, later?: readonly GateChange[]) {
      // Distinguish client commands from the market's internal ones. Every client command except `forget-customer` has
      // a request id.
      const isRequest = id !== undefined || kind === "forget-customer";
      if (by?.key === undefined) return !isRequest || accessAfter(market, later).kind === "open";
      return by.key.id === 0 || keyAfter(market, by.key.id, later)?.status === "active";
    },
  },
} as const satisfies Feature;
