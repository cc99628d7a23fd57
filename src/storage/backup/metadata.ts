/**
 * The metadata of a backup file, stored as JSON. The first chunk describes the market that was backed up (`MarketOrigin`),
 * and the last chunk summarises the contents.
 */
import type { Restoration } from "../../protocol/restoration.ts";
import { BackupDamaged } from "./chunks.ts";

export interface MarketOrigin {
  /** When the backup was started, in ISO 8601. */
  readonly begun: string;
  readonly market: string;
  /** The id of the cluster that was backed up. A restored cluster gets a new id. */
  readonly cluster: string;
  /** The number of order replicas that the cluster was created with. */
  readonly replicas: number;
  /**
   * The secret with which the market signs idempotency keys and order secrets. A restored cluster keeps it, so that the
   * idempotency keys and order secrets that clients hold remain valid.
   */
  readonly secret: string;
  /** The SHA-256 of the market's BAZAAR_TOKEN, if it had one, so that the restored market is protected too. */
  readonly tokenHash?: string;
  /** Earlier restorations of this market, oldest first. */
  readonly restorations: readonly Restoration[];
}

/** A summary of the state in the backup. */
export interface BackupContents {
  readonly position: number;
  readonly rules: number;
  readonly items: number;
  readonly orders: number;
  readonly cancellations: number;
  /** The number of rows in the journal, the table behind the change feed. Absent from backups of format 1. */
  readonly journal?: number;
  /** The number of stored replies to requests with idempotency keys. */
  readonly answers: number;
  /** Index of the last log entry that the state includes. */
  readonly index: number;
  readonly term: number;
}

type FieldTypes<Value> = {
  readonly [Name in keyof Value & string as object extends Pick<Value, Name> ? never : Name]:
    | "string"
    | "number"
    | "object";
};

const originFieldTypes: FieldTypes<MarketOrigin> = {
  begun: "string",
  market: "string",
  cluster: "string",
  replicas: "number",
  secret: "string",
  restorations: "object",
};

const contentsFieldTypes: FieldTypes<BackupContents> = {
  position: "number",
  rules: "number",
  items: "number",
  orders: "number",
  cancellations: "number",
  answers: "number",
  index: "number",
  term: "number",
};

export function encodeMetadata(value: MarketOrigin | BackupContents): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

export const decodeMarketOrigin = (bytes: Uint8Array): MarketOrigin =>
  decodeMetadata(bytes, originFieldTypes);
export const decodeBackupContents = (bytes: Uint8Array): BackupContents =>
  decodeMetadata(bytes, contentsFieldTypes);

/**
 * Parses a metadata chunk, and checks the types of its required fields. Unknown fields are ignored. The bytes have
 * passed their checksum, so an error here means that another program wrote them.
 */
function decodeMetadata<Value extends MarketOrigin | BackupContents>(
  bytes: Uint8Array,
  types: FieldTypes<Value>,
): Value {
  let value: Value;
  try {
    value = Object(JSON.parse(Buffer.from(bytes).toString("utf8")));
  } catch (error) {
    throw new BackupDamaged("The backup's metadata cannot be read.", error);
  }
  for (const name in types)
    if (typeof value[name] !== types[name])
      throw new BackupDamaged(`The backup's metadata lacks \`${name}\`.`);
  return value;
}
