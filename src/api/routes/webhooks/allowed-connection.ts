/**
 * Opens connections to webhooks, only to allowed addresses. A name is resolved once, for the connection itself, so its
 * owner cannot name one address when it is checked and another one when it is used. The address of the open connection
 * is checked again before anything is sent.
 */
import { lookup as lookUpInDns } from "node:dns";
import { connect, isIP, type LookupFunction, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { type AllowsAddress, hostOf, namesRefusedAddress } from "./address-guard.ts";
import { webhookLimits } from "./limits.ts";

export interface ConnectionOptions {
  readonly allows: AllowsAddress;
  /** Resolves names; by default as the operating system does. */
  readonly lookup?: LookupFunction;
  /** The certificates of the authorities that are trusted, instead of the usual ones. */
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

/** Passes only allowed addresses on to the socket. */
function allowedLookup({ allows, lookup = lookUpInDns }: ConnectionOptions): LookupFunction {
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

/** Returns the socket while it is still connecting, so that the caller can destroy it. */
export function openAllowedConnection(
  url: URL,
  options: ConnectionOptions,
  opened: OnOpened,
): Socket | undefined {
  if (namesRefusedAddress(url, options.allows)) {
    opened(new AddressNotAllowed());
    return undefined;
  }
  const host = hostOf(url);
  const isSecure = url.protocol === "https:";
  const port = Number(url.port || (isSecure ? 443 : 80));
  const socket = connect({
    ...{ host, port, lookup: allowedLookup(options), noDelay: true },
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
        // A server name is never an address (RFC 6066, section 3).
        ...(isIP(host) === 0 && { servername: host }),
        ...(options.ca !== undefined && { ca: options.ca }),
      });
      whenOpen(secured, "secureConnect", (failure) => opened(failure, secured));
    } else opened(null, socket);
  });
  return socket;
}

/** Calls `then` once: at the event, or with the error if the socket is closed before. */
function whenOpen(
  socket: Socket,
  event: "connect" | "secureConnect",
  then: (error: Error | null) => void,
): void {
  let failure: Error | undefined;
  const fail = (error: Error): void => {
    failure = error;
  };
  const close = (): void => then(failure ?? new Error("the connection was closed"));
  socket.once("error", fail);
  socket.once("close", close);
  socket.once(event, () => {
    socket.off("error", fail);
    socket.off("close", close);
    then(null);
  });
}
