// Fuzzes the code that reads a mirror's source: framing, the handshake, every response in every version, and the scan of
// fetched batches. The client runs in this process on virtual time and opens no socket, so addresses may be corrupted too.

import { WeirError } from '../../../src/lib/base/error-code.ts'
import type { SeededRandom } from '../../../src/lib/base/seeded-random.ts'
import { compareBatches, scanBatches } from '../../../broker/features/mirror/fetch/fetched-batches.ts'
import { isReadOnly } from '../../../src/lib/kafka-client/broker-connection.ts'
import type { KafkaSource } from '../../../src/lib/kafka-client/kafka-source.ts'
import type { Api } from '../../../src/lib/kafka/api.ts'
import {
  apiVersions,
  metadata,
  saslAuthenticate,
  saslHandshake
} from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { fetch } from '../../../src/lib/kafka/messages/record-messages.ts'
import { SOURCE_MECHANISMS } from '../../../src/lib/metadata/mirror.ts'
import { BATCH_HEADER_BYTES, seal } from '../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { FakeKafka, PLAIN_SOURCE } from '../../support/fake-kafka.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { APIS } from '../../unit/src/lib/kafka/apis.ts'
import { sampleStruct, SHORT } from '../../unit/src/lib/kafka/samples.ts'
import { withLength } from './corruption.ts'
import type { Outcomes } from './fuzzer.ts'
import { inProcessFuzzer, mutate, oneOf } from './in-process.ts'

const HANDSHAKE_APIS: readonly Api[] = [apiVersions, saslHandshake, saslAuthenticate, metadata]
const FUZZED_APIS: readonly Api[] = [...HANDSHAKE_APIS, ...APIS.filter(isReadOnly), fetch, fetch, fetch]
const SECRET = 'never-printed'
const DEADLINE_MS = 3_600_000
const BATCH = buildBatch(
  ['a', 'b', 'c'].map((text) => ({ key: Buffer.from(text), value: Buffer.from(text), headers: [], timestamp: 1 }))
)

export const fuzzSource = inProcessFuzzer('source', FUZZED_APIS, converse)

/** Throws unless the call ends in time with a result or a WeirError, and leaves no timer or connection behind. */
async function converse(api: Api, random: SeededRandom, conversation: string[]): Promise<keyof Outcomes> {
  const time = new FakeTime()
  const kafka = faultySource(api, random, conversation)
  const mechanism = api.name.startsWith('Sasl') ? oneOf(SOURCE_MECHANISMS.slice(1), random) : ''
  const source = kafka.open(
    { clock: time, timers: time, random },
    {
      source: { ...PLAIN_SOURCE, addresses: [kafka.addressOf(1)], mechanism, username: 'user' },
      secrets: { password: SECRET, token: SECRET, key: '' },
      sourceClusterId: ''
    }
  )
  let result: unknown = new Error('the call has no deadline')
  call(source, api, random).then(
    () => (result = undefined),
    (error: unknown) => (result = error)
  )
  await time.advance(DEADLINE_MS)
  source.close()
  if (time.pending + kafka.connectionCount > 0) throw new Error('a timer or a connection was left open')
  if (result === undefined) return 'accepted'
  if (!(result instanceof WeirError) || result.message.includes(SECRET)) throw result as Error
  return result.name === 'REQUEST_TIMED_OUT' ? 'unanswered' : result.retriable ? 'closed' : 'rejected'
}

async function call(source: KafkaSource, api: Api, random: SeededRandom): Promise<void> {
  if (HANDSHAKE_APIS.includes(api)) {
    await source.metadata()
    return
  }
  const connection = await source.connect('kafka1:9092')
  if (api.key !== fetch.key) {
    {
      await connection.send(api, sampleStruct(api.request, connection.versionOf(api), random, SHORT))
      return
    }
  }
  const { response } = await connection.fetch({ maxWaitMs: 0, minBytes: 0, topics: [] })
  for (const { records } of response.responses.flatMap(({ partitions }) => partitions)) {
    if (records === null) continue
    scanBatches(records, random.below(5))
    const { bytes } = scanBatches(records, 0, true)
    if (bytes.length > 0) compareBatches(BATCH, bytes)
  }
}

/** Returns a source whose responses to `api` have random values, corrupt bytes, or both. */
function faultySource(api: Api, random: SeededRandom, conversation: string[]): FakeKafka {
  const kafka = new FakeKafka()
  kafka.topics.set('orders', { leaders: [1, -1] })
  kafka.on(saslHandshake, () => ({ errorCode: 0, mechanisms: ['PLAIN'] }))
  kafka.on(saslAuthenticate, ({ authBytes }) => ({ errorCode: 0, errorMessage: SECRET, authBytes }))
  kafka.on(fetch, () => {
    const records = [corruptBatch(random), corruptBatch(random)]
    return { responses: [{ partitions: [{ partitionIndex: 0, errorCode: 0, highWatermark: 3, records }] }] }
  })
  if (![...HANDSHAKE_APIS, fetch].includes(api) || random.below(2) === 0) {
    kafka.on(api, (_, { version }) => sampleStruct(api.response, version, random, SHORT))
  }
  kafka.limit(api, api.first + random.below(api.last - api.first + 1))
  kafka.transmit = (frame, { key }) => {
    if (key !== api.key) return [frame]
    const bytes = random.below(4) === 0 ? mutate(frame, random) : withLength(mutate(frame.subarray(4), random))
    const cut = random.below(bytes.length + 1)
    conversation.push(`${api.name} response ${bytes.toString('hex')}`)
    return [bytes.subarray(0, cut), bytes.subarray(cut)].filter(({ length }) => length > 0)
  }
  return kafka
}

/** Usually repairs the length and the checksum, so that the records are parsed. */
function corruptBatch(random: SeededRandom): Uint8Array {
  const batch = Buffer.from(mutate(BATCH, random))
  if (batch.length < BATCH_HEADER_BYTES || random.below(4) === 0) return batch
  batch.writeInt32BE(batch.length - 12, 8)
  seal(batch, 0)
  return batch
}
