// Shared setup steps for generators: creating topics, granting permissions and building record batches.

import { createAcls } from '../../../../src/lib/kafka/messages/access-messages.ts'
import { createTopics } from '../../../../src/lib/kafka/messages/topic-messages.ts'
import {
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSIONS,
  RESOURCE_TYPES,
  type Operation,
  type ResourceType
} from '../../../../src/lib/metadata/acl.ts'
import { buildBatch, type BatchOptions } from '../../../../src/lib/records/builder.ts'
import type { Conversation } from '../conversation.ts'
import type { User } from '../users.ts'

export interface CreatedTopic {
  readonly name: string
  readonly topicId: string
  readonly partitions: number
}

/** The timestamp of generated records, which is years in the past. */
export const RECORD_TIME = 1_600_000_000_000
/**
 * Disables time-based segment rolling. Batch timestamps are years apart, so Kafka would otherwise roll new segments,
 * and its fetch responses would stop at each segment boundary.
 */
export const ONE_SEGMENT = { 'segment.ms': '9000000000000' }
/** A topic id that does not exist. */
export const UNKNOWN_TOPIC_ID = 'e'.repeat(32)

/** Creates a topic. `name` must come from `conversation.name`. */
export async function createTopic(
  { admin }: Conversation,
  name: string,
  partitions: number,
  configs: Readonly<Record<string, string>> = {}
): Promise<CreatedTopic> {
  const {
    topics: [created]
  } = await admin.send(
    createTopics,
    {
      topics: [
        {
          name,
          numPartitions: partitions,
          replicationFactor: 1,
          assignments: [],
          configs: Object.entries(configs).map(([key, value]) => ({ name: key, value }))
        }
      ]
    },
    createTopics.last
  )
  return { name, topicId: created!.topicId, partitions }
}

export type Permission = readonly [ResourceType, name: string, Operation]

export async function grant({ admin }: Conversation, user: User, rights: readonly Permission[]): Promise<void> {
  if (rights.length === 0) return
  await admin.send(createAcls, {
    creations: rights.map(([type, resourceName, operation]) => ({
      resourceType: RESOURCE_TYPES[type],
      resourceName,
      resourcePatternType: PATTERN_TYPES.LITERAL,
      principal: `User:${user}`,
      host: '*',
      operation: OPERATIONS[operation],
      permissionType: PERMISSIONS.ALLOW
    }))
  })
}

/** Builds a batch with one record for each value. `options.producerId` may be a symbol. */
export function batchOf(values: readonly string[], options: BatchOptions = {}): Uint8Array {
  return buildBatch(
    values.map((value, index) => ({
      key: Buffer.from(`k${index}`),
      value: Buffer.from(value),
      headers: [],
      timestamp: RECORD_TIME + index
    })),
    options
  )
}
