// Bugs of the group and transaction coordinators that the differential tester must find.

import type { Mutant } from './mutant.ts'

const KAFKA = 'broker/listener/kafka'
const found = { breaks: 'responds as Kafka does', tool: 'differential', budget: 200 } as const

export const COORDINATOR_MUTANTS: readonly Mutant[] = [
  {
    id: 250, title: 'TxnOffsetCommit without a member is rejected while the group has members', ...found,
    edits: [{
      file: 'broker/group/group-shard.ts',
      find: 'isTxnOffsetCommit && !namesMember ? undefined : group.checkCommit(request)',
      replace: 'group.checkCommit(request)' }]
  }, {
    id: 251, title: 'TxnOffsetCommit returns fatal errors for a stale epoch or an unknown group', ...found,
    edits: [{
      file: `${KAFKA}/error-codes.ts`, find: "errors: ['GROUP_ID_NOT_FOUND', 'STALE_MEMBER_EPOCH']",
      replace: 'errors: []' }]
  }, {
    id: 252, title: 'OffsetFetch v1 drops the error of its group', ...found,
    edits: [{
      file: `${KAFKA}/offset-apis.ts`, find: 'version >= GROUP_ERROR_FROM ? [] : topics ?? []', replace: '[]' }]
  }, {
    id: 253, title: 'ConsumerGroupDescribe describes a group with topics that the caller may not describe', ...found,
    edits: [{
      file: 'broker/group/group-coordinator.ts',
      find: "visibleDescription(group, (topic) => this.#access.may(who, 'describeTopic', topic))",
      replace: 'visibleDescription(group, () => true)' }]
  }
]
