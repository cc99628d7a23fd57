/** The record that each host publishes for the other hosts, in the etcd or PostgreSQL database that keeps the log. */
import type { Address, ServiceAddress } from "../../../lib/net/address.ts";

/** A record outlives its host, so one that an earlier release has left may lack the optional fields. */
export interface HostRecord {
  readonly name: string;
  /** The address at which the other hosts reach this one. */
  readonly address: string;
  /** The port on which this host's supervisor accepts requests from other supervisors. */
  readonly controlPort: number;
  readonly orders: readonly { readonly id: number; readonly name: string; readonly port: number }[];
  /**
   * The heartbeat: the host's wall clock time when it wrote this record, in Unix milliseconds. It keeps changing while
   * the host runs.
   */
  readonly beat: number;
  /** The cluster id of the host's market. */
  readonly cluster?: string;
  /** The highest position that the market has reached, as far as this host knows. See highest-position.ts. */
  readonly highestPosition?: number;
  /** Whether one of the host's replicas has detected that committed entries are missing from the log. */
  readonly isLogLost?: boolean;
  /** The ids of the replicas, on this or any other host, to which this host's front-ends are connected. */
  readonly reaches?: readonly number[];
  /** The ids of this host's replicas that are able to become leader. The list is empty while the host is draining. */
  readonly candidates?: readonly number[];
  readonly isDraining?: boolean;
  /** The newest rules version that the host supports. */
  readonly knownRules?: number;
  /** The random id of this start of the host. */
  readonly run?: string;
  /** Counts the starts under this name, so that the later of two can be told without comparing clocks. */
  readonly starts?: number;
  /** Set by the host's last write before a clean stop. */
  readonly isStopped?: boolean;
  /** The runs in the records that the host has last read. */
  readonly sees?: readonly string[];
  /** The name of the unreachable host from which this run has taken the lead. See hosts/leader-takeover.ts. */
  readonly claimedFrom?: string | undefined;
}

export const hostsPrefix = "hosts/";
export const hostKey = (name: string): string => `${hostsPrefix}${name}`;

/**
 * Each host has a block of this many process ids, so that ids are unique across the market: host 1 starts at 1, host 2
 * at 11, and so on.
 */
const idsPerHost = 10;
export const firstProcessIdOfHost = (hostNumber: number): number => (hostNumber - 1) * idsPerHost + 1;

export interface PeerHost {
  readonly record: HostRecord;
  /** Whether the host has shown that it uses the same live log as this one. See hosts/host-registry.ts. */
  readonly isProven: boolean;
}

/** Returns the address of another host's supervisor. `key` encrypts the connections between hosts. */
export function controlAddressOfHost({ record, isProven }: PeerHost, key: string): Address {
  const { address: host, controlPort: port, run } = record;
  if (!isProven) return { host, port, isUnproven: true };
  return { host, port, key, ...(run !== undefined && { run }) };
}

export const replicaAddressesOfHost = (peer: PeerHost, key: string): readonly ServiceAddress[] =>
  peer.record.orders.map(({ id, name, port }) => ({ ...controlAddressOfHost(peer, key), id, name, port }));
