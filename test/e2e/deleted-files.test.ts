// Data directories that somebody empties under running nodes, as a cleaner of /tmp or a mistaken `rm` does.

import { cpSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { LocalCluster, type LocalNode } from '../../src/cli/local/local-cluster.ts'
import { connect } from '../../src/client/index.ts'
import type { Weir } from '../../src/client/types.ts'
import { until } from '../support/ledger.ts'

/** A Kafka broker stops itself within as many ms. */
const NOTICED_MS = 6_000
const TOPIC = 'kept'

describe('files deleted under running nodes', () => {
  let cluster: LocalCluster
  let weir: Weir

  before(async () => {
    cluster = await LocalCluster.start({ controllers: 3, brokers: 3, port: 'free' })
    weir = await connect({ bootstrap: cluster.bootstrap })
    await weir.admin.createTopic({ name: TOPIC, partitions: 1, replicationFactor: 3, assignment: [[1, 2, 3]] })
  })
  after(async () => {
    await weir?.close()
    await cluster?.close()
  })

  /** What the test itself needs to look at the node, and to start it again, stays. */
  const files = ({ dir }: LocalNode) => readdirSync(dir).filter((name) => !['log', 'config.json'].includes(name))

  /** Resolves with the exit code, or undefined when the node still runs after NOTICED_MS. */
  async function codeAfter(node: LocalNode, damage: () => void): Promise<unknown> {
    node.expectExit()
    damage()
    return Promise.race([
      node.exited,
      new Promise((resolve) => {
        setTimeout(() => {
          resolve(undefined)
        }, NOTICED_MS).unref()
      })
    ])
  }

  async function count(): Promise<number> {
    const offsets = new Set<number>()
    for await (const { offset } of weir.consumer({ topics: [TOPIC], from: 'start', until: 'end' })) offsets.add(offset)
    return offsets.size
  }

  async function backAgain(node: LocalNode): Promise<void> {
    await node.start()
    await node.ready()
    await until(async () => {
      const [partition] = await weir.admin.listPartitions([TOPIC])
      return partition?.isr.length === 3 ? undefined : `in sync are ${partition?.isr.join()}`
    })
  }

  it('a broker ends itself, others lead, and it gets its replicas back', async () => {
    const producer = weir.producer()
    const send = () => producer.send({ topic: TOPIC, partition: 0, value: 'x' })
    await send()
    const [broker] = cluster.brokers
    const code = await codeAfter(broker!, () => {
      for (const name of files(broker!)) rmSync(join(broker!.dir, name), { recursive: true })
    })
    expect(code, broker!.tail()).to.equal(70)
    expect(readFileSync(broker!.logFile, 'utf8')).to.contain(`${join(broker!.dir, '.lock')} was removed or replaced`)
    await send()
    expect((await weir.admin.listPartitions([TOPIC]))[0]!.leader).to.be.oneOf([2, 3])
    await backAgain(broker!)
    await send()
    await producer.close()
    expect(await count()).to.equal(3)
  })

  it('the active controller ends itself, another takes over, and it votes again once it has caught up', async () => {
    const { controllerId } = await weir.admin.describeCluster()
    const controller = cluster.controllers.find(({ id }) => id === controllerId)!
    const code = await codeAfter(controller, () => {
      for (const name of files(controller)) rmSync(join(controller.dir, name), { recursive: true })
    })
    expect(code, controller.tail()).to.equal(70)
    await weir.admin.createTopic({ name: 'meanwhile', partitions: 1, replicationFactor: 3 })
    const before = readFileSync(controller.logFile, 'utf8').length
    await controller.start()
    await controller.ready()
    await until(() =>
      Promise.resolve(
        readFileSync(controller.logFile, 'utf8').slice(before).includes('controller became a voter')
          ? undefined
          : 'it has no vote'
      )
    )
  })

  it('a directory that was moved away and put back as a copy is not the one that is written to', async () => {
    for (const node of [cluster.brokers[1]!, cluster.controllers[1]!]) {
      const code = await codeAfter(node, () => {
        renameSync(node.dir, `${node.dir}.moved`)
        cpSync(`${node.dir}.moved`, node.dir, { recursive: true })
      })
      expect(code, node.name).to.equal(70)
      rmSync(node.dir, { recursive: true })
      renameSync(`${node.dir}.moved`, node.dir)
      await backAgain(node)
    }
  })
})

describe('weir up and deleted directories', () => {
  it('starts a node again whose directory is gone, with its configuration', async () => {
    const notes: string[] = []
    const cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 1,
      port: 'free',
      restart: true,
      onNote: (text) => {
        notes.push(text)
      }
    })
    try {
      rmSync(cluster.brokers[0]!.dir, { recursive: true })
      await until(
        () => Promise.resolve(notes.some((note) => note.startsWith('broker 1 restarted')) ? undefined : notes.join()),
        20_000
      )
      expect(notes[0]).to.contain('exit code 70')
    } finally {
      await cluster.close()
    }
  })
})
