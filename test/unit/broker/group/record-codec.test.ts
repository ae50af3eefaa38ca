// Tests decoding and encoding the records of `__consumer_offsets`. test/unit/src/lib/kafka/golden.test.ts checks that the
// fields match Kafka's.

import { expect } from 'chai'

import { recordCodec } from '../../../../broker/group/group-record-codec.ts'
import type { GroupRecord } from '../../../../broker/group/group-records.ts'
import { goldenMessages, type GoldenMessage } from '../../src/lib/kafka/golden.ts'
import { withDefaults } from '../../src/lib/kafka/samples.ts'

const bytesOf = (version: number, hex: string): Uint8Array =>
  Uint8Array.from([version >> 8, version & 255, ...Buffer.from(hex, 'hex')])

const samples = goldenMessages()
  .filter(({ part }) => part === 'key')
  .map((key) => ({ key, values: goldenMessages().filter(({ name, part }) => name === key.name && part === 'value') }))

const meant = (key: GoldenMessage, value: GoldenMessage): unknown => ({
  ...key.sample,
  kind: key.name,
  value: withDefaults(value.shape, value.version, value.sample)
})

function decoded(key: Uint8Array, value: Uint8Array | null): GroupRecord {
  const result = recordCodec.decode(key, value)
  if (!result.ok) throw new Error(result.fault.message)
  return result.value!
}

describe('records of consumer groups', () => {
  it('are decoded in every version that Kafka has written', () => {
    expect(samples).to.have.length(9)
    for (const { key, values } of samples) {
      for (const value of values) {
        const record = decoded(bytesOf(key.key, key.hex), bytesOf(value.version, value.hex))
        const { value: fields } = record as { value: Record<string, unknown> }
        // Older record versions have no topic id, which the decoder reports as an empty string.
        if (fields['topicId'] === '') fields['topicId'] = undefined
        expect(record, `${key.name} v${value.version}`).to.deep.equal(meant(key, value))
      }
    }
  })

  it('survive an encode and decode round trip', () => {
    for (const { key, values } of samples) {
      const record = decoded(bytesOf(key.key, key.hex), bytesOf(values.at(-1)!.version, values.at(-1)!.hex))
      const written = recordCodec.encode(record)
      expect(written.key).to.deep.equal(bytesOf(key.key, key.hex))
      expect(decoded(written.key, written.value), key.name).to.deep.equal(record)
      const tombstone = { ...record, value: null }
      expect(decoded(written.key, recordCodec.encode(tombstone).value)).to.deep.equal(tombstone)
    }
  })

  it("append a commit's last copied offset to Kafka's value", () => {
    const value = {
      provisionalSinceMs: 4,
      offset: 7,
      leaderEpoch: 1,
      metadata: '',
      commitTimestamp: 5,
      expireTimestamp: -1,
      topicId: ''
    }
    const record = { kind: 'offset', group: 'g', topic: 't', partition: 0, value } as const
    const plain = Buffer.from(recordCodec.encode(record).value!)
    for (const lastCopiedOffset of [-1, 0, 2 ** 40]) {
      const extended = { ...record, value: { ...value, lastCopiedOffset } }
      const encoded = recordCodec.encode(extended)
      expect(Buffer.from(encoded.value!).subarray(0, -8)).to.deep.equal(plain)
      expect(decoded(encoded.key, encoded.value)).to.deep.equal(extended)
    }
  })

  it('keep a client-specified retention time by using the only version that has the field', () => {
    const record: GroupRecord = {
      kind: 'offset',
      group: 'g',
      topic: 't',
      partition: 0,
      value: {
        offset: 5,
        leaderEpoch: -1,
        metadata: '',
        commitTimestamp: 10,
        expireTimestamp: 20,
        topicId: '',
        provisionalSinceMs: undefined
      }
    }
    const { key, value } = recordCodec.encode(record)
    expect([...value!.subarray(0, 2)]).to.deep.equal([0, 1])
    expect(decoded(key, value)).to.deep.equal(record)
    const withId = { ...record, value: { ...record.value!, topicId: 'ab'.repeat(16) } }
    const longer = recordCodec.encode(withId).value!
    expect(longer.subarray(0, -16), 'the topic id follows the fields of version 1').to.deep.equal(value)
    expect(decoded(key, longer)).to.deep.equal(withId)
  })

  it('are skipped if their type is unknown, and rejected if they are corrupt', () => {
    const { key, value } = recordCodec.encode({ kind: 'groupEpoch', group: 'g', value: { epoch: 1, metadataHash: 0 } })
    expect(recordCodec.decode(bytesOf(11, '000167'), value)).to.deep.equal({ ok: true, value: undefined })
    const codes = [
      recordCodec.decode(key.subarray(0, 4), value),
      recordCodec.decode(new Uint8Array(1), value),
      recordCodec.decode(key, value!.subarray(0, 5)),
      recordCodec.decode(key, bytesOf(1, '0000000100')),
      recordCodec.decode(key, new Uint8Array(0))
    ].map((result) => (result.ok ? 'read' : result.fault.message))
    expect(codes).to.have.length(5)
    for (const message of codes) expect(message).to.match(/^corrupt group record (key|value): ./)
    expect(codes[3]).to.include('version 1 of groupEpoch, expected 0 to 0')
  })
})

describe('the records of a large offset commit', () => {
  it('parse the id of each topic only once', () => {
    const records = Array.from({ length: 100 }, (_, partition) => {
      const topicId = (partition < 50 ? '5a' : 'c3').repeat(16)
      const value = { offset: 1, leaderEpoch: -1, metadata: '', commitTimestamp: 1, expireTimestamp: -1, topicId }
      return { kind: 'offset', group: 'g', topic: 't', partition, value: { ...value, provisionalSinceMs: 1 } } as const
    })
    const original = Number.parseInt
    let parsedBytes = 0
    Number.parseInt = (text, radix) => {
      parsedBytes++
      return original(text, radix)
    }
    try {
      for (const record of records) {
        const { key, value } = recordCodec.encode(record)
        expect(recordCodec.decode(key, value)).to.deep.equal({ ok: true, value: record })
      }
    } finally {
      Number.parseInt = original
    }
    expect(parsedBytes).to.be.at.most(2 * 16)
  })
})
