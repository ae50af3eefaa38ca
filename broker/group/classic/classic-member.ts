// A member of a classic group, including its pending JoinGroup and SyncGroup requests.

import type { Result } from '../../../src/lib/base/error-code.ts'
import type { Random } from '../../../src/lib/ports.ts'
import type { SessionMember } from '../member-sessions.ts'
import type { ClassicMemberRecord } from '../group-records.ts'
import type {
  GroupClient,
  ClassicJoinResponse,
  ClassicJoinRequest,
  ClassicProtocol,
  ClassicSyncResponse
} from '../requests.ts'

const NO_BYTES = new Uint8Array(0)
/** The maximum number of characters of the client id or instance id that are included in a member id. */
const NAME_MAX = 255

export interface ClassicMember extends SessionMember {
  readonly id: string
  readonly instanceId: string | null
  clientId: string
  clientHost: string
  rebalanceTimeoutMs: number
  sessionTimeoutMs: number
  protocols: readonly ClassicProtocol[]
  assignment: Uint8Array
  /**
   * The member's assignment from before an interrupted rebalance. With cooperative rebalancing, the member is still
   * consuming these partitions.
   */
  clearedAssignment?: Uint8Array | undefined
  /** Completes the member's pending JoinGroup request. */
  join: ((response: ClassicJoinResponse) => void) | undefined
  /** Completes the member's pending SyncGroup request. */
  sync: ((response: Result<ClassicSyncResponse>) => void) | undefined
}

/** Generates a member id in Kafka's format: the client id or instance id, followed by a UUID. */
export function newMemberId(name: string, random: Random): string {
  const id = random.id()
  const uuid = [id.slice(0, 8), id.slice(8, 12), id.slice(12, 16), id.slice(16, 20), id.slice(20)].join('-')
  // Re-encode as UTF-8, because a surrogate pair split by the truncation would not survive being stored and loaded.
  return `${Buffer.from(name.slice(0, NAME_MAX)).toString()}-${uuid}`
}

export function newMember(id: string, request: ClassicJoinRequest, client: GroupClient): ClassicMember {
  return {
    id,
    instanceId: request.groupInstanceId,
    clientId: client.clientId,
    clientHost: client.host,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs,
    sessionTimeoutMs: request.sessionTimeoutMs,
    protocols: request.protocols,
    assignment: NO_BYTES,
    join: undefined,
    sync: undefined,
    session: undefined,
    connection: undefined
  }
}

/** Creates a member from its group's record, which stores only the metadata of the selected protocol. */
export function memberFromRecord(from: ClassicMemberRecord, protocol: string | null): ClassicMember {
  return {
    id: from.memberId,
    instanceId: from.groupInstanceId,
    clientId: from.clientId,
    clientHost: from.clientHost,
    rebalanceTimeoutMs: from.rebalanceTimeout,
    sessionTimeoutMs: from.sessionTimeout,
    protocols: protocol === null ? [] : [{ name: protocol, metadata: from.subscription }],
    assignment: from.assignment,
    join: undefined,
    sync: undefined,
    session: undefined,
    connection: undefined
  }
}

/** Returns the metadata that the member sent for `protocol`. */
export function metadataOf(member: ClassicMember, protocol: string | null): Uint8Array {
  return member.protocols.find(({ name }) => name === protocol)?.metadata ?? NO_BYTES
}

export function sameProtocols(one: readonly ClassicProtocol[], other: readonly ClassicProtocol[]): boolean {
  return (
    one.length === other.length &&
    one.every(({ name, metadata }, index) => name === other[index]!.name && sameBytes(metadata, other[index]!.metadata))
  )
}

function sameBytes(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && one.every((byte, index) => byte === other[index])
}

/** Returns the names of the protocols that all `members` support, in the first member's order of preference. */
export function commonProtocols(members: readonly Pick<ClassicMember, 'protocols'>[]): readonly string[] {
  let common = (members[0]?.protocols ?? []).map(({ name }) => name)
  for (const { protocols } of members) {
    // Fast path: the members of a group usually list the same protocols, so no set is needed.
    if (common.every((name, index) => protocols[index]?.name === name)) continue
    const known = new Set(protocols.map(({ name }) => name))
    common = common.filter((name) => known.has(name))
  }
  return common
}

/**
 * Selects the protocol with the most votes. Each member votes for its first choice among the protocols that all members
 * support.
 */
export function selectProtocol(members: readonly ClassicMember[]): string | null {
  const votes = new Map(commonProtocols(members).map((name) => [name, 0]))
  for (const { protocols } of members) {
    const choice = protocols.find(({ name }) => votes.has(name))
    if (choice !== undefined) votes.set(choice.name, votes.get(choice.name)! + 1)
  }
  return [...votes].sort(([, a], [, b]) => b - a)[0]?.[0] ?? null
}
