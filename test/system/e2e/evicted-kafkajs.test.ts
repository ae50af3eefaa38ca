// Evicts the producers of KafkaJS, which gives a batch new timestamps each time that it sends it.

import { connect as connectSocket, type Socket } from 'node:net'

import { expect } from 'chai'
import { Kafka, logLevel, Partitioners } from 'kafkajs'

import { until } from '../../support/ledger.ts'
import { KEPT, useOutageClusters } from '../../support/outage-cluster.ts'
import { Flooder } from '../memory/flooder.ts'

const FLOOD = 50_001

describe('a KafkaJS producer that was evicted @slow', () => {
  const startCluster = useOutageClusters()

  it('continues if it was idle, and fails instead of storing a retry again', async () => {
    const cluster = await startCluster({
      assignment: [[1]],
      configs: { 'min.insync.replicas': '1' },
      controllerConfig: { 'broker.session.timeout.ms': '10000' }
    })
    const sockets: Socket[] = []
    const options = { brokers: [cluster.broker(1).kafka], logLevel: logLevel.NOTHING }
    const admin = new Kafka(options).admin()
    const producer = new Kafka({
      ...options,
      enforceRequestTimeout: false,
      socketFactory: ({ host, onConnect, port }) => {
        sockets.push(connectSocket({ host, port }, onConnect))
        return sockets.at(-1)!
      }
    }).producer({ idempotent: true, createPartitioner: Partitioners.DefaultPartitioner })
    const send = (value: string) =>
      producer.send({ topic: KEPT.topic, messages: [{ value }] }).then(
        ([stored]) => `offset ${stored!.baseOffset}`,
        (error: Error & { readonly type?: string }) => error.type ?? error.message
      )
    const endOffset = async () => Number((await admin.fetchTopicOffsets(KEPT.topic))[0]!.high)
    const flooder = await Flooder.connect([cluster.broker(1)], KEPT.topic, [1])
    await Promise.all([producer.connect(), admin.connect()])
    try {
      expect(await send('first')).to.equal('offset 0')
      await flooder.producers(FLOOD)
      expect(await send('after a pause')).to.equal(`offset ${FLOOD + 1}`)

      for (const socket of sockets) socket.pause()
      const retried = send('without a response')
      await until(async () => ((await endOffset()) === FLOOD + 3 ? undefined : 'the batch is not stored'))
      await flooder.producers(FLOOD)
      for (const socket of sockets) socket.destroy(new Error('the connection is lost'))
      expect(await retried).to.equal('UNKNOWN')
      expect(await endOffset()).to.equal(2 * FLOOD + 3)
    } finally {
      flooder.close()
      for (const socket of sockets) socket.resume()
      await Promise.all([producer.disconnect(), admin.disconnect()])
    }
  })
})
