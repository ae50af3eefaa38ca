// Checks a registry client against the SDK, through real topics.

import { expect } from 'chai'

import type { Producer, Weir } from '../../../../src/client/index.ts'
import { createDeserializer, createSerializer, Decimal } from '../../../../src/client/schema/index.ts'
import { printJson, readJson } from '../../../../src/lib/schema/json-text.ts'
import type { SchemaValue } from '../../../../src/lib/schema/value.ts'
import { failureOf } from '../../../support/failures.ts'
import type { Programs } from './registry-clients.ts'
import type { Sample } from './samples.ts'

export interface Parties {
  readonly weir: Weir
  readonly producer: Producer
  readonly writer: Programs
  readonly reader: Programs
}

/** Turns numbers into strings with all their digits, because clients print them either way. */
function comparable(value: SchemaValue): unknown {
  if (value === null) return null
  if (typeof value !== 'object' || value instanceof Decimal) return value.toString()
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, comparable(field as SchemaValue)]))
}

/**
 * The client and the SDK each write the sample to a new topic, and each reads both records. `first` registers the
 * subject's first version, which the SDK uses. The client always sends its own form of the schema.
 */
export async function checkExchange(
  { weir, producer, writer, reader }: Parties,
  topic: string,
  sample: Sample,
  first: 'client' | 'sdk'
): Promise<void> {
  const { type, schema, references, message, json, clientJson = json } = sample
  await weir.admin.createTopic({ name: topic, partitions: 1, replicationFactor: 1 })
  if (first === 'sdk') await weir.schemas.register(`${topic}-value`, { type, schema, references })
  const written = await writer.registry.serialize(topic, { ...sample, json: clientJson })
  await writer.kafka.produce({ topic, records: [{ key: null, value: written, headers: [], time: Date.now() }] })
  const { serializeJson } = await createSerializer(weir.schemas, { topic, version: 1, messageName: message })
  await producer.send({ topic, value: serializeJson(json) })

  const twice = (text: string) => [text, text].map((each) => comparable(readJson(each)))
  const bySdk: unknown[] = []
  const deserializer = createDeserializer<SchemaValue>(weir.schemas)
  for await (const record of weir.consumer({ topics: [topic], from: 'start', until: 'end' })) {
    bySdk.push(comparable(readJson(printJson(await deserializer.value(record)))))
  }
  expect(bySdk, 'read by the SDK').to.deep.equal(twice(json))
  const byClient: unknown[] = []
  for (const { value } of await reader.kafka.read({ topic, from: 0, count: 2 })) {
    byClient.push(comparable(readJson(await reader.registry.deserialize(topic, sample, value!))))
  }
  expect(byClient, 'read by the client').to.deep.equal(twice(clientJson))
}

/** Changes the type of the field `id`. The client must report the conflict, and no version may be added. */
export async function checkIncompatibleChange(
  { weir, writer }: Parties,
  subject: string,
  sample: Sample
): Promise<void> {
  const id = await writer.registry.register(subject, sample)
  const changed = { ...sample, schema: sample.schema.replace(/long|int64|integer/, 'string') }
  expect(String(await failureOf(writer.registry.register(subject, changed)))).to.match(/^Error: 409(01)?: .*\bid\b/)
  expect(await writer.registry.register(subject, sample)).to.equal(id)
  expect(await weir.schemas.listVersions(subject)).to.deep.equal([1])
}
