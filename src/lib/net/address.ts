/** The network addresses on which processes listen. */

export interface Address {
  readonly host: string;
  readonly port: number;
  /** For a process on another machine: the pre-shared key that encrypts the connection to it, as hexadecimal digits. */
  readonly key?: string;
  /** With `key`: the id of the current start of the listener's host. */
  readonly run?: string;
  /** Set if the listener is not known to use this process's log. Such an address is never dialled. */
  readonly isUnproven?: true;
}

/** An address on which this host listens for other hosts. */
export type SecureAddress = Address & Required<Pick<Address, "key" | "run">>;

/** The identity and address of an order replica, a catalog or a front-end. */
export interface ServiceAddress extends Address {
  readonly id: number;
  readonly name: string;
}

/** Whether a connection to `a` may be kept when the address becomes `b`. */
export const isSameService = (a: ServiceAddress, b: ServiceAddress): boolean =>
  a.id === b.id && a.host === b.host && a.port === b.port && a.run === b.run && a.isUnproven === b.isUnproven;

/** Formats an address as `HOST:PORT`, as in a URL. */
export const formatAddress = ({ host, port }: Address): string =>
  `${host.includes(":") ? `[${host}]` : host}:${port}`;
