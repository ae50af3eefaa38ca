// Converts between Raft messages and their wire format. A snapshot is sent as ordered chunks on a single stream.

import { concat } from '../../src/lib/base/bytes.ts'
import type { RaftEntry, RaftMessage, RaftSnapshotChunk } from '../../src/lib/rpc/messages.ts'
import {
  isMessageKind,
  type LogEntry,
  type Message,
  type RaftMessageFields,
  type MessageKind,
  type Snapshot
} from '../raft/types.ts'

const CHUNK_BYTES = 256 * 1024
const SNAPSHOT_BYTES_MAX = 1024 * 1024 * 1024
/**
 * The name of the `bootstrap-probe` message kind on the wire. The fields `storeId` and `nonVoting` also have different
 * names on the wire: `mark` and `voiceless`.
 */
const BOOTSTRAP_PROBE = 'census'

/** Encodes a message. Only a snapshot yields more than one wire message. Entry data is not copied. */
export function encodeMessage(message: Message): RaftMessage[] {
  if (message.kind !== 'snapshot') return [encodeFields(message.kind, message, null)]
  const { index, term, data, membership } = message.snapshot
  const encoded: RaftMessage[] = []
  for (let position = 0; position === 0 || position < data.length; position += CHUNK_BYTES) {
    const end = Math.min(position + CHUNK_BYTES, data.length)
    encoded.push(
      encodeFields('snapshot', message, {
        index,
        term,
        position,
        totalBytes: data.length,
        data: data.subarray(position, end),
        done: end === data.length,
        ...(end === data.length && membership && { membership })
      })
    )
  }
  return encoded
}

function encodeFields(kind: MessageKind, message: RaftMessageFields, snapshot: RaftSnapshotChunk | null): RaftMessage {
  const { from, to, term, index, logTerm, commit, reject, rejectHint, hintTerm, context, entries } = message
  return {
    kind: kind === 'bootstrap-probe' ? BOOTSTRAP_PROBE : kind,
    from,
    to,
    term,
    index,
    logTerm,
    commit,
    reject,
    rejectHint,
    hintTerm,
    context,
    entries,
    snapshot,
    mark: message.storeId,
    voiceless: message.nonVoting
  }
}

/** Reassembles a snapshot from the chunks that arrive on one stream. */
export class SnapshotAssembly {
  #parts: Uint8Array[] = []
  #bytes = 0
  #first: RaftSnapshotChunk | undefined

  /** Adds a chunk, and returns the snapshot if it is complete. An out-of-order chunk discards the partial snapshot. */
  add(chunk: RaftSnapshotChunk): Snapshot | undefined {
    if (chunk.position === 0) this.#begin(chunk)
    if (!this.#follows(chunk)) {
      this.#begin(undefined)
      return undefined
    }
    // Copy the data, because a view would keep the entire receive buffer in memory.
    this.#parts.push(new Uint8Array(chunk.data))
    this.#bytes += chunk.data.length
    if (!chunk.done) return undefined
    const data = this.#bytes === chunk.totalBytes ? concat(this.#parts) : undefined
    this.#begin(undefined)
    return (
      data && { index: chunk.index, term: chunk.term, data, ...(chunk.membership && { membership: chunk.membership }) }
    )
  }

  #follows({ index, term, position, totalBytes, data }: RaftSnapshotChunk): boolean {
    const first = this.#first
    return (
      first !== undefined &&
      first.index === index &&
      first.term === term &&
      first.totalBytes === totalBytes &&
      totalBytes <= SNAPSHOT_BYTES_MAX &&
      position === this.#bytes &&
      position + data.length <= totalBytes
    )
  }

  #begin(first: RaftSnapshotChunk | undefined): void {
    this.#first = first
    this.#parts = []
    this.#bytes = 0
  }
}

function copyEntry({ index, term, data, membership }: RaftEntry): LogEntry {
  const entry = { index, term, data: new Uint8Array(data) }
  return membership ? { ...entry, membership } : entry
}

/** Decodes a message and copies its entry data. Returns undefined for an incomplete snapshot or an unknown kind. */
export function decodeMessage(encoded: RaftMessage, assembly: SnapshotAssembly): Message | undefined {
  const { from, to, term, index, logTerm, commit, reject, rejectHint, hintTerm, context } = encoded
  const kind = encoded.kind === BOOTSTRAP_PROBE ? 'bootstrap-probe' : encoded.kind
  if (!isMessageKind(kind)) return undefined
  // Copy the data, because the entries stay in the Raft log and a view would keep the entire receive buffer in memory.
  const entries = encoded.entries.map(copyEntry)
  // Define every property up front, because V8 is slow to add a property to an object created by a spread.
  const fields = {
    from,
    to,
    term,
    index,
    logTerm,
    commit,
    reject,
    rejectHint,
    hintTerm,
    context,
    entries,
    storeId: encoded.mark,
    nonVoting: encoded.voiceless,
    kind,
    snapshot: undefined
  }
  if (kind !== 'snapshot') return { ...fields, kind }
  const snapshot = encoded.snapshot === null ? undefined : assembly.add(encoded.snapshot)
  return snapshot === undefined ? undefined : { ...fields, kind, snapshot }
}
