// Creates missing topics on demand, and waits until they appear in this broker's metadata.

import { sleep } from '../../src/lib/base/async.ts'
import { WeirError } from '../../src/lib/base/error-code.ts'
import type { Principal } from '../../src/lib/base/principal.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { Clock, Logger, Timers } from '../../src/lib/ports.ts'
import type { AdminCalls } from './admin-calls.ts'

/** The maximum wait for a new topic. After that, the client gets an error and retries. */
const TIMEOUT_MS = 2_000
const POLL_MS = 5

export interface TopicCreationDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly calls: AdminCalls
  image(): MetadataImage
}

/** A topic to create. A partition count or replication factor of 0 selects the cluster default. */
export interface MissingTopic {
  readonly name: string
  readonly partitions: number
  readonly replicationFactor: number
  readonly configs?: readonly { readonly key: string; readonly value: string }[]
}

/** Resolves once all successfully created topics are in this broker's metadata, or after `TIMEOUT_MS`. */
export async function createMissingTopics(
  deps: TopicCreationDependencies,
  topics: readonly MissingTopic[],
  principal: Principal,
  isKnown = (name: string) => deps.image().topicIdByName.has(name)
): Promise<void> {
  const { clock, timers } = deps
  const deadlineMs = clock.monotonicMs() + TIMEOUT_MS
  const created = await create(deps, topics, principal)
  while (!created.every(isKnown) && clock.monotonicMs() < deadlineMs) await sleep(timers, POLL_MS)
}

async function create(
  deps: TopicCreationDependencies,
  missing: readonly MissingTopic[],
  principal: Principal
): Promise<readonly string[]> {
  try {
    const { topics } = await deps.calls.createTopics(
      {
        topics: missing.map((topic) => ({ configs: [], ...topic, assignment: [] })),
        validateOnly: false,
        requestId: ''
      },
      { principal, timeoutMs: TIMEOUT_MS, via: 'auto-creation' }
    )
    return topics.flatMap(({ name, status }) =>
      status?.code === 0 || status?.name === 'TOPIC_ALREADY_EXISTS' ? [name] : []
    )
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    deps.logger.warn('failed to create topics automatically', {
      names: missing.map(({ name }) => name).join(','),
      error: error.name,
      reason: error.message
    })
    return []
  }
}
