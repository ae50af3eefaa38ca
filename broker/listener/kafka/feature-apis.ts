// The features that ApiVersions advertises, and the UpdateFeatures handler. Kafka's tools see Weir's feature level as
// the feature `weir.version`. They map `metadata.version` to a Kafka release, so it names the one that Weir matches.

import { actionOf } from '../../../src/lib/access/operations.ts'
import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../../src/lib/base/features.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import { updateFeatures } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { NEWEST_FEATURE_LEVEL, OLDEST_FEATURE_LEVEL } from '../../../src/lib/metadata/feature-level.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { resultOf } from '../../cluster/admin-calls.ts'
import { checkShareGroupsEnabled } from '../../group/share/share-checks.ts'
import { adminCaller, type AdminDependencies } from './admin-requests.ts'
import { handler, type ApiHandler, type ClusterFeatures } from './dispatch.ts'
import { faultResponse } from './error-responses.ts'

const LEVEL_FEATURE = 'weir.version'
/**
 * With transaction version 2 (KIP-890), the producer epoch is bumped after every transaction. Java clients 4.0 and
 * later check for this feature.
 */
const TRANSACTION_FEATURE = 'transaction.version'
const TRANSACTION_VERSION = 2
/** Version 1 has share groups, and version 2 adds dead letters. Both are enabled by feature level 2. */
const SHARE_FEATURE = 'share.version'
const SHARE_VERSION = 2
/** Version 1 has eligible leader replicas (KIP-966). */
const ELR_FEATURE = 'eligible.leader.replicas.version'
const ELR_VERSION = 1
/** Level 33 belongs to Kafka 4.4, whose lowest supported level is 7. */
const METADATA_FEATURE = 'metadata.version'
const METADATA_VERSION_MIN = 7
const METADATA_VERSION = 33
/** Version 1 has the consumer protocol (KIP-848). */
const GROUP_FEATURE = 'group.version'
const GROUP_VERSION = 1
const UPGRADE = 1
const SAFE_DOWNGRADE = 2
const UNSAFE_DOWNGRADE = 3
/** The maximum length of a feature name in an error message. */
const NAME_CHARS_MAX = 100
const FINALIZE_HINT = `to finalize an upgrade, set ${LEVEL_FEATURE}=${NEWEST_FEATURE_LEVEL}`

const SUPPORTED = [
  { name: ELR_FEATURE, minVersion: 0, maxVersion: ELR_VERSION },
  { name: GROUP_FEATURE, minVersion: 0, maxVersion: GROUP_VERSION },
  { name: METADATA_FEATURE, minVersion: METADATA_VERSION_MIN, maxVersion: METADATA_VERSION },
  { name: SHARE_FEATURE, minVersion: 0, maxVersion: SHARE_VERSION },
  { name: TRANSACTION_FEATURE, minVersion: 0, maxVersion: TRANSACTION_VERSION },
  { name: LEVEL_FEATURE, minVersion: OLDEST_FEATURE_LEVEL, maxVersion: NEWEST_FEATURE_LEVEL }
]

function finalizedLevels(image: MetadataImage): ReadonlyMap<string, number> {
  return new Map([
    [ELR_FEATURE, supports(image, 'diskFaults') ? ELR_VERSION : 0],
    [GROUP_FEATURE, GROUP_VERSION],
    [METADATA_FEATURE, METADATA_VERSION],
    [SHARE_FEATURE, checkShareGroupsEnabled(image) === undefined ? SHARE_VERSION : 0],
    [TRANSACTION_FEATURE, TRANSACTION_VERSION],
    [LEVEL_FEATURE, image.featureLevel]
  ])
}

export function clusterFeatures(image: MetadataImage): ClusterFeatures {
  return {
    supportedFeatures: SUPPORTED,
    // Clients keep the features with the highest epoch. Features change only with the level, which only rises.
    finalizedFeaturesEpoch: image.featureLevel,
    finalizedFeatures: [...finalizedLevels(image)]
      .filter(([, level]) => level > 0)
      .map(([name, level]) => ({
        name,
        minVersionLevel: level,
        maxVersionLevel: level
      }))
  }
}

interface FeatureUpdate {
  readonly feature: string
  readonly maxVersionLevel: number
  readonly upgradeType: number
}

/** As in Kafka, either all updates of a request are applied or none, and the last update of a feature is used. */
export function updateFeaturesHandler({ access, calls, image, random }: AdminDependencies): ApiHandler {
  return handler(updateFeatures, async (request, { client }) => {
    const { featureUpdates, timeoutMs, validateOnly } = request
    const denied = access.authorize(client.principal, actionOf('Admin/FinalizeUpgrade'))
    if (denied !== undefined) return faultResponse(updateFeatures, request, denied)
    const lastIndexes = new StringMap(featureUpdates.map(({ feature }, at) => [feature, at]))
    const updates = featureUpdates.filter(({ feature }, at) => lastIndexes.get(feature) === at)
    for (const update of updates) {
      const invalid = checkUpdate(image(), update)
      if (invalid !== undefined) return faultResponse(updateFeatures, request, invalid)
    }
    const level = updates.find(({ feature }) => feature === LEVEL_FEATURE)?.maxVersionLevel
    if (level !== undefined) {
      const finalized = await resultOf(
        calls.finalizeUpgrade({ level, validateOnly, requestId: random.id() }, adminCaller(client, timeoutMs))
      )
      if (!finalized.ok) return faultResponse(updateFeatures, request, finalized.fault)
    }
    const success = { errorCode: 0, errorMessage: null }
    return { ...success, results: featureUpdates.map(({ feature }) => ({ feature, ...success })) }
  })
}

/** Checks everything except the new level of `weir.version`, which the controller checks. */
function checkUpdate(image: MetadataImage, update: FeatureUpdate): Fault | undefined {
  const { feature, maxVersionLevel: level, upgradeType } = update
  const invalid = (reason: string, hint?: string) =>
    fault('INVALID_UPDATE_VERSION', `cannot set ${feature.slice(0, NAME_CHARS_MAX)} to ${level}: ${reason}`, hint)
  const current = finalizedLevels(image).get(feature)
  if (current === undefined) {
    return invalid('Weir does not have this feature', FINALIZE_HINT)
  }
  if (![UPGRADE, SAFE_DOWNGRADE, UNSAFE_DOWNGRADE].includes(upgradeType)) {
    return invalid(`unknown upgrade type ${upgradeType}`)
  }
  if (upgradeType !== UPGRADE && level > current) return invalid(`a downgrade cannot raise the level above ${current}`)
  if (feature === SHARE_FEATURE && level !== current)
    return invalid(`it is ${SHARE_VERSION} from ${LEVEL_FEATURE}=2 on, and 0 before`)
  if (feature === ELR_FEATURE && level !== current)
    return invalid(`it is ${ELR_VERSION} from ${LEVEL_FEATURE}=${FEATURE_LEVELS.diskFaults} on, and 0 before`)
  return feature !== LEVEL_FEATURE && level !== current
    ? invalid(`its level is always ${current}`, FINALIZE_HINT)
    : undefined
}
