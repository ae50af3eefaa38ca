// Finds out which earlier archives the tiers and the restore points still need. In doubt, an archive is needed.

import { archiveIdOf } from '../../../src/archive/keys.ts'
import type { LoadNode } from '../../../src/archive/manifest-node.ts'
import { collectArchives } from '../../../src/archive/manifest.ts'
import { forEachYielding, withTimeout } from '../../../src/base/async.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import {
  changedHeads,
  currentArchive,
  NO_REMOTE,
  recoveredSequence,
  type StoredRef
} from '../../../src/metadata/remote.ts'
import { isRestoring } from '../../../src/metadata/restore.ts'
import { ObjectStoreError } from '../../../src/ports.ts'
import type { BackupProblem, DescribeBackupResponse } from '../../../src/rpc/messages.ts'
import type { BackupDependencies } from './dependencies.ts'
import { PROBLEMS_MAX } from './problems.ts'
import { isExcluded } from './selection.ts'

const SEARCH_MS = 1_000
const CONCURRENT_SEARCHES = 32

interface Tier {
  readonly topicId: string
  readonly root: StoredRef
  readonly archiveIds: Set<string>
}

/** The metadata of two restore points. Each is undefined if there is none, or if it cannot be read. */
type Points = Readonly<Record<'newest' | 'oldest', MetadataImage | undefined>>

export async function describeEarlierArchives(
  deps: BackupDependencies,
  load: LoadNode,
  { newest, oldest }: Points
): Promise<Pick<DescribeBackupResponse, 'earlierArchives' | 'problems'>> {
  const [{ archives }, image] = [deps, deps.image()]
  const backedUp = tiersOf(newest ?? image)
  const tiers = [...backedUp, ...tiersOf(image), ...tiersOf(oldest ?? image)]
  const isCertain = (await search(deps, load, tiers)) && oldest !== undefined && !isRestoring(image)
  const recovered = recoveredSequence(image)
  const isRecovering = [...changedHeads(NO_REMOTE, (oldest ?? image).remote)].some(
    ({ head }) => head.sequence < recovered
  )
  const used = new Set(tiers.flatMap(({ archiveIds }) => [...archiveIds]))
  const ids = [...new Set([...image.remote.archives.keys(), ...used])].filter((id) => id !== currentArchive(image)?.id)
  const unreadable = ids.filter((id) => archives.isReadable(id) === false)
  const problems = new Map<string, BackupProblem>()
  for (const { archiveIds, topicId } of backedUp) {
    const [id, topic] = [unreadable.find((one) => archiveIds.has(one)), image.topics.get(topicId)]
    if (id === undefined || topic === undefined || isExcluded(image, topic)) continue
    const message =
      `the backup of ${topic.name} needs archive ${id}, which cannot be read; ` +
      'if it is lost, turn tiering off, which keeps only the local records'
    problems.set(topicId, { code: 'archive', topic: topic.name, message })
  }
  const earlierArchives = ids.flatMap((archiveId) => {
    const { state, url = archives.url } = image.remote.archives.get(archiveId) ?? {}
    const needed = !isCertain || used.has(archiveId) || (isRecovering && state === 'rolled-back')
    return needed || !unreadable.includes(archiveId) ? { archiveId, url, needed } : []
  })
  return { earlierArchives, problems: [...problems.values()].slice(0, PROBLEMS_MAX) }
}

function tiersOf({ remote }: MetadataImage): Tier[] {
  return [...changedHeads(NO_REMOTE, remote)].flatMap(({ head: { root }, topicId }) =>
    root === undefined ? [] : { topicId, root, archiveIds: new Set([archiveIdOf(root.key)]) }
  )
}

/** Completes the `archiveIds`, and resolves with false if a manifest could not be read in time. */
async function search({ timers }: BackupDependencies, load: LoadNode, tiers: readonly Tier[]): Promise<boolean> {
  let [isComplete, isOver] = [true, false]
  const onError = (error: unknown) => {
    if (!(error instanceof ObjectStoreError)) throw error
    isComplete = false
  }
  const all = forEachYielding(timers, tiers, CONCURRENT_SEARCHES, async ({ archiveIds, root }) => {
    if (!isOver) await collectArchives(load, root, archiveIds).catch(onError)
  })
  await withTimeout(timers, all, SEARCH_MS, () => new ObjectStoreError('timeout', 'the search timed out')).catch(
    onError
  )
  isOver = true
  return isComplete
}
