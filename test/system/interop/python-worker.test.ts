// Runs the Python worker that the package ships as an example.

import { once } from 'node:events'
import { createInterface } from 'node:readline'

import { expect } from 'chai'

import { useCluster } from '../../support/cluster-fixture.ts'
import { repoPath } from '../../support/paths.ts'
import { header, numbers, useQueues, waitFor } from '../features/queue/worker/queue-fixture.ts'
import { killChild, startChild } from './child-processes.ts'
import { isSelected } from './clients.ts'
import { skip } from './external-program.ts'
import { installPythonStubs } from './python-stubs.ts'

describe('interop: the Python example of a worker', function () {
  if (!isSelected('weir-grpc')) return
  this.timeout(600_000)
  const fixture = useCluster({ controllers: 1 })
  const createQueue = useQueues(() => fixture.weir)
  let python = ''
  let stubs = ''

  before(async function () {
    const installed = await installPythonStubs()
    if ('missing' in installed) return skip(this, installed.missing)
    python = installed.python
    stubs = installed.stubs
  })

  function start(group: string, topic: string) {
    const args = ['-B', repoPath('examples/python/worker.py'), fixture.cluster.broker(1).address, group, topic]
    const child = startChild(python, args, { env: { PYTHONPATH: stubs } })
    const values = new Set<string>()
    createInterface({ input: child.stdout! }).on('line', (line) => values.add(line.split(' ')[3]!))
    return { child, values, [Symbol.dispose]: () => killChild(child) }
  }

  it('accepts jobs, retries one that raises, and reconnects after its broker restarts', async () => {
    const queue = await createQueue({ partitions: 3, values: numbers(30), settings: { 'share.retry.backoff.ms': '0' } })
    // The example's handler cannot decode a value that is not UTF-8.
    await fixture.weir.producer().send({ topic: queue.name, value: Uint8Array.of(0xff) })
    using worker = start(queue.name, queue.name)
    expect(header((await queue.deadLetters(1))[0]!, '__dlq.errors.message')).to.contain('UnicodeDecodeError')
    await fixture.cluster.broker(1).restart()
    await queue.send(['after'])
    await waitFor('all jobs', () => worker.values.size === 31)
    expect([...worker.values]).to.have.members([...numbers(30), 'after'])
  })

  it('prints the warning about a missing topic', async () => {
    using worker = start('group', 'missing')
    let printed = ''
    worker.child.stderr!.on('data', (chunk: Buffer) => (printed += chunk.toString()))
    await waitFor('the warning', () => printed.includes('topic "missing" does not exist'))
  })

  it('exits after an error that is not retriable', async () => {
    using worker = start('group', 'not a topic')
    expect(await once(worker.child, 'exit')).to.deep.equal([1, null])
  })
})
