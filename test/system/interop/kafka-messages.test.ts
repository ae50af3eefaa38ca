// Tests that Kafka's own message classes decode every version of the messages and records that Weir encodes, field by
// field.

import { expect } from 'chai'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import type { Shape, FieldType } from '../../../src/lib/kafka/schema.ts'
import { goldenMessages, titleOf, writeGolden, type GoldenMessage } from '../../unit/src/lib/kafka/golden.ts'
import { repoPath } from '../../support/paths.ts'
import { scratch } from '../../support/scratch.ts'
import { isSelected } from './clients.ts'
import { run, skip, tailOf } from './external-program.ts'
import { findKafka } from './kafka-tools.ts'

const JAVA_MS = 120_000

/** Converts a value to the form used by Kafka's JSON converters. */
function asJson(type: FieldType, version: number, value: unknown): unknown {
  if (value === null) return null
  if (type.kind === 'uuid') return Buffer.from(value as string, 'hex').toString('base64url')
  if (type.kind === 'bytes') return Buffer.from(value as Uint8Array).toString('base64')
  if (type.kind === 'list') return (value as unknown[]).map((one) => asJson(type.of, version, one))
  if (type.kind === 'struct') return fieldsAsJson(type.shape, version, value as Record<string, unknown>)
  return value
}

function fieldsAsJson(shape: Shape, version: number, value: Readonly<Record<string, unknown>>): unknown {
  return Object.fromEntries(
    Object.entries(shape).flatMap(([name, { traits }]) => {
      if (value[name] === undefined) return []
      // Kafka's JSON omits the contents of `records`. The comparison of the encoded bytes covers them.
      return [[name, name === 'records' && value[name] !== null ? '' : asJson(traits.type, version, value[name])]]
    })
  )
}

/** Describes how Kafka's decoding of a message differs from the sample, or returns undefined if they match. */
function describeMismatch(message: GoldenMessage, line: string): string | undefined {
  const { hex, sample, shape, version } = message
  const [back, ...rest] = line.split(' ')
  const title = titleOf(message)
  if (back !== hex) return `${title}: ${back === '!' ? rest.join(' ') : `re-encoded as ${back}, expected ${hex}`}`
  const { groupId: group, ...json } = JSON.parse(rest.join(' ')) as Record<string, unknown>
  // Kafka's JSON omits tagged fields that have their default value.
  const expected = fieldsAsJson(shape, version, sample)
  try {
    // The group id field is named `group` in all of Weir's record keys, but `groupId` in some of Kafka's record keys.
    expect(group === undefined ? json : { ['groupId' in shape ? 'groupId' : 'group']: group, ...json }).to.deep.equal(
      expected
    )
    return undefined
  } catch (error) {
    return `${title}: ${(error as Error).message}: got ${JSON.stringify(json)}, expected ${JSON.stringify(expected)}`
  }
}

describe("interop: Kafka's message classes", function () {
  if (!isSelected('messages')) return
  this.timeout(400_000)
  const newDir = scratch('kafka-messages')

  it('decode every message to the expected values, and re-encode it to the same bytes', async function () {
    const kafka = await findKafka()
    if ('missing' in kafka) return skip(this, kafka.missing)
    const messages = goldenMessages()
    const file = join(newDir(), 'messages')
    writeFileSync(file, messages.map(({ key, part, version, hex }) => `${key} ${part} ${version} ${hex}\n`).join(''))
    const source = repoPath('test/system/interop/clients/java-tools/Messages.java')
    const result = await run('java', ['-Xmx256m', '-cp', kafka.classpath, source, file], { timeoutMs: JAVA_MS })
    expect(result.code, tailOf(result)).to.equal(0)
    const lines = result.out.trimEnd().split('\n')
    expect(lines).to.have.length(messages.length)
    expect(messages.flatMap((message, index) => describeMismatch(message, lines[index]!) ?? []).join('\n')).to.equal('')
    if (process.env['UPDATE'] === '1') writeGolden(messages)
  })
})
