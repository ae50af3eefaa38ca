// Determines the members of the quorum. They come from the `controllers` setting until the first membership change, and
// from the Raft log afterward.

import { WeirError, weirError } from '../../src/lib/base/error-code.ts'
import { formatValue, type ControllerConfig, type NodeAddress } from '../../src/lib/config/keys.ts'
import { secretsIn } from '../../src/lib/metadata/stored-secrets.ts'
import type { Ports } from '../../src/lib/ports.ts'
import { votersHash } from './raft-handshake.ts'
import type { Member, Membership } from '../raft/types.ts'
import { identityPathIn } from '../store/directory-identity.ts'
import { storedMembership } from '../store/load-store.ts'
import { RaftStore } from '../store/raft-store.ts'

/**
 * Opens the Raft store of a controller. Rejects like `RaftStore.open`, and with INVALID_CONFIG if the controller is not
 * an initial voter, is not joining, and has not been added before.
 */
export async function openMemberStore(config: ControllerConfig, ports: Ports): Promise<RaftStore> {
  const { 'node.id': nodeId, 'data.dir': dir, 'quorum.join': join, controllers } = config
  const { disk, logger, openKeyValueStore, random, timers } = ports
  const mayStart = join || controllers.some(({ id }) => id === nodeId)
  const notListed = weirError(
    'INVALID_CONFIG',
    `node.id=${nodeId} is not listed in controllers=${formatValue(controllers)}`,
    'correct node.id or `controllers`; `controllers` must be the same on every controller. ' +
      'To add this controller to a running cluster, set quorum.join=true'
  )
  if (!mayStart && !(await disk.exists(identityPathIn(dir)))) throw notListed
  const identity = { nodeId, clusterId: config['cluster.id'], votersHash: votersHash(controllers.map(({ id }) => id)) }
  const options = { ...identity, dir, join, disk, openKeyValueStore, logger, timers, random, secretsIn }
  const store = await RaftStore.open(options).catch((error: unknown) => {
    throw mayStart || !(error instanceof WeirError) ? error : notListed
  })
  const membership = storedMembership(store.loaded)
  if (membership === undefined && !mayStart) {
    await store.close()
    throw notListed
  }
  if (membership === undefined && store.votersHash !== identity.votersHash) {
    logger.warn(
      '`controllers` has been edited, so this controller waits for the leader of a changed quorum. If no ' +
        'controller has been added or removed yet, restore the original value and use `weir quorum add`',
      { originalIds: store.votersHash }
    )
  }
  if (membership !== undefined && !join) {
    logger.warn('the quorum has changed, so `controllers` is ignored; set quorum.join=true in case data.dir is lost', {
      voters: formatValue(votersIn(membership.members))
    })
  }
  return store
}

/**
 * Returns the voters that apply until the log records a membership. They are unknown if `controllers` has been edited
 * since the store was created, because a store that lags behind the first change must not campaign with the new list.
 */
export function initialVoters({ controllers }: ControllerConfig, store: RaftStore): readonly number[] {
  const ids = controllers.map(({ id }) => id)
  return votersHash(ids) === store.votersHash ? ids : []
}

/** Returns the voters and learners, as far as this controller knows. */
export function membersOf(membership: Membership, configured: readonly NodeAddress[]): readonly Member[] {
  return membership.index > 0 ? membership.members : configured.map(({ id, address }) => ({ id, address, voter: true }))
}

export function votersIn(members: readonly Member[]): NodeAddress[] {
  return members.filter(({ voter }) => voter).map(({ id, address }) => ({ id, address }))
}

/** Returns the address that a controller's configuration gives for the controller itself, or else `fallback`. */
export function ownAddress(config: ControllerConfig, fallback: string): string {
  if (config.advertised !== 'auto') return config.advertised
  return config.controllers.find(({ id }) => id === config['node.id'])?.address ?? fallback
}
