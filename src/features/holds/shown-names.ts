/** A hold shows the names that its items had when they were held. Requests about it may use them after a rename. */
import type { Hash128 } from "../../lib/hash128.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { Policy } from "../../market/core/policy.ts";
import { type Item, type Market, resolveItem } from "../../market/state/market.ts";
import { cleanName, foldName } from "../../market/values/names.ts";
import type { LineRequest, LinesRequest } from "../orders/order-request.ts";
import { holdRules } from "./requests.ts";
import { currentHold } from "./rules.ts";

type HeldName = Pick<Item, "id" | "name">;
const fold = (name: string): string => foldName(cleanName(name));

/** Replaces a name by an id if it has only one reading: no item has it now, and the hold shows it for one item. */
function resolveShownName(market: Market, held: readonly HeldName[], line: LineRequest): LineRequest {
  if (line.item.kind !== "name" || resolveItem(market, line.item) !== undefined) return line;
  const wanted = fold(line.item.name);
  const [id, other] = new Set(held.filter(({ name }) => name === wanted).map((each) => each.id));
  return id === undefined || other !== undefined ? line : { ...line, item: { kind: "id", id } };
}

/** Must be a command's first policy, so that the others check the item that is meant. */
export const acceptShownNames: Policy<
  AnyCommand & Pick<LinesRequest, "lines"> & { readonly hold?: Hash128; readonly offer?: Hash128 }
> = {
  refusals: [],
  decide({ market }, command, decide) {
    const hold = command.hold ?? command.offer;
    if (hold === undefined || !holdRules.of(market).acceptsShownNames) return decide(command);
    const held = (currentHold(market, hold)?.lines ?? []).map(({ id, name }) => ({ id, name: fold(name) }));
    return decide({ ...command, lines: command.lines.map((line) => resolveShownName(market, held, line)) });
  },
};
