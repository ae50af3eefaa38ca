// Copies records into the mirrored partitions that this broker leads. Nothing runs while it leads none.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { MetadataImage, TopicImage } from '../../../../src/lib/metadata/image.ts'
import { isMirrored } from '../../../../src/lib/metadata/mirror.ts'
import type { MetricSamples } from '../../../../src/lib/ports.ts'
import { MirrorFetcher, type MirrorFetcherDependencies } from './mirror-fetcher.ts'
import type { CopyProgress, PartitionProgress } from './progress.ts'

export class MirrorFetchers implements CopyProgress {
  readonly #deps: MirrorFetcherDependencies
  readonly #fetchers = new Map<string, MirrorFetcher>()
  #isClosed = false

  constructor(deps: MirrorFetcherDependencies) {
    this.#deps = deps
    deps.ports.metrics.onScrape((samples) => {
      for (const [mirror, fetcher] of this.#fetchers) sample(samples, mirror, fetcher)
    })
  }

  /** Call it after the replicas have applied `image`. */
  apply(image: MetadataImage): void {
    if (this.#isClosed || (image.mirrors.size === 0 && this.#fetchers.size === 0)) return
    const byMirror = new Map<string, TopicImage[]>()
    for (const topic of image.topics.values()) {
      if (isMirrored(topic)) getOrCreate(byMirror, topic.mirror!.name, () => []).push(topic)
    }
    for (const [name, topics] of byMirror) {
      const isLed = topics.some(({ partitions }) => partitions.some(({ leader }) => leader === this.#deps.brokerId))
      if (!isLed) byMirror.delete(name)
    }
    for (const [name, fetcher] of this.#fetchers) {
      if (byMirror.has(name) && fetcher.canServe(image.mirrors.get(name))) continue
      fetcher.close()
      this.#fetchers.delete(name)
    }
    for (const [name, topics] of byMirror) {
      const mirror = image.mirrors.get(name)
      if (mirror === undefined) continue
      const fetcher = getOrCreate(this.#fetchers, name, () => new MirrorFetcher(this.#deps, mirror))
      fetcher.featureLevel = image.featureLevel
      fetcher.apply(mirror, topics)
    }
  }

  progress(mirror: string): readonly PartitionProgress[] {
    return this.#fetchers.get(mirror)?.progress() ?? []
  }

  /** Like `progress`, but checks the holds first. An outdated one would let a promotion keep trimmed records. */
  async inspect(mirror: string): Promise<readonly PartitionProgress[]> {
    await this.#fetchers.get(mirror)?.advanceLogStarts()
    return this.progress(mirror)
  }

  close(): void {
    this.#isClosed = true
    for (const fetcher of this.#fetchers.values()) fetcher.close()
    this.#fetchers.clear()
  }
}

function sample(samples: MetricSamples, mirror: string, fetcher: MirrorFetcher): void {
  const counts = { connecting: 0, copying: 0, retrying: 0, paused: 0, stopped: 0 }
  let lagOffsets = 0
  let longestLagMs = 0
  for (const { highWatermark, lagMs, sourceEndOffset, state } of fetcher.progress()) {
    counts[state]++
    lagOffsets += Math.max(sourceEndOffset - highWatermark, 0)
    if (state !== 'paused' && state !== 'stopped') longestLagMs = Math.max(longestLagMs, lagMs)
  }
  for (const [state, count] of Object.entries(counts)) samples.add('weir_mirror_partitions', count, { mirror, state })
  samples.add('weir_mirror_lag_offsets', lagOffsets, { mirror })
  samples.add('weir_mirror_lag_ms', longestLagMs, { mirror })
  samples.add('weir_mirror_copied_bytes_total', fetcher.copiedBytes, { mirror })
}
