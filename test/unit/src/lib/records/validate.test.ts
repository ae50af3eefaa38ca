// Tests the validation of produced batches. It must reject corrupt or inconsistent batches, invalid timestamps and
// decompression bombs.

import { expect } from 'chai'

import { errorName } from '../../../../../src/lib/base/error-code.ts'
import { writeInt16, writeInt32, writeInt64 } from '../../../../../src/lib/base/int64.ts'
import * as batch from '../../../../../src/lib/records/batch.ts'
import { buildBatch, buildControlBatch } from '../../../../../src/lib/records/builder.ts'
import { CODECS, codecByName } from '../../../../../src/lib/records/compression.ts'
import { recordsIn } from '../../../../../src/lib/records/record.ts'
import { OVER_ALLOWANCE, validateProduceBatch } from '../../../../../src/lib/records/validate.ts'
import { seeded } from '../../../../support/numbers.ts'
import { GOLDEN, GOLDEN_RECORDS, LIMITS, NOW, hex, message, record, resealed, text, verdict } from './samples.ts'

const HOUR_MS = 3_600_000
const FOREVER = 2 ** 53 - 1

/**
 * Returns a batch that has the header of the sample batch `GOLDEN` and the given records. The record count and checksum
 * are updated to match.
 */
function withRecords(digits: string, count = 1): Uint8Array {
  const bytes = new Uint8Array(Buffer.concat([GOLDEN.subarray(0, 61), hex(digits)]))
  writeInt32(bytes, bytes.length - 12, 8)
  return resealed(bytes, (copy) => {
    writeInt32(copy, count, 57)
    writeInt32(copy, count - 1, 23)
    writeInt64(copy, NOW, 35)
  })
}

describe('validate: batch framing', () => {
  it('accepts the golden batch without modifying it', () => {
    const bytes = Uint8Array.from(GOLDEN)
    expect(message(bytes)).to.equal('')
    expect(bytes).to.deep.equal(GOLDEN)
  })

  it('accepts batches from idempotent and transactional producers, and any leader epoch', () => {
    for (const options of [
      { producerId: 5, producerEpoch: 0, baseSequence: 0 },
      { producerId: FOREVER, producerEpoch: 32_767, baseSequence: 2_147_483_647, transactional: true },
      // Some clients set the producer epoch and base sequence even without a producer id.
      { producerId: -1, producerEpoch: 0, baseSequence: 0 },
      { leaderEpoch: 0 }
    ])
      expect(message(buildBatch([record('v')], options))).to.equal('')
  })

  it('rejects every single-byte change except in the leader epoch', () => {
    for (const codec of CODECS) {
      const good = buildBatch(GOLDEN_RECORDS, { codec })
      for (let at = 0; at < good.length; at++) {
        if (at >= 12 && at < 16) continue
        for (const flip of [0x01, 0x80, 0xff]) {
          const bytes = Uint8Array.from(good)
          bytes[at]! ^= flip
          expect(verdict(bytes), `${codec.name}: byte ${at} ^ ${flip}`).to.be.oneOf([
            'CORRUPT_MESSAGE',
            'INVALID_RECORD'
          ])
        }
      }
    }
  })

  it('returns CORRUPT_MESSAGE for a bad checksum, magic byte or length', () => {
    for (const [at, value] of [
      [90, 0x77],
      [17, 0],
      [16, 3],
      [8, 0xff],
      [11, 48]
    ] as const) {
      const bytes = Uint8Array.from(GOLDEN)
      bytes[at] = value
      expect(verdict(bytes), `byte ${at}`).to.equal('CORRUPT_MESSAGE')
    }
    expect(message(Uint8Array.from(GOLDEN).fill(0, 17, 21)))
      .to.contain('cf9a3bfa')
      .and.to.contain('00000000')
  })

  it('rejects legacy message formats with a non-retriable error', () => {
    for (const magic of [0, 1]) {
      const bytes = Uint8Array.from(GOLDEN)
      bytes[16] = magic
      expect(verdict(bytes)).to.equal('INVALID_RECORD')
    }
  })

  it('requires exactly one complete batch', () => {
    for (let end = 0; end < GOLDEN.length; end++) expect(verdict(GOLDEN.subarray(0, end))).to.equal('INVALID_RECORD')
    expect(verdict(Buffer.concat([GOLDEN, GOLDEN]))).to.equal('INVALID_RECORD')
    expect(message(Buffer.concat([GOLDEN, new Uint8Array(1)])))
      .to.contain('91')
      .and.to.contain('92')
  })

  it('checks the format, base offset, size and checksum in the same order as Kafka', () => {
    const corrupt = Uint8Array.from(GOLDEN).fill(0, 17, 21)
    const limits = { maxMessageBytes: 90 }
    expect(verdict(corrupt, limits)).to.equal('MESSAGE_TOO_LARGE')
    expect(message(corrupt.with(7, 5), limits)).to.contain('invalid base offset 5')
    expect(message(corrupt.with(7, 5).with(16, 1), limits)).to.contain('message format v1')
    expect(verdict(corrupt.with(7, 5).with(16, 3), limits)).to.equal('CORRUPT_MESSAGE')
  })

  it('reports the size, limit and setting for a batch that is too large', () => {
    expect(verdict(GOLDEN, { maxMessageBytes: 91 })).to.equal('fine')
    expect(verdict(GOLDEN, { maxMessageBytes: 90 })).to.equal('MESSAGE_TOO_LARGE')
    expect(message(GOLDEN, { maxMessageBytes: 90 })).to.contain('91 bytes exceeds max.message.bytes=90')
  })
})

describe('validate: the header', () => {
  const lies: readonly [string, (bytes: Uint8Array) => void][] = [
    [
      'base offset',
      (bytes) => {
        writeInt64(bytes, 1, 0)
      }
    ],
    [
      'base offset beyond 2^53',
      (bytes) => {
        bytes[0] = 0x40
      }
    ],
    [
      'record count too high by one',
      (bytes) => {
        writeInt32(bytes, 4, 57)
      }
    ],
    [
      'record count too low by one',
      (bytes) => {
        writeInt32(bytes, 2, 57)
      }
    ],
    [
      'count zero',
      (bytes) => {
        writeInt32(bytes, 0, 57)
      }
    ],
    [
      'count negative',
      (bytes) => {
        writeInt32(bytes, -3, 57)
      }
    ],
    [
      'last offset delta',
      (bytes) => {
        writeInt32(bytes, 3, 23)
      }
    ],
    [
      'no records at all',
      (bytes) => {
        writeInt32(bytes, 0, 57)
        writeInt32(bytes, -1, 23)
      }
    ],
    [
      'count and last offset delta too high by one',
      (bytes) => {
        writeInt32(bytes, 4, 57)
        writeInt32(bytes, 3, 23)
      }
    ],
    [
      'count and last offset delta too low by one',
      (bytes) => {
        writeInt32(bytes, 2, 57)
        writeInt32(bytes, 1, 23)
      }
    ],
    [
      'both huge',
      (bytes) => {
        writeInt32(bytes, 0x7fffffff, 57)
        writeInt32(bytes, 0x7ffffffe, 23)
      }
    ],
    [
      'control bit',
      (bytes) => {
        bytes[22]! |= 0x20
      }
    ],
    [
      'delete horizon',
      (bytes) => {
        bytes[22]! |= 0x40
      }
    ],
    [
      'transactional without producer id',
      (bytes) => {
        bytes[22]! |= 0x10
      }
    ],
    [
      'producer id -2',
      (bytes) => {
        writeInt64(bytes, -2, 43)
      }
    ],
    [
      'producer id beyond 2^53',
      (bytes) => {
        bytes[43] = 0x40
      }
    ],
    [
      'producer id without epoch',
      (bytes) => {
        writeInt64(bytes, 9, 43)
        writeInt32(bytes, 0, 53)
      }
    ],
    [
      'producer id without sequence',
      (bytes) => {
        writeInt64(bytes, 9, 43)
        writeInt16(bytes, 0, 51)
      }
    ]
  ]
  for (const [what, lie] of lies) {
    it(`rejects: ${what}`, () => {
      expect(verdict(resealed(GOLDEN, lie))).to.equal('INVALID_RECORD')
    })
  }

  it('rejects a transaction marker', () => {
    const marker = buildControlBatch({
      type: 'COMMIT',
      producerId: 1,
      producerEpoch: 0,
      coordinatorEpoch: 0,
      timestamp: NOW
    })
    expect(message(marker)).to.contain('control')
  })

  it('rejects an LZ4 frame with linked blocks, which Java consumers cannot read', () => {
    const linked = {
      ...codecByName('lz4')!,
      compress: (plain: Uint8Array) => {
        const frame = Uint8Array.from(codecByName('lz4')!.compress(plain))
        // Clear the flag for independent blocks and set the matching header checksum.
        expect([...frame.subarray(4, 7)]).to.deep.equal([0x60, 0x40, 0x82])
        frame.set([0x40, 0x40, 0xc0], 4)
        return frame
      }
    }
    const bytes = buildBatch([record('v')], { codec: linked })
    expect([...recordsIn(bytes)].length).to.equal(1)
    expect(verdict(bytes)).to.equal('INVALID_RECORD')
    expect(message(bytes)).to.contain('linked blocks')
  })

  it('rejects unknown codecs', () => {
    for (const id of [5, 6, 7]) {
      const bytes = resealed(GOLDEN, (copy) => {
        copy[22] = id
      })
      expect(verdict(bytes)).to.equal('UNSUPPORTED_COMPRESSION_TYPE')
    }
  })
})

describe('validate: records', () => {
  const good = '10 00 00 00 02 6b 02 76 00'
  const malformed: readonly [string, string, string, number?][] = [
    ['length too high by one', '12 00 00 00 02 6b 02 76 00', 'length 9'],
    ['length too low by one', '0e 00 00 00 02 6b 02 76 00', 'differs from the size of its fields by 1'],
    ['length negative', '01 00 00 00 02 6b 02 76 00', 'length -1'],
    ['unterminated length varint', 'ff ff ff ff ff ff 02 76 00', 'more than 32 bits'],
    ['length below the minimum', '0a 00 00 00 01 01 00', 'length 5'],
    [
      'length that crosses into the next record',
      '20 00 00 00 02 6b 02 76 00 10 00 00 02 02 6b 02 76 00',
      'length 16 differs',
      2
    ],
    ['offset delta', '10 00 00 02 02 6b 02 76 00', 'offset delta 1, expected 0'],
    ['key length -2', '10 00 00 00 03 6b 02 76 00', 'the key has invalid length -2'],
    ['key extends past the end', '10 00 00 00 7e 6b 02 76 00', 'the key of 63 bytes'],
    ['value length -2', '10 00 00 00 02 6b 03 76 00', 'the value has invalid length -2'],
    ['value extends past the record', '10 00 00 00 02 6b 04 76 00', 'truncated'],
    ['header count negative', '10 00 00 00 02 6b 02 76 01', 'header count -1'],
    ['header count without headers', '10 00 00 00 02 6b 02 76 02', 'truncated'],
    ['header count huge', '18 00 00 00 02 6b 02 76 fe ff ff ff 0f', 'truncated'],
    ['header key null', '14 00 00 00 02 6b 02 76 02 01 01', 'a header key has invalid length -1'],
    ['header value length -2', '14 00 00 00 02 6b 02 76 02 00 03', 'a header value has invalid length -2'],
    ['varint of 33 bits', '18 00 00 ff ff ff ff 1f 01 01 00 00 00', 'more than 32 bits'],
    ['timestamp delta of 65 bits', '1c 00 fe ff ff ff ff ff ff ff ff 03 00 01 01', 'more than 64 bits'],
    ['bytes after the last record', '10 00 00 00 02 6b 02 76 00 00', '1 trailing bytes'],
    [
      'the second record truncated',
      '10 00 00 00 02 6b 02 76 00 10 00 00 02 01',
      'record 1 of 2: invalid record length 8',
      2
    ],
    ['the same offset twice', '10 00 00 00 02 6b 02 76 00 10 00 00 00 02 6b 02 76 00', 'offset delta 0, expected 1', 2]
  ]

  it('accepts the valid record that the following cases modify', () => {
    expect(message(withRecords(good))).to.equal('')
    expect(message(withRecords(`${good} 10 00 00 02 02 6b 02 76 00`, 2))).to.equal('')
  })

  for (const [what, digits, reason, count] of malformed) {
    it(`rejects: ${what}`, () => {
      expect(verdict(withRecords(digits, count))).to.equal('INVALID_RECORD')
      expect(message(withRecords(digits, count))).to.contain(reason)
      for (const codec of CODECS.slice(1)) {
        const compressed = Buffer.from(codec.compress(hex(digits))).toString('hex')
        const plain = withRecords(compressed, count)
        expect(
          verdict(
            resealed(plain, (copy) => {
              copy[22] = codec.id
            })
          ),
          codec.name
        ).to.equal('INVALID_RECORD')
      }
    })
  }

  it('rejects random bytes without throwing', () => {
    const random = seeded(7)
    for (let round = 0; round < 2_000; round++) {
      const noise = Uint8Array.from({ length: 7 + Math.floor(random() * 60) }, () => random() * 256)
      const bytes = withRecords(Buffer.from(noise).toString('hex'))
      const codec = Math.floor(random() * 5)
      expect(
        verdict(
          resealed(bytes, (copy) => {
            copy[22] = codec
          })
        ),
        `round ${round}`
      ).not.to.equal('fine')
    }
  })
})

describe('validate: timestamps', () => {
  const at = (...timestamps: number[]) => buildBatch(timestamps.map((timestamp) => record('v', { timestamp })))
  const limits = { timestampBeforeMaxMs: HOUR_MS, timestampAfterMaxMs: HOUR_MS }

  it('accepts timestamps at the limits of the range, and records without a timestamp', () => {
    expect(message(at(NOW - HOUR_MS, NOW + HOUR_MS), limits)).to.equal('')
    expect(message(at(-1), limits)).to.equal('')
    expect(message(at(NOW, -1), limits)).to.equal('')
    expect(message(at(0, FOREVER), { timestampAfterMaxMs: FOREVER })).to.equal('')
  })

  it('reports the value, limit and setting for a timestamp out of range', () => {
    expect(verdict(at(NOW, NOW - HOUR_MS - 1), limits)).to.equal('INVALID_TIMESTAMP')
    expect(message(at(-1, NOW - HOUR_MS - 1), limits)).to.contain('message.timestamp.before.max.ms=3600000')
    expect(verdict(at(NOW + HOUR_MS + 1, NOW), limits)).to.equal('INVALID_TIMESTAMP')
    expect(message(at(NOW + HOUR_MS + 1), limits))
      .to.contain('message.timestamp.after.max.ms=3600000')
      .and.to.contain(String(NOW + HOUR_MS + 1))
  })

  it('rejects negative timestamps', () => {
    expect(
      verdict(
        resealed(at(0), (copy) => {
          writeInt64(copy, -2, 27)
        })
      )
    ).to.equal('INVALID_TIMESTAMP')
    expect(
      verdict(
        resealed(at(5, 1), (copy) => {
          writeInt64(copy, 1, 27)
        })
      )
    ).to.equal('INVALID_TIMESTAMP')
  })

  it('rejects a base timestamp and delta whose sum exceeds 2^53', () => {
    const bytes = resealed(at(0, 1), (copy) => {
      writeInt64(copy, FOREVER, 27)
    })
    expect(verdict(bytes, { timestampAfterMaxMs: FOREVER })).to.equal('INVALID_TIMESTAMP')
  })

  it('corrects a max timestamp that does not match the records', () => {
    for (const max of [NOW + 1, NOW + 3, -1]) {
      const bytes = resealed(GOLDEN, (copy) => {
        writeInt64(copy, max, 35)
      })
      expect(verdict(bytes)).to.equal('fine')
      expect(Buffer.compare(bytes, GOLDEN)).to.equal(0)
    }
  })

  it('checks neither the range nor the max timestamp for a LogAppendTime topic', () => {
    const stamped = { ...limits, timestampType: 'LogAppendTime' } as const
    expect(message(at(5, FOREVER), stamped)).to.equal('')
    expect(
      message(
        resealed(GOLDEN, (copy) => {
          writeInt64(copy, 0, 35)
        }),
        stamped
      )
    ).to.equal('')
  })

  it('turns a LogAppendTime batch into a CreateTime batch, as Kafka does', () => {
    const bytes = Uint8Array.from(GOLDEN)
    batch.setLogAppendTime(bytes, 0, NOW)
    expect(verdict(bytes)).to.equal('fine')
    expect(Buffer.compare(bytes, GOLDEN)).to.equal(0)
  })

  it('rejects a LogAppendTime batch that has no timestamp or is sent to a LogAppendTime topic', () => {
    const bytes = Uint8Array.from(GOLDEN)
    batch.setLogAppendTime(bytes, 0, NOW)
    expect(verdict(bytes, { timestampType: 'LogAppendTime' })).to.equal('INVALID_TIMESTAMP')
    batch.setLogAppendTime(bytes, 0, -1)
    expect(verdict(bytes)).to.equal('INVALID_TIMESTAMP')
  })
})

describe('validate: keys', () => {
  it('lists the first 100 records without a key when keys are required', () => {
    const three = buildBatch([record('a'), record('b', { key: text('') }), record('c')])
    expect(verdict(three)).to.equal('fine')
    const found = validateProduceBatch(three, { ...LIMITS, needsKeys: true })!
    expect(errorName(found.code)).to.equal('INVALID_RECORD')
    expect(found.message).to.match(/^2 of 3 records have no key/)
    expect(found.records!.map(({ index }) => index)).to.deep.equal([0, 2])
    const many = buildBatch(Array.from({ length: 500 }, () => record('x')))
    expect(validateProduceBatch(many, { ...LIMITS, needsKeys: true })!.records).to.have.length(100)
  })
})

describe('validate: compression', () => {
  for (const codec of CODECS.slice(1)) {
    it(`rejects a decompression bomb and reports the limit (${codec.name})`, () => {
      const bomb = buildBatch([record(new Uint8Array(65 * 2 ** 20))], { codec })
      expect(verdict(bomb)).to.equal('MESSAGE_TOO_LARGE')
      expect(message(bomb))
        .to.contain('more than 67108864 bytes')
        .and.to.contain(`${bomb.length - 61} bytes`)
    })

    it(`accepts a small batch that expands to more than 1 MiB, within the allowance (${codec.name})`, () => {
      const zeros = (bytes: number) => buildBatch([record(new Uint8Array(bytes))], { codec })
      const allowance = { bytes: 3_000_000 }
      expect(message(zeros(9_000_000))).to.equal('')
      expect(validateProduceBatch(zeros(2_000_000), LIMITS, allowance)).to.equal(undefined)
      for (const bytes of [2_000_000, 1])
        expect(validateProduceBatch(zeros(bytes), LIMITS, allowance)).to.equal(OVER_ALLOWANCE)
      for (const bytes of [1, 63, 100])
        expect(validateProduceBatch(zeros(200), LIMITS, { bytes })).to.equal(OVER_ALLOWANCE)
    })

    it(`rejects corrupt compressed data when the checksum matches (${codec.name})`, () => {
      const good = buildBatch([record('v'.repeat(100), { key: text('k') })], { codec })
      for (const end of [61, 62, good.length - 1]) {
        const cut = Uint8Array.from(good.subarray(0, end))
        writeInt32(cut, cut.length - 12, 8)
        expect(verdict(resealed(cut, () => undefined)), `cut to ${end}`).to.equal('INVALID_RECORD')
      }
    })
  }
})
