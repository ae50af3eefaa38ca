// The list of all Kafka APIs that have a schema, for tests that cover every API.

import type { Api } from '../../../../../src/lib/kafka/api.ts'
import * as access from '../../../../../src/lib/kafka/messages/access-messages.ts'
import * as cluster from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import * as configs from '../../../../../src/lib/kafka/messages/config-messages.ts'
import * as groups from '../../../../../src/lib/kafka/messages/group-messages.ts'
import * as data from '../../../../../src/lib/kafka/messages/record-messages.ts'
import * as shareFetches from '../../../../../src/lib/kafka/messages/share-fetch-messages.ts'
import * as shareGroups from '../../../../../src/lib/kafka/messages/share-group-messages.ts'
import * as topics from '../../../../../src/lib/kafka/messages/topic-messages.ts'
import * as transactions from '../../../../../src/lib/kafka/messages/transaction-messages.ts'

export const APIS: readonly Api[] = Object.values({
  ...data,
  ...shareFetches,
  ...shareGroups,
  ...cluster,
  ...topics,
  ...configs,
  ...groups,
  ...access,
  ...transactions
}).sort((a, b) => a.key - b.key)
