// A gRPC Produce with very many records or partitions takes several turns, and is not overtaken on its connection.

import { expect } from 'chai'

import { ProduceIntake } from '../../broker/listener/grpc/produce-intake.ts'
import type { ProduceOutcome } from '../../broker/replica/produce.ts'
import { noop } from '../../src/base/async.ts'
import { ANONYMOUS } from '../../src/base/principal.ts'
import type { Caller } from '../../src/ports.ts'
import { fakeData } from '../support/fake-ports.ts'
import { FakeTime } from '../support/fake-time.ts'
import { brokers, start, topic } from './replica-bench.ts'

interface Shape { readonly partitions: number; readonly records: number; readonly bytes: number }

const SMALL: Shape = { partitions: 1, records: 1, bytes: 1 }

const copies = <T>(length: number, item: T) => Array.from({ length }, () => item)

describe('a large gRPC Produce', () => {
  for (const [name, shape, compression] of [
    ['many records', { ...SMALL, records: 25_000 }, ''], ['many partitions', { ...SMALL, partitions: 1_200 }, ''],
    ['much to compress', { ...SMALL, bytes: 2 * 1024 * 1024 }, 'gzip']] as const) {
    it(`with ${name} lets other connections go first, but not its own`, async () => {
      const time = new FakeTime()
      const broker = await start(time, fakeData(time))
      await broker.apply(...brokers(1), ...topic('1'.repeat(32), 'orders', [1]))
      await time.advance(100)
      const intake = new ProduceIntake({
        ...broker.ports, replicas: broker.replicas, image: broker.image,
        joinTransaction: () => Promise.resolve(undefined) })
      const send = (peer: string, { bytes, partitions, records }: Shape) => new Promise<ProduceOutcome[]>((resolve) => {
        const record = { value: new Uint8Array(bytes), headers: [], timestamp: 0, offset: 0 }
        const partition = {
          topic: 'orders', partition: 0, records: { compression, records: copies(records, record) } }
        const caller = { peer, principal: ANONYMOUS, signal: new AbortController().signal } as Caller
        const request = { acks: 1, timeoutMs: 0, transaction: null, partitions: copies(partitions, partition) }
        intake.start(caller, request, { spawn: noop }, resolve)
      })
      const [large, later, other] = await time.result(
        Promise.all([send('a', shape), send('a', SMALL), send('b', SMALL)]))
      const offsets = (outcomes: readonly ProduceOutcome[]) => outcomes.map(({ baseOffset }) => baseOffset)
      expect(offsets(other)).to.deep.equal([0])
      expect(offsets(large)).to.deep.equal(Array.from({ length: shape.partitions }, (_, index) => 1 + index))
      expect(offsets(later)).to.deep.equal([1 + shape.partitions * shape.records])
      await broker.stop()
    })
  }
})
