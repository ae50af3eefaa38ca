// Chooses the id of a new schema.

import { partitionLosses } from '../../src/metadata/data-loss.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import { SCHEMA_ID_GAP } from '../../src/metadata/schema-registry.ts'
import { SCHEMAS_TOPIC } from '../../src/metadata/topic-name.ts'
import type { RegistryState } from './registry-state.ts'
import { Rejection } from './rejection.ts'
import type { RegistryRecord } from './schema-records.ts'
import { INT32_MAX } from './validation.ts'

/**
 * Returns the next id, and the records that must be in the same batch as its schema.
 *
 * After a restore, an unclean election or the end of mirroring, records may carry ids that the log does not have. Each
 * such event therefore leaves a gap. The metadata counts the events, and the log stores which ones it accounts for. If
 * that record is lost too, the next gap is wider.
 */
export function assignId(
  { gaps, highestId }: RegistryState,
  image: MetadataImage
): { readonly id: number; readonly records: readonly RegistryRecord[] } {
  const skips = image.schemaIdSkips ?? 0
  const losses = partitionLosses(image, image.topicIdByName.get(SCHEMAS_TOPIC) ?? '', 0).filter(
    ({ leaderEpoch }) => leaderEpoch > gaps.lossEpoch
  )
  const id = highestId + 1 + SCHEMA_ID_GAP * (Math.max(skips - gaps.skips, 0) + losses.length)
  if (id > INT32_MAX) {
    throw new Rejection(
      'notPermitted',
      `the next schema id would be ${id}, the limit is ${INT32_MAX}; use IMPORT mode to choose an unused id`
    )
  }
  const lossEpoch = losses.at(-1)?.leaderEpoch ?? gaps.lossEpoch
  return { id, records: skips === gaps.skips && losses.length === 0 ? [] : [{ kind: 'gaps', skips, lossEpoch }] }
}
