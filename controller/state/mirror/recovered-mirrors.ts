// Pauses the mirrors of a recovered quorum. The lost metadata may have included a promotion, after which the source
// must no longer change the topic's records, settings or group offsets.

import type { MetadataImage, TopicImage } from '../../../src/lib/metadata/image.ts'
import { isMirrored, type MirrorImage, type MirrorStop } from '../../../src/lib/metadata/mirror.ts'

const RECOVERED: MirrorStop = {
  code: 'recovered',
  reason:
    'the metadata was recovered and may lack a promotion; ' +
    'promote the topic with --force if it was already in use here, and resume it otherwise'
}

export function withPausedMirrors(image: MetadataImage): MetadataImage {
  const paused = (mirror: MirrorImage): MirrorImage => ({
    ...mirror,
    state: mirror.state === 'active' ? 'paused' : mirror.state,
    manager: { brokerId: -1, epoch: image.offset }
  })
  return {
    ...image,
    mirrors: new Map([...image.mirrors].map(([name, mirror]) => [name, paused(mirror)])),
    topics: new Map([...image.topics].map(([id, topic]) => [id, withStoppedCopy(topic)]))
  }
}

export function withStoppedCopy(topic: TopicImage): TopicImage {
  const { mirror, partitions } = topic
  if (mirror === undefined || !isMirrored(topic)) return topic
  // The brokers' inventories may have added partitions.
  const startOffsets = partitions.map((_, partition) => mirror.startOffsets[partition] ?? 0)
  return { ...topic, mirror: { ...mirror, startOffsets, state: 'stopped', stop: mirror.stop ?? RECOVERED } }
}
