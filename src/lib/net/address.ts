/** The network addresses on which processes listen. */

export interface Address {
  readonly host: string;
  readonly port: number;
  /** For a process on another machine: the key of the encrypted connection, as hexadecimal digits. */
  readonly key?: string;
}

/** The identity and address of an order replica, a catalog or a front-end. */
export interface ServiceAddress extends Address {
  readonly id: number;
  readonly name: string;
}
