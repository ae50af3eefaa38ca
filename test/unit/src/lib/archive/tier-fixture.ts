// One partition's remote tier in an in-memory bucket on virtual time.

import { Bucket } from '../../../../../src/lib/archive/bucket.ts'
import { readNode, type LoadNode, type ManifestEntry } from '../../../../../src/lib/archive/manifest-node.ts'
import { updateManifest, type ManifestChange } from '../../../../../src/lib/archive/manifest-update.ts'
import type { SegmentState } from '../../../../../src/lib/archive/segment-index.ts'
import { SegmentWriter, type SegmentWriterOptions } from '../../../../../src/lib/archive/segment-writer.ts'
import { noop, sleep } from '../../../../../src/lib/base/async.ts'
import { concat } from '../../../../../src/lib/base/bytes.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { ObjectStoreError, type ObjectRange, type ObjectStore } from '../../../../../src/lib/ports.ts'
import { encodeProducers } from '../../../../../src/lib/storage/producer-snapshot.ts'
import { failOnInternalError, FakeLogger, noMetrics } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const CONFIG = { 'remote.storage.endpoint': '', 'remote.storage.region': '', 'remote.storage.timeout.ms': 30_000 }
export const STATE: SegmentState = {
  aborted: [],
  epochs: [{ epoch: 0, startOffset: 0 }],
  producers: encodeProducers([])
}

export class TierFixture {
  readonly time = new FakeTime()
  readonly ports = {
    clock: this.time,
    timers: this.time,
    random: seededRandom(1),
    metrics: noMetrics,
    logger: new FakeLogger(),
    onInternalError: failOnInternalError
  }
  readonly objects = new Map<string, Uint8Array>()
  readonly gets: { readonly key: string; readonly range: ObjectRange | undefined }[] = []
  readonly bucket = new Bucket({ ...this.ports, openObjectStore: () => this.#store() }, CONFIG, 'file:///bucket')
  readonly load: LoadNode = (ref) => readNode(this.bucket, ref)
  target = { archiveId: 'archive', topicId: 'topic', partition: 0, sequence: 1 }
  root: ManifestEntry | undefined
  getDelayMs: (key: string) => number = () => 0

  writer(options: Partial<SegmentWriterOptions> = {}): SegmentWriter {
    const startOffset = this.root?.endOffset ?? 0
    return new SegmentWriter({ ...this.ports, sink: this.bucket, target: this.target, startOffset, ...options })
  }

  async addSegment(batches: readonly Uint8Array[], options: Partial<SegmentWriterOptions & SegmentState> = {}) {
    const writer = this.writer(options)
    for (const bytes of batches) await writer.append(bytes)
    const segment = await writer.finish({ ...STATE, ...options }, 77)
    await this.update({ append: [segment] })
    return segment
  }

  async update(change: ManifestChange): Promise<void> {
    const { bucket: sink, load, target } = this
    this.root = await updateManifest({ ...this.ports, load, sink, target, nodeEntriesMax: 3 }, this.root?.ref, change)
    this.target = { ...target, sequence: target.sequence + 1 }
  }

  keys(suffix: string): string[] {
    return [...this.objects.keys()].filter((key) => key.endsWith(suffix))
  }

  #store(): ObjectStore {
    const unused = () => Promise.reject(new Error('unexpected call'))
    return {
      put: (key, parts) => {
        if (this.objects.has(key)) throw new Error(`${key} was overwritten`)
        this.objects.set(key, concat(parts))
        return Promise.resolve()
      },
      get: async (key, range) => {
        this.gets.push({ key, range })
        if (this.getDelayMs(key) > 0) await sleep(this.time, this.getDelayMs(key))
        const bytes = this.objects.get(key)
        if (bytes === undefined) throw new ObjectStoreError('missing', 'the object does not exist')
        return bytes.slice(range?.position, range && range.position + range.length)
      },
      list: unused,
      delete: unused,
      close: noop
    }
  }
}
