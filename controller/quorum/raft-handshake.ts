// The hello message that opens a Raft stream, and the rules for accepting it.
//
// Until its membership changes, a quorum is defined by the `controllers` setting, so both sides must have the same
// voters. Afterward the log defines the quorum, and either side may lag behind. Any controller of the cluster is then
// accepted, unless its log descends from a different bootstrap.

import { OWN_RELEASE } from '../../src/lib/metadata/feature-level.ts'
import type { RaftHello } from '../../src/lib/rpc/messages.ts'
import type { RaftNode } from '../raft/node.ts'
import type { RecoveryGate } from './recovery-gate.ts'

const CHECK_CONTROLLERS = 'check the `controllers` setting'

export interface HandshakeDependencies {
  readonly nodeId: number
  readonly clusterId: string
  /** The initial voters. */
  readonly voters: readonly number[]
  /** If omitted, the recovery epoch is always 0. */
  readonly recovery?: RecoveryGate
  raft(): Pick<RaftNode, 'membership' | 'origin'>
  die(reason: string): void
}

/** Creates the hello for controller `to`. `address` is the sender's own address. */
export function createHello(deps: HandshakeDependencies, to: number, address: string): RaftHello {
  const { nodeId, clusterId, recovery, voters } = deps
  const { membership, origin } = deps.raft()
  const recoveryEpoch = recovery?.epoch ?? 0
  return {
    from: nodeId,
    to,
    clusterId,
    votersHash: quorumName(voters, recoveryEpoch),
    ...OWN_RELEASE,
    ...(recoveryEpoch === 0 ? {} : { recoveryEpoch, canVote: recovery?.canVote === true }),
    ...(membership.index === 0 ? {} : { membershipIndex: membership.index, origin, address })
  }
}

/** Returns the reason for rejecting the sender of `hello`, or undefined to accept it. */
export function checkHello(deps: HandshakeDependencies, hello: RaftHello): string | undefined {
  const { nodeId, clusterId, voters } = deps
  if (hello.clusterId !== clusterId) {
    return `the connecting controller has cluster.id ${hello.clusterId}, expected ${clusterId}`
  }
  if (hello.to !== nodeId) {
    return `the connecting controller expected node ${hello.to} but reached node ${nodeId}: ${CHECK_CONTROLLERS}`
  }
  if (deps.raft().membership.index === 0 && (hello.membershipIndex ?? 0) === 0) {
    if (hello.votersHash !== quorumName(voters, hello.recoveryEpoch ?? 0)) {
      return `the connecting controller has a different list of controllers: ${CHECK_CONTROLLERS}`
    }
    if (!voters.includes(hello.from)) return `controller ${hello.from} is not a voter`
  }
  return deps.recovery?.admit(hello) ?? checkOrigin(deps, hello)
}

/**
 * Detects a second quorum with the same cluster id. It comes into being if a cluster has grown from one controller, and
 * that controller restarts with an empty data directory and its original configuration.
 */
function checkOrigin(
  deps: HandshakeDependencies,
  { from, membershipIndex = 0, origin = 0 }: RaftHello
): string | undefined {
  const own = deps.raft()
  if (!isOtherOrigin(own.origin, origin)) return undefined
  const reason = `controller ${from} belongs to a different quorum with the same cluster.id`
  if (own.membership.index === 0 && membershipIndex > 0 && from !== deps.nodeId) {
    deps.die(
      `${reason}. This controller formed a new quorum, because it started with an empty data.dir and without ` +
        'quorum.join. Empty its data.dir, set quorum.join=true and start it again'
    )
  }
  return reason
}

/** True if two logs are known to descend from different bootstraps. An origin of 0 is unknown. */
function isOtherOrigin(own: number, other: number): boolean {
  return own !== 0 && other !== 0 && own !== other
}

/**
 * Returns a string that identifies the quorum. It includes the recovery epoch, so that older releases, which do not
 * support quorum recovery, reject a recovered peer.
 */
function quorumName(voters: readonly number[], recoveryEpoch: number): string {
  return recoveryEpoch === 0 ? votersHash(voters) : `${votersHash(voters)}@${recoveryEpoch}`
}

/** Returns the sorted voter ids as a string. Controllers that have the same voters get the same string. */
export function votersHash(voters: readonly number[]): string {
  return [...voters].sort((a, b) => a - b).join(',')
}
