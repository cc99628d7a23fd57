/**
 * Decides which addresses webhooks may connect to. This prevents server-side request forgery: somebody who can add a
 * webhook must not use it to reach services that only this machine or its network can reach.
 *
 * Only addresses that anybody on the Internet can reach are allowed, according to IANA's registries of special-purpose
 * addresses (www.iana.org/assignments/iana-ipv4-special-registry and iana-ipv6-special-registry).
 */
import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import ipaddr from "ipaddr.js";

export type AddressCheck = (address: string) => boolean;

/** The address of an Azure service that only Azure's virtual machines can reach. IANA's registries do not list it. */
const azureInternalAddress = "168.63.129.16";

/** The only IPv6 range from which IANA currently assigns global addresses. */
const globalUnicastRange = ipaddr.IPv6.parseCIDR("2000::/3");

/** NAT64 (RFC 6052): the last 32 bits are an IPv4 address, to which a gateway translates. */
const nat64Range = ipaddr.IPv6.parseCIDR("64:ff9b::/96");

/**
 * Parses an IP address. For a NAT64 address, returns the IPv4 address that a connection would really reach. Returns
 * undefined for an invalid address, and for a link-local one with a zone (as in fe80::1%eth0).
 */
function parseEffectiveAddress(address: string): ipaddr.IPv4 | ipaddr.IPv6 | undefined {
  // Check with `isIP` first: ipaddr.js would also accept forms such as 0x7f.1, which Node's sockets treat as host
  // names.
  if (isIP(address) === 0 || address.includes("%")) return undefined;
  const parsed = ipaddr.parse(address);
  const isTranslated = parsed instanceof ipaddr.IPv6 && parsed.match(nat64Range);
  return isTranslated ? ipaddr.fromByteArray(parsed.toByteArray().slice(-4)) : parsed;
}

/** Whether an IP address can be reached from anywhere on the Internet. */
export function isPublicAddress(address: string): boolean {
  const parsed = parseEffectiveAddress(address);
  if (parsed?.range() !== "unicast") return false;
  return parsed instanceof ipaddr.IPv6
    ? parsed.match(globalUnicastRange)
    : parsed.toString() !== azureInternalAddress;
}

/**
 * Lists the addresses of this machine's own interfaces, in CIDR notation. They may be public, and may change while the
 * process runs.
 */
function machineAddresses(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((each = []) =>
    each.map(({ address, cidr }) => cidr ?? address),
  );
}

/**
 * The shortest IPv6 prefix that counts as this machine's own network: a site has at most a /48 (RFC 6177). An interface
 * with a shorter prefix, such as a VPN's, leads to other networks, and refusing all of them could block the whole
 * Internet.
 */
const sitePrefixBits = 48;

/**
 * Returns a check that allows public addresses, except this machine's own. `own` lists those as `address/bits`. If they
 * cannot be listed, no address is allowed.
 */
export function publicAddressCheck(own: () => readonly string[] = machineAddresses): AddressCheck {
  return (address) => {
    if (!isPublicAddress(address)) return false;
    try {
      return !own().some((each) => isOwnOrSameNetwork(address, each));
    } catch {
      // Listing the interfaces fails if the process may not open netlink sockets. Refuse the address then.
      return false;
    }
  };
}

/**
 * Whether an address is this machine's own, or in the same IPv6 network. In IPv6, even a private network's hosts have
 * public addresses.
 */
function isOwnOrSameNetwork(address: string, own: string): boolean {
  const [host = "", length] = own.split("/");
  const [target, mine] = [parseEffectiveAddress(address), parseEffectiveAddress(host)];
  if (target === undefined || mine?.kind() !== target.kind()) return false;
  const bits = Number(length);
  return target.match(mine, mine.kind() === "ipv4" ? 32 : bits >= sitePrefixBits ? bits : 128);
}

/** The address check for `--allow-private-webhooks`, which allows everything. */
export const allowsAllAddresses: AddressCheck = () => true;

/** Returns a URL's host in the form that sockets expect, which for an IPv6 address is without brackets. */
export function socketHostOf({ hostname }: URL): string {
  return hostname.replace(/^\[(.*)\]$/, "$1");
}

/** Whether the URL's host is an IP address that is not allowed. Host names are checked later, when they are resolved. */
export function hostIsRefusedAddress(url: URL, allows: AddressCheck): boolean {
  const host = socketHostOf(url);
  return isIP(host) !== 0 && !allows(host);
}
