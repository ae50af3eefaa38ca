// Collects the input of `mirror-assessment.ts`.

import { FEATURE_LEVELS } from '../../lib/base/features.ts'
import type { Admin, ClusterDescription, MirrorStatus, TopicDescription } from '../types.ts'
import type { OptionalChecks } from './optional-checks.ts'

/** The broker needs time to find that the source does not respond. */
const STATUS_TIMEOUT_MS = 20_000

export interface CopyObservation extends NonNullable<TopicDescription['mirror']> {
  /** Undefined if the mirror could not be described. */
  readonly status: MirrorStatus | undefined
}

/** Returns undefined unless a mirror copies the topic. */
export async function observeCopy(
  checks: OptionalChecks,
  admin: Admin,
  topic: string
): Promise<CopyObservation | undefined> {
  const description = await checks.askController('whether a mirror copies the topic', () => admin.describeTopic(topic))
  const mirror = description?.mirror
  return mirror && { ...mirror, status: await describe(checks, admin, mirror.name) }
}

/** Returns the mirrors that have not been promoted. */
export async function observeMirrors(
  checks: OptionalChecks,
  admin: Admin,
  cluster: ClusterDescription | undefined
): Promise<MirrorStatus[]> {
  if (
    (cluster?.featureLevel ?? 0) < FEATURE_LEVELS.mirrors ||
    !cluster?.brokers.some(({ state }) => state === 'active')
  )
    return []
  const mirrors = (await checks.run('the mirrors', () => admin.listMirrors())) ?? []
  const unpromoted = mirrors.filter(({ state }) => state !== 'promoted')
  const statuses = await Promise.all(unpromoted.map(({ name }) => describe(checks, admin, name)))
  return statuses.filter((status) => status !== undefined)
}

function describe(checks: OptionalChecks, admin: Admin, name: string): Promise<MirrorStatus | undefined> {
  return checks.run(`the state of mirror ${name}`, () => admin.describeMirror(name), STATUS_TIMEOUT_MS)
}
