// Whether a member may join a classic group, and the answer when it may not.

import { fault, type Fault } from '../../../src/base/error-code.ts'
import { commonProtocols } from './classic-member.ts'
import type { ClassicGroupView } from './classic-view.ts'
import type { ClassicJoinResponse, ClassicJoinRequest, ClassicProtocol } from '../requests.ts'
import type { GroupCoordinatorSettings } from '../group-settings.ts'

/** Of all members and protocols: more than the largest record of a group can hold. */
const METADATA_BYTES_MAX = 16 * 1024 * 1024
/** Longer protocol names count as metadata. */
const SHORT_NAME_LENGTH = 100
/** Of one member. Clients offer one protocol for each assignor that they are configured with. */
const PROTOCOLS_MAX = 32

/** To be checked before anything else looks at the protocols. */
export function checkProtocolCount({ protocols: { length } }: ClassicJoinRequest): Fault | undefined {
  return length <= PROTOCOLS_MAX
    ? undefined
    : fault('INCONSISTENT_GROUP_PROTOCOL', `${length} protocols: at most ${PROTOCOLS_MAX}`, 'configure fewer assignors')
}

export function checkClassicJoin(
  group: ClassicGroupView,
  { membersMax }: GroupCoordinatorSettings,
  request: ClassicJoinRequest
): Fault | undefined {
  const { groupInstanceId, memberId, protocols, protocolType } = request
  const { id, members, state } = group
  if (state === 'Dead') return fault('COORDINATOR_NOT_AVAILABLE', `group ${id} is being removed`, 'retry')
  if (protocolType === '' || protocols.length === 0) {
    return fault('INCONSISTENT_GROUP_PROTOCOL', 'a member names its protocol type and at least one protocol')
  }
  const known = groupInstanceId === null ? undefined : members.ofInstance(groupInstanceId)
  const others = members.all.filter((member) => member.id !== memberId && member !== known)
  if (others.length === members.size && members.size >= membersMax) {
    return fault('GROUP_MAX_SIZE_REACHED', `group ${id} has group.max.size=${membersMax} members`)
  }
  const bytes = [protocols, ...others.map((member) => member.protocols)].reduce((sum, one) => sum + sizeOf(one), 0)
  if (bytes > METADATA_BYTES_MAX) {
    return fault(
      'GROUP_MAX_SIZE_REACHED',
      `the members of group ${id} would have ${bytes} bytes of metadata: at most ${METADATA_BYTES_MAX}`
    )
  }
  if (members.size === 0) return undefined
  if (protocolType !== group.protocolType) {
    return fault(
      'INCONSISTENT_GROUP_PROTOCOL',
      `group ${id} is of type ${group.protocolType}, not ${protocolType.slice(0, 100)}`
    )
  }
  const common = commonProtocols(members.all)
  if (protocols.some(({ name }) => common.includes(name))) return undefined
  return fault(
    'INCONSISTENT_GROUP_PROTOCOL',
    `the members of group ${id} share the protocols ${common.join(', ')}: the new one knows none of them`,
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
