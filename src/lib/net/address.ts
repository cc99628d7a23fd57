/** The network addresses on which processes listen. */

export interface Address {
  readonly host: string;
  readonly port: number;
  /** For a process on another machine: the pre-shared key that encrypts the connection to it, as hexadecimal digits. */
  readonly key?: string;
}

/** The identity and address of an order replica, a catalog or a front-end. */
export interface ServiceAddress extends Address {
  readonly id: number;
  readonly name: string;
}

/** Formats an address as `HOST:PORT`, as in a URL. */
export const formatAddress = ({ host, port }: Address): string =>
  `${host.includes(":") ? `[${host}]` : host}:${port}`;
