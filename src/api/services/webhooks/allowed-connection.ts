/**
 * Opens connections to webhook receivers, but only to allowed addresses. A host name is resolved only once, by the
 * connection itself, which prevents DNS rebinding (one address for the check, and another for the connection). The
 * address of the open connection is checked again before anything is sent.
 */
import { lookup as lookUpInDns } from "node:dns";
import { connect, isIP, type LookupFunction, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { type AddressCheck, hostIsRefusedAddress, socketHostOf } from "./address-guard.ts";
import { webhookLimits } from "./limits.ts";

export interface ConnectionOptions {
  readonly allows: AddressCheck;
  /** The function that resolves host names. Defaults to the operating system's resolver. */
  readonly lookup?: LookupFunction;
  /** The CA certificates to trust for TLS, instead of the default ones. */
  readonly ca?: string;
}

/** Called once, with a connection on which a request may be sent, or with the error. */
type OnOpened = (error: Error | null, connection?: Socket) => void;

export class AddressNotAllowed extends Error {
  override readonly name = "AddressNotAllowed";

  constructor() {
    super("the address is not allowed");
  }
}

/** Wraps a DNS lookup function so that it returns only allowed addresses, and fails if there are none. */
function createFilteredDnsLookup({ allows, lookup = lookUpInDns }: ConnectionOptions): LookupFunction {
  return (hostname, options, callback) => {
    lookup(hostname, { ...options, all: true }, (error, found) => {
      const addresses = Array.isArray(found) ? found.filter(({ address }) => allows(address)) : [];
      const [first] = addresses;
      if (error !== null) callback(error, []);
      else if (first === undefined) callback(new AddressNotAllowed(), []);
      else if (options.all === true) callback(null, addresses);
      else callback(null, first.address, first.family);
    });
  };
}

/**
 * Connects to the URL's host, and then calls `opened`. Returns the still connecting socket, so that the caller can
 * abort it.
 */
export function openAllowedConnection(
  url: URL,
  options: ConnectionOptions,
  opened: OnOpened,
): Socket | undefined {
  if (hostIsRefusedAddress(url, options.allows)) {
    opened(new AddressNotAllowed());
    return undefined;
  }
  const host = socketHostOf(url);
  const isSecure = url.protocol === "https:";
  const port = Number(url.port || (isSecure ? 443 : 80));
  const socket = connect({
    ...{ host, port, lookup: createFilteredDnsLookup(options), noDelay: true },
    autoSelectFamilyAttemptTimeout: webhookLimits.addressMs,
  });
  whenOpen(socket, "connect", (error) => {
    if (error !== null) opened(error);
    else if (!options.allows(socket.remoteAddress ?? "")) {
      socket.destroy();
      opened(new AddressNotAllowed());
    } else if (isSecure) {
      const secured = connectTls({
        socket,
        host,
        // TLS's server name indication must not be an IP address (RFC 6066, section 3).
        ...(isIP(host) === 0 && { servername: host }),
        ...(options.ca !== undefined && { ca: options.ca }),
      });
      whenOpen(secured, "secureConnect", (failure) => opened(failure, secured));
    } else opened(null, socket);
  });
  return socket;
}

/** Calls `then` once: when the socket emits `event`, or with an error if the socket closes first. */
function whenOpen(
  socket: Socket,
  event: "connect" | "secureConnect",
  then: (error: Error | null) => void,
): void {
  let failure: Error | undefined;
  const fail = (error: Error): void => {
    failure = error;
  };
  const close = (): void =>
    then(failure ?? new Error("the connection to the receiver was closed before the webhook could be sent"));
  socket.once("error", fail);
  socket.once("close", close);
  socket.once(event, () => {
    socket.off("error", fail);
    socket.off("close", close);
    then(null);
  });
}
