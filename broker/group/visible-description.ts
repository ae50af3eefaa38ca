// Removes the topics that a caller may not describe from the description of a group.

import type { GroupDescription, MemberDescription } from './requests.ts'

export interface VisibleDescription extends GroupDescription {
  /** Whether a topic was removed from a current or target assignment. */
  readonly hasHiddenAssignments: boolean
}

/** The bytes in `classic` stay as they are: they belong to the clients' own protocol. */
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
