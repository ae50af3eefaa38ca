// Tests that a partition's aborted transactions can exceed the JavaScript heap.

import { execFileSync } from 'node:child_process'

import { expect } from 'chai'

const url = (path: string) => JSON.stringify(new URL(`../../../../${path}.js`, import.meta.url).href)

describe('a million aborted transactions @slow', () => {
  it('are added, saved, loaded and checked within a heap of 32 MiB', () => {
    const program = `
      import { AbortedTransactions } from ${url('broker/log/producer/aborted-transactions')}
      import { MemoryDisk } from ${url('src/testing/memory-disk')}
      const location = { dir: '/log', disk: new MemoryDisk() }
      await location.disk.makeDir('/log')
      const written = new AbortedTransactions()
      const loaded = new AbortedTransactions()
      for (let at = 0; at < 2e6; at += 2)
        written.add({ producerId: 2 ** 52 + at, firstOffset: at, lastOffset: at + 1, lastStableOffset: at + 2 })
      await written.save(location, 0, 2e6)
      const corrupt = await loaded.load(location, 0, 2e6)
      const repaired = await loaded.repair(location, 0, 0, 2e6)
      const isSame = loaded.checksum(0, 2e6) === written.checksum(0, 2e6)
      console.log(JSON.stringify({ corrupt, repaired, isSame, found: loaded.within(1999998, 2e6) }))`
    const output = execFileSync(process.execPath, ['--max-old-space-size=32', '--input-type=module', '-e', program])
    expect(JSON.parse(output.toString())).to.deep.equal({
      corrupt: [],
      isSame: true,
      found: [{ producerId: 2 ** 52 + 1_999_998, firstOffset: 1_999_998, lastOffset: 1_999_999, lastStableOffset: 2e6 }]
    })
  })
})
