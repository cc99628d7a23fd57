/** Decodes the state of a snapshot. The replica that serves a snapshot only passes its bytes on. */
import { schema } from "../../app/schema.ts";
import { ByteReader } from "../../lib/bytes.ts";
import type { MarketState } from "../../market/state/state.ts";
import { readState } from "../../market/state/state-codec.ts";
import type { Snapshot } from "./port.ts";

/** The approximate size of a part of the state. The market's definition is always in one part, however large it is. */
export const statePartBytes = 1024 * 1024;

/** Throws `DecodeError` if the state is malformed or inconsistent. */
export function snapshotState({ stateParts }: Pick<Snapshot, "stateParts">): MarketState {
  const reader = new ByteReader(Buffer.concat(stateParts));
  const state = readState(schema, reader);
  reader.end();
  return state;
}
