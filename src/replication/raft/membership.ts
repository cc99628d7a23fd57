/**
 * The members of a group (Raft's cluster configuration). A log entry of kind `membership` lists all members, and
 * takes effect as soon as it is appended (Ongaro's thesis, 4.1). membership-changes.ts has the rules for changes.
 *
 * A *learner* receives entries like a voter, but is not counted in any majority until it is promoted. An id belongs
 * to one disk for ever: a replica that reused an id with an empty disk could vote twice in a term.
 */
import { assert } from "../../lib/assert.ts";
import { ByteReader, ByteWriter, DecodeError } from "../../lib/bytes.ts";
import { type ReplicaId, replicaId } from "../../lib/units.ts";

export interface Member {
  readonly id: ReplicaId;
  readonly role: "voter" | "learner";
  /** The network address, as `host:port`. The Raft core only stores it for the network layer. */
  readonly address: string;
}

/** The list of members. It is sorted by id, has no duplicates, and includes at least one voter. */
export type Membership = readonly Member[];

export type MembershipChange =
  /** The new member begins as a learner. */
  | { readonly kind: "add"; readonly id: ReplicaId; readonly address: string }
  | { readonly kind: "promote"; readonly id: ReplicaId }
  | { readonly kind: "remove"; readonly id: ReplicaId };

const membershipLimits = { members: 15 } as const;

/** The members that a new group begins with, all of them voters. */
export function bootstrapMembership(ids: readonly ReplicaId[]): Membership {
  return ids.toSorted((a, b) => a - b).map((id) => ({ id, role: "voter", address: "" }));
}

export function isVoter(members: Membership | undefined, id: ReplicaId): boolean {
  return members?.some((member) => member.id === id && member.role === "voter") === true;
}

export function voterCount(members: Membership): number {
  let voters = 0;
  for (const { role } of members) if (role === "voter") voters++;
  return voters;
}

export function sameMembers(a: Membership, b: Membership): boolean {
  if (a.length !== b.length) return false;
  return a.every(({ id, role, address }, i) => {
    const other = b[i];
    return other?.id === id && other.role === role && other.address === address;
  });
}

/**
 * Returns the membership after the change, or `undefined` if the change would have no effect, leave no voter, or exceed
 * 15 members.
 */
export function applyChange(members: Membership, change: MembershipChange): Membership | undefined {
  const { id } = change;
  const before = members.find((member) => member.id === id);
  const others = members.filter((member) => member.id !== id);
  switch (change.kind) {
    case "add": {
      if (before !== undefined || members.length === membershipLimits.members) return undefined;
      return sortById([...others, { id, role: "learner", address: change.address }]);
    }
    case "promote":
      return before?.role === "learner" ? sortById([...others, { ...before, role: "voter" }]) : undefined;
    case "remove":
      return before === undefined || voterCount(others) === 0 ? undefined : others;
  }
}

function sortById(members: readonly Member[]): Membership {
  return members.toSorted((a, b) => a.id - b.id);
}

export function encodeMembership(members: Membership): Uint8Array {
  assert(voterCount(members) > 0, "a group has a voter");
  const body = new ByteWriter(256);
  for (const { id, role, address } of members) {
    body.varint(id);
    body.u8(role === "voter" ? 1 : 0);
    body.string(address);
  }
  return body.copy();
}

/** Throws `DecodeError` if the bytes are not a valid list of members. */
export function decodeMembership(bytes: Uint8Array): Membership {
  const body = new ByteReader(bytes);
  const members: Member[] = [];
  let last = -1;
  while (body.remaining > 0) {
    const id = replicaId(body.varint());
    if (id <= last)
      throw new DecodeError(
        "the encoded list of Raft members is invalid: replica ids must be unique and in ascending order",
      );
    last = id;
    const role = body.u8();
    if (role > 1)
      throw new DecodeError(`a Raft member's role must be 0 (learner) or 1 (voter), but is ${role}`);
    members.push({ id, role: role === 1 ? "voter" : "learner", address: body.string() });
  }
  if (voterCount(members) === 0)
    throw new DecodeError(
      "a Raft membership must include at least one voting replica, but this one has none",
    );
  return members;
}
