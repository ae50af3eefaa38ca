// Mutants of the version, authentication, topic and configuration APIs that the differential tester must detect.

import type { Mutant } from './mutant.ts'

/** The seed budget. It exceeds the number of request sequences in the corpus, so that every sequence is run. */
const budget = 200

export const DIFFERENTIAL_MUTANTS: readonly Mutant[] = [
  {
    id: 200,
    title: 'ApiVersions v3 lists a feature whose minimum is 0',
    breaks: 'Java 3.3 to 3.7 can connect',
    tool: 'differential',
    budget,
    edits: [
      {
        file: 'broker/listener/kafka/dispatch.ts',
        find: 'const ZERO_MINIMUM_FROM = 4',
        replace: 'const ZERO_MINIMUM_FROM = 3'
      }
    ]
  },
  {
    id: 201,
    title: 'every new topic starts at a high leader epoch',
    breaks: 'a commit with epoch 0 is valid',
    tool: 'differential',
    budget,
    edits: [
      {
        file: 'controller/state/topic-commands.ts',
        find: 'replaced !== undefined || mayHaveExisted(image.deletedTopicNames, name) ? image.offset + 1 : 0',
        replace: 'image.offset + 1'
      }
    ]
  },
  {
    id: 202,
    title: 'SaslHandshake v0 is advertised but not served',
    breaks: 'kafka-python 2.0.2 can authenticate',
    tool: 'differential',
    budget,
    edits: [
      {
        file: 'src/lib/kafka/messages/cluster-messages.ts',
        find: "name: 'SaslHandshake', key: 17, first: 0,",
        replace: "name: 'SaslHandshake', key: 17, first: 1, listedFrom: 0,"
      }
    ]
  },
  {
    id: 203,
    title: 'segment.jitter.ms can only be 0',
    breaks: 'the topic settings of Kafka are accepted',
    tool: 'differential',
    budget,
    edits: [
      {
        file: 'src/lib/config/admin-keys.ts',
        find: "if (config['compression.gzip.level'] === 0) {",
        replace: "if (config['compression.gzip.level'] === 0 || config['segment.jitter.ms'] !== 0) {"
      }
    ]
  }
]
