// Decides which copy of a broker's data directory is the current one, and which of two processes gets a broker id.

import { err, type Err } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../src/lib/base/features.ts'
import { plural } from '../../src/lib/base/quantities.ts'
import { nextDirectoryEpoch } from '../../src/lib/metadata/directory-epoch.ts'
import type { BrokerImage, MetadataImage } from '../../src/lib/metadata/image.ts'
import type { BrokerLineageRecord } from '../../src/lib/metadata/records.ts'
import type { DirectoryChange } from './leaders/displaced-replicas.ts'
import { completeReplicas } from './eligibility.ts'

/** A process that asks to register, and what the controller knows about the registered one. */
export interface Claimant {
  readonly brokerId: number
  readonly address: string
  readonly directoryId: string
  /** Undefined if the directory has lost its replica state. Its logs then report that they are uncertain. */
  readonly directoryEpoch?: number | undefined
  /** The broker epoch of the directory's last process if that shut down cleanly, otherwise -1. */
  readonly previousBrokerEpoch?: number
  /** True if the registered process has an open stream, and its session has not expired. */
  readonly isIdConnected?: boolean
  /** True if the registered process has not had the time to open its stream. */
  readonly isIdConnecting?: boolean
  /** False if the registered process may have exited. See `BrokerSessions.claim`. */
  readonly isIdInUse?: boolean
}

/** False if the claimant has another directory than the registered process, or an older copy of it. */
export function isCurrentDirectory(before: BrokerImage, { directoryEpoch, directoryId }: Claimant): boolean {
  if (directoryId !== before.directoryId) return false
  if (directoryEpoch === undefined || before.directoryEpoch === undefined) return true
  // An epoch between these two belongs to another copy. A higher one means that the controllers were rolled back.
  return directoryEpoch === before.directoryEpoch || directoryEpoch >= nextDirectoryEpoch(before)
}

function isCleanStart(before: BrokerImage | undefined, claimant: Claimant): boolean {
  return before !== undefined && claimant.previousBrokerEpoch === before.epoch && isCurrentDirectory(before, claimant)
}

export function directoryChange(before: BrokerImage | undefined, claimant: Claimant): DirectoryChange {
  const arrived = { directoryId: claimant.directoryId, epoch: claimant.directoryEpoch }
  if (before === undefined || isCurrentDirectory(before, claimant)) return { arrived }
  const epochs = [before.directoryEpoch ?? 0, nextDirectoryEpoch(before)]
  return { arrived, left: { directoryId: before.directoryId, epochs } }
}

/** Rejects a claimant while the registered process may be running. The broker retries BROKER_NOT_AVAILABLE. */
export function checkDuplicate(image: MetadataImage, before: BrokerImage, claimant: Claimant): Err | undefined {
  if (isCleanStart(before, claimant)) return undefined
  const isCurrent = isCurrentDirectory(before, claimant)
  // After a controller failover, a running broker has no stream yet. But it would still hold its address.
  const isRestart = isCurrent && claimant.address === before.address
  // A displaced process registers again at once, possibly before its successor has opened a stream.
  const isAlive =
    claimant.isIdConnected === true || (claimant.isIdConnecting === true && claimant.address !== before.address)
  if (!isAlive && (before.fenced || isRestart)) return undefined
  // A stale copy that registered during a restart must give way. The strict comparison keeps two from alternating.
  const { gained, lost } = isCurrent ? { gained: 0, lost: 0 } : countAffectedPartitions(image, claimant)
  if (gained > lost) return undefined
  if (claimant.isIdInUse === false) {
    return err(
      'BROKER_NOT_AVAILABLE',
      `the previous session of broker ${before.id}, at ${before.address}, has not expired yet`,
      'wait for broker.session.timeout.ms'
    )
  }
  return duplicateError(before, claimant, gained)
}

/** Counts the partitions that wait for the claimant's directory, and those that depend on the registered one. */
function countAffectedPartitions(image: MetadataImage, { brokerId, directoryEpoch = -1, directoryId }: Claimant) {
  let gained = 0
  let lost = 0
  for (const { partitions } of image.topics.values()) {
    for (const partition of partitions) {
      const awaited = partition.displaced?.find((one) => one.brokerId === brokerId)
      if (awaited?.directoryId === directoryId && awaited.epochs.includes(directoryEpoch)) gained++
      if (partition.isr.every((id) => id === brokerId) && completeReplicas(partition).includes(brokerId)) lost++
    }
  }
  return { gained, lost }
}

function duplicateError(before: BrokerImage, claimant: Claimant, waitingPartitions: number): Err {
  const active = `broker ${before.id} is already active at ${before.address}`
  if (waitingPartitions > 0) {
    return err(
      'DUPLICATE_BROKER_REGISTRATION',
      `${active}, and both data directories have records that the other lacks (this one for ${waitingPartitions} ` +
        `offline ${plural(waitingPartitions, 'partition')})`,
      `move the online partitions off broker ${before.id}, stop the process at ${before.address}, and start this one`
    )
  }
  if (claimant.directoryId !== before.directoryId) {
    return err(
      'DUPLICATE_BROKER_REGISTRATION',
      `broker ${before.id} is already active with another data directory (${before.directoryId} at ` +
        `${before.address}, not ${claimant.directoryId})`,
      `give one of the two brokers a different node.id, or wait until broker ${before.id} is fenced`
    )
  }
  const copy = isCurrentDirectory(before, claimant)
    ? 'a copy of its data directory'
    : `an older copy of its data directory (epoch ${claimant.directoryEpoch}, not ${before.directoryEpoch})`
  return err(
    'DUPLICATE_BROKER_REGISTRATION',
    `${active}, and this process has ${copy}`,
    'keep one of the two stopped; an additional broker needs its own node.id and an empty data.dir'
  )
}

/** Returns the record that follows a registration in `brokerEpoch`. */
export function initialLineage(image: MetadataImage, claimant: Claimant, brokerEpoch: number): BrokerLineageRecord[] {
  const { brokerId, directoryEpoch } = claimant
  if (!supports(image, 'lineage') || directoryEpoch === undefined) return []
  return [
    {
      kind: 'brokerLineage',
      brokerId,
      brokerEpoch,
      // Only rolled-back controllers can be behind the directory.
      directoryEpoch: Math.min(directoryEpoch, brokerEpoch - 1),
      isCleanStart: isCleanStart(image.brokers.get(brokerId), claimant)
    }
  ]
}

/** Returns the record that outdates all other copies, if the broker has durably stored its next epoch. */
export function advancedLineage(
  { featureLevel }: MetadataImage,
  broker: BrokerImage,
  directoryEpoch: number | undefined
): BrokerLineageRecord[] {
  if (featureLevel < FEATURE_LEVELS.lineage || directoryEpoch !== nextDirectoryEpoch(broker)) return []
  const own = { brokerId: broker.id, brokerEpoch: broker.epoch }
  return [{ kind: 'brokerLineage', ...own, directoryEpoch, isCleanStart: broker.isCleanStart === true }]
}
