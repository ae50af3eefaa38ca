// Filters a group description, removing the topics that the caller is not authorized to describe.

import type { GroupDescription, MemberDescription } from './requests.ts'
import type { ShareGroupDescription, VisibleShareGroup } from './share/share-requests.ts'

export interface VisibleDescription extends GroupDescription {
  /** True if a topic was removed from a current or target assignment. */
  readonly hasHiddenAssignments: boolean
}

/** Returns the description without the hidden topics. The raw bytes in `classic` are opaque and are not filtered. */
export function visibleDescription(group: GroupDescription, isVisible: (topic: string) => boolean): VisibleDescription {
  let hasHiddenAssignments = false
  const visible = (assignment: MemberDescription['assignment']) => {
    const kept = assignment.filter(({ topic }) => isVisible(topic))
    hasHiddenAssignments ||= kept.length < assignment.length
    return kept
  }
  const members = group.members.map((member) => ({
    ...member,
    subscribedTopicNames: member.subscribedTopicNames.filter(isVisible),
    assignment: visible(member.assignment),
    targetAssignment: visible(member.targetAssignment)
  }))
  return { ...group, members, hasHiddenAssignments }
}

export function visibleShareGroup(
  group: ShareGroupDescription,
  isVisible: (topic: string) => boolean
): VisibleShareGroup {
  const members = group.members.map((member) => ({
    ...member,
    subscribedTopicNames: member.subscribedTopicNames.filter(isVisible),
    assignment: member.assignment.filter(({ topic }) => isVisible(topic))
  }))
  const hasHiddenAssignments = members.some(
    ({ assignment }, at) => assignment.length < group.members[at]!.assignment.length
  )
  return { ...group, members, hasHiddenAssignments }
}
