// The parts of the other clients that the adapters use. Their own types are not installed when Weir is compiled.

import type * as KafkaJs from 'kafkajs'

export interface Packages {
  readonly '@confluentinc/kafka-javascript': Confluent
  readonly '@platformatic/kafka': Platformatic
  readonly kafkajs: typeof KafkaJs
}

type Options = Readonly<Record<string, unknown>>
type Callback<T> = (error: Error | null, result: T) => void

interface Message {
  readonly key: Buffer
  readonly value: Buffer
}

interface Confluent {
  readonly Producer: new (
    options: Options
  ) => {
    connect(options: Options, done: Callback<unknown>): void
    setPollInBackground(isEnabled: boolean): void
    on(event: 'delivery-report', listener: Callback<{ readonly opaque: () => void }>): void
    produce(topic: string, partition: null, value: Buffer, key: string, timestamp: null, opaque: () => void): void
  }
  readonly KafkaConsumer: new (
    options: Options,
    topicOptions: Options
  ) => {
    connect(options: Options, done: Callback<unknown>): void
    subscribe(topics: readonly string[]): void
    consume(count: number, done: Callback<readonly Message[]>): void
  }
}

interface Platformatic {
  readonly stringSerializers: unknown
  readonly Producer: new (options: Options) => { send(options: Options): Promise<unknown> }
  readonly Consumer: new (
    options: Options
  ) => {
    consume(options: Options): Promise<{ on(event: 'data', listener: (message: Message) => void): void }>
  }
}
