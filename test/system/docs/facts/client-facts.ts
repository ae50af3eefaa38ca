// The sources of the numbers in the manual that concern clients: the SDK, test clusters and the tested versions.

import type { Facts } from './number-check.ts'
import { numberAfter } from './source-values.ts'

const CLIENTS = 'test/system/interop/clients'
const java = (folder: string) => numberAfter(`${CLIENTS}/${folder}/pom.xml`, 'kafka-clients</artifactId><version>')

/** The release of Kafka that Weir is compared with. */
export const KAFKA_VERSION = java('java')

export const CLIENT_FACTS: Facts = {
  // The SDK.
  'a batch waits': 'producer-settings: lingerMs.defaultValue',
  '`send` waits while': 'producer-settings: maxBufferedBytes.defaultValue',
  metadataMaxAgeMs: 'producer-settings: metadataMaxAgeMs.defaultValue',
  deliveryTimeoutMs: 'producer-settings: deliveryTimeoutMs.defaultValue',
  'pass a `deduplicationId`': 'records/record-id: RECORD_ID_BYTES_MAX',
  'A batch holds the available': 'consumer-settings: POLL_LIMITS.maxRecords',
  'A consumer prefetches': 'consumer-settings: bufferedBytes.defaultValue',
  commitIntervalMs: 'consumer-settings: commitIntervalMs.defaultValue',
  rebalanceTimeoutMs: 'consumer-settings: rebalanceTimeoutMs.defaultValue',
  'Sends no heartbeats': 'consumer-settings: sessionTimeoutMs.defaultValue, sessionTimeoutMs.min, sessionTimeoutMs.max',
  'already silent for': 'stream-session: UNRESPONSIVE_MS',
  'after blocking for': 'group-heartbeats: STALL_MS',
  'records ahead': 'precommitted-records: LIMITS.maxRecords',
  transactionTimeoutMs: 'transactional-producer: transactionTimeoutMs.defaultValue',
  'The SDK retries for|closeTimeoutMs': 'client/connection: TIMEOUT_MS_DEFAULT',
  'A page ends at': [
    numberAfter('src/client/search/search-options.ts', "limit('maxRecords', { min: 1, max: 10_000 }, "),
    numberAfter('src/client/search/search-options.ts', "limit('maxBytes', ANY_SIZE, ") * 2 ** 20,
    numberAfter('src/client/search/search-options.ts', "limit('maxDurationMs', TIMEOUT_MS, ")
  ],

  // Test clusters.
  reminder: 'idle-warning: IDLE_MS',
  'each by default': 'cluster-options: NODES_DEFAULT',
  'release their memory': 'test-node: delete.topic.grace.ms',

  // Tested versions.
  '\\| kafka-clients': ['java', 'java-3.9', 'java-3.7', 'java-3.4', 'java-3.3', 'java-2.8'].map(java),
  '\\| kafka-python \\d': numberAfter(`${CLIENTS}/kafka-python/requirements.txt`, 'kafka-python=='),
  'franz-go \\d': numberAfter(`${CLIENTS}/franz-go/go.mod`, 'twmb/franz-go v'),
  'needs Go': numberAfter('examples/go/go.mod', '\ngo '),
  'need Python': numberAfter('test/system/interop/installed.ts', "PYTHON_MIN = '"),
  'and Maven \\d': numberAfter('examples/java/pom.xml', '<requireMavenVersion><version>'),
  'needs Kubernetes': numberAfter('deploy/helm/weir/Chart.yaml', "kubeVersion: '>="),
  'manager of Kubernetes': numberAfter('.ci/test-kubernetes', 'kubernetes-server='),
  'Jest \\d': numberAfter('test/system/platforms/jest.test.ts', "'jest@"),
  'Vitest \\d': numberAfter('test/system/platforms/vitest.test.ts', "'vitest@")
}
