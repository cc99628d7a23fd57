/** The record that each host publishes for the other hosts, on the engine that keeps the log. */
import type { ServiceAddress } from "../../../lib/net/address.ts";

export interface HostRecord {
  readonly name: string;
  /** The address at which the other hosts reach this one. */
  readonly address: string;
  /** The port for requests of other supervisors. */
  readonly controlPort: number;
  readonly orders: readonly { readonly id: number; readonly name: string; readonly port: number }[];
  /** The heartbeat: the host's wall clock, in Unix milliseconds. It keeps changing while the host runs. */
  readonly beat: number;
  /** The id of the host's market. Hosts of older versions announce neither this field nor the following ones. */
  readonly cluster?: string;
  /** The highest position that this host knows the market to have reached. See highest-position.ts. */
  readonly highestPosition?: number;
  /** Whether one of the host's replicas has found that the log lacks committed entries. */
  readonly isLogLost?: boolean;
  /** The ids of the replicas, of any host, to which this host's front-ends are connected. */
  readonly reaches?: readonly number[];
  /** The ids of this host's replicas that could lead. A draining host has none. */
  readonly candidates?: readonly number[];
  readonly isDraining?: boolean;
}

export const hostsPrefix = "hosts/";
export const hostKey = (name: string): string => `${hostsPrefix}${name}`;

/** The ids of processes are unique in the whole market: those of host 1 begin at 1, of host 2 at 11, and so on. */
const idsPerHost = 10;
export const firstIdOf = (hostNumber: number): number => (hostNumber - 1) * idsPerHost + 1;

/** Returns the addresses of another host's order replicas. `key` encrypts the connections between hosts. */
export function addressesOf({ address, orders }: HostRecord, key: string): readonly ServiceAddress[] {
  return orders.map(({ id, name, port }) => ({ id, name, host: address, port, key }));
}
