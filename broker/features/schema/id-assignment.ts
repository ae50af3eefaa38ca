// Chooses the id of a new schema.

import { lossEpochs } from '../../../src/lib/metadata/data-loss.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { SCHEMA_ID_GAP } from '../../../src/lib/metadata/schema-registry.ts'
import { SCHEMAS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import type { RegistryState } from './registry-state.ts'
import { Rejection } from './rejection.ts'
import type { RegistryRecord } from './schema-records.ts'
import { INT32_MAX } from './validation.ts'

/** The maximum number of ids that one event leaves unused. */
const GAP_MAX = 10_000_000
const MS_PER_ID = 100

/**
 * Registries that continue the same log, such as two restores of one point, share nothing but the time. A gap therefore
 * grows by 10 ids per second, so that the later one starts after the ids of the earlier one. It wraps every 10.4 days.
 */
function gapOf(events: number, wallMs: number): number {
  if (events === 0) return 0
  return (events - 1) * GAP_MAX + SCHEMA_ID_GAP + (Math.floor(wallMs / MS_PER_ID) % (GAP_MAX - SCHEMA_ID_GAP))
}

/**
 * Returns the records that must accompany an imported id. The source continues after its highest id, so an import that
 * overtakes the latest gap makes that gap due again.
 */
export function reopenGap({ gaps, highestId }: RegistryState, image: MetadataImage, id: number): RegistryRecord[] {
  const { schemaIdSkips: skips = 0 } = image
  return id > highestId && skips > 0 && gaps.skips >= skips ? [{ ...gaps, skips: skips - 1 }] : []
}

/**
 * Returns the next id, and the records that must be in the same batch as its schema.
 *
 * After a restore, a possible loss or the end of mirroring, records may carry ids that the log does not have. Each
 * such event therefore leaves a gap. The metadata counts the events, and the log stores which ones it accounts for. If
 * that record is lost too, the next gap is wider.
 */
export function assignId(
  { gaps, highestId }: RegistryState,
  image: MetadataImage,
  wallMs: number
): { readonly id: number; readonly records: readonly RegistryRecord[] } {
  const skips = image.schemaIdSkips ?? 0
  const losses = lossEpochs(image, image.topicIdByName.get(SCHEMAS_TOPIC) ?? '', 0).filter(
    (epoch) => epoch > gaps.lossEpoch
  )
  const id = highestId + 1 + gapOf(Math.max(skips - gaps.skips, 0) + losses.length, wallMs)
  if (id > INT32_MAX) {
    throw new Rejection(
      'notPermitted',
      `the next schema id would be ${id}, the limit is ${INT32_MAX}; use IMPORT mode to choose an unused id`
    )
  }
  const lossEpoch = losses.at(-1) ?? gaps.lossEpoch
  return { id, records: skips === gaps.skips && losses.length === 0 ? [] : [{ kind: 'gaps', skips, lossEpoch }] }
}
