/** Makes the codecs with which one process of a published system writes and reads its requests and files. */
import type { ServiceAddress } from "../../src/lib/net/address.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import type { DialectName } from "../../src/protocol/dialects.ts";
import { MarketItems } from "../protocol/market-items.ts";
import { type CourseItem, type CourseOrder, itemSchema, orderSchema } from "../protocol/messages.ts";
import { addedRoutes, defaultCatalogFile } from "./additions.ts";
import { asterix } from "./asterix.ts";
import { FileCodec } from "./codec/file-codec.ts";
import { HttpCodec } from "./codec/http-codec.ts";
import type { WireContext } from "./codec/placeholders.ts";
import type { Role, Wire } from "./codec/wire.ts";
import { flask } from "./flask.ts";
import { pygmy } from "./pygmy.ts";
import { toystore } from "./toystore.ts";

const wires: Readonly<Record<DialectName, Wire>> = { asterix, toystore, pygmy, flask };

export interface Codecs {
  readonly items: MarketItems;
  /** The codec for the requests that each tier receives. */
  readonly http: Readonly<Record<Role, HttpCodec>>;
  readonly orderFile: FileCodec<CourseOrder>;
  readonly catalogFile: FileCodec<CourseItem>;
}

/** A reader of files needs only the id in `self`, and no `orders`. */
export function createCodecs(
  protocol: DialectName,
  market: Pick<MarketDefinition, "items" | "currency">,
  self: WireContext["self"],
  orders: readonly ServiceAddress[] = [],
): Codecs {
  const wire = wires[protocol];
  const context = { items: new MarketItems(market.items), currency: market.currency, self, orders };
  const http = (role: Role): HttpCodec => {
    const added = addedRoutes[role].filter((route) => !wire[role].some(({ kind }) => kind === route.kind));
    return new HttpCodec([...wire[role], ...added], context);
  };
  return {
    items: context.items,
    http: { frontend: http("frontend"), order: http("order"), catalog: http("catalog") },
    orderFile: new FileCodec(wire.orderFile, orderSchema, context),
    catalogFile: new FileCodec(wire.catalogFile ?? defaultCatalogFile, itemSchema, context),
  };
}
