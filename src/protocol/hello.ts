/**
 * The handshake of connections between Bazaar's processes. The first frame on every connection has the protocol
 * version, the cluster's id, and the identity of the connecting process.
 */

import { type ByteReader, DecodeError } from "../lib/bytes.ts";
import { type Codec, checked, record, string, varint } from "../lib/codec.ts";
import type { OutgoingFrame } from "../lib/net/frame.ts";

const wireVersion = 3;

const roles = ["order", "frontend", "catalog", "copier"] as const;

export interface Hello {
  readonly cluster: string;
  /** The role of the connecting process. A `copier` is a replica that copies the state of another one. */
  readonly role: (typeof roles)[number];
  readonly name: string;
  /**
   * For an order replica or a `copier`, the replica's id. A front-end instead sends the newest rules version that it
   * supports.
   */
  readonly id: number;
  /**
   * For an order replica, a number that increases with every start of the process. A front-end sends a random number,
   * which identifies this run of its process as a holder of leases.
   */
  readonly incarnation: number;
}

const roleCodec = checked(string, (role) =>
  roles.some((one) => one === role) ? undefined : `the peer has the unknown role ${role}`,
);

/** The fields of the handshake message that follow the protocol version. */
const helloFields = record("a hello", {
  cluster: string,
  role: roleCodec as Codec<Hello["role"]>,
  name: string,
  id: varint(),
  incarnation: varint(),
});

/**
 * The handshake frame, which has kind 1. Frame kinds are unique across all protocols: 1–14 common, 15–31 and 80–95
 * front-ends and catalogs (service.ts), 32–47 the embedded log, 48–63 copying a replica's state (copy.ts).
 */
export const helloFrame: OutgoingFrame<Hello> = {
  kind: 1,
  write: (body, hello) => {
    body.u8(wireVersion);
    helloFields.write(body, hello);
  },
};

/**
 * Decodes a handshake frame. Throws `DecodeError` if the peer has another protocol version or belongs to another
 * cluster.
 */
export function readHello(body: ByteReader, cluster: string): Hello {
  const version = body.u8();
  if (version !== wireVersion)
    throw new DecodeError(`the peer uses version ${version} of the wire protocol, not ${wireVersion}`);
  const hello = helloFields.read(body);
  if (hello.cluster !== cluster)
    throw new DecodeError(`the peer belongs to cluster ${hello.cluster}, not ${cluster}`);
  body.end();
  return hello;
}
