// Tests the closing of a worker while its broker's responses are still on their way.

import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

import { expect } from 'chai'

import { deferred, noop } from '../../../../../src/lib/base/async.ts'
import { connect } from '../../../../../src/client/index.ts'
import { systemClock, systemRandom, systemTimers } from '../../../../../src/lib/os/system.ts'
import type { MessageStream, Network } from '../../../../../src/lib/ports.ts'
import { grpcNetwork } from '../../../../../src/lib/rpc/grpc-network.ts'
import type { WorkRequest, WorkResponse } from '../../../../../src/lib/rpc/messages.ts'
import { useCluster } from '../../../../support/cluster-fixture.ts'
import { useQueues } from './queue-fixture.ts'

const SDK = new URL('../../../../../src/client/index.js', import.meta.url).href

type WorkStream = MessageStream<WorkRequest, WorkResponse>

/** Holds back all events from the first job on, until the worker has asked for no more jobs. */
function delayJobs(stream: WorkStream, onHeld: () => void): WorkStream {
  let held: (() => void)[] | undefined
  let isReleased = false
  const pass = (event: () => void) => (held === undefined || isReleased ? event() : void held.push(event))
  const release = () => {
    isReleased = true
    for (const event of held?.splice(0) ?? []) event()
  }
  return {
    send: (request) => {
      if (request.concurrency === 0) setImmediate(release)
      return stream.send(request)
    },
    end: () => stream.end(),
    destroy: (reason) => stream.destroy(reason),
    pause: noop,
    resume: noop,
    handle: (handlers) =>
      stream.handle({
        message: (response) => {
          if (response.jobs.length > 0) {
            held ??= []
            onHeld()
          }
          pass(() => handlers.message(response))
        },
        end: () => pass(() => handlers.end?.()),
        close: (error) => pass(() => handlers.close(error))
      })
  }
}

describe('a worker that is closing', () => {
  const fixture = useCluster({
    controllers: 1,
    brokers: 1,
    controllerConfig: { 'group.share.min.record.lock.duration.ms': '1000' }
  })
  const createQueue = useQueues(() => fixture.weir)

  it('lets the process exit while it renews the lock of an ordered handler that never finishes', async () => {
    const { name } = await createQueue({ values: ['a'], settings: { 'share.record.lock.duration.ms': '3000' } })
    const source = `
      import { connect } from '${SDK}'
      const weir = await connect(${JSON.stringify({ bootstrap: fixture.cluster.bootstrap })})
      weir.worker({ group: '${name}', topics: ['${name}'], ordering: 'key', closeTimeoutMs: 0 }, async () => {
        await weir.close()
        await new Promise(() => setTimeout(() => console.log('closed'), 1_500))
      })`
    const args = ['--input-type=module', '--eval', source]
    const output = await promisify(execFile)(process.execPath, args, { env: {}, timeout: 60_000 })
    expect(output).to.deep.equal({ stdout: 'closed\n', stderr: '' })
  })

  it('returns a job that was already on its way, so that the attempt does not count', async () => {
    const queue = await createQueue({ values: ['a'] })
    const onItsWay = deferred<void>()
    const real = grpcNetwork()
    const network: Network = {
      listen: (address, handlers) => real.listen(address, handlers),
      dial: (address) => {
        const peer = real.dial(address)
        return {
          address,
          call: (...args) => peer.call(...args),
          open: (method) => delayJobs(peer.open(method) as never, onItsWay.resolve) as never,
          close: () => peer.close()
        }
      }
    }
    const ports = { clock: systemClock(), timers: systemTimers(), random: systemRandom(), network }
    await using weir = await connect({ bootstrap: fixture.cluster.bootstrap, ports })
    let started = 0
    const worker = weir.worker({ topics: [queue.name], group: queue.name }, () => started++)
    await onItsWay.promise
    await worker.close()
    queue.work(noop)
    await queue.accepted(1)
    expect([started, queue.settled[0]!.job.attempt]).to.deep.equal([0, 1])
  })
})
