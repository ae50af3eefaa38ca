// Reads the chains of a backup without the code of a restore, and throws ObjectStoreError at any damage.

import { readExtent, walkExtents } from '../../src/lib/archive/backup/extent.ts'
import type { Chain } from '../../src/lib/archive/backup/partition-index.ts'
import type { ObjectSource } from '../../src/lib/archive/object-ref.ts'

export async function* readBatches(source: ObjectSource, { baseOffset, extents }: Chain): AsyncGenerator<Uint8Array> {
  for await (const extent of walkExtents(source, extents, baseOffset))
    if (extent.level === 0) yield await readExtent(source, extent, baseOffset)
}
