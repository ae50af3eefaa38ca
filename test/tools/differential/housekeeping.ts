// Sends the auxiliary requests that are not part of a test script. These requests are used to wait for metadata changes
// to reach the broker, and to delete the resources that the script created.

import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import { createAcls, deleteAcls } from '../../../src/lib/kafka/messages/access-messages.ts'
import { metadata } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { deleteGroups, findCoordinator } from '../../../src/lib/kafka/messages/group-messages.ts'
import { listOffsets } from '../../../src/lib/kafka/messages/record-messages.ts'
import { deleteTopics } from '../../../src/lib/kafka/messages/topic-messages.ts'
import { OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCE_TYPES } from '../../../src/lib/metadata/acl.ts'
import type { KafkaClient } from '../../support/kafka-client.ts'
import { pause } from '../../support/ledger.ts'
import type { Normalizer } from './normalize.ts'
import { isStruct, type Struct } from './script.ts'
import type { User } from './users.ts'

const SETTLE_MS = 60_000
const ANY = 1
const WITNESS: User = 'bob'
/** The APIs whose response may arrive before the broker has applied the metadata change. */
const METADATA_CHANGES = new Set([
  'CreateTopics',
  'DeleteTopics',
  'CreatePartitions',
  'AlterConfigs',
  'IncrementalAlterConfigs',
  'CreateAcls',
  'DeleteAcls',
  'AlterClientQuotas',
  'AlterUserScramCredentials',
  'AlterPartitionReassignments'
])

export class Housekeeping {
  readonly #clientOf: (user: User) => Promise<KafkaClient>
  readonly #normalizer: Normalizer
  /** The resource names that the script's requests have used, keyed by API and field. */
  readonly #names = new Map<string, Set<string>>()
  /** The first topic id seen for each topic name. */
  readonly #firstIds = new Map<string, string>()
  readonly #markers: string[] = []

  constructor(clientOf: (user: User) => Promise<KafkaClient>, normalizer: Normalizer) {
    this.#clientOf = clientOf
    this.#normalizer = normalizer
  }

  /** Resolves when the broker has applied the changes made by `request`. */
  async settle(api: string, request: Struct, response: Struct): Promise<void> {
    this.#collectNames(request, api)
    if (!METADATA_CHANGES.has(api) || request['validateOnly'] === true) return
    if (api === 'CreateTopics') {
      // Once the new topics appear in a Metadata response, the broker has applied the change.
      const created = (response['topics'] as Struct[]).filter(({ errorCode }) => errorCode === ErrorCode.NONE)
      return this.#awaitLeaders(created.map(({ name }) => name))
    }
    await this.#awaitMetadata()
    if (api === 'CreatePartitions') await this.#awaitLeaders([])
  }

  /** Deletes the script's groups, topics and ACLs, so that responses that list all resources stay small. */
  async cleanUp(): Promise<void> {
    const admin = await this.#admin()
    const filters = [...this.#named('CreateAcls.resourceName'), ...this.#markers]
    await admin.send(deleteGroups, 2, { groupsNames: this.#named('.groupId') })
    if (this.#firstIds.size > 0) {
      await admin.send(deleteTopics, 5, { topicNames: [...this.#firstIds.keys()], timeoutMs: SETTLE_MS })
    }
    if (filters.length > 0) await admin.send(deleteAcls, 3, { filters: filters.map(aclFilter) })
  }

  #admin(): Promise<KafkaClient> {
    return this.#clientOf('admin')
  }

  /**
   * Waits until the broker has applied all earlier metadata changes. To do so, this method creates a marker ACL and
   * waits for the ACL to take effect. This works because brokers apply metadata in order, and Kafka applies ACLs last.
   * DescribeAcls cannot detect the marker's arrival, because Weir forwards that request to the controller.
   */
  async #awaitMetadata(): Promise<void> {
    const admin = await this.#admin()
    const witness = await this.#clientOf(WITNESS)
    // Create a dummy ACL to detect when the broker has caught up. The resource is deliberately named as if it belonged
    // to another test case, so that the normalizer removes the ACL from all responses.
    const key = `qzmarker-${this.#normalizer.prefix}${this.#markers.length}`
    this.#markers.push(key)
    await admin.send(createAcls, 3, {
      creations: [
        {
          resourceType: RESOURCE_TYPES.GROUP,
          resourceName: key,
          resourcePatternType: PATTERN_TYPES.LITERAL,
          principal: `User:${WITNESS}`,
          host: '*',
          operation: OPERATIONS.READ,
          permissionType: PERMISSIONS.ALLOW
        }
      ]
    })
    await eventually(
      'the marker ACL',
      async () => (await witness.send(findCoordinator, 0, { key })).errorCode === ErrorCode.NONE
    )
  }

  async #awaitLeaders(created: readonly unknown[]): Promise<void> {
    const admin = await this.#admin()
    await eventually('a leader for each partition', async () => {
      const described = await admin.send(metadata, 12, {
        topics: this.#named('CreateTopics.name').map((name) => ({ name })),
        allowAutoTopicCreation: false
      })
      const existing = described.topics.filter(({ errorCode }) => errorCode === 0)
      if (!created.every((name) => existing.some((topic) => topic.name === name))) return false
      for (const { name, topicId, partitions } of existing) {
        // Only a re-created topic may start with a leader epoch above 0 (see intended-differences.ts).
        if (!this.#firstIds.has(name!)) this.#firstIds.set(name!, topicId)
        if (this.#firstIds.get(name!) === topicId) continue
        for (const { partitionIndex, leaderEpoch } of partitions) {
          this.#normalizer.setFirstEpoch(name!, topicId, partitionIndex, leaderEpoch)
        }
      }
      const { topics } = await admin.send(listOffsets, 1, {
        replicaId: -1,
        topics: existing.map((topic) => ({
          name: topic.name!,
          partitions: topic.partitions.map(({ partitionIndex }) => ({ partitionIndex, timestamp: -1 }))
        }))
      })
      return topics.every(({ partitions }) => partitions.every(({ errorCode }) => errorCode === ErrorCode.NONE))
    })
  }

  #named(suffix: string): string[] {
    return [...new Set([...this.#names].flatMap(([field, names]) => (field.endsWith(suffix) ? [...names] : [])))]
  }

  #collectNames(value: unknown, api: string, field = ''): void {
    if (Array.isArray(value)) for (const one of value) this.#collectNames(one, api, field)
    else if (isStruct(value)) for (const [name, one] of Object.entries(value)) this.#collectNames(one, api, name)
    else if (typeof value === 'string' && value.startsWith(this.#normalizer.prefix)) {
      this.#names.set(`${api}.${field}`, (this.#names.get(`${api}.${field}`) ?? new Set<string>()).add(value))
    }
  }
}

function aclFilter(resourceNameFilter: string) {
  return { resourceTypeFilter: ANY, resourceNameFilter, patternTypeFilter: ANY, operation: ANY, permissionType: ANY }
}

async function eventually(what: string, isDone: () => Promise<boolean>): Promise<void> {
  const endMs = performance.now() + SETTLE_MS
  for (let delayMs = 2; !(await isDone()); delayMs = Math.min(2 * delayMs, 100)) {
    if (performance.now() > endMs) throw new Error(`timed out after ${SETTLE_MS} ms waiting for ${what}`)
    await pause(delayMs)
  }
}
