// Marks the copies of the topics that have delayed jobs at a Weir source. Copied batches are not decoded, so nothing
// else would keep retention from deleting those jobs after a promotion.

import { HAS_JOBS_KEY } from '../../../src/base/due-time.ts'
import { throwIf, type Fault } from '../../../src/base/error-code.ts'
import type { KafkaSource } from '../../../src/kafka-client/kafka-source.ts'
import { describeConfigs } from '../../../src/kafka/messages/config-messages.ts'
import type { TopicImage } from '../../../src/metadata/image.ts'
import type { JobTopicMarker } from '../../replica/produce/job-topic-marker.ts'

const TOPIC_RESOURCE = 2
const TOPICS_PER_REQUEST = 200

/** Rejects with a WeirError. */
export async function markJobTopics(
  marker: Pick<JobTopicMarker, 'mark'>,
  source: KafkaSource,
  copies: readonly TopicImage[]
): Promise<void> {
  const unmarked = copies.filter(({ hasJobs }) => hasJobs !== true)
  for (let at = 0; at < unmarked.length; at += TOPICS_PER_REQUEST) {
    const topics = unmarked.slice(at, at + TOPICS_PER_REQUEST)
    const resources = topics.map(({ name }) => ({
      resourceType: TOPIC_RESOURCE,
      resourceName: name,
      configurationKeys: [HAS_JOBS_KEY]
    }))
    const { results } = await source.send('any', describeConfigs, { resources })
    // The manager reports a topic whose settings cannot be read.
    for (const { configs, resourceName } of results.filter(({ errorCode }) => errorCode === 0)) {
      const entry = configs.find(({ name }) => name === HAS_JOBS_KEY)
      // The source does not support delayed jobs.
      if (entry === undefined) return
      const topic = entry.value === 'true' ? topics.find(({ name }) => name === resourceName) : undefined
      if (topic !== undefined)
        throwIf(await new Promise<Fault | undefined>((resolve) => marker.mark(topic.id, resolve)))
    }
  }
}
