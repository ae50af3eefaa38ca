// The pages that the coordinator stores beside the delivery states of one share group.
//
// A change that fits in one batch overwrites its pages together with the state. A larger change is staged: its pages are
// written as copies of the next generation, and take effect when the state moves to that generation. The rules depend
// only on the latest record of each key, so they hold after compaction and after a failover between any two batches.

import { decodeDeliveryState } from './delivery-state.ts'
import type { SharePageRecord, ShareStateRecord } from './share-records.ts'
import type { SharePage, ShareStateUpdate } from './share-requests.ts'

/** The copies of each page, oldest generation first. A copy without content is a staged deletion. */
type Copies = Map<string, readonly SharePageRecord[]>

export class StoredPages {
  readonly #groupId: string
  readonly #byTopic = new Map<string, Map<number, Copies>>()

  constructor(groupId: string) {
    this.#groupId = groupId
  }

  replay(record: SharePageRecord): void {
    const { generation, page, pageKind, partition, topicId, value } = record
    const ofTopic = this.#byTopic.get(topicId) ?? new Map<number, Copies>()
    const pages: Copies = ofTopic.get(partition) ?? new Map()
    const key = keyOf(pageKind, page)
    const copies = (pages.get(key) ?? []).filter((copy) => copy.generation !== generation)
    if (value !== null) copies.push({ ...record, group: this.#groupId })
    copies.sort((a, b) => a.generation - b.generation)
    setUnlessEmpty(pages, key, copies, copies.length)
    setUnlessEmpty(ofTopic, partition, pages, pages.size)
    setUnlessEmpty(this.#byTopic, topicId, ofTopic, ofTopic.size)
  }

  /** Yields the partitions that have pages. The iteration includes those that are added while it is paused. */
  *partitions(): Generator<readonly [topicId: string, partition: number]> {
    for (const [topicId, ofTopic] of this.#byTopic) for (const partition of ofTopic.keys()) yield [topicId, partition]
  }

  /** Returns the records that store the pages of `update`. `generation` is that of the state before the update. */
  recordsOf({ isStaged, pages, partition, topicId }: ShareStateUpdate, generation: number): SharePageRecord[] {
    return pages.flatMap(({ content, kind: pageKind, number: page }): SharePageRecord[] => {
      const key = { kind: 'sharePage', group: this.#groupId, topicId, partition, pageKind, page } as const
      // The bytes are copied, because a view would keep the whole request in memory.
      const value = { content: new Uint8Array(content) }
      if (isStaged) return [{ ...key, generation: generation + 1, value }]
      const copies = this.#of(topicId, partition)?.get(keyOf(pageKind, page)) ?? []
      if (content.length === 0) return copies.map(tombstoneOf)
      // An earlier attempt of this update may have been staged in part.
      const abandoned = copies.filter((copy) => copy.generation > generation).map(tombstoneOf)
      return [...abandoned, { ...key, generation: inEffect(copies, generation)?.generation ?? generation, value }]
    })
  }

  /** Returns a partition's pages, ordered by kind and number. Its obsolete copies must have been deleted. */
  list(topicId: string, partition: number): readonly SharePage[] {
    return Array.from(this.#of(topicId, partition)?.values() ?? [], ([copy]) => ({
      kind: copy!.pageKind,
      number: copy!.page,
      content: copy!.value!.content
    })).toSorted((a, b) => a.kind - b.kind || a.number - b.number)
  }

  /** Returns the pages that `record` uses, even while other copies exist. */
  usedBy(topicId: string, partition: number, record: ShareStateRecord | undefined): readonly SharePage[] {
    const kinds = kindsOf(record)
    return [...(this.#of(topicId, partition)?.values() ?? [])].flatMap((copies) => {
      const copy = inEffect(copies, record?.generation ?? 0)
      if (copy === undefined || copy.value!.content.length === 0 || !kinds.includes(copy.pageKind)) return []
      return { kind: copy.pageKind, number: copy.page, content: copy.value!.content }
    })
  }

  /**
   * Yields the tombstones of the copies that the state does not use, now or in a later generation. Each copy is judged at
   * the time that it is taken. A staged deletion follows the copies that it hides, so the write may stop anywhere.
   */
  *obsolete(topicId: string, partition: number, state: () => ShareStateRecord | undefined): Generator<SharePageRecord> {
    let current: ShareStateRecord | undefined
    let kinds: readonly number[] = []
    for (const [key, copies] of this.#of(topicId, partition) ?? []) {
      for (const copy of copies) {
        if (current !== state()) kinds = kindsOf((current = state()))
        const { generation = 0, sequence = 0 } = current ?? {}
        const used = inEffect(this.#of(topicId, partition)?.get(key) ?? [], generation)
        // An owner that has not written yet has staged nothing, so such a copy was left by an earlier owner.
        const isNeeded =
          copy.generation > generation
            ? sequence > 0
            : copy.generation === used?.generation && used.value!.content.length > 0 && kinds.includes(copy.pageKind)
        if (!isNeeded) yield tombstoneOf(copy)
      }
    }
  }

  #of(topicId: string, partition: number): Copies | undefined {
    return this.#byTopic.get(topicId)?.get(partition)
  }
}

function keyOf(kind: number, page: number): string {
  return `${kind} ${page}`
}

function inEffect(copies: readonly SharePageRecord[], generation: number): SharePageRecord | undefined {
  return copies.findLast((copy) => copy.generation <= generation)
}

function tombstoneOf(copy: SharePageRecord): SharePageRecord {
  return { ...copy, value: null }
}

function kindsOf(record: ShareStateRecord | undefined): readonly number[] {
  const state = record && decodeDeliveryState(record.state)
  return (state?.ok ? (state.value.pages ?? []) : []).map(({ kind }) => kind)
}

function setUnlessEmpty<K, V>(map: Map<K, V>, key: K, value: V, size: number): void {
  if (size === 0) map.delete(key)
  else map.set(key, value)
}
