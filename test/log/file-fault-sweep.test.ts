// Damages each file of a data directory in each way. Afterward, every log must either be exactly as it was or report
// the damage, and only a file that holds records may cost any.

import { expect } from 'chai'

import { CorruptRangeError } from '../../broker/log/segment/corruption.ts'
import { Broker, createHistory, observe, type Files } from './faulty-directory.ts'

const HOLDS_RECORDS = /\.log$|\/journal\.\d$/
const FLIPS = 6
const TXN_INDEX_ENTRY_BYTES = 34

interface Fault {
  readonly name: string
  /** Undefined if the file is deleted. */
  readonly bytes: Uint8Array | undefined
}

function* faultsOf(path: string, bytes: Uint8Array | undefined, earlier: readonly Files[]): Iterable<Fault> {
  for (const [index, files] of earlier.entries()) {
    const old = files.get(path)
    if (old !== undefined && (bytes === undefined || Buffer.compare(old, bytes) !== 0)) {
      yield { name: `roll back to version ${index}`, bytes: old }
    }
  }
  if (bytes === undefined) return
  yield { name: 'delete', bytes: undefined }
  yield { name: 'EIO', bytes }
  const used = bytes.findLastIndex((byte) => byte !== 0) + 1
  if (used === 0) return
  for (const length of new Set([0, used >> 1, Math.max(used - TXN_INDEX_ENTRY_BYTES, 0)])) {
    yield { name: `truncate to ${length}`, bytes: bytes.subarray(0, length) }
  }
  for (let flip = 1; flip <= FLIPS; flip++) {
    const at = Math.max(Math.floor((used * flip) / FLIPS) - 2, 0)
    yield { name: `flip at ${at}`, bytes: bytes.with(at, bytes[at]! ^ 1) }
  }
}

type Observed = Awaited<ReturnType<typeof observe>>

async function check(broker: Broker, expected: readonly Observed[], path: string): Promise<void> {
  for (const [partition, before] of expected.entries()) {
    const read = () =>
      broker.wait(observe(broker.logs[partition]!)).catch((error: unknown) => {
        if (!(error instanceof CorruptRangeError)) throw error
      })
    let found = await read()
    if (broker.logs[partition]!.offline) found = await broker.open(partition).then(read)
    const { condition, lostEnd } = broker.logs[partition]!.integrity
    expect(broker.logs[partition]!.logStartOffset, 'log start offset').to.equal(before.logStartOffset)
    if (!HOLDS_RECORDS.test(path)) expect([condition, found !== undefined]).to.deep.equal(['intact', true])
    if (found === undefined) continue
    if (condition !== 'incomplete') expect(found, `partition ${partition}`).to.deep.equal(before)
    else {
      expect(lostEnd).to.equal(before.logEndOffset)
      expect(before.batches.startsWith(found.batches), 'the remaining batches are a prefix').to.equal(true)
    }
  }
}

describe('one faulty file in a data directory', () => {
  for (const stop of ['clean stop', 'power loss'] as const) {
    it(`never makes a log silently wrong after a ${stop}`, async () => {
      const { broker, earlier } = await createHistory()
      const expected = await broker.wait(Promise.all(broker.logs.map(observe)))
      const files = await broker.stop(stop)
      const failures: string[] = []
      let cases = 0
      for (const path of new Set([files, ...earlier].flatMap((version) => [...version.keys()]))) {
        for (const { bytes, name } of faultsOf(path, files.get(path), earlier)) {
          const damaged = new Map(files)
          if (bytes === undefined) damaged.delete(path)
          else damaged.set(path, bytes)
          cases++
          try {
            const restarted = await Broker.boot(damaged, { unreadable: name === 'EIO' ? path : undefined })
            expect(restarted.manager.directoryId).to.equal(broker.manager.directoryId)
            await check(restarted, expected, path)
            // A clean start leaves most files unread, so the damage may take effect only after a crash.
            const again = await Broker.boot(await restarted.stop('power loss'), {
              unreadable: restarted.disk.unreadable
            })
            await check(again, expected, path)
          } catch (error) {
            failures.push(`${path}, ${name}: ${String(error)}`)
          }
        }
      }
      expect(failures).to.deep.equal([])
      expect(cases).to.be.above(300)
    })
  }
})
