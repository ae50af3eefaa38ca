// Fuzzes the code that reads a mirror's source: framing, the handshake, every response in every version, and the scan of
// fetched batches. The client runs in this process on virtual time and opens no socket, so addresses may be corrupted too.

import { WeirError } from '../../../src/base/error-code.ts'
import { seededRandom, type SeededRandom } from '../../../src/base/seeded-random.ts'
import { compareBatches, scanBatches } from '../../../broker/mirror/fetch/fetched-batches.ts'
import { isReadOnly } from '../../../src/kafka-client/broker-connection.ts'
import type { KafkaSource } from '../../../src/kafka-client/kafka-source.ts'
import type { Api } from '../../../src/kafka/api.ts'
import { apiVersions, metadata, saslAuthenticate, saslHandshake } from '../../../src/kafka/messages/cluster-messages.ts'
import { fetch } from '../../../src/kafka/messages/record-messages.ts'
import { SOURCE_MECHANISMS } from '../../../src/metadata/mirror.ts'
import { BATCH_HEADER_BYTES, seal } from '../../../src/records/batch.ts'
import { buildBatch } from '../../../src/records/builder.ts'
import { FakeKafka, PLAIN_SOURCE } from '../../support/fake-kafka.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { APIS } from '../../unit/src/kafka/apis.ts'
import { sampleStruct, SHORT } from '../../unit/src/kafka/samples.ts'
import { corrupt, withLength } from './corruption.ts'
import type { ListenerReport, Outcomes } from './fuzzer.ts'

const HANDSHAKE_APIS: readonly Api[] = [apiVersions, saslHandshake, saslAuthenticate, metadata]
const FUZZED_APIS: readonly Api[] = [...HANDSHAKE_APIS, ...APIS.filter(isReadOnly), fetch, fetch, fetch]
const PATCHES = ['00', '01', '7f', '80', 'ff', 'ffff', '7fff', '7fffffff', '80000000', 'ffffffff', 'ffffffff0f']
const SECRET = 'never-printed'
const DEADLINE_MS = 3_600_000
const RSS_MIB_MAX = 1_024
const BATCH = buildBatch(
  ['a', 'b', 'c'].map((text) => ({ key: Buffer.from(text), value: Buffer.from(text), headers: [], timestamp: 1 }))
)

const oneOf = <T>(values: readonly T[], random: SeededRandom) => values[random.below(values.length)]!

/** Runs one conversation for each seed from `firstSeed`, until either limit is reached. */
export async function fuzzSource(firstSeed: number, runs: number, seconds = Infinity): Promise<ListenerReport> {
  const report: ListenerReport = {
    conversations: 0,
    requests: 0,
    outcomes: {},
    longestTurnMs: 0,
    peakRssMib: 0,
    findings: []
  }
  const endMs = performance.now() + 1_000 * seconds
  const initialRssMib = process.memoryUsage.rss() / 2 ** 20
  for (let seed = firstSeed; seed < firstSeed + runs && performance.now() < endMs; seed++) {
    const random = seededRandom(seed)
    const api = oneOf(FUZZED_APIS, random)
    const conversation: string[] = []
    const startMs = performance.now()
    try {
      const outcome = await converse(api, random, conversation)
      const outcomes = (report.outcomes[api.name] ??= { accepted: 0, rejected: 0, closed: 0, unanswered: 0 })
      outcomes[outcome]++
      report.peakRssMib = Math.max(report.peakRssMib, process.memoryUsage.rss() / 2 ** 20)
      if (report.peakRssMib > initialRssMib + RSS_MIB_MAX) throw new Error(`RSS grew by more than ${RSS_MIB_MAX} MiB`)
    } catch (error) {
      const { message: cause, stack: detail = '' } = error as Error
      const known = report.findings.find((finding) => finding.cause === cause)
      const found = { property: 'internal error', listener: 'source', seed, cause, detail, conversation } as const
      if (known === undefined) report.findings.push({ ...found, count: 1 })
      else known.count++
    }
    report.conversations++
    report.requests += conversation.length
    report.longestTurnMs = Math.max(report.longestTurnMs, performance.now() - startMs)
  }
  return report
}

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
  if (HANDSHAKE_APIS.includes(api)) return void (await source.metadata())
  const connection = await source.connect('kafka1:9092')
  if (api.key !== fetch.key) {
    return void (await connection.send(api, sampleStruct(api.request, connection.versionOf(api), random, SHORT)))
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

function mutate(bytes: Uint8Array, random: SeededRandom): Buffer {
  const corruptions = Array.from({ length: random.below(3) }, () => ({
    how: oneOf(['overwrite', 'overwrite', 'overwrite', 'insert', 'remove', 'truncate'] as const, random),
    at: random.uint32(),
    hex: oneOf(PATCHES, random)
  }))
  return corrupt(bytes, corruptions)
}
