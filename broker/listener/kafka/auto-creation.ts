// Creates a missing topic when a Kafka client first requests its metadata (auto.create.topics.enable).

import type { Access } from '../../../src/lib/access/authorizer.ts'
import type { Fault } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { isInternalTopic } from '../../../src/lib/metadata/coordinator-topic.ts'
import { isTopicName, METADATA_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import { createMissingTopics, type TopicCreationDependencies } from '../../cluster/topic-creation.ts'
import type { MapPaced } from './paced-handler.ts'

const TOPICS_MAX = 100

export interface AutoCreationDependencies extends TopicCreationDependencies {
  readonly enabled: boolean
  readonly access: Access
}

export class AutoCreation {
  readonly #deps: AutoCreationDependencies

  constructor(deps: AutoCreationDependencies) {
    this.#deps = deps
  }

  /** Returns an authorization error if the topic is missing and `principal` is not allowed to auto-create it. */
  authorizeCreation(name: string, principal: Principal): Fault | undefined {
    const { access, enabled } = this.#deps
    return enabled && !this.#deps.image().topicIdByName.has(name)
      ? access.authorize(principal, 'createTopic', name)
      : undefined
  }

  /**
   * Creates the topics in `names` that do not exist, with the default partition count and replication factor. `names`
   * must not contain duplicates. Internal topics are skipped, because their coordinators create them.
   *
   * Unlike Kafka, this waits for the new topics. Kafka responds with UNKNOWN_TOPIC_OR_PARTITION in the meantime, which
   * some clients report to the application.
   */
  async createMissing(names: readonly string[], principal: Principal, mapPaced: MapPaced): Promise<void> {
    const isMissing = await mapPaced(
      names,
      (name) =>
        !this.#deps.image().topicIdByName.has(name) &&
        isTopicName(name) &&
        !isInternalTopic(this.#deps.image(), name) &&
        name !== METADATA_TOPIC &&
        this.#deps.access.isAuthorized(principal, 'createTopic', name)
    )
    const missing = names.filter((_name, index) => isMissing[index]!)
    if (!this.#deps.enabled || missing.length === 0) return
    await createMissingTopics(
      this.#deps,
      missing.slice(0, TOPICS_MAX).map((name) => ({ name, partitions: 0, replicationFactor: 0 })),
      principal
    )
  }
}
