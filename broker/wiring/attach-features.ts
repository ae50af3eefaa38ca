// Connects the features to the components of the core that call them. The listeners take their handlers themselves.

import { assert } from '../../src/lib/base/assert.ts'
import { ErrorBoundary } from '../../src/lib/error-boundary.ts'
import type { BrokerCore, Feature } from '../core.ts'
import type { MetadataLoader } from '../cluster/metadata-loader.ts'
import type { Closeable } from './components.ts'
import type { Coordinators } from './coordinators.ts'

/** Must be called before the first metadata is applied. */
export function attachFeatures(
  features: readonly Feature[],
  core: BrokerCore,
  metadata: MetadataLoader,
  coordinators: Coordinators
): void {
  const { groups, logs, replicas } = core
  const boundary = new ErrorBoundary(core, { task: 'apply metadata to a feature' })
  for (const { holds, internalTopics = [], metadataChanged } of features) {
    if (holds !== undefined) logs.addHoldSource(holds)
    if (metadataChanged !== undefined) {
      const apply = boundary.guard(metadataChanged)
      metadata.subscribe((...change) => Promise.resolve(apply(...change)))
    }
    for (const topic of internalTopics) coordinators.addInternalTopic(topic)
  }
  logs.onSpaceMeasured = () => {
    for (const feature of features) feature.spaceMeasured?.()
  }
  replicas.produceStage = soleField(features, 'produceStage')
  groups.shareHooks = soleField(features, 'shareGroupHooks')
  const remote = soleField(features, 'remoteStorage')
  if (remote === undefined) return
  logs.openRemote = remote.open
  logs.checkRemote = remote.check
  replicas.preparations.all.unshift(remote.firstPreparation)
  replicas.preparations.all.push(remote.lastPreparation)
}

/** Returns a field that at most one feature may have. */
export function soleField<Name extends keyof Feature>(
  features: readonly Feature[],
  name: Name
): Feature[Name] | undefined {
  const owners = features.filter((feature) => feature[name] !== undefined)
  assert(owners.length <= 1, `${owners.length} features have a ${name}, but the core can use only one`)
  return owners[0]?.[name]
}

/** Returns the features in reverse order, each after its coordinators, which may still be using it. */
export function featureShutdownOrder(features: readonly Feature[]): readonly Closeable[] {
  return features
    .toReversed()
    .flatMap(({ close, internalTopics = [] }) => [
      ...internalTopics.flatMap(({ runtime }) => runtime ?? []),
      ...(close === undefined ? [] : [{ close }])
    ])
}
