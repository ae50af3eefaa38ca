// Builds and sends Kafka admin requests with many items.

import {
  alterClientQuotas,
  alterUserScramCredentials,
  createAcls,
  deleteAcls
} from '../../src/lib/kafka/messages/access-messages.ts'
import { incrementalAlterConfigs } from '../../src/lib/kafka/messages/config-messages.ts'
import { createPartitions, createTopics, deleteTopics } from '../../src/lib/kafka/messages/topic-messages.ts'
import type { KafkaClient } from './kafka-client.ts'

const timeoutMs = 120_000

export function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${prefix}-${index}`)
}

export function distinctCodes(results: readonly { readonly errorCode: number }[]): number[] {
  return [...new Set(results.map(({ errorCode }) => errorCode))]
}

type KafkaSettings = readonly { readonly name: string; readonly value: string | null }[]

export class BulkAdmin {
  readonly client: KafkaClient

  constructor(client: KafkaClient) {
    this.client = client
  }

  async create(
    names: readonly string[],
    { numPartitions = 1, validateOnly = false, version = 4, configsOf = (_index: number): KafkaSettings => [] } = {}
  ) {
    const topics = names.map((name, index) => ({
      name,
      numPartitions,
      replicationFactor: 1,
      assignments: [],
      configs: configsOf(index)
    }))
    return (await this.client.send(createTopics, version, { topics, timeoutMs, validateOnly })).topics
  }

  async grow(names: readonly string[], count: number) {
    const topics = names.map((name) => ({ name, count, assignments: null }))
    return (await this.client.send(createPartitions, 3, { topics, timeoutMs, validateOnly: false })).results
  }

  async delete(topicNames: readonly string[]) {
    return (await this.client.send(deleteTopics, 4, { topicNames, timeoutMs })).responses
  }

  /** A null value deletes the setting. */
  async alter(names: readonly string[], settings: KafkaSettings) {
    const configs = settings.map((one) => ({ ...one, configOperation: one.value === null ? 1 : 0 }))
    const resources = names.map((resourceName) => ({ resourceType: 2, resourceName, configs }))
    return (await this.client.send(incrementalAlterConfigs, 1, { resources, validateOnly: false })).responses
  }

  async allowRead(topics: readonly string[]) {
    const creations = topics.map((resourceName) => ({
      resourceType: 2,
      resourceName,
      principal: 'User:bulk',
      host: '*',
      operation: 3,
      permissionType: 3
    }))
    return (await this.client.send(createAcls, 3, { creations })).results
  }

  async deleteAcls(topics: readonly string[]) {
    const filters = topics.map((resourceNameFilter) => ({
      resourceTypeFilter: 2,
      resourceNameFilter,
      principalFilter: null,
      hostFilter: null,
      operation: 1,
      permissionType: 1
    }))
    return (await this.client.send(deleteAcls, 3, { filters })).filterResults
  }

  async validateQuotas(users: readonly string[]) {
    const ops = [{ key: 'producer_byte_rate', value: 1_000, remove: false }]
    const entries = users.map((entityName) => ({ entity: [{ entityType: 'user', entityName }], ops }))
    return (await this.client.send(alterClientQuotas, 1, { entries, validateOnly: true })).entries
  }

  async deleteUsers(users: readonly string[]) {
    const deletions = users.map((name) => ({ name, mechanism: 1 }))
    return (await this.client.send(alterUserScramCredentials, 0, { deletions, upsertions: [] })).results
  }
}
