// The commands that form a new cluster and raise its feature level, and the checks that depend on the level.

import { err, type Err, type Fault } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../src/lib/base/features.ts'
import { RELEASE_VERSION, versionText, type NodeRelease } from '../../src/lib/base/release.ts'
import { topicSettingLevel } from '../../src/lib/config/admin-keys.ts'
import { coordinatorTopic, internalFlag } from '../../src/lib/metadata/coordinator-topic.ts'
import {
  checkFeatureLevel,
  firstReleaseOf,
  NEWEST_FEATURE_LEVEL,
  OLDEST_FEATURE_LEVEL
} from '../../src/lib/metadata/feature-level.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { dropIneffectiveSettings } from './broker-settings.ts'
import { accept, type CommandResult } from './command-result.ts'

/** The maximum number of nodes that are listed in an error message. */
const NODES_MAX = 10
/** The maximum length of a setting's value in an error message. */
const VALUE_CHARS_MAX = 100

/** Sets the cluster id and the initial feature level. Submitted by the first active controller of a new cluster. */
export interface FormCluster {
  readonly kind: 'formCluster'
  readonly clusterId: string
  readonly clusterUuid?: string | undefined
  readonly featureLevel: number
}

export function formCluster(
  image: MetadataImage,
  { clusterId, clusterUuid, featureLevel }: FormCluster
): CommandResult<undefined> {
  if (image.clusterId !== '') return accept(undefined, [])
  const hasUuid = clusterUuid !== undefined && supports({ featureLevel }, 'clusterUuid')
  const records: MetadataRecord[] = [{ kind: 'clusterId', clusterId, ...(hasUuid && { clusterUuid }) }]
  if (featureLevel > OLDEST_FEATURE_LEVEL) records.push({ kind: 'featureLevel', level: featureLevel })
  return accept(undefined, records)
}

// ---- finalization ---------------------------------------------------------------------------------------

/** Raises the feature level, provided that every controller and every registered broker supports the new level. */
export interface FinalizeUpgrade {
  readonly kind: 'finalizeUpgrade'
  readonly level: number
  readonly validateOnly: boolean
  /** All controllers. The release of a controller that is down is undefined. */
  readonly controllers: readonly { readonly id: number; readonly release: NodeRelease | undefined }[]
  /** The connected brokers. A release is ignored if the broker has registered again since it was reported. */
  readonly brokers: readonly { readonly id: number; readonly epoch: number; readonly release: NodeRelease }[]
}

export interface FinalizeReply {
  readonly previousLevel: number
  readonly level: number
}

export function finalizeUpgrade(image: MetadataImage, command: FinalizeUpgrade): CommandResult<FinalizeReply> {
  const { level, validateOnly } = command
  const reply = { previousLevel: image.featureLevel, level }
  if (level === image.featureLevel) return accept(reply, [])
  const error = checkLevelRange(image, level) ?? checkRestore(image) ?? checkNodes(image, command)
  const records: MetadataRecord[] = [...dropIneffectiveSettings(image, level), { kind: 'featureLevel', level }]
  if (!supports(image, 'jobTopics') && level >= FEATURE_LEVELS.jobTopics) {
    for (const { id: topicId, partitions } of image.topics.values())
      records.push({ kind: 'checkedEpochs', topicId, epochs: partitions.map(({ leaderEpoch }) => leaderEpoch + 1) })
  }
  for (const { id, isInternal, name } of image.topics.values()) {
    if (!isInternal && coordinatorTopic(image, name) !== undefined) records.push(...internalFlag(level, id))
  }
  return error ?? accept(reply, validateOnly ? [] : records)
}

function checkLevelRange(image: MetadataImage, level: number): Err | undefined {
  if (level < OLDEST_FEATURE_LEVEL || level > NEWEST_FEATURE_LEVEL) {
    return err(
      'INVALID_UPDATE_VERSION',
      `unknown feature level ${level}: the active controller runs release ${RELEASE_VERSION}, which supports levels ` +
        `${OLDEST_FEATURE_LEVEL} to ${NEWEST_FEATURE_LEVEL}`
    )
  }
  if (level > image.featureLevel) return undefined
  return err(
    'INVALID_UPDATE_VERSION',
    `cannot lower the feature level from ${image.featureLevel} to ${level}, because a finalized level is permanent`
  )
}

/** The steps of a restore depend on the level, so a broker that continued at another one could skip topics. */
function checkRestore({ restore }: MetadataImage): Err | undefined {
  if (restore?.state !== 'metadata') return undefined
  return err(
    'INVALID_UPDATE_VERSION',
    'cannot finalize while a restore is creating its topics',
    'retry when they exist'
  )
}

/** A node that is down prevents finalization, because it may have been rolled back since it last reported. */
function checkNodes(image: MetadataImage, { brokers, controllers, level }: FinalizeUpgrade): Err | undefined {
  const reports = new Map(brokers.map((report) => [report.id, report]))
  const nodes = [
    ...controllers.map(({ id, release }) => ({ name: `controller ${id}`, release })),
    ...[...image.brokers.values()].map(({ id, epoch }) => {
      const report = reports.get(id)
      return { name: `broker ${id}`, release: report?.epoch === epoch ? report.release : undefined }
    })
  ]
  const reasons = nodes.flatMap(({ name, release }) => {
    if (release === undefined) return [`${name} is down`]
    return release.featureLevel < level ? [`${name} runs release ${versionText(release.version)}`] : []
  })
  if (reasons.length === 0) return undefined
  const more = reasons.length > NODES_MAX ? ` and ${reasons.length - NODES_MAX} more` : ''
  return err(
    'INVALID_UPDATE_VERSION',
    `cannot finalize feature level ${level}: ${reasons.slice(0, NODES_MAX).join(', ')}${more}`,
    `every node must be running release ${firstReleaseOf(level)} or later; remove a broker that will not return with ` +
      '`weir node decommission`'
  )
}

// ---- checks for other commands --------------------------------------------------------------------------

/** Rejects a broker whose release does not support the finalized level. */
export function checkBrokerRelease(image: MetadataImage, brokerId: number, release: NodeRelease): Err | undefined {
  if (release.featureLevel >= image.featureLevel) return undefined
  return err(
    // Release 0.2, which reports no version, would keep retrying after INVALID_UPDATE_VERSION. INCONSISTENT_CLUSTER_ID
    // makes it exit with the message.
    release.version === '' ? 'INCONSISTENT_CLUSTER_ID' : 'INVALID_UPDATE_VERSION',
    `broker ${brokerId} runs release ${versionText(release.version)}, which supports feature levels up to ` +
      `${release.featureLevel}, but the cluster has finalized level ${image.featureLevel}. Start this broker with ` +
      `release ${firstReleaseOf(image.featureLevel)} or later`
  )
}

/** Rejects topic settings that a release at the finalized level would not understand. */
export function checkTopicSettingLevels(
  image: MetadataImage,
  settings: Iterable<readonly [name: string, value: string]>
): Fault | undefined {
  for (const [name, value] of settings) {
    const setting = `${name}=${value.slice(0, VALUE_CHARS_MAX)}`
    const error = checkFeatureLevel(image, topicSettingLevel(name, value), setting)
    if (error !== undefined) return error
  }
  return undefined
}
