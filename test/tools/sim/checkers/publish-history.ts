// Checks the results of `Records.Publish` calls against the partition histories (N1 to N3).

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { partitionForKey } from '../../../../src/lib/records/key-partition.ts'
import type { RecordPosition } from '../../../../src/lib/rpc/messages.ts'
import type { CommittedLog, LoggedRecord } from './committed-log.ts'

export interface PublishedCall {
  /** An empty key stands for a record without one. */
  readonly records: readonly Pick<LoggedRecord, 'id' | 'key' | 'value'>[]
  readonly partition?: number | undefined
}

export class PublishHistory {
  readonly #logs: readonly CommittedLog[]
  readonly #mayAddPartitions: boolean
  readonly #fail: (what: string) => void
  /** The token chain and the rank of every record that was sent, keyed by record id. */
  readonly #sent = new Map<string, { readonly chain: object; readonly rank: number }>()

  /** For each record, the number of attempts that have not reported it as not stored. */
  readonly #openAttempts = new Map<string, number>()

  constructor(logs: readonly CommittedLog[], mayAddPartitions: boolean, fail: (what: string) => void) {
    this.#logs = logs
    this.#mayAddPartitions = mayAddPartitions
    this.#fail = fail
  }

  /** Reports a new call. Calls have the same `chain` if the token of each is derived from that of the one before. */
  sending({ records }: PublishedCall, chain: object): void {
    for (const { id } of records) this.#sent.set(id, { chain, rank: this.#sent.size })
  }

  attempting({ records }: PublishedCall): void {
    for (const { id } of records) this.#openAttempts.set(id, (this.#openAttempts.get(id) ?? 0) + 1)
  }

  /** Reports the metadata of the error with which a broker has failed an attempt. */
  failed({ records }: PublishedCall, metadata: Readonly<Record<string, string>>): void {
    const listed = (key: string) => parseRanges(metadata[key]!).map((index) => records[index]!.id)
    for (const id of listed('notStoredIndices')) this.#openAttempts.set(id, this.#openAttempts.get(id)! - 1)
    for (const id of listed('storedIndices')) {
      if (this.#logs.some((log) => [...log.records.values()].some((stored) => stored.id === id))) continue
      this.#fail(`N1: an error reports a record as stored, but no partition has it: ${id}`)
    }
  }

  succeeded(call: PublishedCall, positions: readonly RecordPosition[]): void {
    if (positions.length !== call.records.length) {
      return this.#fail(`N1: a call with ${call.records.length} records has ${positions.length} positions`)
    }
    let topicId: string | undefined
    for (const [at, { id, key, value }] of call.records.entries()) {
      const { offset, partition } = positions[at]!
      const log = this.#logs.find(({ identity, records }) => {
        const stored = identity.partition === partition ? records.get(offset) : undefined
        return stored?.id === id && stored.key === key && stored.value === value
      })
      topicId ??= log?.identity.topicId
      if (log === undefined || log.identity.topicId !== topicId) {
        return this.#fail(`N1: a published record is not at its position: ${id} at ${partition}@${offset}`)
      }
    }
    if (topicId !== undefined) this.#checkPlacement(call, positions, topicId)
  }

  #checkPlacement({ partition, records }: PublishedCall, positions: readonly RecordPosition[], topicId: string): void {
    const counts = this.#logs.filter(({ identity }) => identity.topicId === topicId).map((_, index) => index + 1)
    const keyless = positions[records.findIndex(({ key }) => key === '')]?.partition
    const isPlacedAmong = (count: number) =>
      records.every(
        ({ key }, at) =>
          positions[at]!.partition === (partition ?? (key === '' ? keyless : partitionForKey(Buffer.from(key), count)))
      )
    // A token keeps the partition count that its broker knew.
    if (counts.slice(this.#mayAddPartitions ? 0 : -1).some(isPlacedAmong)) return
    this.#fail(`N3: a record is in the wrong partition: the call that starts with ${records[0]!.id}`)
  }

  /** Checks all stored records, including those of calls that failed or were abandoned. */
  check(): void {
    const stored = new Set<string>()
    for (const log of this.#logs) {
      /** The rank of the latest record of each key, for each chain. */
      const chains = new Map<object, Map<string, number>>()
      for (const { id, key, offset } of log.records.values()) {
        const sent = this.#sent.get(id)
        if (sent === undefined) continue
        const what = `${id} at ${log.name}@${offset}`
        if (stored.has(id)) this.#fail(`N2: a published record is stored twice: ${what}`)
        if (this.#openAttempts.get(id) === 0) this.#fail(`N1: every attempt reported a record as not stored: ${what}`)
        const ranks = getOrCreate(chains, sent.chain, () => new Map<string, number>())
        if (sent.rank < (ranks.get(key) ?? 0)) this.#fail(`N2: a record follows a later one of key "${key}": ${what}`)
        else if (sent.rank < Math.max(...ranks.values())) this.#fail(`N2: a published record is out of order: ${what}`)
        stored.add(id)
        ranks.set(key, sent.rank)
      }
    }
  }
}

/** Expands a list such as "0-2,5". */
export function parseRanges(text: string): number[] {
  return [...text.matchAll(/(\d+)(?:-(\d+))?/g)].flatMap(([, first, last = first]) =>
    Array.from({ length: Number(last) - Number(first) + 1 }, (_, at) => Number(first) + at)
  )
}
