// Converts between the metadata of the bucket and its records.

import { byNumber, byText } from '../base/compare.ts'
import { getOrCreate } from '../base/maps.ts'
import type { Archive, RemoteImage, RemoteRecord, TierHead } from './remote.ts'

export function headRecord(topicId: string, partition: number, head: TierHead): RemoteRecord {
  if (!head.isBackupOnly) return { kind: 'tierHead', topicId, partition, head }
  const { basis, isBackupOnly: _flag, ...stored } = head
  return { kind: 'backupHead', topicId, partition, head: stored, ...(basis && { basis }) }
}

/** Yields the records that rebuild `remote`, in a deterministic order. */
export function* remoteRecords({ archives, heads, purgedTiers }: RemoteImage): Generator<RemoteRecord> {
  for (const id of [...archives.keys()].sort(byText)) yield { kind: 'archive', ...archives.get(id)! }
  for (const topicId of [...purgedTiers.keys()].sort(byText)) {
    yield { kind: 'purgeTier', topicId, metadataOffset: purgedTiers.get(topicId)! }
  }
  for (const topicId of [...heads.keys()].sort(byText)) {
    for (const [partition, head] of [...heads.get(topicId)!].sort(([a], [b]) => byNumber(a, b))) {
      yield headRecord(topicId, partition, head)
    }
  }
}

/** The `RemoteImage` of a `MetadataDelta`. Each map is copied at most once, when it first changes. */
export class RemoteDraft {
  readonly #base: RemoteImage
  #archives: Map<string, Archive> | undefined
  #heads: Map<string, ReadonlyMap<number, TierHead>> | undefined
  #purgedTiers: Map<string, number> | undefined
  #copies: Map<string, Map<number, TierHead>> | undefined

  constructor(base: RemoteImage) {
    this.#base = base
  }

  get remote(): RemoteImage {
    if (this.#archives === undefined && this.#heads === undefined) return this.#base
    return {
      archives: this.#archives ?? this.#base.archives,
      heads: this.#heads ?? this.#base.heads,
      purgedTiers: this.#purgedTiers ?? this.#base.purgedTiers
    }
  }

  replay(record: RemoteRecord): void {
    if (record.kind === 'archive') {
      const { kind: _kind, ...archive } = record
      this.#archives ??= new Map(this.#base.archives)
      this.#archives.set(archive.id, archive)
      return
    }
    const { topicId } = record
    const heads = (this.#heads ??= new Map(this.#base.heads))
    this.#copies ??= new Map()
    if (record.kind === 'tierHead' || record.kind === 'backupHead') {
      const copy = getOrCreate(this.#copies, topicId, () => new Map(heads.get(topicId)))
      const head: TierHead =
        record.kind === 'tierHead'
          ? record.head
          : { ...record.head, isBackupOnly: true, ...(record.basis && { basis: record.basis }) }
      heads.set(topicId, copy.set(record.partition, head))
      return
    }
    heads.delete(topicId)
    this.#copies.delete(topicId)
    this.#purgedTiers ??= new Map(this.#base.purgedTiers)
    if (record.kind === 'purgeTier') this.#purgedTiers.set(topicId, record.metadataOffset)
    else this.#purgedTiers.delete(topicId)
  }
}
