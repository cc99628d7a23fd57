/**
 * Decides to which addresses webhooks may connect. Whoever can add a webhook must not reach through it what only this
 * machine or its network can reach.
 *
 * Allowed are the addresses that anybody on the Internet can reach, by IANA's registries of special-purpose addresses
 * (www.iana.org/assignments/iana-ipv4-special-registry and iana-ipv6-special-registry).
 */
import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import ipaddr from "ipaddr.js";

export type AllowsAddress = (address: string) => boolean;

/** A service of Azure that only its virtual machines reach. It is in no registry. */
const azureHost = "168.63.129.16";

/** The only IPv6 range from which IANA currently assigns global addresses. */
const globalUnicast = ipaddr.IPv6.parseCIDR("2000::/3");

/** NAT64 (RFC 6052): the last 32 bits are an IPv4 address, to which a gateway translates. */
const nat64 = ipaddr.IPv6.parseCIDR("64:ff9b::/96");

/**
 * Parses the address that a connection would really reach. Undefined for an address with a zone, such as fe80::1%eth0,
 * which belongs to one link.
 */
function parse(address: string): ipaddr.IPv4 | ipaddr.IPv6 | undefined {
  // The library would also read forms such as 0x7f.1, which sockets take for names.
  if (isIP(address) === 0 || address.includes("%")) return undefined;
  const parsed = ipaddr.parse(address);
  const isTranslated = parsed instanceof ipaddr.IPv6 && parsed.match(nat64);
  return isTranslated ? ipaddr.fromByteArray(parsed.toByteArray().slice(-4)) : parsed;
}

/** Whether the address can be reached from everywhere. */
export function isPublicAddress(address: string): boolean {
  const parsed = parse(address);
  if (parsed?.range() !== "unicast") return false;
  return parsed instanceof ipaddr.IPv6 ? parsed.match(globalUnicast) : parsed.toString() !== azureHost;
}

/**
 * The addresses of this machine's own interfaces, which may be public, with the lengths of their prefixes. They may change
 * while the process runs.
 */
function machineAddresses(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((each = []) =>
    each.map(({ address, cidr }) => cidr ?? address),
  );
}

/**
 * A site has a /48 at most (RFC 6177). An interface with a shorter prefix, such as a VPN's, leads to other networks, and
 * refusing all of them could refuse the Internet.
 */
const sitePrefixBits = 48;

/**
 * Allows public addresses other than this machine's, which `own` lists as `address/bits`. If they cannot be listed,
 * nothing is allowed.
 */
export function allowsPublicAddresses(own: () => readonly string[] = machineAddresses): AllowsAddress {
  return (address) => {
    if (!isPublicAddress(address)) return false;
    try {
      return !own().some((each) => isOwnOrSameNetwork(address, each));
    } catch {
      // Services that may not open netlink sockets cannot list their interfaces.
      return false;
    }
  };
}

/** Whether the address is this machine's, or in its IPv6 network. Hosts in a private IPv6 network have public addresses. */
function isOwnOrSameNetwork(address: string, own: string): boolean {
  const [host = "", length] = own.split("/");
  const [target, mine] = [parse(address), parse(host)];
  if (target === undefined || mine?.kind() !== target.kind()) return false;
  const bits = Number(length);
  return target.match(mine, mine.kind() === "ipv4" ? 32 : bits >= sitePrefixBits ? bits : 128);
}

/** The address check that `--allow-private-webhooks` selects. */
export const allowsAllAddresses: AllowsAddress = () => true;

/** The host as sockets take it: an IPv6 address without brackets. */
export function hostOf({ hostname }: URL): string {
  return hostname.replace(/^\[(.*)\]$/, "$1");
}

/** Whether the URL's host is an IP address that is not allowed. Host names are checked later, when they are resolved. */
export function namesRefusedAddress(url: URL, allows: AllowsAddress): boolean {
  const host = hostOf(url);
  return isIP(host) !== 0 && !allows(host);
}
