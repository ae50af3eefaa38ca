// Tests the controller's part of a mirror in whole clusters: automatic topic creation, restarts and the history.

import { expect } from 'chai'

import { metadata } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { mirrorScenario } from './mirror-scenario.ts'

describe('simulated mirrors: metadata', () => {
  it('reserves the selected names until the promotion, across a restart of the controller', () =>
    mirrorScenario(
      { target: { brokerConfig: { 'auto.create.topics.enable': 'true' } } },
      async ({ from, kafka, source, target, until }) => {
        const { admin } = target.weir
        const client = await kafka(target.cluster.brokers[0]!)
        const use = async (...names: readonly string[]) => {
          await client.send(metadata, { topics: names.map((name) => ({ name })), allowAutoTopicCreation: true }, 10_000)
          return (await admin.listTopics()).map(({ name }) => name).filter((name) => names.includes(name))
        }
        await admin.createMirror({ name: 'm', source: { bootstrap: from }, topics: { include: ['app-*'] } })
        const controller = target.cluster.controllers[0]!
        controller.kill()
        controller.start()
        await until(() => target.cluster.isFullyUp)
        await until(async () => (await use('app-early', 'other')).length > 0)
        expect(await use('app-early', 'other')).to.deep.equal(['other'])

        await source.weir.admin.createTopic({ name: 'app-early' })
        await admin.waitForMirror('m', { timeoutMs: 60_000 })
        await admin.promoteMirror('m')
        expect(await admin.describeTopic('app-early')).not.to.have.property('mirror')
        expect(await use('app-late')).to.deep.equal(['app-late'])
        const { entries } = await admin.listHistory({
          topic: 'app-early',
          types: ['topic-created', 'mirror-topic-changed']
        })
        expect(entries.map(({ cause, principal }) => [cause, principal])).to.deep.equal([
          ['admin-request', 'User:ANONYMOUS'],
          ['mirror', undefined]
        ])
      }
    ))
})
