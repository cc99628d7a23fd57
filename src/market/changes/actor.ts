/**
 * An actor records who sent a command (API key and buyer), the sender's note, and how its money moved. Any command may
 * carry an actor. If the command changes something, the actor is stored at the command's position, and the change feed
 * shows it with each of the command's changes.
 */
import type { ByteWriter } from "../../lib/bytes.ts";
import {
  type Codec,
  type CodecValue,
  choice,
  flag,
  optional,
  record,
  type ValueOf,
  varint,
} from "../../lib/codec.ts";
import type { Position } from "../../lib/units.ts";
import { movementMethods } from "../tables/book-change.ts";
import { commandPosition, orderFields, personalText, text } from "../values/field-codecs.ts";
import { type ChangeRow, change } from "./change.ts";

/** The API key that sent a command. `id` is 0 for a credential that the market does not store. */
const actingKey = record("a key", { id: varint(), name: text("a key's name") });

/** Set only when a restore reapplies a command: the command's position in the original market. */
const carriedFrom = optional(8, varint<Position>());

const method = choice(movementMethods);
const movementReference = optional(1, personalText("a reference"));

export const actor = record("an actor", {
  key: optional(1, actingKey),
  /** The buyer who sent the command, if any. The buyer's token was signed with the API key in `key`. */
  buyer: optional(2, personalText("a buyer")),
  note: optional(4, personalText("a note")),
  carriedFrom,
  /** Describes the money that the command moves outside the payment provider. It decides nothing. */
  movement: optional(16, record("a movement", { method, reference: movementReference })),
});
export type Actor = CodecValue<typeof actor>;

/** The byte that starts an encoded actor in front of a command. No command uses it as its code. */
export const actorCode = 0xff;

/** Writes the actor prefix, which precedes the command's own bytes. */
export function writeActor(writer: ByteWriter, by: Actor | undefined): void {
  if (by === undefined) return;
  writer.u8(actorCode);
  actor.write(writer, by);
}

/** Extends a command codec with an optional actor prefix. */
export function withActors<C extends { readonly by?: Actor }>(command: Codec<C>): Codec<C> {
  return {
    write(writer, value) {
      writeActor(writer, value.by);
      command.write(writer, value);
    },
    read(reader) {
      if (!reader.skipIf(actorCode)) return command.read(reader);
      const by = actor.read(reader);
      return Object.assign(command.read(reader), { by });
    },
  };
}

/**
 * The journal record of who sent a command. The feed shows it as part of the command's other changes, not as a separate
 * change.
 */
export const actorRecorded = change({
  kind: "acted",
  code: 11,
  fields: {
    key: optional(1, actingKey),
    /**
     * Set if a buyer sent the command. The buyer's name is not stored here: it is the customer in the command's other
     * changes, where it can be erased.
     */
    isBuyer: flag(2),
    /**
     * The note that the caller attached to the command. Its text is in `reference`, and `customer` names the customer
     * of the affected order. Erasing any customer whom the command concerned removes these texts.
     */
    note: optional(
      4,
      record("a note", {
        position: commandPosition,
        reference: orderFields.reference,
        customer: orderFields.customer,
        movementReference,
      }),
    ),
    carriedFrom,
    method: optional(16, method),
  },
  personal: "note",
  stockMovements: () => [],
  show: () => ({ number: 0 }),
});

export type RecordedActor = ValueOf<typeof actorRecorded>;

export const describedMovement = (acted: RecordedActor | undefined) =>
  acted?.method && { method: acted.method, reference: acted.note?.movementReference };

/** Searches all of the row's changes. An import's row has thousands, so do not call it for each of them. */
export const findActor = ({ changes }: ChangeRow): RecordedActor | undefined =>
  changes.find((each): each is RecordedActor => each.kind === actorRecorded.name);

export const positionBeforeRestore = (row: ChangeRow): Position | undefined => findActor(row)?.carriedFrom;
