// Generates fixed sample messages: one for each API, direction and version, and one for each type of key or value in
// `__consumer_offsets`. This module also reads and writes the golden file, which holds these messages as encoded by
// Kafka's own classes. `make kafka-messages` regenerates that file.

import { readFileSync, writeFileSync } from 'node:fs'

import { RECORD_FORMATS } from '../../../../../broker/group/group-record-codec.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { compile, type KafkaCodec } from '../../../../../src/lib/kafka/message-codec.ts'
import { PartsWriter } from '../../../../../src/lib/kafka/parts-writer.ts'
import { WEIR_TAG, type Shape } from '../../../../../src/lib/kafka/schema.ts'
import { repoPath } from '../../../../support/paths.ts'
import { APIS } from './apis.ts'
import { sampleStruct, SHORT } from './samples.ts'

export interface GoldenMessage {
  readonly name: string
  /** The API key, or the record type. */
  readonly key: number
  readonly part: 'request' | 'response' | 'key' | 'value'
  readonly version: number
  readonly shape: Shape
  readonly sample: Record<string, unknown>
  readonly hex: string
}

const FILE = repoPath('test/unit/src/lib/kafka/golden.txt')

export function goldenMessages(): GoldenMessage[] {
  return [...apiMessages(), ...recordMessages()]
}

function apiMessages(): GoldenMessage[] {
  return APIS.flatMap((api) =>
    versions(api.first, api.last).flatMap((version) =>
      (['request', 'response'] as const).map((part, index) =>
        message(
          { name: api.name, key: api.key, part, version, shape: api[part] },
          api.codec(part, version),
          sampleStruct(api[part], version, seededRandom(api.key * 1000 + version * 2 + index), SHORT)
        )
      )
    )
  )
}

/** Returns the record keys and values, without the version prefix that they have in the log. */
function recordMessages(): GoldenMessage[] {
  return RECORD_FORMATS.flatMap(({ flexibleFrom, key: keyShape, keys, kind: name, latest, value }) => {
    const key = keys.at(-1)!
    const partOf = (part: 'key' | 'value', shape: Shape, version: number, flexible: boolean) =>
      message({ name, key, part, version, shape }, compile(shape, { version, flexible }), fullSample(shape, version))
    return [
      partOf('key', keyShape, 0, false),
      ...versions(0, latest).map((version) => partOf('value', value, version, version >= flexibleFrom))
    ]
  })
}

/** Returns a value for every field that Kafka has. No value is null or an empty list. */
function fullSample(shape: Shape, version: number): Record<string, unknown> {
  const names = Object.keys(shape).filter((name) => {
    const { first, last, tag } = shape[name]!.traits
    return first <= version && version <= last && tag < WEIR_TAG
  })
  for (let seed = 0; ; seed++) {
    const sample = sampleStruct(shape, version, seededRandom(seed), SHORT)
    const isFull = names.every((name) => {
      const value = sample[name]
      return value !== undefined && value !== null && !(Array.isArray(value) && value.length === 0)
    })
    if (isFull) return sample
  }
}

function versions(first: number, last: number): readonly number[] {
  return Array.from({ length: last - first + 1 }, (_, index) => first + index)
}

function message(
  of: Omit<GoldenMessage, 'hex' | 'sample'>,
  codec: KafkaCodec,
  sample: Record<string, unknown>
): GoldenMessage {
  const to = new PartsWriter()
  codec.write(to, sample)
  return { ...of, sample, hex: Buffer.concat(to.finish()).toString('hex') }
}

export function writeGolden(messages: readonly GoldenMessage[]): void {
  writeFileSync(FILE, messages.map((one) => `${titleOf(one)} ${one.hex}\n`).join(''))
}

/** Returns the golden bytes of each message, keyed by title. */
export function readGolden(): ReadonlyMap<string, string> {
  return new Map(
    readFileSync(FILE, 'utf8')
      .trimEnd()
      .split('\n')
      .map((line) => {
        const at = line.lastIndexOf(' ')
        return [line.slice(0, at), line.slice(at + 1)]
      })
  )
}

export function titleOf({ name, part, version }: GoldenMessage): string {
  return `${name} ${part} v${version}`
}
