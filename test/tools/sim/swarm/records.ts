// Generates the records that swarm clients write. The record id is in a header, because a tombstone has no value.

import type { ConsumedRecord } from '../../../../src/client/types.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import type { WireRecord } from '../../../../src/lib/rpc/messages.ts'
import type { LoggedRecord } from '../checkers/committed-log.ts'
import type { ReadRecord } from '../checkers/reader-checker.ts'

/** The name of the client that probes each partition. It never compresses its batches. */
export const UNCOMPRESSED_WRITER = 'prober'
/** The prefix of the names of the clients that call `Records.Publish`. */
export const PUBLISHER = 'publisher'
/** The host that is denied both reads and writes in simulation runs that use ACLs. */
export const OUTSIDER = 'outsider'
/**
 * The length of the period during which producers write to a key. Afterwards, readers must still see the key's last
 * value or its deletion.
 */
const KEY_LIFE_MS = 5_000

export interface NewContent {
  readonly key: Uint8Array
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array }[]
}

export function drawContent(id: string, nowMs: number, random: Random): NewContent {
  const isUnique = random.below(4) === 0
  const key = isUnique ? id : `k${Math.floor(nowMs / KEY_LIFE_MS)}.${random.below(3)}`
  const isTombstone = !isUnique && random.below(3) === 0
  return {
    key: Buffer.from(key),
    value: isTombstone ? null : Buffer.from(id.padEnd(random.below(60), '.')),
    headers: [{ key: 'id', value: Buffer.from(id) }]
  }
}

type Stored = Pick<ConsumedRecord, 'key' | 'value' | 'headers'>

export function contentOf({ headers, key, value }: Stored | WireRecord): Pick<LoggedRecord, 'id' | 'key' | 'value'> {
  return { id: textOf(headers[0]?.value) ?? '', key: textOf(key) ?? '', value: textOf(value) }
}

export function readRecord(record: Omit<ConsumedRecord, 'timestamp'>): ReadRecord {
  const { offset, partition, topic } = record
  return { ...contentOf(record), offset, partition, topic }
}

/** The prefix of the headers that a dead letter adds to its record. */
export const LETTER_HEADERS = '__dlq.errors.'

export function letterHeader({ headers }: Stored, name: string): string {
  return textOf(headers.findLast(({ key }) => key === LETTER_HEADERS + name)?.value) ?? ''
}

function textOf(bytes: Uint8Array | null | undefined): string | null {
  return bytes === null || bytes === undefined ? null : Buffer.from(bytes).toString()
}
