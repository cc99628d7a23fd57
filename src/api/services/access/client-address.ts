/**
 * Determines a request's client address. Anybody can forge `X-Forwarded-For`, so its entries are read from right to
 * left, and each is believed only if a trusted proxy added it.
 */
import ipaddr from "ipaddr.js";
import QuickLRU from "quick-lru";
import type { Peer, RequestHead } from "../../http/request/caller.ts";
import { headerValue } from "../../http/request/header-value.ts";

type Address = ipaddr.IPv4 | ipaddr.IPv6;

/** Parses an IP address, ignoring the port that some proxies add. An IPv4-mapped IPv6 address is returned as IPv4. */
function parseAddress(text: string): Address | undefined {
  const bare = text.trim().replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, "$1$2");
  return ipaddr.isValid(bare) ? ipaddr.process(bare) : undefined;
}

function parseRange(text: string): readonly [Address, number] {
  if (text.includes("/")) return ipaddr.parseCIDR(text);
  const address = ipaddr.process(text);
  return [address, address.kind() === "ipv4" ? 32 : 128];
}

interface ProxyChainHop {
  /** The address that identifies the client. For IPv6 it is the /64 prefix, because one subscriber owns a whole /64. */
  readonly client: string;
  readonly isTrusted: boolean;
}

export interface AddressResolver {
  /** Returns the address that identifies the request's client. */
  readonly addressOf: (request: RequestHead, peer: Peer) => string;
  /** Whether the connection comes from a trusted proxy. */
  readonly isProxy: (peer: Peer) => boolean;
}

/**
 * Creates the functions that find a request's client. `trusted` lists the proxies, as addresses or ranges
 * (`10.0.0.0/8`).
 */
export function createAddressResolver(trusted: readonly string[]): AddressResolver {
  const ranges = trusted.map(parseRange);
  // Parsed addresses are cached, because parsing one takes longer than answering a read from the item cache.
  const known = new QuickLRU<string, ProxyChainHop>({ maxSize: 20_000 });
  const hopAt = (text: string): ProxyChainHop | undefined => {
    const remembered = known.peek(text);
    const address = remembered === undefined && text.length <= 64 ? parseAddress(text) : undefined;
    if (address === undefined) return remembered;
    const client =
      address instanceof ipaddr.IPv6
        ? `${new ipaddr.IPv6([...address.parts.slice(0, 4), 0, 0, 0, 0])}/64`
        : `${address}`;
    const isTrusted = ranges.some(
      ([range, bits]) => range.kind() === address.kind() && address.match(range, bits),
    );
    // Copy the text, because a substring would keep the entire header in memory. `get` would store it again.
    known.set(Buffer.from(text).toString(), { client, isTrusted });
    return { client, isTrusted };
  };
  const addressOf = (request: RequestHead, { remoteAddress = "" }: Peer): string => {
    let hop = hopAt(remoteAddress) ?? { client: "an unknown address", isTrusted: false };
    const forwarded = hop.isTrusted ? (headerValue(request, "x-forwarded-for")?.split(",") ?? []) : [];
    while (hop.isTrusted && forwarded.length > 0)
      hop = hopAt(forwarded.pop() ?? "") ?? { ...hop, isTrusted: false };
    return hop.client;
  };
  return {
    addressOf,
    isProxy: (peer) => ranges.length > 0 && hopAt(peer.remoteAddress ?? "")?.isTrusted === true,
  };
}
