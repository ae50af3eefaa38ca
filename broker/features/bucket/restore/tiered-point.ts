// Presents a restore point as if every topic with segments in the bucket had been tiered. A restore then borrows them.

import type { RestorePoint } from '../../../../src/lib/archive/backup/point.ts'
import { isTieringEnabled } from '../../../../src/lib/metadata/remote.ts'
import { backsUpSegments } from '../backup-segments.ts'

/** Settings that had no effect before must not start to delete local records, or to stop uploads. */
const DORMANT_SETTING = /^local\.retention\.|^remote\.log\./

/** The result depends only on the point's metadata, so it stays the same if a lost index returns. */
export function asTiered<Point extends Pick<RestorePoint, 'image'>>(point: Point): Point {
  const { configs, remote } = point.image
  const heads = new Map(remote.heads)
  const topics = new Map(configs.topics)
  for (const [topicId, ofTopic] of remote.heads) {
    const hasSegments = [...ofTopic.values()].some(({ isBackupOnly, root }) => isBackupOnly && root !== undefined)
    if (!hasSegments || !backsUpSegments(point.image, topicId)) continue
    heads.set(
      topicId,
      new Map(Array.from(ofTopic, ([index, { basis: _basis, isBackupOnly: _flag, ...head }]) => [index, head]))
    )
    if (isTieringEnabled(topics.get(topicId))) continue
    const kept = [...(topics.get(topicId) ?? [])].filter(([key]) => !DORMANT_SETTING.test(key))
    topics.set(topicId, new Map(kept).set('remote.storage.enable', 'true'))
  }
  return { ...point, image: { ...point.image, configs: { ...configs, topics }, remote: { ...remote, heads } } }
}
