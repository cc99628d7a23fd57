/**
 * Assembles the features into one market, and exports its types, its encodings and the function that applies entries.
 * Processes import this file, so that they need not import any feature.
 */

import { ByteReader, ByteWriter, DecodeError } from "../lib/bytes.ts";
import { type Codec, integer, type ValueOf } from "../lib/codec.ts";
import type { Actor, actorRecorded } from "../market/changes/actor.ts";
import type { ChangeRow } from "../market/changes/change.ts";
import { isStranger } from "../market/changes/stranger.ts";
import { type ApplyResult, applyBatch, type Batch } from "../market/core/apply.ts";
import type { AnyCommand } from "../market/core/command.ts";
import type { KernelCommand } from "../market/core/kernel-commands.ts";
import { assembleSchema, type Schema } from "../market/core/schema.ts";
import { createMarket, type Market, replaceMarketState } from "../market/state/market.ts";
import type {
  AnyReply,
  OneOf,
  plainReplies,
  Refused,
  Replayed,
  sessionOpened,
} from "../market/state/reply.ts";
import type { MarketState } from "../market/state/state.ts";
import type { StoredRows } from "../market/state/stored-rows.ts";
import { type RequestId, requestIdText } from "../market/values/request-id.ts";
import { safeDefaultsSince } from "../market/versions.ts";
import { features } from "./features.ts";
import { policies } from "./policies.ts";

export const schema: Schema = assembleSchema(features, policies);
export const { latestRules, rulesOf } = schema;

export const supportsRulesVersion = (version: number): boolean => version >= 1 && version <= latestRules;

type ListedFeature = (typeof features)[number];
type FeatureCommandKind = ListedFeature["commands"][number];
type CommandPolicy = (typeof policies.commands)[Command["kind"]][number];
type PolicyWithChanges = Extract<CommandPolicy, { readonly changes: unknown }>;
type FeatureTick = Extract<ListedFeature, { readonly tick: unknown }>["tick"];

export type Command = (KernelCommand | ValueOf<FeatureCommandKind>) & { readonly by?: Actor };
export type CommandOf<Kind extends Command["kind"]> = Extract<Command, { readonly kind: Kind }>;
/** The commands that carry a request id, so that a retry can get the stored reply. */
export type IdentifiedCommand = Extract<Command, { readonly id: RequestId }>;
export type Refusal =
  | OneOf<(FeatureCommandKind | CommandPolicy)["refusals"]>
  | ValueOf<Extract<ListedFeature, { readonly gate: unknown }>["gate"]["refusal"]>;
/** The union of all replies and refusals that the features' commands can produce. */
export type Decision = OneOf<FeatureCommandKind["replies"]> | Refused<Refusal>;
export type Reply =
  Decision | Replayed<Decision> | OneOf<typeof plainReplies> | ValueOf<typeof sessionOpened>;
export type JournalChangeKind = (FeatureCommandKind | PolicyWithChanges | FeatureTick)["changes"][number];
export type JournalChange = OneOf<readonly JournalChangeKind[]> | ValueOf<typeof actorRecorded>;
export type FeatureQuery = OneOf<ListedFeature["queries"]>;

/** Creates the state that a market has before its first command. */
export const emptyMarket = (): Market => createMarket(schema);

export const restoreMarket = (state: MarketState): Market => replaceMarketState(emptyMarket(), state);

/** Applies one log entry to the market (see market/core/apply.ts). */
export const apply = (market: Market, batch: Batch<Command>, stored: StoredRows): ApplyResult<Reply> =>
  applyBatch(schema, market, batch, stored) as ApplyResult<Reply>;

/**
 * Returns the rules version that the market must have adopted before this command may enter the log. Replicas that only
 * know older versions could not decode the command.
 */
export function requiredRules(command: AnyCommand): number {
  const { since } = schema.kindOf(command);
  const own = typeof since === "number" ? since : since(command);
  return Math.max(own, isStranger(command.by) || command.by?.movement ? safeDefaultsSince : 1);
}

/** Returns the commands that features want the leader to append along with the next tick. */
export function commandsProposedWithTick(market: Market): readonly Command[] {
  return schema.commands.flatMap(({ name: kind, propose }) => {
    const body = propose?.(market);
    return body === undefined ? [] : [{ kind, ...body } as Command];
  });
}

/**
 * Estimates the processing cost of a command (market/values/work.ts). If `market` is given, the estimate includes costs
 * that depend on the market's state.
 */
export function estimateCommandWork(command: AnyCommand, market?: Market): number {
  const { work, workIn } = schema.kindOf(command);
  return (typeof work === "number" ? work : work(command)) + ((market && workIn?.(market, command)) ?? 0);
}

/** Formats a command for `log show`. */
export function commandText(command: AnyCommand): string {
  const { key, buyer } = command.by ?? {};
  const by = key === undefined ? "" : `, by ${buyer === undefined ? "" : "a buyer of "}key ${key.name}`;
  const text = schema.kindOf(command).describe(command) + by;
  return command.id === undefined ? text : `${text} (${requestIdText(command.id)})`;
}

export const replyText = (reply: AnyReply): string => schema.kindOfReply(reply).describe(reply);

/** A buffer that all encoding functions in this file reuse. */
const scratchWriter = new ByteWriter(4_096);

function encode<T>(codec: Codec<T>, value: T): Uint8Array {
  scratchWriter.reset();
  codec.write(scratchWriter, value);
  return scratchWriter.copy();
}

/** Throws `DecodeError` unless the bytes are exactly one value. */
function decode<T>(codec: Pick<Codec<T>, "read">, bytes: Uint8Array): T {
  const reader = new ByteReader(bytes);
  const decoded = codec.read(reader);
  reader.end();
  return decoded;
}

export const encodeCommand = (command: Command): Uint8Array => encode(schema.command, command);
export const decodeCommand = (bytes: Uint8Array): Command => decode(schema.command, bytes) as Command;
export const encodeReply = (reply: Reply): Uint8Array => encode(schema.reply, reply);
export const decodeReply = (bytes: Uint8Array): Reply => decode(schema.reply, bytes) as Reply;

export const readChangeRow = schema.changeRow.read as (reader: ByteReader) => ChangeRow<JournalChange>;

/** The format version, which is the first byte of every entry's payload. Decoding fails for any other version. */
const batchVersion = 2;

/** Joins encoded commands into a log entry's payload. `at` is the leader's time in Unix milliseconds. */
export function encodeBatch(at: number, commands: readonly Uint8Array[]): Uint8Array {
  scratchWriter.reset();
  scratchWriter.u8(batchVersion);
  scratchWriter.varint(at);
  scratchWriter.varint(commands.length);
  // Allocate the payload at its final size, so that each command is copied only once.
  const payload = new Uint8Array(commands.reduce((size, each) => size + each.length, scratchWriter.length));
  payload.set(scratchWriter.peek());
  let offset = scratchWriter.length;
  for (const each of commands) {
    payload.set(each, offset);
    offset += each.length;
  }
  return payload;
}

function readBatch(reader: ByteReader): Batch<Command> {
  const version = reader.u8();
  if (version !== batchVersion)
    throw new DecodeError(`a log entry has the unknown format version ${version}; expected ${batchVersion}`);
  const at = reader.varint();
  const count = integer(0, reader.remaining, "a number of commands").read(reader);
  const commands: Command[] = [];
  while (commands.length < count) commands.push(schema.command.read(reader) as Command);
  return { at, commands };
}

/** Reads the leader's timestamp from an encoded batch, without decoding the commands. */
export const batchTime = (bytes: Uint8Array): number => new ByteReader(bytes, 1).varint();

export const decodeBatch = (bytes: Uint8Array): Batch<Command> => decode({ read: readBatch }, bytes);
