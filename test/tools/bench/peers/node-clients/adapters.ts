// Produces and consumes with each client. All producers are idempotent and wait for all in-sync replicas, and all
// consumers are group members that commit automatically. Each adapter uses the fastest interface of its client.

import { createRequire } from 'node:module'
import { join } from 'node:path'
import { promisify } from 'node:util'

import type { Kafka as KafkaJs } from 'kafkajs'

import { connect } from '../../../../../src/client/index.ts'
import { BATCH_BYTES, type Event } from './events.ts'
import type { Packages } from './peer-types.ts'

const LINGER_MS = 5
const COMMIT_INTERVAL_MS = 1_000

export interface Target {
  /** The directory into which the other clients are installed. */
  readonly installation: string
  readonly grpc: string[]
  readonly kafka: string[]
  readonly topic: string
}

/** Resolves when all events are acknowledged. */
export type Send = (events: readonly Event[]) => Promise<unknown>
export type Visit = (key: Uint8Array, value: Uint8Array) => void

/** A failure is thrown or left unhandled. Either way, it terminates the process. */
export interface Adapter {
  /** The number of calls of `Send` that are kept in flight. */
  readonly callsInFlight: number
  producer(target: Target): Promise<Send>
  /** Reads the topic from its start, and continues until the process exits. */
  consume(target: Target, group: string, visit: Visit): Promise<void>
}

function load<Name extends keyof Packages>({ installation }: Target, name: Name): Packages[Name] {
  return createRequire(join(installation, 'package.json'))(name) as Packages[Name]
}

function rethrow(error: unknown): never {
  throw error
}

const sdk: Adapter = {
  callsInFlight: 5,
  producer: async ({ grpc, topic }) => {
    const producer = (await connect({ bootstrap: grpc })).producer({ batchBytes: BATCH_BYTES, lingerMs: LINGER_MS })
    return (events) => {
      for (const { key, value } of events) producer.send({ topic, key, value }).catch(rethrow)
      return producer.flush()
    }
  },
  consume: async ({ grpc, topic }, group, visit) => {
    const weir = await connect({ bootstrap: grpc })
    const consumer = weir.consumer({ group, topics: [topic], commitIntervalMs: COMMIT_INTERVAL_MS })
    for await (const batch of consumer.batches()) {
      for (let index = 0; index < batch.length; index++) visit(batch.key(index)!, batch.value(index)!)
    }
  }
}

/** Uses the callback API. The promise API produces equally fast, and consumes at half the rate. */
const confluent: Adapter = {
  callsInFlight: 5,
  producer: async (target) => {
    const producer = new (load(target, '@confluentinc/kafka-javascript').Producer)({
      'bootstrap.servers': target.kafka.join(),
      'enable.idempotence': true,
      acks: -1,
      'batch.size': BATCH_BYTES,
      'linger.ms': LINGER_MS,
      partitioner: 'murmur2_random',
      dr_cb: true
    })
    await promisify(producer.connect.bind(producer))({})
    producer.setPollInBackground(true)
    producer.on('delivery-report', (error, { opaque }) => {
      if (error) throw error
      opaque()
    })
    return (events) =>
      new Promise<void>((resolve) => {
        let left = events.length
        const delivered = () => {
          if (--left === 0) resolve()
        }
        for (const { key, value } of events)
          producer.produce(target.topic, null, Buffer.from(value), key, null, delivered)
      })
  },
  consume: async (target, group, visit) => {
    const consumer = new (load(target, '@confluentinc/kafka-javascript').KafkaConsumer)(
      {
        'bootstrap.servers': target.kafka.join(),
        'group.id': group,
        'auto.commit.interval.ms': COMMIT_INTERVAL_MS,
        // By default, the client stops fetching for a second whenever its prefetch queue is full.
        'fetch.queue.backoff.ms': 10
      },
      { 'auto.offset.reset': 'earliest' }
    )
    await promisify(consumer.connect.bind(consumer))({})
    consumer.subscribe([target.topic])
    const poll = promisify(consumer.consume.bind(consumer))
    for (;;) for (const { key, value } of await poll(1_000)) visit(key, value)
  }
}

const platformatic: Adapter = {
  callsInFlight: 5,
  producer: (target) => {
    const { Producer, stringSerializers } = load(target, '@platformatic/kafka')
    const { kafka, topic } = target
    const producer = new Producer({
      clientId: 'bench',
      bootstrapBrokers: kafka,
      idempotent: true,
      acks: -1,
      serializers: stringSerializers
    })
    return Promise.resolve((events) =>
      producer.send({ messages: events.map(({ key, value }) => ({ topic, key, value })) })
    )
  },
  consume: async (target, groupId, visit) => {
    const { Consumer } = load(target, '@platformatic/kafka')
    // Small fetches are much faster than the default of 50 MiB.
    const consumer = new Consumer({ clientId: 'bench', bootstrapBrokers: target.kafka, groupId, maxBytes: 262_144 })
    const stream = await consumer.consume({ topics: [target.topic], mode: 'earliest', autocommit: COMMIT_INTERVAL_MS })
    stream.on('data', ({ key, value }) => visit(key, value))
  }
}

function kafkaJsClient(target: Target): KafkaJs {
  const { Kafka, logLevel } = load(target, 'kafkajs')
  return new Kafka({ brokers: target.kafka, logLevel: logLevel.ERROR })
}

const kafkajs: Adapter = {
  callsInFlight: 5,
  producer: async (target) => {
    const producer = kafkaJsClient(target).producer({ idempotent: true })
    await producer.connect()
    return (events) => producer.send({ topic: target.topic, acks: -1, messages: events as Event[] })
  },
  consume: async (target, groupId, visit) => {
    const consumer = kafkaJsClient(target).consumer({ groupId })
    await consumer.connect()
    await consumer.subscribe({ topics: [target.topic], fromBeginning: true })
    await consumer.run({
      autoCommitInterval: COMMIT_INTERVAL_MS,
      partitionsConsumedConcurrently: 3,
      eachBatch: ({ batch }) => {
        for (const { key, value } of batch.messages) visit(key!, value!)
        return Promise.resolve()
      }
    })
  }
}

/** The adapters by package name. The first is Weir's SDK. */
export const ADAPTERS: Readonly<Record<string, Adapter>> = {
  'weir-client': sdk,
  '@confluentinc/kafka-javascript': confluent,
  '@platformatic/kafka': platformatic,
  kafkajs
}
