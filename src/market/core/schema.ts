/**
 * Builds the market's schema: the codecs and look-up tables for all commands, replies and tables. They are collected
 * from the market's core and from every feature.
 */

import { assert, present } from "../../lib/assert.ts";
import { ByteWriter, DecodeError } from "../../lib/bytes.ts";
import { type Codec, list, type Member, record, union, varint } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { orderNumber, type Position, type Ticks } from "../../lib/units.ts";
import { type Actor, actor, actorCode, actorRecorded, withActors } from "../changes/actor.ts";
import type { AnyChange, ChangeKind } from "../changes/change.ts";
import { orderCancelled, orderPlaced } from "../changes/order-changes.ts";
import { termDeclarations } from "../items/term-declarations.ts";
import { buildRulesPerVersion, kernelRules, type RuleSet } from "../rules.ts";
import {
  type AnyRefusal,
  type AnyReply,
  type Outcome,
  plainReplies,
  type Refused,
  type ReplyKind,
  refusedReply,
  reply,
  type StoredReply,
} from "../state/reply.ts";
import type { MarketState } from "../state/state.ts";
import type { StateSchema } from "../state/state-schema.ts";
import { itemsTable, sessionsTable } from "../tables/rows.ts";
import { createRowHasher, type Table } from "../tables/table.ts";
import { commandPosition, hash } from "../values/field-codecs.ts";
import { storedReplyId } from "../values/request-id.ts";
import * as namedVersions from "../versions.ts";
import type { AnyCommand, CommandKind } from "./command.ts";
import type { AccessControlRules, Feature } from "./feature.ts";
import { kernelCommands } from "./kernel-commands.ts";
import { type AnyPolicyTable, type StockReleaseHandler, withPolicies } from "./policy.ts";
import type { QueryKind } from "./query.ts";

export interface Schema extends StateSchema {
  readonly features: readonly Feature[];
  readonly commands: readonly CommandKind[];
  readonly queries: readonly QueryKind[];
  /**
   * Encodes and decodes any command, without needing a length prefix. Reading throws `DecodeError` for anything that
   * `apply` cannot process.
   */
  readonly command: Codec<AnyCommand>;
  readonly reply: Codec<AnyReply>;
  kindOf(command: AnyCommand): CommandKind;
  kindOfReply(reply: AnyReply): ReplyKind;
  readonly onStockReleased: readonly StockReleaseHandler[];
  readonly gate: AccessControlRules | undefined;
  /** Whether the reply is a refusal that is not stored for retries. */
  isTransient(reply: AnyReply): boolean;
  /** Hashes what the client requested, to tell a retry from a different request with the same id. */
  bodyHash(command: AnyCommand): Hash128;
}

const byKind = ({ kind }: { readonly kind: string }): string => kind;

/** Returns a function that finds a declaration, such as a command's, by its name. */
function createLookup<T extends { readonly name: string }>(described: readonly T[]): (name: string) => T {
  const byName = new Map(described.map((each) => [each.name, each]));
  return (name) => present(byName.get(name), name);
}

/**
 * Returns the newest rules version in versions.ts, in a rule set, or in the `since` of a table, command or term. A
 * `since` that is a function is ignored here, so it must return constants of versions.ts.
 */
function latestRulesOf(features: readonly Feature[]): number {
  const versions = [kernelRules, ...features.flatMap(({ rules }) => rules ?? [])].flatMap(({ changes }) =>
    Object.keys(changes),
  );
  const parts = features.flatMap(({ tables, commands }) => [...tables, ...commands]);
  return Math.max(
    ...Object.values(namedVersions),
    ...Object.values(termDeclarations).map(({ since }) => since),
    ...versions.map(Number),
    ...parts.map(({ since }) => (typeof since === "number" ? since : 1)),
  );
}

/**
 * The first byte of a stored reply that consists only of an order's number. Replies stored in full use the other codes.
 */
const orderOutcomeCodes = { order: 0, cancellation: 9 } as const;

function storedReplyCodec(replies: readonly ReplyKind[]): Codec<StoredReply> {
  const remembered = replies.filter((each) => each.remembered === "reply");
  for (const { name, code, other } of remembered)
    assert(
      code !== orderOutcomeCodes.order && code !== orderOutcomeCodes.cancellation && other === undefined,
      `an answer: the code ${code} of ${name} is taken, or it has a second code, which \`read\` does not know`,
    );
  const written = union("an answer", byKind, remembered);
  const outcome: Codec<Outcome> = {
    write(writer, value) {
      if (value.kind === "reply") return written.write(writer, value.reply);
      writer.u8(orderOutcomeCodes[value.kind]);
      writer.varint(value.number);
    },
    read(reader) {
      const code = reader.u8();
      if (code === orderOutcomeCodes.order) return { kind: "order", number: orderNumber(reader.varint()) };
      if (code === orderOutcomeCodes.cancellation)
        return { kind: "cancellation", number: orderNumber(reader.varint()) };
      const found = remembered.find((each) => each.code === code);
      if (found === undefined) throw new DecodeError(`a stored reply has the unknown kind ${code}`);
      return { kind: "reply", reply: found.codec.read(reader) };
    },
  };
  return record("an answer", {
    id: storedReplyId,
    body: hash,
    tick: varint<Ticks>(),
    position: varint<Position>(),
    outcome,
  });
}

function buildReplyCodecs(
  commands: readonly CommandKind[],
  gate: AccessControlRules | undefined,
): Pick<Schema, "answer" | "answerHash" | "reply" | "kindOfReply" | "isTransient"> {
  const refusals = [...commands.flatMap((each) => each.refusals), ...(gate ? [gate.refusal] : [])];
  const refusalNamed = createLookup(refusals);
  const describe = (refusal: AnyRefusal): string => {
    const detail = refusalNamed(refusal.reason).describe?.(refusal);
    return detail === undefined ? refusal.reason : `${refusal.reason}: ${detail}`;
  };
  const refused = refusedReply(
    union("a refusal", ({ reason }) => reason, refusals),
    describe,
  );
  const decided: readonly ReplyKind[] = [refused, ...commands.flatMap((each) => each.replies)];
  const answer = storedReplyCodec(decided);
  const replayed = reply({
    kind: "replayed",
    code: 4,
    fields: { answer },
    remembered: "never",
    describe: (each) => `answered before, at position ${each.answer.position}`,
  });
  const replies: readonly ReplyKind[] = [...decided, replayed, ...plainReplies];
  const replyNamed = createLookup(replies);
  const kindOfReply = ({ kind }: AnyReply): ReplyKind => replyNamed(kind);
  const isTransient = (reply: AnyReply): boolean => {
    const refusal = reply.kind === "refused" && (reply as Refused).refusal;
    return refusal && refusalNamed(refusal.reason).isTransient?.(refusal) === true;
  };
  return {
    answer,
    answerHash: createRowHasher(3, answer),
    reply: union("a reply", byKind, replies),
    kindOfReply,
    isTransient,
  };
}

function buildChangeCodecs(
  changes: readonly ChangeKind[],
): Pick<
  Schema,
  "journalRow" | "journalHash" | "changeRow" | "stockMovements" | "personalField" | "kindOfChange"
> {
  const listOf = (kinds: readonly Member<AnyChange>[]) => list(union("a change", byKind, kinds), 1);
  const recorded = changes.filter((each) => each !== orderPlaced && each !== orderCancelled);
  const journalRow = record("a row of the journal", {
    position: commandPosition,
    at: varint(),
    entries: listOf(recorded),
  });
  const changeNamed = createLookup(changes);
  return {
    journalRow,
    journalHash: createRowHasher(6, journalRow),
    changeRow: record("a row of the feed", {
      position: varint<Position>(),
      at: varint(),
      changes: listOf(changes),
    }),
    stockMovements: (change) => changeNamed(change.kind).stockMovements(change),
    kindOfChange: (change) => changeNamed(change.kind),
    personalField: (change) => changeNamed(change.kind).personal,
  };
}

/**
 * Table codes reserved for the row hashes of orders, stored replies, cancellations and journal rows. No feature's table
 * may use them.
 */
const reservedTableCodes = [2, 3, 4, 6];

/** The fields of a `MarketState` that are not tables. No table may have one of these names. */
const stateFields = ["definition", "sessionAnswers", "counters"] satisfies (keyof MarketState)[];

/** Asserts that names and codes are unique. Skips those that a `union` codec already checks. */
function assertUniqueNamesAndCodes(
  features: readonly Feature[],
  tables: readonly Table[],
  ruleSets: readonly RuleSet[],
): void {
  for (const { name, code = 0 } of tables) assert(code <= 0xff, `the code ${code} of ${name} is above 255`);
  const namesByKind: Readonly<Record<string, readonly (string | number)[]>> = {
    feature: features.map(({ name }) => name),
    "table code": [...reservedTableCodes, ...tables.flatMap(({ code }) => code ?? [])],
    table: [...stateFields, ...tables.map(({ name }) => name)],
    rule: ["version", ...ruleSets.flatMap(({ first }) => Object.keys(first))],
    subcommand: features.flatMap(({ subcommands = {} }) => Object.keys(subcommands)),
    setting: features.flatMap(({ settings = {} }) => Object.keys(settings)),
    event: features.flatMap(({ events = {} }) => Object.keys(events)),
    gauge: features.flatMap(({ gauges = {} }) => Object.keys(gauges)),
  };
  for (const [kind, names] of Object.entries(namesByKind)) {
    const repeated = names.find((each, i) => names.indexOf(each) < i);
    assert(repeated === undefined, `the ${kind} ${repeated} is taken`);
  }
}

/** Combines features and policies into a schema. Throws if two descriptions have the same name or code. */
export function assembleSchema(features: readonly Feature[], policies: AnyPolicyTable): Schema {
  const latestRules = latestRulesOf(features);
  const ruleSets = [kernelRules, ...features.flatMap(({ rules }) => rules ?? [])];
  const versions = buildRulesPerVersion(ruleSets, latestRules);
  const featureTables = features.flatMap((feature) => feature.tables).sort((a, b) => a.since - b.since);
  const tables = [itemsTable, sessionsTable, ...featureTables];
  assertUniqueNamesAndCodes(features, tables, ruleSets);
  const queries = features.flatMap((each) => each.queries);
  // Called only because it throws if two queries have the same code or name. The codec that is really used is built in
  // protocol/reads/read-request.ts.
  union("a query", byKind, queries);
  const commands: readonly CommandKind[] = [
    ...kernelCommands(features, latestRules),
    ...features.flatMap((each) => each.commands),
  ].map((kind: CommandKind) => withPolicies(kind, policies));
  assert(
    commands.every(({ code, other }) => code !== actorCode && other?.code !== actorCode),
    `a command: the code ${actorCode} is taken`,
  );
  const gate = features.find((feature) => feature.gate !== undefined)?.gate;
  const commandNamed = createLookup(commands);
  const body = union(
    "a command",
    byKind,
    commands.map((each) => each.body),
  );
  const scratch = new ByteWriter(4_096);
  return {
    features,
    latestRules,
    rulesOf(version) {
      const rules = versions[version - 1];
      assert(
        rules !== undefined,
        () => `unknown rules version ${version}: this program knows versions 1 to ${latestRules}`,
      );
      return rules;
    },
    tables,
    featureTables,
    tableNamed: createLookup(tables),
    commands,
    queries,
    command: withActors(union("a command", byKind, commands)),
    kindOf: ({ kind }) => commandNamed(kind),
    bodyHash(command) {
      scratch.reset();
      body.write(scratch, commandNamed(command.kind).retriedAs?.(command) ?? command);
      // Include the sender in the hash, but leave out the API key, so that a retry may use a different key.
      if ((command.by?.buyer ?? command.by?.note ?? command.by?.movement) !== undefined) {
        const { key: _, ...others } = command.by as Actor;
        actor.write(scratch, others);
      }
      return scratch.hash();
    },
    gate,
    onStockReleased: policies.onStockReleased,
    ...buildReplyCodecs(commands, gate),
    ...buildChangeCodecs(
      [
        ...commands,
        ...features.flatMap(({ tick }) => tick ?? []),
        ...policies.onStockReleased,
        { changes: [actorRecorded] },
      ].flatMap((each) => each.changes),
    ),
  };
}
