// Creates topics that clients merely name (auto.create.topics.enable).

import type { Access } from '../../../src/access/authorizer.ts'
import type { Fault } from '../../../src/base/error-code.ts'
import type { Principal } from '../../../src/base/principal.ts'
import { isInternalTopic, topicNameFault } from '../../../src/metadata/topic-name.ts'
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

  /** Why a missing topic was not made for `who`. */
  fault(name: string, who: Principal): Fault | undefined {
    const { access, enabled } = this.#deps
    return enabled && !this.#deps.image().topicIdByName.has(name)
      ? access.authorize(who, 'createTopic', name)
      : undefined
  }

  /**
   * Creates the missing topics among the distinct `names`, with default partitions and replicas. Kafka does not wait
   * for them and answers "unknown", which some clients report to the application. Internal topics are left to their
   * coordinators.
   */
  async createMissing(names: readonly string[], principal: Principal, mapPaced: MapPaced): Promise<void> {
    const isMissing = await mapPaced(
      names,
      (name) =>
        !this.#deps.image().topicIdByName.has(name) &&
        topicNameFault(name) === undefined &&
        !isInternalTopic(name) &&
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
