// What tiered storage, backups and restores each add to the bucket feature.

import type { BrokerCore, Feature } from '../../core.ts'
import type { Archives } from './archives.ts'

export interface BucketCore extends BrokerCore {
  readonly archives: Archives
}

export interface BucketPart extends Pick<Feature, 'forBrokers' | 'metadataChanged'> {
  /** Sentences for the health report. They name no topics. */
  problems(): readonly string[]
  warnings?(): readonly string[]
  close(): void
}
