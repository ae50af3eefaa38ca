// Kafka's own message classes read what our tables of messages and records write: every version, field by field.

import { expect } from 'chai'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import type { Shape, FieldType } from '../../src/kafka/schema.ts'
import { goldenMessages, titleOf, writeGolden, type GoldenMessage } from '../kafka/golden.ts'
import { repoPath } from '../support/paths.ts'
import { scratch } from '../support/scratch.ts'
import { isSelected } from './clients.ts'
import { run, skip, tailOf } from './external-program.ts'
import { findKafka } from './kafka-tools.ts'

const JAVA_MS = 120_000

/** A value as Kafka's JSON shows it. */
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
      // Kafka does not show records. That they are the same bytes is checked apart.
      return [[name, name === 'records' && value[name] !== null ? '' : asJson(traits.type, version, value[name])]]
    })
  )
}

/** Why Kafka did not understand what was meant, if so. */
function misunderstood(message: GoldenMessage, line: string): string | undefined {
  const { hex, sample, shape, version } = message
  const [back, ...rest] = line.split(' ')
  const title = titleOf(message)
  if (back !== hex) return `${title}: ${back === '!' ? rest.join(' ') : `writes it as ${back}, not as ${hex}`}`
  const { groupId: group, ...json } = JSON.parse(rest.join(' ')) as Record<string, unknown>
  // Tagged fields with their default are not shown.
  const meant = fieldsAsJson(shape, version, sample)
  try {
    // Some keys of records call the group id `group`, as ours all do.
    expect(group === undefined ? json : { ['groupId' in shape ? 'groupId' : 'group']: group, ...json }).to.deep.equal(
      meant
    )
    return undefined
  } catch (error) {
    return `${title}: ${(error as Error).message}: ${JSON.stringify(json)} for ${JSON.stringify(meant)}`
  }
}

describe("interop: Kafka's message classes", function () {
  if (!isSelected('messages')) return
  this.timeout(400_000)
  const newDir = scratch('kafka-messages')

  it('read every message as it was meant, and write the same bytes', async function () {
    const kafka = await findKafka()
    if ('missing' in kafka) return skip(this, kafka.missing)
    const messages = goldenMessages()
    const file = join(newDir(), 'messages')
    writeFileSync(file, messages.map(({ key, part, version, hex }) => `${key} ${part} ${version} ${hex}\n`).join(''))
    const source = repoPath('test/interop/clients/java-tools/Messages.java')
    const ended = await run('java', ['-Xmx256m', '-cp', kafka.classpath, source, file], { timeoutMs: JAVA_MS })
    expect(ended.code, tailOf(ended)).to.equal(0)
    const lines = ended.out.trimEnd().split('\n')
    expect(lines).to.have.length(messages.length)
    expect(messages.flatMap((message, index) => misunderstood(message, lines[index]!) ?? []).join('\n')).to.equal('')
    if (process.env['UPDATE'] === '1') writeGolden(messages)
  })
})
