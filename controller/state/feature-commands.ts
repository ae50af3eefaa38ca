// The commands that form a new cluster and raise its feature level.

import { OLDEST_FEATURE_LEVEL } from '../../src/metadata/feature-level.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import type { MetadataRecord } from '../../src/metadata/records.ts'
import { accept, type CommandResult } from './command-result.ts'

/** Sets the cluster id and the initial feature level. Submitted by the first active controller of a new cluster. */
export interface FormCluster {
  readonly kind: 'formCluster'
  readonly clusterId: string
  readonly featureLevel: number
}

export function formCluster(image: MetadataImage, { clusterId, featureLevel }: FormCluster): CommandResult<undefined> {
  if (image.clusterId !== '') return accept(undefined, [])
  const records: MetadataRecord[] = [{ kind: 'clusterId', clusterId }]
  if (featureLevel > OLDEST_FEATURE_LEVEL) records.push({ kind: 'featureLevel', level: featureLevel })
  return accept(undefined, records)
}
