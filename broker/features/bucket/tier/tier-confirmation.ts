// Checks the objects that are about to replace local segments. The check uses no cache.

import { readIdentity } from '../../../../src/lib/archive/identity.ts'
import { archiveIdOf, parseTierKey } from '../../../../src/lib/archive/keys.ts'
import { PART_BYTES_MAX } from '../../../../src/lib/archive/segment-writer.ts'
import { walkTier, type Damage, type Walk } from '../../../../src/lib/archive/walk.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import type { CheckRemote } from '../../../log/tier/remote-records.ts'
import type { ReplicaManager } from '../../../replica/replica-manager.ts'
import { duplicateRepair } from '../duplicate-repair.ts'
import type { TierContext } from './tier-context.ts'
import type { TierRepairs } from './tier-repairs.ts'

export function tierConfirmation(
  context: TierContext,
  replicas: ReplicaManager,
  repairs: () => TierRepairs | undefined
): CheckRemote {
  const { archives, loadNode, slots } = context
  // A listing would cover the whole tier. Without one, the walk reads the last byte of each part.
  const bucket = { get: archives.get, async *listSizes() {} }
  return async ({ bytes, from, root, to }) => {
    const id = archiveIdOf(root.key)
    // A fenced broker has not yet looked for the archive at its own URL.
    if (archives.url !== '' && archives.writable === undefined) await archives.verify(id).catch(noop)
    await readIdentity(archives.bucketOf(id), id)
    const findDamage = async (depth: Walk['depth']) => {
      const suspects = repairs()?.keys ?? new Set<string>()
      const duplicates = archives.writable && duplicateRepair(context, archives.writable)
      const walk = { duplicates, suspects, bucketOf: () => bucket, depth, pace: () => Promise.resolve() }
      const found: Damage[] = []
      for await (const { damage } of walkTier(walk, { root, from, to })) if (damage !== undefined) found.push(damage)
      return found
    }
    // One intact copy is enough for a repair, so only the leader downloads the batches.
    const key = parseTierKey(root.key)
    const isLeader = key !== undefined && replicas.partition(key.topicId, key.partition)?.leader !== undefined
    const found = await (isLeader
      ? slots.checks.run(Math.min(bytes, PART_BYTES_MAX), () => findDamage('content'))
      : findDamage('existence'))
    repairs()?.add(found)
    // Once the local records are deleted, a lost root can be rebuilt only from the cache.
    if (found.length === 0) await loadNode(root)
    return found[0]?.fromOffset ?? to
  }
}
