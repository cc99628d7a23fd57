/** Makes the codecs with which one process of a published system writes and reads its requests and files. */
import type { ServiceAddress } from "../../src/lib/net/address.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import type { DialectName } from "../../src/protocol/dialects.ts";
import { MarketItems } from "../protocol/market-items.ts";
import { itemSchema, orderSchema } from "../protocol/messages.ts";
import { asterix, stock } from "./asterix.ts";
import { createFileCodec } from "./codec/file-codec.ts";
import { createHttpCodec } from "./codec/http-codec.ts";
import { type WireContext, wireNotation } from "./codec/placeholders.ts";
import { createPyroCodec } from "./codec/pyro-codec.ts";
import { byRole, type FileLayout, type Wire } from "./codec/wire.ts";
import { flask } from "./flask.ts";
import { pygmy } from "./pygmy.ts";
import { toystore } from "./toystore.ts";

export const wires: Readonly<Record<DialectName, Wire>> = { asterix, toystore, pygmy, flask };

/** An item with all its fields, used where no document specifies a format. */
export const wholeItem = {
  name: "{name}",
  topic: "{topic?}",
  priceMinor: "{priceMinor}",
  quantity: "{quantity}",
  volume: "{volume}",
};
export const defaultCatalogFile: FileLayout = { name: () => "stock.json", record: wholeItem };
/** Asterix keeps the catalog's reply in Redis. */
const redisEntry: FileLayout = {
  name: () => "Redis",
  record: { data: { ...stock.data, topic: "{topic?}", volume: "{volume?}" } },
};

export type Codecs = ReturnType<typeof createCodecs>;

/** A reader of files needs only the id in `self`, and no `orders`. `wire` replaces that of the documents. */
export function createCodecs(
  protocol: DialectName,
  market: Pick<MarketDefinition, "items" | "currency">,
  self: WireContext["self"],
  orders: readonly ServiceAddress[] = [],
  wire: Wire = wires[protocol],
) {
  const items = new MarketItems(market.items);
  const notation = wireNotation({ wire, items, currency: market.currency, self, orders });
  return {
    wire,
    items,
    /** The codec for all routes of the front-end, including those for clients. */
    clients: createHttpCodec([...wire.clients, ...wire.frontend], notation, wire.hasCompactJson),
    /** The codecs for the requests that each tier receives from other tiers. */
    http: byRole((role) => createHttpCodec(wire[role], notation, wire.hasCompactJson)),
    pyro: byRole((role) => wire.pyro?.[role] && createPyroCodec(wire.pyro[role], notation)),
    redisEntry: createFileCodec(redisEntry, itemSchema, notation, self.id),
    orderFile: createFileCodec(wire.orderFile, orderSchema, notation, self.id),
    catalogFile: createFileCodec(wire.catalogFile ?? defaultCatalogFile, itemSchema, notation, self.id),
  };
}
