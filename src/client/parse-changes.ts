/**
 * Parses replies of the change feed. As in parse.ts, a malformed body throws `MalformedReply`, and unknown fields are
 * ignored.
 */
import { entryOf, fields, integer, list, text } from "./fields.ts";
import { changeParsers, parseActor, parseMovementDetails, parseStockMovement } from "./parsers.generated.ts";
import type { Change } from "./types.ts";

type ChangeParser = (typeof changeParsers)[keyof typeof changeParsers];

function parseChange(value: unknown): Change {
  const change = fields(value, "a change");
  const common = {
    id: text(change, "id"),
    position: integer(change, "position"),
    at: text(change, "at"),
    stock: list(change.stock, `"stock"`).map(parseStockMovement),
    ...(change.by !== undefined && { by: parseActor(change.by) }),
    ...(change.note !== undefined && { note: text(change, "note") }),
    ...(change.movement !== undefined && { movement: parseMovementDetails(change.movement) }),
  };
  const parse = entryOf<ChangeParser>(changeParsers, text(change, "kind"));
  // An unknown kind becomes `other`, because the service may be newer than this client.
  return parse === undefined ? { ...common, kind: "other" } : { ...common, ...parse(change) };
}

export function parseChanges(value: unknown): Change[] {
  return list(value, "the list of changes").map(parseChange);
}
