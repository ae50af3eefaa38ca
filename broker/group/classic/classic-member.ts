// A member of a classic group, with the requests of its client that wait for an answer.

import type { Result } from '../../../src/base/error-code.ts'
import type { Random } from '../../../src/ports.ts'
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
/** The part of a client's name that is in its member id. */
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
  /** The assignment that an interrupted rebalance cleared. A cooperative member still reads its partitions. */
  clearedAssignment?: Uint8Array | undefined
  /** Answers the JoinGroup that waits for the others. */
  join: ((response: ClassicJoinResponse) => void) | undefined
  /** Answers the SyncGroup that waits for the assignment. */
  sync: ((response: Result<ClassicSyncResponse>) => void) | undefined
}

/** As Kafka makes it: what the client calls itself, and a UUID. */
export function newMemberId(name: string, random: Random): string {
  const id = random.id()
  const uuid = [id.slice(0, 8), id.slice(8, 12), id.slice(12, 16), id.slice(16, 20), id.slice(20)].join('-')
  // A character that was cut in two would not come back as it was.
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

/** The member as its group's record has it, which knows only the protocol that was chosen. */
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

/** What the member told about `protocol`. */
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

/** The protocols that all `members` know, in the order of the first. */
export function commonProtocols(members: readonly Pick<ClassicMember, 'protocols'>[]): readonly string[] {
  let common = (members[0]?.protocols ?? []).map(({ name }) => name)
  for (const { protocols } of members) {
    // The members of a group usually have the same protocols, which needs no set.
    if (common.every((name, index) => protocols[index]?.name === name)) continue
    const known = new Set(protocols.map(({ name }) => name))
    common = common.filter((name) => known.has(name))
  }
  return common
}

/** Each member votes for the first of the common protocols in its own order; most votes win. */
export function selectProtocol(members: readonly ClassicMember[]): string | null {
  const votes = new Map(commonProtocols(members).map((name) => [name, 0]))
  for (const { protocols } of members) {
    const choice = protocols.find(({ name }) => votes.has(name))
    if (choice !== undefined) votes.set(choice.name, votes.get(choice.name)! + 1)
  }
  return [...votes].sort(([, a], [, b]) => b - a)[0]?.[0] ?? null
}
