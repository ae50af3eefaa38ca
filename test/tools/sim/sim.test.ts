// Tests the simulator itself: event ordering, blocked host APIs, power losses and cut links.

import { expect } from 'chai'

import { SerialQueue } from '../../../src/lib/base/async.ts'
import { seededRandom } from '../../../src/lib/base/seeded-random.ts'
import { stream, type Network, type NetworkError } from '../../../src/lib/ports.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../support/failures.ts'
import { SimDisk } from './sim-disk.ts'
import { WINDOWS } from './sim-file-system.ts'
import { SECTOR_BYTES, SimFile } from './sim-file.ts'
import { SimStores } from './sim-kv.ts'
import { SimNetwork } from './sim-network.ts'
import { ProcessLifetime } from './process-lifetime.ts'
import { Violation, World } from './world.ts'

const bytes = (length: number, value: number) => new Uint8Array(length).fill(value)

async function violationOf(run: (world: World) => Promise<unknown>): Promise<string> {
  const world = new World(1)
  try {
    await world.run(() => run(world))
  } catch (error) {
    if (error instanceof Violation) return error.checker
    throw error
  }
  return 'none'
}

describe('simulated world', () => {
  it('runs events by time, then by order of creation, and finishes all microtasks in between', async () => {
    const world = new World(1)
    const seen: string[] = []
    await world.run(async () => {
      const note = (text: string) => () => {
        seen.push(text)
        void Promise.resolve()
          .then(() => Promise.resolve())
          .then(() => {
            seen.push(`${text}'`)
          })
      }
      world.after(5, undefined, 'late', note('late'))
      world.after(1, undefined, 'a', note('a'))
      world.after(1, undefined, 'b', note('b'))
      await world.sleep(10)
    })
    expect(seen).to.deep.equal(['a', "a'", 'b', "b'", 'late', "late'"])
    expect(world.nowMs).to.equal(10)
  })

  it('drops the events of a killed process', async () => {
    const world = new World(1)
    const lifetime = new ProcessLifetime('n')
    let fired = false
    await world.run(async () => {
      world.after(2, lifetime, 'timer', () => {
        fired = true
      })
      world.after(1, undefined, 'kill', () => {
        lifetime.alive = false
      })
      await world.sleep(5)
    })
    expect(fired).to.equal(false)
  })

  it('defers the events of a paused process in order, and drops those canceled during the pause', async () => {
    const world = new World(1)
    const lifetime = new ProcessLifetime('n')
    const seen: string[] = []
    const note = (text: string) => () => {
      seen.push(`${text} ${world.nowMs}`)
    }
    await world.run(async () => {
      lifetime.pausedUntilMs = 7
      world.after(3, lifetime, 'timer', note('second'))
      const cancelled = world.after(4, lifetime, 'timer', note('never'))
      world.after(2, lifetime, 'timer', () => {
        note('first')()
        cancelled.cancelled = true
      })
      world.after(3, undefined, 'elsewhere', note('elsewhere'))
      await world.sleep(10)
    })
    expect(seen).to.deep.equal(['elsewhere 3', 'first 7', 'second 7'])
  })

  it("reports any use of the host's clock, random numbers or timers, and any unhandled rejection", async () => {
    expect(await violationOf((world) => world.sleep(1))).to.equal('none')
    for (const stray of [
      () => Date.now(),
      () => Math.random(),
      () => performance.now(),
      () => setTimeout(() => {}, 0),
      () => {
        throw new Error('thrown by a timer')
      }
    ]) {
      expect(
        await violationOf((world) => {
          world.after(1, undefined, 'stray', stray)
          return world.sleep(5)
        })
      ).to.equal('uncaught')
    }
    expect(
      await violationOf((world) => {
        world.after(1, undefined, 'stray', () => {
          void Promise.reject(new Error('unhandled on purpose'))
        })
        return world.sleep(5)
      })
    ).to.equal('unhandledRejection')
    expect(Date.now()).to.be.above(0)
  })

  it('reports the error of a queued task that nobody waits for', async () => {
    const violation = await violationOf((world) => {
      new SerialQueue().start(() => Promise.reject(new Error('unhandled on purpose')))
      return world.sleep(5)
    })
    expect(violation).to.equal('unhandledRejection')
  })

  it('reports a deadlock, and a livelock in which virtual time does not advance', async () => {
    expect(await violationOf(() => new Promise(() => {}))).to.equal('world')
    expect(
      await violationOf((world) => {
        const again = () => {
          world.after(0, undefined, 'again', again)
        }
        again()
        return world.sleep(1)
      })
    ).to.equal('world')
  })
})

describe('simulated disk', () => {
  it('keeps synced bytes across a power loss, and keeps, loses or tears each unsynced sector', () => {
    const fates = new Set<string>()
    for (let seed = 0; seed < 200; seed++) {
      const file = new SimFile()
      file.write(bytes(SECTOR_BYTES * 2, 1), 0)
      file.endSync(file.beginSync())
      expect(file.durableSize).to.equal(SECTOR_BYTES * 2)
      file.write(bytes(SECTOR_BYTES * 3, 2), SECTOR_BYTES * 2)
      file.losePower(seededRandom(seed))
      const left = file.copy()
      expect(left.subarray(0, SECTOR_BYTES * 2)).to.deep.equal(bytes(SECTOR_BYTES * 2, 1))
      expect([...left.subarray(SECTOR_BYTES * 2)].every((byte) => byte === 0 || byte === 2)).to.equal(true)
      const fate = [2, 3, 4].map((sector) => left[sector * SECTOR_BYTES] ?? '-').join('')
      fates.add(fate)
    }
    expect([...fates]).to.include.members(['---', '222', '022', '202'])
  })

  it('does not include writes made during a sync in that sync', () => {
    const file = new SimFile()
    file.write(bytes(10, 1), 0)
    const covered = file.beginSync()
    file.write(bytes(10, 2), 10)
    file.endSync(covered)
    expect([file.durableSize, file.isDurable]).to.deep.equal([10, false])
    file.endSync(file.beginSync())
    expect([file.durableSize, file.isDurable]).to.deep.equal([20, true])
  })

  it('loses the pages of a failed sync even if a later sync succeeds', () => {
    const file = new SimFile()
    file.write(bytes(10, 1), 0)
    file.failSync(file.beginSync())
    file.endSync(file.beginSync())
    expect(file.copy()).to.deep.equal(bytes(10, 1))
    file.losePower(seededRandom(1))
    expect(file.size).to.equal(0)
  })

  it('keeps the pages of a failed sync if they are rewritten before a successful sync', () => {
    const file = new SimFile()
    file.write(bytes(600, 1), 0)
    file.failSync(file.beginSync())
    file.write(bytes(10, 1), 0)
    file.endSync(file.beginSync())
    expect(file.durableSize).to.equal(512)
    file.write(bytes(88, 1), 512)
    file.endSync(file.beginSync())
    file.losePower(seededRandom(1))
    expect(file.copy()).to.deep.equal(bytes(600, 1))
  })

  it('makes a new directory entry durable only after the directory is synced', async () => {
    const world = new World(3)
    const disk = new SimDisk(world, 'd')
    await world.run(async () => {
      const port = disk.port(new ProcessLifetime('n'))
      await port.makeDir('/a')
      await port.syncDir('/')
      const file = port.createNow('/a/f')
      file.writeNow([bytes(4, 7)], 0)
      await file.sync()
      expect(disk.isNameDurable('/a')).to.equal(true)
      expect(disk.isNameDurable('/a/f')).to.equal(false)
      await port.syncDir('/a')
      expect(disk.isNameDurable('/a/f')).to.equal(true)
      disk.losePower()
      expect(disk.peek('/a/f')?.copy()).to.deep.equal(bytes(4, 7))
    })
  })

  it('with the rules of Windows ignores case, rejects device names and locks open files', async () => {
    const world = new World(3)
    await world.run(async () => {
      const port = new SimDisk(world, 'd', WINDOWS).port(new ProcessLifetime('n'))
      await port.makeDir('/Dir')
      await port.createNow('/dir/closed').close()
      const file = port.createNow('/DIR/open')
      expect([await port.list('/'), await port.list('/dir')]).to.deep.equal([['Dir'], ['closed', 'open']])
      expect(await failureOf(port.makeDir('/AUX.x-0'))).to.include({ code: 'EINVAL' })
      for (const change of [
        () => port.rename('/dir/open', '/dir/other'),
        () => port.rename('/dir/closed', '/dir/open'),
        () => port.rename('/dir', '/other'),
        () => port.remove('/dir/open'),
        () => port.remove('/dir')
      ]) {
        expect(await failureOf(change())).to.include({ code: 'EBUSY' })
      }
      await file.close()
      await port.remove('/dir')
    })
  })

  it('keeps the synced batches of a store and a prefix of the unsynced batches', async () => {
    const kept = new Set<number>()
    for (let seed = 0; seed < 30; seed++) {
      const world = new World(seed)
      const stores = new SimStores(world, 's')
      const key = (index: number) => bytes(1, index)
      await world.run(async () => {
        const store = await stores.port(new ProcessLifetime('n'))('/kv')
        for (let index = 0; index < 4; index++) {
          await store.write([{ kind: 'put', key: key(index), value: key(index) }], index === 1 ? 'sync' : 'lazy')
        }
        expect(stores.peekDurable('/kv', key(1))).to.deep.equal(key(1))
        expect(stores.peekDurable('/kv', key(2))).to.equal(undefined)
        stores.losePower()
      })
      const left = [0, 1, 2, 3].filter((index) => stores.peek('/kv', key(index)) !== undefined)
      expect(left).to.deep.equal([0, 1, 2, 3].slice(0, left.length))
      expect(left.length).to.be.at.least(2)
      kept.add(left.length)
    }
    expect(kept.size).to.be.above(1)
  })
})

describe('simulated network', () => {
  const method = methods.replica.fetchStream
  const message = (id: number) => ({
    open: null,
    subscribe: [],
    acks: [{ subscription: id, ackOffset: 1, logStartOffset: 0 }],
    unsubscribe: []
  })

  /** Streams 20 numbers from host `n` to host `m`. Resolves with the numbers received and the final stream state. */
  async function numbers(
    seed: number,
    act: (world: World, network: SimNetwork, kill: () => void) => Promise<void>
  ): Promise<{ readonly got: readonly number[]; readonly ended: string; readonly isServed: boolean }> {
    const world = new World(seed)
    const network = new SimNetwork(world)
    const got: number[] = []
    let ended = 'open'
    let isServed = true
    await world.run(async () => {
      network.assignAddress('m:1', 'm')
      await network.port('m', new ProcessLifetime('m')).listen('m:1', [
        stream(method, (incoming) => {
          incoming.handle({
            message: ({ acks }) => {
              got.push(acks[0]!.subscription)
            },
            close: () => {
              isServed = false
            }
          })
        })
      ])
      const lifetime = new ProcessLifetime('n')
      const port: Network = network.port('n', lifetime)
      const opened = port.dial('m:1').open(method)
      opened.handle({
        message: () => {},
        close: (error: NetworkError | undefined) => {
          ended = error?.code ?? 'end'
        }
      })
      for (let id = 1; id <= 20; id++) {
        world.after(id, lifetime, 'send', () => {
          opened.send(message(id))
        })
      }
      await act(world, network, () => {
        lifetime.alive = false
        network.kill(lifetime)
      })
      await world.sleep(30_000)
    })
    return { got, ended, isServed }
  }

  it('delivers messages in order', async () => {
    const { got } = await numbers(1, async () => {})
    expect(got).to.deep.equal(Array.from({ length: 20 }, (_, index) => index + 1))
  })

  it('delays messages on a cut link, and then either resumes the stream without a gap or resets it', async () => {
    const outcomes = new Set<string>()
    for (let seed = 1; seed <= 12; seed++) {
      const { got, ended } = await numbers(seed, async (world, network) => {
        await world.sleep(8)
        network.links.cut('n', 'm')
        await world.sleep(2_000)
        expect(network.links.isCut('n', 'm')).to.equal(true)
        network.links.heal('n', 'm')
      })
      expect(got).to.deep.equal(Array.from({ length: got.length }, (_, index) => index + 1))
      expect(got.length).to.equal(ended === 'open' ? 20 : got.length)
      outcomes.add(ended)
    }
    expect([...outcomes].sort()).to.deep.equal(['UNAVAILABLE', 'open'])
  })

  it('leaves no connection half-open when only one side timed out during a cut', async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const { ended, isServed } = await numbers(seed, async (world, network) => {
        await world.sleep(100)
        network.links.cut('m', 'n')
        await world.sleep(15_000)
        network.links.heal('m', 'n')
      })
      expect(isServed, `seed ${seed}`).to.equal(ended === 'open')
    }
  })

  it('reports a closing listener as unavailable, and not as lacking the method', async () => {
    const world = new World(1)
    const network = new SimNetwork(world)
    const errors: (NetworkError | undefined)[] = []
    await world.run(async () => {
      const handler = stream(method, (incoming) => incoming.handle({ message: () => {}, close: () => {} }))
      const listener = await network.port('m', new ProcessLifetime('m')).listen('m:1', [handler])
      const peer = network.port('n', new ProcessLifetime('n')).dial('m:1')
      peer.open(method).handle({ message: () => {}, close: () => {} })
      await world.sleep(100)
      void listener.close(1_000)
      peer.open(method).handle({ message: () => {}, close: (error) => void errors.push(error) })
      await world.sleep(100)
    })
    expect(errors.map((error) => [error?.code, error?.message, error?.cause])).to.deep.equal([
      ['UNAVAILABLE', 'm:1 is shutting down', undefined]
    ])
  })

  it('delivers what a process wrote before it was killed', async () => {
    const { got } = await numbers(1, async (world, _network, kill) => {
      await world.sleep(10.5)
      kill()
    })
    expect(got.at(-1)).to.equal(10)
  })
})
