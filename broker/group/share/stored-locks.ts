// The locks in a delivery state. A member with many locks is written only once.

import type { ByteReader, ByteWriter } from '../../../src/lib/base/bytes.ts'

export interface LockMember {
  /** A digest of the principal and the member id. Only this owner can reclaim the lock. */
  readonly owner: string
  /** Both ids are for display, and are stored only while the total size allows. */
  readonly memberId: string
  readonly clientId: string
}

export interface StoredLock extends LockMember {
  /** Distinguishes the acquisitions of a record. */
  readonly id: number
  /** The lock duration at the time of the acquisition. */
  readonly durationMs: number
  /** The `LockEpoch` of the connection that had the lock last. */
  readonly stream: number
  readonly assignment: number
}

const ID_CHARACTERS_MAX = 32 * 1024

/** Each range has the number of its member, or 0 if it has no lock. A member's first use is followed by its ids. */
export function writeLocks(to: ByteWriter, ranges: readonly { readonly lock?: StoredLock | undefined }[]): void {
  const members = new Map<string, number>()
  let characters = 0
  let previousId = 0
  for (const { lock } of ranges) {
    to.uvarint(lock === undefined ? 0 : (members.get(lock.owner) ?? members.size + 1))
    if (lock === undefined) continue
    if (!members.has(lock.owner)) {
      members.set(lock.owner, members.size + 1)
      to.string(lock.owner)
      for (const id of [lock.memberId, lock.clientId])
        to.string((characters += id.length) <= ID_CHARACTERS_MAX ? id : '')
    }
    to.varlong(lock.id - previousId)
    to.varlong(lock.durationMs)
    to.varlong(lock.stream)
    to.varlong(lock.assignment)
    previousId = lock.id
  }
}

export function readLocks(from: ByteReader, ranges: readonly { lock?: StoredLock | undefined }[]): void {
  const members: LockMember[] = []
  let id = 0
  for (const range of ranges) {
    const number = from.uvarint()
    if (number === 0) continue
    if (number === members.length + 1) {
      members.push({ owner: from.string(), memberId: from.string(), clientId: from.string() })
    }
    if (number > members.length) from.fail(`unknown lock member ${number}`)
    if (from.fault !== undefined) return
    const { clientId, memberId, owner } = members[number - 1]!
    id += from.varlong()
    const durationMs = from.varlong()
    const stream = from.varlong()
    const assignment = from.varlong()
    range.lock = { id, durationMs, stream, assignment, owner, memberId, clientId }
  }
}
