// The stored form of the controller quorum's membership, in Raft log entries and in snapshot files. It is JSON, and
// the enclosing entry or file provides the checksum and the format version.

export interface StoredMembership {
  readonly index: number
  readonly origin: number
  readonly members: readonly { readonly id: number; readonly address: string; readonly voter: boolean }[]
}

export function encodeMembership({ index, origin, members }: StoredMembership): Uint8Array {
  const fields = { index, origin, members: members.map(({ id, address, voter }) => ({ id, address, voter })) }
  return new TextEncoder().encode(JSON.stringify(fields))
}

/** Decodes bytes whose checksum has been verified. */
export function decodeMembership(bytes: Uint8Array): StoredMembership {
  return JSON.parse(new TextDecoder().decode(bytes)) as StoredMembership
}
