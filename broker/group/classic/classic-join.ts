// Validates JoinGroup requests for classic groups and builds the error response.

import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import { commonProtocols } from './classic-member.ts'
import type { ClassicGroupView } from './classic-view.ts'
import type { ClassicJoinResponse, ClassicJoinRequest, ClassicProtocol } from '../requests.ts'
import type { GroupCoordinatorSettings } from '../group-settings.ts'

/**
 * The limit on the total size of the members' protocol metadata in one group. A group above this limit would not fit in
 * a record anyway.
 */
const METADATA_BYTES_MAX = 16 * 1024 * 1024
/** Protocol names longer than this count toward `METADATA_BYTES_MAX`. */
const SHORT_NAME_LENGTH = 100
/** The maximum number of protocols per member. A client offers one protocol for each configured assignor. */
const PROTOCOLS_MAX = 32

/** Returns an error if the request has too many protocols. Call it before any other code iterates over them. */
export function checkProtocolCount({ protocols: { length } }: ClassicJoinRequest): Fault | undefined {
  return length <= PROTOCOLS_MAX
    ? undefined
    : fault(
        'INCONSISTENT_GROUP_PROTOCOL',
        `too many protocols: ${length}, the limit is ${PROTOCOLS_MAX}`,
        'configure fewer assignors'
      )
}

export function checkClassicJoin(
  group: ClassicGroupView,
  { membersMax }: GroupCoordinatorSettings,
  request: ClassicJoinRequest
): Fault | undefined {
  const { groupInstanceId, memberId, protocols, protocolType } = request
  const { id, members, state } = group
  if (state === 'Dead') return fault('COORDINATOR_NOT_AVAILABLE', `group ${id} is being deleted`, 'retry')
  if (protocolType === '' || protocols.length === 0) {
    return fault(
      'INCONSISTENT_GROUP_PROTOCOL',
      'a joining member must specify a protocol type and at least one protocol'
    )
  }
  const known = groupInstanceId === null ? undefined : members.ofInstance(groupInstanceId)
  const others = members.all.filter((member) => member.id !== memberId && member !== known)
  if (others.length === members.size && members.size >= membersMax) {
    return fault('GROUP_MAX_SIZE_REACHED', `group ${id} has reached its maximum size (group.max.size=${membersMax})`)
  }
  const bytes = [protocols, ...others.map((member) => member.protocols)].reduce((sum, one) => sum + sizeOf(one), 0)
  if (bytes > METADATA_BYTES_MAX) {
    return fault(
      'GROUP_MAX_SIZE_REACHED',
      `the members of group ${id} would have ${bytes} bytes of metadata, but the limit is ${METADATA_BYTES_MAX}`
    )
  }
  if (members.size === 0) return undefined
  if (protocolType !== group.protocolType) {
    return fault(
      'INCONSISTENT_GROUP_PROTOCOL',
      `group ${id} has protocol type ${group.protocolType}, not ${protocolType.slice(0, 100)}`
    )
  }
  const common = commonProtocols(members.all)
  if (protocols.some(({ name }) => common.includes(name))) return undefined
  return fault(
    'INCONSISTENT_GROUP_PROTOCOL',
    `the joining member supports none of the protocols of group ${id} (the group supports ${common.join(', ')})`,
    'use the same partition assignment strategy in all members'
  )
}

function sizeOf(protocols: readonly ClassicProtocol[]): number {
  return protocols.reduce(
    (sum, { metadata, name }) => sum + metadata.length + (name.length > SHORT_NAME_LENGTH ? name.length : 0),
    0
  )
}

export function joinErrorResponse(reason: Fault, memberId: string): ClassicJoinResponse {
  return {
    fault: reason,
    memberId,
    generationId: -1,
    protocolType: null,
    protocolName: null,
    leader: '',
    skipAssignment: false,
    members: []
  }
}
