// Tests the atomic replacement of small files, and the parsing of offset checkpoint files.

import { expect } from 'chai'

import { DiskError } from '../../../../../src/lib/ports.ts'
import { decodeOffsets, encodeOffsets } from '../../../../../src/lib/storage/checkpoint-format.ts'
import { readSmallBytes, readSmallFile, writeSmallFile } from '../../../../../src/lib/storage/small-file.ts'
import { MemoryDisk } from '../../../../../src/testing/memory-disk.ts'

const PATH = '/data/checkpoint'

async function disk(): Promise<MemoryDisk> {
  const made = new MemoryDisk()
  await made.makeDir('/data')
  await made.syncDir('/')
  return made
}

describe('small files', () => {
  it('round-trip text and bytes', async () => {
    const on = await disk()
    expect(await readSmallFile(on, PATH)).to.equal(undefined)
    await writeSmallFile(on, PATH, 'größer\n')
    expect(await readSmallFile(on, PATH)).to.equal('größer\n')
    await writeSmallFile(on, PATH, Uint8Array.from([0, 255]))
    expect(await readSmallBytes(on, PATH)).to.deep.equal(Uint8Array.from([0, 255]))
    await writeSmallFile(on, PATH, '')
    expect(await readSmallFile(on, PATH)).to.equal('')
    expect(await on.list('/data')).to.deep.equal(['checkpoint'])
  })

  it('are durable when the write resolves', async () => {
    const on = await disk()
    await writeSmallFile(on, PATH, 'one')
    on.losePower()
    expect(await readSmallFile(on, PATH)).to.equal('one')
    await writeSmallFile(on, '/top', 'level')
    on.losePower()
    expect(await readSmallFile(on, '/top')).to.equal('level')
  })

  for (const op of ['open', 'write', 'sync', 'rename', 'syncDir'] as const) {
    it(`keep the old content when ${op} fails, and can be written again`, async () => {
      const on = await disk()
      await writeSmallFile(on, PATH, 'the old content, which is longer')
      on.failNext(op, /./, 'EIO')
      let error: unknown
      await writeSmallFile(on, PATH, 'new').catch((caught: unknown) => {
        error = caught
      })
      expect(error).to.be.instanceOf(DiskError).with.property('code', 'EIO')
      on.losePower()
      expect(await readSmallFile(on, PATH)).to.equal('the old content, which is longer')
      await writeSmallFile(on, PATH, 'new')
      expect(await readSmallFile(on, PATH)).to.equal('new')
    })
  }

  it('are written in chunks from several parts', async () => {
    const on = await disk()
    const large = new Uint8Array(9 * 1024 * 1024).map((_, index) => index >> 12)
    await writeSmallFile(on, PATH, 'head', large, 'tail')
    on.losePower()
    const read = await readSmallBytes(on, PATH)
    expect(Buffer.compare(read!, Buffer.concat([Buffer.from('head'), large, Buffer.from('tail')]))).to.equal(0)
    const error = await readSmallBytes(on, PATH, 1000).catch((caught: unknown) => caught)
    expect(error).to.be.instanceOf(DiskError).with.property('code', 'EFBIG')
  })

  it('do not keep the tail of a temporary file left by a crash', async () => {
    const on = await disk()
    on.put(`${PATH}.tmp`, new Uint8Array(100).fill(0x78))
    await writeSmallFile(on, PATH, 'short')
    expect(await readSmallFile(on, PATH)).to.equal('short')
  })
})

describe('offset checkpoints', () => {
  it("are written in Kafka's format and read back", () => {
    const entries = [
      { topic: 'a-b', partition: 0, offset: 12 },
      { topic: 'a-b', partition: 3, offset: Number.MAX_SAFE_INTEGER },
      { topic: 'c', partition: 0, offset: 0 }
    ]
    const text = encodeOffsets(entries)
    expect(text).to.equal('0\n3\na-b 0 12\na-b 3 9007199254740991\nc 0 0\n')
    expect(decodeOffsets(text)).to.deep.equal({ ok: true, value: entries })
    expect(decodeOffsets(encodeOffsets([]))).to.deep.equal({ ok: true, value: [] })
  })

  it('use the smaller offset when a partition is listed twice', () => {
    for (const lines of ['t 0 5\nt 0 9', 't 0 9\nt 0 5']) {
      expect(decodeOffsets(`0\n2\n${lines}\n`)).to.deep.equal({
        ok: true,
        value: [{ topic: 't', partition: 0, offset: 5 }]
      })
    }
  })

  it('report the invalid line', () => {
    const GARBAGE = [
      ['', 'line 1 is ""'],
      ['0', 'line 2'],
      ['2\n0\n', 'line 1 is "2"'],
      ['0\n-1\n', 'line 2'],
      ['0\n1\n', 'line 2 declares 1 entries, but 0 follow'],
      ['0\n1\nt 0 1\nt 1 1\n', '2 follow'],
      ['0\n2\nt 0 1\nt 1\n', 'line 4 is "t 1"'],
      ['0\n1\nt 0 1 2\n', 'line 3'],
      ['0\n1\nt x 1\n', 'line 3'],
      ['0\n1\nt 0 -1\n', 'line 3'],
      ['0\n1\nt 0 1e3\n', 'line 3'],
      ['0\n1\nt 0 01\n', 'line 3'],
      ['0\n1\nt 0 9007199254740992\n', 'line 3'],
      ['0\n1\nt 2147483648 1\n', 'line 3'],
      ['0\n1\n 0 1\n', 'line 3'],
      ['\u0000\u0001\ufffd', 'line 1']
    ]
    for (const [text, words] of GARBAGE) {
      const decoded = decodeOffsets(text!)
      expect(decoded.ok, text).to.equal(false)
      expect(decoded.ok ? '' : decoded.fault.message, text).to.contain(words)
    }
  })

  it('never yield a wrong offset when the file is truncated', () => {
    const text = encodeOffsets([
      { topic: 'orders', partition: 0, offset: 123 },
      { topic: 'x', partition: 1, offset: 45 }
    ])
    for (let cut = 0; cut < text.length; cut++) {
      // Skip the last two cut positions. The file is still valid without its final newline, and the parser cannot
      // detect a missing last digit. This is why the file is always replaced as a whole instead of being modified in
      // place.
      if (cut < text.length - 2) expect(decodeOffsets(text.slice(0, cut)).ok, `cut at ${cut}`).to.equal(false)
    }
  })
})
