// Starts the archive in which a cluster stores its objects, and closes it after a rollback of the metadata.

import { bucketUrlFault } from '../../../src/lib/base/bucket-url.ts'
import { errFrom } from '../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../src/lib/base/features.ts'
import { checkFeatureLevel } from '../../../src/lib/metadata/feature-level.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import {
  archiveGeneration,
  needsArchive,
  recoveredSequence,
  type Archive,
  type RemoteImage
} from '../../../src/lib/metadata/remote.ts'
import { checkBrokerEpoch } from '../broker-epoch.ts'
import { accept, type CommandResult } from '../command-result.ts'

export interface StartArchive {
  readonly kind: 'startArchive'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly archiveId: string
  readonly url: string
}

/** The broker has stored the archive's identity at `url`. Changes nothing if another broker was first. */
export function startArchive(
  image: MetadataImage,
  { archiveId: id, brokerEpoch, brokerId, url }: StartArchive
): CommandResult<undefined> {
  const error =
    checkBrokerEpoch(image, brokerId, brokerEpoch) ??
    checkFeatureLevel(image, FEATURE_LEVELS.remoteStorage, 'a bucket') ??
    bucketUrlFault(url)
  if (error !== undefined) return errFrom(error)
  if (!needsArchive(image) || image.remote.archives.has(id)) return accept(undefined, [])
  const generation = archiveGeneration(image)
  const retired = [...image.remote.archives.values()].filter(
    (archive) => (archive.state === 'current' || archive.state === 'rolled-back') && archive.generation < generation
  )
  return accept(undefined, [
    ...retired.map((archive) => ({ kind: 'archive', ...archive, state: 'retired' }) as const),
    { kind: 'archive', id, url, state: 'current', generation }
  ])
}

/** `epoch` exceeds the number of Raft entries that were lost, and one entry commits at most one head per partition. */
export function rolledBackRemote({ remote }: MetadataImage, epoch: number): RemoteImage {
  let highest = recoveredSequence({ remote })
  for (const heads of remote.heads.values())
    for (const { sequence } of heads.values()) highest = Math.max(highest, sequence)
  const archives = [...remote.archives].map(([id, archive]): [string, Archive] => [
    id,
    archive.state === 'current' || archive.state === 'rolled-back'
      ? { ...archive, state: 'rolled-back', nextSequence: highest + epoch }
      : archive
  ])
  return { ...remote, archives: new Map(archives) }
}
