// The checks that Publish and Subscribe share: whether this broker can serve them, and whether their topics exist.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import { fault, throwIf, weirError, type Fault } from '../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../src/lib/base/features.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { checkFeatureLevel } from '../../../src/lib/metadata/feature-level.ts'
import { topicByName, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { Readiness } from '../../cluster/broker-readiness.ts'
import type { MetadataBarrier } from '../../cluster/metadata-barrier.ts'

export interface AdmissionDependencies {
  readonly brokerId: number
  readonly access: Access
  readonly barrier: Pick<MetadataBarrier, 'catchUp'>
  image(): MetadataImage
  readiness(): Readiness
}

/** Returns a retriable error if this broker has no metadata, or would not learn about new leaders. */
export function checkConnected(deps: AdmissionDependencies): Fault | undefined {
  if (deps.image().offset < 0) return unavailable(deps, 'is starting')
  const { ready, state } = deps.readiness()
  return state === 'disconnected' && !ready ? unavailable(deps, 'cannot reach the active controller') : undefined
}

export function unavailable({ brokerId }: Pick<AdmissionDependencies, 'brokerId'>, condition: string): Fault {
  return fault('NETWORK_EXCEPTION', `broker ${brokerId} ${condition}`, 'retry, preferably on another broker')
}

/**
 * Rejects if the feature level is too low or `check` fails. Clients do not retry these errors, and another broker may
 * just have created the topic, so a failure is first confirmed against the active controller's metadata.
 */
export async function requireMetadata(
  deps: AdmissionDependencies,
  principal: Principal,
  check: (image: MetadataImage) => Fault | undefined
): Promise<MetadataImage> {
  const problemIn = (image: MetadataImage) => checkLevel(image) ?? check(image)
  if (problemIn(deps.image()) === undefined) return deps.image()
  const isCurrent = await deps.barrier.catchUp(principal)
  const problem = problemIn(deps.image())
  if (problem !== undefined && !isCurrent) {
    throw weirError('NETWORK_EXCEPTION', `no active controller can confirm that ${problem.message}`, 'retry')
  }
  throwIf(problem)
  return deps.image()
}

function checkLevel(image: MetadataImage): Fault | undefined {
  const tooLow = checkFeatureLevel(image, FEATURE_LEVELS.recordsService, 'the Records service')
  return tooLow && fault('POLICY_VIOLATION', tooLow.message, tooLow.hint)
}

export interface ExpectedPartition {
  readonly topic: string
  /** If it is absent or empty, any topic of that name matches. */
  readonly topicId?: string
  readonly partition?: number | undefined
}

export function checkExists(
  image: MetadataImage,
  { partition = 0, topic, topicId = '' }: ExpectedPartition
): Fault | undefined {
  const found = topicByName(image, topic)
  if (found === undefined) {
    return fault(
      'UNKNOWN_TOPIC_OR_PARTITION',
      `topic ${topic} does not exist`,
      'see `weir topic create` or `weir topic undelete`'
    )
  }
  if (topicId !== '' && topicId !== found.id) {
    return fault('UNKNOWN_TOPIC_ID', `topic ${topic} was deleted and re-created`, 'its earlier offsets are not valid')
  }
  const last = found.partitions.length - 1
  return partition >= 0 && partition <= last
    ? undefined
    : fault('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic} has partitions 0 to ${last}, not ${partition}`)
}
