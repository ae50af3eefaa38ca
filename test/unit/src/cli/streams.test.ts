// Tests `weir produce` and `weir consume` against a fake cluster: the records sent, their order, the reported results,
// and lossless copying of a topic through JSON.

import { expect } from 'chai'
import { closeSync, openSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { weirError } from '../../../../src/lib/base/error-code.ts'
import { addConsume } from '../../../../src/cli/commands/consume.ts'
import { addProduce } from '../../../../src/cli/commands/produce.ts'
import { partitionForKey } from '../../../../src/lib/records/key-partition.ts'
import type { ConfigValue, ConsumedRecord, OutgoingRecord } from '../../../../src/client/types.ts'
import { scratch } from '../../../support/scratch.ts'
import { chunksOf, FakeWeir, run, type FakeEnvironment } from './fake-process.ts'

const COMMANDS = [addProduce, addConsume]

function produce(weir: FakeWeir, args: readonly string[], input: string | Uint8Array, more: FakeEnvironment = {}) {
  return run(COMMANDS, ['produce', 't', ...args], { weir, input, ...more })
}

function text(bytes: OutgoingRecord['key']): string | null {
  return bytes === null || bytes === undefined ? null : Buffer.from(bytes as Uint8Array).toString('latin1')
}

function sent(weir: FakeWeir): (readonly [string | null, string | null])[] {
  return weir.sent.map(({ key, value }) => [text(key), text(value)] as const)
}

function setting(key: string, value: string): ConfigValue {
  return { key, value, source: 'topic', type: '', unit: '', doc: '', defaultValue: '', readOnly: false }
}

function stored(more: Partial<ConsumedRecord>, offset = 0): ConsumedRecord {
  return { topic: 's', partition: 0, offset, timestamp: 1_000 + offset, key: null, value: null, headers: [], ...more }
}

describe('weir produce', () => {
  const dir = scratch('cli-produce')

  it('sends one record per line, without line endings', async () => {
    const weir = new FakeWeir()
    const ran = await produce(weir, ['--format', 'json'], Buffer.from('one\n\ntwo\r\n\xff\x00', 'latin1'))
    expect(sent(weir)).to.deep.equal([
      [null, 'one'],
      [null, ''],
      [null, 'two'],
      [null, '\xff\x00']
    ])
    expect(ran.err).to.contain('line 4 is not valid UTF-8')
    expect(ran.code).to.equal(0)
    expect(ran.json()).to.deep.include({
      records: 4,
      bytes: 8,
      partitions: { 0: { baseOffset: 0, lastOffset: 3, records: 4 } }
    })
    expect((ran.json() as { readonly ms: unknown }).ms).to.be.a('number')
  })

  it('adds a due time with --delay, unless it is malformed or beyond the retention', async () => {
    const weir = new FakeWeir()
    const startMs = Date.now()
    expect((await produce(weir, ['--delay', 'soon'], 'a')).err).to.contain('invalid delay')
    expect((await produce(weir, ['--delay', '8d'], 'b')).err).to.contain('retention.ms=604800000')
    await produce(weir, ['--delay', '2d', '-H', 'h=1'], 'c')
    expect(sent(weir)).to.deep.equal([[null, 'c']])
    const headers = weir.sent[0]!.headers as ConsumedRecord['headers']
    expect(headers.map(({ key }) => key)).to.deep.equal(['h', 'weir.deliver.at'])
    expect(Number(text(headers[1]!.value)) - 2 * 86_400_000).to.be.within(startMs, Date.now())
  })

  it('splits keys from values at the first separator', async () => {
    const weir = new FakeWeir()
    await produce(weir, ['--key-separator', String.raw`\t`], 'k\tv\tw\n\tempty key\nno key\n')
    expect(sent(weir)).to.deep.equal([
      ['k', 'v\tw'],
      ['', 'empty key'],
      [null, 'no key']
    ])
  })

  it('reads JSON Lines with all supported fields from a file', async () => {
    const weir = new FakeWeir()
    const file = join(dir(), 'in.jsonl')
    writeFileSync(
      file,
      '\uFEFF{"key":"k","value":{"base64":"/w=="},"headers":[{"key":"h","value":null}],' +
        '"timestamp":5,"partition":2}\n\n{"value":"v"}\n'
    )
    expect((await produce(weir, ['--jsonl', '--file', file], '')).code).to.equal(0)
    expect(sent(weir)).to.have.deep.members([
      ['k', '\xff'],
      [null, 'v']
    ])
    const [full, short] = weir.sent.toSorted((a, b) => a.timestamp! - b.timestamp!)
    expect(full).to.deep.include({ topic: 't', partition: 2, timestamp: 5, headers: [{ key: 'h', value: null }] })
    expect(short).to.have.property('partition', 0)
    expect(Date.now() - short!.timestamp!).to.be.within(0, 60_000)
  })

  it('sends nothing from a file that contains a malformed record or one that the topic would reject', async () => {
    const weir = new FakeWeir({
      describeConfigs: () =>
        Promise.resolve([setting('max.message.bytes', '100'), setting('message.timestamp.after.max.ms', '1000')])
    })
    const file = join(dir(), 'in')
    const wrong: readonly (readonly [readonly string[], string, string])[] = [
      [['--jsonl'], '{"value":"a"}\nbad\n', 'line 2: invalid JSON'],
      [['--jsonl'], '{"value":"a"}\n\n{"partition":3}\n', 'line 3: topic t has partitions 0 to 2'],
      [['--jsonl'], '{"value":"a"}\n{"timestamp":4102444800000}', 'line 2: timestamp 4102444800000'],
      [['--jsonl'], '{"value":"a"}\n{"timestamp":1769846400}', 'line 2: timestamp 1769846400 looks like seconds'],
      [[], `a\n${'x'.repeat(100)}\n`, 'line 2: record of']
    ]
    for (const [args, content, message] of wrong) {
      writeFileSync(file, content)
      const ran = await produce(weir, [...args, '--file', file], '')
      expect(ran).to.include({ code: 2, out: '' })
      expect(ran.err).to.contain(message).and.contain('nothing was sent')
    }
    expect(weir.sent).to.deep.equal([])
  })

  it('validates stdin from its current position if it is a file', async () => {
    const weir = new FakeWeir()
    const file = join(dir(), 'in')
    writeFileSync(file, 'read before\n{"value":"a"}\nbad\n')
    const fd = openSync(file, 'r+')
    const io = { inputFile: () => ({ fd, start: 12 }) }
    const rejected = await produce(weir, ['--jsonl'], '', { io })
    expect(rejected.err).to.contain('line 2: invalid JSON').and.contain('nothing was sent')
    writeFileSync(file, 'read before\n{"value":"a"}\n{}\n')
    expect((await produce(weir, ['--jsonl'], '', { io })).code).to.equal(0)
    expect(sent(weir)).to.deep.equal([
      [null, 'a'],
      [null, null]
    ])
    closeSync(fd)
  })

  it('rejects records without a key for a compacted topic', async () => {
    const weir = new FakeWeir({ describeConfigs: () => Promise.resolve([setting('cleanup.policy', 'compact')]) })
    const ran = await produce(weir, ['--key-separator', ':'], 'k:v\nv\n')
    expect(ran.code).to.equal(2)
    expect(ran.err).to.contain('line 2').and.contain('compacted')
    expect(sent(weir)).to.deep.equal([['k', 'v']])
  })

  it('sends everything to --partition', async () => {
    const weir = new FakeWeir()
    await produce(weir, ['--jsonl', '--partition', '1'], '{"partition":2}\n{}\n')
    await produce(weir, ['--partition', '1'], 'x\n')
    expect(weir.sent.map(({ partition }) => partition)).to.deep.equal([1, 1, 1])
  })

  it('passes acks, compression and the timeout to the producer', async () => {
    const weir = new FakeWeir()
    const args = ['--acks', '0', '--compression', 'zstd', '--timeout', '7s', '--format', 'json']
    const ran = await produce(weir, args, 'x\n')
    expect(weir.producerOptions).to.deep.equal({
      acks: 0,
      compression: 'zstd',
      maxBlockMs: 7_000,
      deliveryTimeoutMs: 7_000,
      requestTimeoutMs: 7_000
    })
    expect(ran.json()).to.have.deep.property('partitions', { 0: { baseOffset: -1, lastOffset: -1, records: 1 } })
  })

  it('stops at the first failed record and reports what was written', async () => {
    const weir = new FakeWeir()
    weir.failAt = 2
    const ran = await produce(weir, ['--format', 'json'], 'a\nb\nc\nd\n')
    expect(ran.code).to.equal(1)
    expect(ran.json()).to.have.nested.property('error.code', 'MESSAGE_TOO_LARGE')
    expect(ran.json()).to.have.nested.property('error.message').that.contains('line 3').and.not.contains('batch')
    expect(ran.json()).to.deep.include({ records: 3, failedLines: [[3, 3]], skipLines: 4 })
    expect(ran.err)
      .to.contain('except for line 3, all records up to line 4 were written to t;')
      .and.contain('--skip-lines 4')
  })

  it('stops at the first malformed line and reports its number', async () => {
    const weir = new FakeWeir()
    const ran = await produce(weir, ['--jsonl', '--format', 'json'], '{"value":"a"}\n{"vlaue":"b"}\n{"value":"c"}\n')
    expect(ran.code).to.equal(2)
    expect(sent(weir)).to.deep.equal([[null, 'a']])
    expect(ran.json()).to.have.nested.property('error.message').that.contains('line 2').and.contains('vlaue')
    expect(ran.json()).to.have.nested.property('error.hint', 'did you mean value?')
    expect(ran.json()).to.include({ records: 1, skipLines: 1 })
    expect(ran.err).to.contain('1 records were written to t before the error').and.contain('--skip-lines 1')
    const mended = '{"value":"a"}\n{"value":"b"}\n{"value":"c"}\n'
    expect((await produce(weir, ['--jsonl', '--skip-lines', '1'], mended)).code).to.equal(0)
    expect(sent(weir)).to.deep.equal([
      [null, 'a'],
      [null, 'b'],
      [null, 'c']
    ])
    expect((await produce(new FakeWeir(), ['--jsonl'], Uint8Array.of(0x22, 0xff, 0x22))).err).to.contain(
      'invalid UTF-8'
    )
  })

  it('fails when the program that writes its input has failed', async () => {
    const weir = new FakeWeir()
    const ran = await produce(
      weir,
      ['--jsonl'],
      '{"value":"a"}\n{"error":{"code":"NETWORK_EXCEPTION","message":"gone"}}\n'
    )
    expect(ran.code).to.equal(1)
    expect(ran.err).to.contain('NETWORK_EXCEPTION: gone')
  })

  it('rejects a nonexistent partition before reading the input', async () => {
    const weir = new FakeWeir()
    const unread = {
      input: {
        [Symbol.asyncIterator]: () => {
          throw new Error('read')
        }
      }
    }
    expect((await produce(weir, ['--partition', '3'], '', { io: unread })).code).to.equal(1)
  })

  for (const args of [
    ['--jsonl', '--key-separator', ':'],
    ['--key-separator', ''],
    ['--acks', '2'],
    ['--acks', '1', '--idempotent'],
    ['--compression', 'rar'],
    ['--file', 'no-such-file'],
    ['--file', '.']
  ]) {
    it(`rejects ${args.join(' ')}`, async () => {
      expect((await produce(new FakeWeir(), args, '')).code).to.equal(2)
    })
  }

  it('applies --key and --header to the records', async () => {
    const weir = new FakeWeir()
    const args = ['--key', 'k', '--header', 'h=1', '--header', 'h=a=b']
    await produce(weir, [...args, '--key-separator', ':'], 'own:a\nb\n')
    await produce(weir, [...args, '--jsonl'], '{"key":"own","value":"a","headers":{"x":"2"}}\n{"value":"b"}\n')
    expect(sent(weir)).to.have.deep.members([
      ['own', 'a'],
      ['k', 'b'],
      ['own', 'a'],
      ['k', 'b']
    ])
    const headers = weir.sent.map((record) =>
      (record.headers as ConsumedRecord['headers']).map(({ key, value }) => `${key}=${text(value)}`).join()
    )
    expect(headers).to.have.members(['h=1,h=a=b', 'h=1,h=a=b', 'x=2,h=1,h=a=b', 'h=1,h=a=b'])
  })

  it('partitions keyed records with the default Kafka partitioner', async () => {
    const weir = new FakeWeir()
    const keys = ['a', 'bc', 'def', 'ghij', 'klmno', '']
    await produce(weir, ['--key-separator', ':'], keys.map((key) => `${key}:v\n`).join(''))
    await produce(weir, ['--jsonl'], keys.map((key) => `${JSON.stringify({ key })}\n`).join(''))
    expect(weir.sent).to.have.length(2 * keys.length)
    for (const { key, partition } of weir.sent) expect(partition).to.equal(partitionForKey(key as Uint8Array, 3))
  })

  it('sends buffered records after 100 ms even if the input never pauses', async () => {
    const weir = new FakeWeir()
    let nowMs = 0
    const arrived: number[] = []
    const input = async function* () {
      for (let line = 0; line < 25; line++) {
        nowMs += 10
        yield await Promise.resolve(Buffer.from('x\n'))
        arrived.push(weir.sent.length)
      }
    }
    const never = () =>
      new Promise<void>(() => {
        /* The linger timer never fires. */
      })
    await produce(weir, [], '', { io: { input: input(), nowMs: () => nowMs, sleep: never } })
    expect(arrived.filter((count, index) => count !== arrived[index - 1])).to.deep.equal([0, 11, 22])
    expect(weir.sent).to.have.length(25)
  })

  it('limits the bytes in flight', async () => {
    const weir = new FakeWeir()
    let inFlight = 0
    let most = 0
    const real = weir.producer.bind(weir)
    weir.producer = (options) => {
      const producer = real(options)
      const pending: Promise<void>[] = []
      const slowly = async (...[to, group]: Parameters<typeof producer.sendGroup>) => {
        const bytes = group.records.sizeBytes
        inFlight += bytes
        most = Math.max(most, inFlight)
        await new Promise((resolve) => {
          setImmediate(resolve)
        })
        inFlight -= bytes
        producer.sendGroup(to, group)
      }
      return {
        ...producer,
        sendGroup: (to, group) => {
          pending.push(slowly(to, group))
        },
        flush: async () => {
          await Promise.all(pending)
          await producer.flush()
        }
      }
    }
    const line = Buffer.from(`${'x'.repeat(2 ** 20 - 1)}\n`)
    const input = chunksOf(Array.from({ length: 40 }, () => line))
    const ran = await produce(weir, ['--format', 'json'], '', { io: { input } })
    expect(ran.json()).to.include({ records: 40, bytes: 40 * (2 ** 20 - 1) })
    expect(most).to.be.at.most(9 * 2 ** 20)
  })
})

describe('weir consume', () => {
  it('prints JSON lines in order and stops at --until', async () => {
    const weir = new FakeWeir()
    weir.stored.push(...[0, 1, 2, 3, 4].map((offset) => stored({ value: Buffer.from(`v${offset}`) }, offset)))
    const ran = await run(COMMANDS, ['consume', 's', '--until', 'end', '--format', 'json'], { weir })
    expect(ran.code).to.equal(0)
    expect(
      ran.out
        .trimEnd()
        .split('\n')
        .map((line) => (JSON.parse(line) as ConsumedRecord).offset)
    ).to.deep.equal([0, 1, 2, 3, 4])
  })

  it('stops after --max records, even in the middle of a poll', async () => {
    const weir = new FakeWeir()
    weir.stored.push(...[0, 1, 2, 3, 4].map((offset) => stored({ value: Buffer.from(`v${offset}`) }, offset)))
    const ran = await run(COMMANDS, ['consume', 's', '--from', 'start', '--max', '3', '--print', '%o'], { weir })
    expect(ran).to.include({ code: 0, out: '0\n1\n2\n' })
  })

  const timed = (times: readonly number[]) => times.map((timestamp, offset) => stored({ timestamp }, offset))

  it('prints all records in a time range, even if timestamps are out of order', async () => {
    const spans: readonly (readonly [readonly string[], string])[] = [
      [['--from', '@10', '--until', '@20'], '1 4 5 '],
      [['--until', '@20'], '1 3 4 5 '],
      [['--from', '@10', '--until', '@20', '--max', '2'], '1 4 ']
    ]
    for (const [args, offsets] of spans) {
      const weir = new FakeWeir()
      weir.stored.push(...timed([20, 10, 99, 9, 19, 15]))
      const ran = await run(COMMANDS, ['consume', 's', ...args, '--print', '%o', '-D', ' '], { weir })
      expect(ran).to.include({ code: 0, out: offsets })
      expect(ran.err).to.contain('until 1970-01-01T00:00:00.020Z')
      expect(weir.consumerOptions).to.include({ until: 'end' })
    }
  })

  it('passes a timestamp --until to a group consumer instead of filtering records', async () => {
    const weir = new FakeWeir()
    await run(COMMANDS, ['consume', 's', '--group', 'g', '--until', '@20'], { weir })
    expect(weir.consumerOptions).to.deep.include({ until: { timestamp: 20 } })
  })

  it('reads several topics, by name or pattern', async () => {
    const listing = (name: string, internal = false) => ({
      name,
      topicId: '',
      partitions: 1,
      replicationFactor: 1,
      internal
    })
    const weir = new FakeWeir({
      listTopics: () => Promise.resolve([listing('a1'), listing('a2'), listing('ba1'), listing('__a', true)])
    })
    weir.stored.push(stored({ topic: 'a2', key: Buffer.from('k') }))
    expect(
      (await run(COMMANDS, ['consume', 'a2', 'a1', 'a2', '--until', 'end', '--null-marker', ''], { weir })).out
    ).to.equal('a2:0:0\tk\t\n')
    expect(weir.consumerOptions?.topics).to.deep.equal(['a2', 'a1'])
    await run(COMMANDS, ['consume', '--regex', 'a.|x', '.*a', '--until', 'end'], { weir })
    expect(weir.consumerOptions?.topics).to.deep.equal(['a1', 'a2'])
    await run(COMMANDS, ['consume', 'a1', 'a2', '--partition', '1', '--until', 'end'], { weir })
    expect(weir.consumerOptions?.partitions).to.deep.equal([
      { topic: 'a1', partition: 1 },
      { topic: 'a2', partition: 1 }
    ])
    expect((await run(COMMANDS, ['consume', '-r', 'c.*'], { weir })).err).to.contain('no topic matches c.*')
    expect((await run(COMMANDS, ['consume', '-r', '('], { weir })).code).to.equal(2)
  })

  it('rejects a start offset beyond the end of every partition', async () => {
    const ends = [4, 7]
    const weir = new FakeWeir({
      offsets: () => Promise.resolve(ends.map((offset, partition) => ({ partition, offset, timestamp: -1 })))
    })
    const from = (offset: string) => run(COMMANDS, ['consume', 's', '--from', offset, '--until', 'end'], { weir })
    expect((await from('8')).err).to.contain('offset 8 is beyond the end of s-0 (4), s-1 (7)')
    expect((await from('8')).code).to.equal(1)
    expect(await from('7')).to.include({ code: 0, err: 'offset 7 is beyond the end of s-0 (4)\n' })
    expect(await from('4')).to.include({ code: 0, err: '' })
  })

  it('reports an error if stdout is not writable', async () => {
    const weir = new FakeWeir()
    weir.stored.push(stored({}))
    const full = () => Promise.reject(weirError('KAFKA_STORAGE_ERROR', 'no space'))
    const ran = await run(COMMANDS, ['consume', 's', '--until', 'end', '--format', 'json'], { weir, io: { out: full } })
    expect(ran).to.include({ code: 1, err: 'error: no space\n' })
  })

  it('seeks a group back to the first record that --max left unprinted', async () => {
    const weir = new FakeWeir()
    weir.stored.push(...timed([1, 2, 3, 4]))
    const args = ['consume', 's', '--group', 'g', '--until', 'end', '--max', '3', '--print', '%o']
    expect(await run(COMMANDS, args, { weir })).to.include({ code: 0, out: '0\n1\n2\n' })
    expect(weir.sought).to.deep.equal([{ topic: 's', partition: 0, position: 3 }])
  })

  it('starts at the given position', async () => {
    const cases: readonly (readonly [readonly string[], object])[] = [
      [['--until', 'end'], { topics: ['s'], from: 'start', until: 'end' }],
      [['--max', '1', '--from', '-5'], { topics: ['s'], from: { fromEnd: 5 } }],
      [['--max', '1'], { topics: ['s'], from: 'end' }],
      [
        ['--until', '9', '--from', '@7', '--partition', '2'],
        { partitions: [{ topic: 's', partition: 2 }], from: { timestamp: 7 }, until: 9 }
      ]
    ]
    for (const [args, expected] of cases) {
      const weir = new FakeWeir()
      weir.stored.push(stored({}))
      await run(COMMANDS, ['consume', 's', ...args], { weir })
      expect(weir.consumerOptions).to.deep.equal({ ...expected, isolation: 'read_committed' })
    }
  })

  it('fails when records that must exist do not arrive', async () => {
    const weir = new FakeWeir()
    let now = 0
    weir.consumer = (given) => ({
      ...new FakeWeir().consumer(given),
      finished: false,
      pollEach: (ms) => {
        now += ms
        return Promise.resolve(0)
      }
    })
    const ran = await run(COMMANDS, ['consume', 's', '--until', 'end', '--timeout', '2s'], {
      weir,
      io: { nowMs: () => now }
    })
    expect(ran.code).to.equal(3)
  })

  it('exits with 0 when interrupted', async () => {
    const weir = new FakeWeir()
    let interrupt = (_signal: string) => {
      /* Replaced by `onInterrupt` below. */
    }
    weir.consumer = (given) => ({
      ...new FakeWeir().consumer(given),
      finished: false,
      pollEach: () => {
        interrupt('SIGINT')
        return Promise.reject(new Error('the consumer is closed'))
      }
    })
    const ran = await run(COMMANDS, ['consume', 's'], {
      weir,
      io: {
        onInterrupt: (stop) => {
          interrupt = stop
          return () => {
            /* There is no handler to remove. */
          }
        }
      }
    })
    expect(ran).to.include({ code: 0, out: '' })
  })

  for (const args of [
    ['--from', 'there'],
    ['--until', 'start'],
    ['--max', '0'],
    ['--print', '%q'],
    ['--isolation', 'none']
  ]) {
    it(`rejects ${args.join(' ')}`, async () => {
      expect((await run(COMMANDS, ['consume', 's', ...args], { weir: new FakeWeir() })).code).to.equal(2)
    })
  }
})

describe('a topic copied by `consume --format json | produce --jsonl`', () => {
  it('preserves nulls, empty values, binary data, headers, timestamps and partitions', async () => {
    const bytes = [null, '', 'x', '\uFEFFbom', 'zero\u0000', '{"base64":"AA=="}'].map((one) =>
      one === null ? null : Buffer.from(one)
    )
    const odd = [...bytes, Buffer.of(0xff, 0xfe), Buffer.of(0xed, 0xa0, 0x80)]
    const from = new FakeWeir()
    from.stored.push(
      ...odd.flatMap((key, index) =>
        odd.map((value, at) =>
          stored(
            {
              key,
              value,
              partition: index % 3,
              timestamp: at * 1_000,
              headers: [
                { key: 'h', value },
                { key: 'a', value: null },
                { key: 'h', value: key }
              ]
            },
            index * odd.length + at
          )
        )
      )
    )
    const copied = await run(COMMANDS, ['consume', 's', '--until', 'end', '--format', 'json'], { weir: from })
    const to = new FakeWeir()
    expect((await produce(to, ['--jsonl'], copied.out)).code).to.equal(0)
    const plain = ({ key, value, headers, partition, timestamp }: OutgoingRecord) => ({
      key: text(key),
      value: text(value),
      partition,
      timestamp,
      headers: (headers as ConsumedRecord['headers']).map((header) => [header.key, text(header.value)])
    })
    for (const partition of [0, 1, 2]) {
      const ofIt = (records: readonly OutgoingRecord[]) =>
        records.filter((one) => one.partition === partition).map(plain)
      expect(ofIt(to.sent)).to.deep.equal(ofIt(from.stored))
    }
    expect(to.sent).to.have.length(odd.length ** 2)
  })
})
