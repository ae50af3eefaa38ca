// Repairs an original from its duplicate, or a duplicate from its original. That also adds the duplicates of objects
// that release 0.4 stored once.

import { parseMarkerKey } from '../../../src/lib/archive/backup/keys.ts'
import { originalKey, otherKey } from '../../../src/lib/archive/duplicates.ts'
import type { DuplicateCheck, RepairableDamage } from '../../../src/lib/archive/object-checks.ts'
import { FEATURE_LEVELS } from '../../../src/lib/base/features.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { WritableArchive } from './archives.ts'
import { unlessDamaged } from './tier/object-rebuild.ts'
import type { TierContext } from './tier/tier-context.ts'

type Dependencies = Pick<TierContext, 'archives' | 'image' | 'logger'>

/** Release 0.4 would not delete the duplicate of a marker, which would then publish an expired point. */
export function duplicatesMarkers({ featureLevel }: MetadataImage): boolean {
  return featureLevel >= FEATURE_LEVELS.backupUpkeep
}

export function duplicateRepair(deps: Dependencies, archive: WritableArchive): DuplicateCheck {
  // An object that is swept meanwhile needs no repair.
  return { archiveId: archive.id, onDamage: (damaged) => unlessDamaged(repair(deps, archive, damaged)) }
}

async function repair(deps: Dependencies, archive: WritableArchive, damaged: RepairableDamage): Promise<void> {
  const { bucket, id } = archive
  const { code, key, range, verify } = damaged
  if (parseMarkerKey(originalKey(key)) !== undefined && !duplicatesMarkers(deps.image())) return
  const neededOf = (bytes: Uint8Array) => bytes.subarray(range?.position).subarray(0, range?.length)
  let content = await bucket.get(otherKey(key)!, (bytes) => {
    verify(neededOf(bytes))
    return bytes
  })
  if (range !== undefined && code === 'corrupt') {
    // Only this page is verified, so the other object may be damaged where this one is intact.
    const patched = await bucket.get(key, (bytes) => bytes)
    if (patched.length >= content.length) {
      patched.set(neededOf(content), range.position)
      content = patched
    }
  }
  await deps.archives.verify(id)
  await bucket.put(key, content)
  if (code === 'corrupt' || key === originalKey(key))
    deps.logger.warn('repaired a damaged object in the bucket from its copy', { code, key })
}
