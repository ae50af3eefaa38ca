// Tests group commit across many logs. Flushes must be fair and respect the concurrency limit, and no flush request may
// be lost.

import { expect } from 'chai'

import { Flusher, type Flushable } from '../../../../broker/log/flusher.ts'
import { deferred, type Deferred } from '../../../../src/lib/base/async.ts'
import { seeded } from '../../../support/numbers.ts'

/** Tracks which logs are flushed. Each flush completes only when the test releases it. */
class FakeLogs {
  readonly started: string[] = []
  readonly running = new Map<string, Deferred<void>>()
  /** For each log, the total number of appends and the number of appends that have been flushed. */
  readonly appended = new Map<string, number>()
  readonly flushed = new Map<string, number>()
  mostAtOnce = 0

  log(name: string): Flushable {
    return {
      flushNow: async () => {
        expect(this.running.has(name), `${name} must not have two concurrent flushes`).to.equal(false)
        const covered = this.appended.get(name) ?? 0
        const end = deferred<void>()
        this.started.push(name)
        this.running.set(name, end)
        this.mostAtOnce = Math.max(this.mostAtOnce, this.running.size)
        await end.promise
        this.flushed.set(name, covered)
      }
    }
  }

  async end(name: string): Promise<void> {
    const end = this.running.get(name)
    this.running.delete(name)
    end?.resolve()
    await nextTick()
  }
}

function nextTick(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve)
  })
}

describe('flusher', () => {
  it('starts flushes immediately, up to the concurrency limit', async () => {
    const world = new FakeLogs()
    const flusher = new Flusher(2)
    for (const name of ['a', 'b', 'c', 'd']) flusher.request(world.log(name))
    expect(world.started).to.deep.equal(['a', 'b'])
    await world.end('b')
    expect(world.started).to.deep.equal(['a', 'b', 'c'])
    await world.end('a')
    await world.end('c')
    await world.end('d')
    expect([world.started, world.mostAtOnce]).to.deep.equal([['a', 'b', 'c', 'd'], 2])
  })

  it('runs eight times as many flushes while more than 64 logs wait, then returns to the limit', async () => {
    const world = new FakeLogs()
    const flusher = new Flusher(2)
    for (let log = 0; log < 200; log++) flusher.request(world.log(String(log)))
    const running = []
    while (world.running.size > 0) {
      running.push(world.running.size)
      await world.end(world.running.keys().next().value!)
    }
    expect([world.flushed.size, running[0], world.mostAtOnce]).to.deep.equal([200, 16, 16])
    expect(Math.max(...running.slice(-64))).to.equal(2)
  })

  it('coalesces all requests during a flush into one more flush', async () => {
    const world = new FakeLogs()
    const flusher = new Flusher(2)
    const log = world.log('a')
    for (let count = 0; count < 5; count++) flusher.request(log)
    expect(world.started).to.deep.equal(['a'])
    await world.end('a')
    expect(world.started).to.deep.equal(['a', 'a'])
    await world.end('a')
    expect(world.started).to.deep.equal(['a', 'a'])
  })

  it('defers a flush to the next tick, so that it covers appends created until then', async () => {
    const world = new FakeLogs()
    const flusher = new Flusher(2, setImmediate)
    flusher.request(world.log('a'))
    flusher.request(world.log('b'))
    world.appended.set('a', 3)
    expect(world.started).to.deep.equal([])
    await nextTick()
    expect(world.started).to.deep.equal(['a', 'b'])
    await world.end('a')
    expect(world.flushed.get('a')).to.equal(3)
  })

  it('queues a busy log after the other logs', async () => {
    const world = new FakeLogs()
    const flusher = new Flusher(1)
    const [a, b, c] = ['a', 'b', 'c'].map((name) => world.log(name))
    flusher.request(a!)
    flusher.request(b!)
    flusher.request(c!)
    for (const expected of ['a', 'b', 'c', 'a', 'a']) {
      expect(world.started.at(-1)).to.equal(expected)
      flusher.request(a!)
      await world.end(expected)
    }
  })

  it('loses no request for any order of events', async () => {
    for (let seed = 1; seed <= 60; seed++) {
      const random = seeded(seed)
      const world = new FakeLogs()
      const names = ['a', 'b', 'c', 'd', 'e']
      const logs = new Map(names.map((name) => [name, world.log(name)]))
      const concurrency = 1 + Math.floor(random() * 3)
      const flusher = seed % 2 === 0 ? new Flusher(concurrency) : new Flusher(concurrency, setImmediate)
      for (let step = 0; step < 80; step++) {
        const name = names[Math.floor(random() * names.length)]!
        if (random() < 0.6) {
          world.appended.set(name, (world.appended.get(name) ?? 0) + 1)
          flusher.request(logs.get(name)!)
        } else await world.end(name)
        expect(world.running.size).to.be.at.most(concurrency)
      }
      await nextTick()
      while (world.running.size > 0) {
        await world.end([...world.running.keys()][0]!)
        await nextTick()
      }
      expect(world.flushed, `seed ${seed}`).to.deep.equal(world.appended)
    }
  })
})
