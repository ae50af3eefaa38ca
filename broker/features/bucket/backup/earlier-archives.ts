// Decides from the verifier's findings which earlier archives are still needed. In doubt, an archive is needed.

import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import {
  changedHeads,
  currentArchive,
  NO_REMOTE,
  recoveredSequence,
  type TierHead
} from '../../../../src/lib/metadata/remote.ts'
import { isRestoring } from '../../../../src/lib/metadata/restore.ts'
import type { BackupProblem, DescribeBackupResponse } from '../../../../src/lib/rpc/messages.ts'
import type { BackupDependencies } from './dependencies.ts'
import { PROBLEMS_MAX } from './problems.ts'
import { isExcluded } from '../excluded-topics.ts'
import type { ScopeFindings } from './verification-pass.ts'

/** `findings` are those of a full pass over `image`. `floor` is the metadata of its oldest point, if that was readable. */
export function unusedArchives(
  image: MetadataImage,
  floor: MetadataImage | undefined,
  findings: readonly ScopeFindings[]
): Set<string> {
  if (floor === undefined || isRestoring(image) || findings.some((one) => !one.hasAllArchives)) return new Set()
  const recovered = recoveredSequence(image)
  const isRecovering = [...changedHeads(NO_REMOTE, floor.remote)].some(({ head }) => head.sequence < recovered)
  const used = usedArchives(findings)
  // A floor from before a restore does not show which borrowed tiers the points after it have.
  const mayHaveBorrowed = ({ head }: { readonly head: TierHead }) => !head.isBackupOnly || head.discardedOffset > 0
  if (image.remote.purgedTiers.size > 0 || [...changedHeads(NO_REMOTE, image.remote)].some(mayHaveBorrowed))
    for (const id of image.remote.archives.keys()) if (!floor.remote.archives.has(id)) used.add(id)
  const unused = [...image.remote.archives.values()].filter(
    ({ id, state }) => !used.has(id) && state !== 'current' && !(isRecovering && state === 'rolled-back')
  )
  return new Set(unused.map(({ id }) => id))
}

export function describeEarlierArchives(
  deps: BackupDependencies,
  findings: readonly ScopeFindings[],
  unused: ReadonlySet<string> | undefined
): Pick<DescribeBackupResponse, 'earlierArchives' | 'problems'> {
  const { archives } = deps
  const image = deps.image()
  const all = new Set([...image.remote.archives.keys(), ...usedArchives(findings)])
  const ids = [...all].filter((id) => id !== currentArchive(image)?.id)
  const unreadable = ids.filter((id) => archives.isReadable(id) === false)
  const problems = new Map<string, BackupProblem>()
  for (const { archiveIds, topicId } of findings) {
    const id = unreadable.find((one) => archiveIds.current.has(one))
    const topic = image.topics.get(topicId)
    if (id === undefined || topic === undefined || isExcluded(image, topic)) continue
    const message =
      `the backup of ${topic.name} needs archive ${id}, which cannot be read; ` +
      'if it is lost, turn tiering off, which keeps only the local records'
    problems.set(topicId, { code: 'archive', topic: topic.name, message })
  }
  const earlierArchives = ids.flatMap((archiveId) => {
    const url = image.remote.archives.get(archiveId)?.url ?? archives.url
    const isSource = [...image.topics.values()].some(({ source }) => source?.archiveId === archiveId && !source.isDone)
    const needed = isSource || unused?.has(archiveId) !== true || isRestoring(image)
    return needed || !unreadable.includes(archiveId) ? { archiveId, url, needed } : []
  })
  return { earlierArchives, problems: [...problems.values()].slice(0, PROBLEMS_MAX) }
}

function usedArchives(findings: readonly ScopeFindings[]): Set<string> {
  return new Set(findings.flatMap(({ archiveIds }) => [...archiveIds.current, ...archiveIds.older]))
}
