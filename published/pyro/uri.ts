/** The URI that a name server returns. Its state is a protocol, an object id, a Unix socket, a host and a port. */
import * as v from "valibot";
import type { Address } from "../../src/lib/net/address.ts";
import { Tuple } from "./literal.ts";
import { expectShape } from "./payload.ts";

const portSchema = v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(65_535));
const uriSchema = v.object({
  state: v.tuple([v.literal("PYRO"), v.string(), v.null(), v.string(), portSchema]),
});

export const encodeUri = (objectId: string, { host, port }: Address): unknown => ({
  __class__: "Pyro5.core.URI",
  state: new Tuple(["PYRO", objectId, null, host, port]),
});

/** Throws `DecodeError` unless the URI names a TCP port. */
export function decodeUri(value: unknown): { objectId: string; address: Address } {
  const [, objectId, , host, port] = expectShape(uriSchema, value, "a URI with a host and a port").state;
  return { objectId, address: { host, port } };
}

/** Replaces a host that stands for all interfaces, which another machine cannot connect to. */
export const replaceWildcardHost = (address: Address, host: string): Address =>
  ["0.0.0.0", "::", ""].includes(address.host) ? { host, port: address.port } : address;
