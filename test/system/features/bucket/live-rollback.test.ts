// Rolls a topic back while members of KafkaJS and kcat also process another topic. The interop suite has other clients.

import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { Kafka, logLevel } from 'kafkajs'

import type { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { scratch } from '../../../support/scratch.ts'
import { versionOf } from '../../interop/external-program.ts'
import {
  checkRollback,
  CLIENT_LOGS,
  runMembers,
  SCENARIOS,
  startRollbackCluster,
  type SlowClient
} from './live-rollback.ts'

const HANDLER_MS = 50

const kafkajs: SlowClient = {
  variants: ['kafkajs'],
  start: async ({ bootstrap, directory, groups, onError, onRecord, topics }) => {
    const groupId = groups[0]!
    const log = (entry: unknown) => {
      if (CLIENT_LOGS)
        appendFileSync(
          join(CLIENT_LOGS, `${groupId}-${directory.slice(-6)}.log`),
          `${new Date().toISOString()} ${JSON.stringify(entry)}\n`
        )
    }
    const consumer = new Kafka({
      brokers: [bootstrap],
      logLevel: CLIENT_LOGS ? logLevel.DEBUG : logLevel.NOTHING,
      logCreator: () => log
    }).consumer({ groupId })
    consumer.on(consumer.events.CRASH, ({ payload }) => onError(groupId, String(payload.error)))
    await consumer.connect()
    await consumer.subscribe({ topics: [...topics], fromBeginning: true })
    // It resolves only after the group's first rebalance, which the second member should be part of.
    const joined = consumer.run({
      eachMessage: async ({ message }) => {
        await sleep(HANDLER_MS)
        log(String(message.value))
        onRecord(groupId, String(message.value))
      }
    })
    return () => joined.then(() => consumer.disconnect())
  }
}

const kcat = (assignor: string): SlowClient => ({
  variants: [`kcat-${assignor}`],
  start: (membership) => {
    const { bootstrap, groups, topics } = membership
    const settings = [`partition.assignment.strategy=${assignor}`, 'auto.offset.reset=earliest']
    if (CLIENT_LOGS) settings.push('debug=cgrp,consumer,topic')
    const options = ['-b', bootstrap, '-uE', '-f', `${groups[0]} %s\n`, ...settings.flatMap((one) => ['-X', one])]
    return runMembers('kcat', [...options, '-G', groups[0]!, ...topics], membership)
  }
})

describe('a rollback repeats nothing of another topic, and skips nothing @slow', function () {
  this.timeout(300_000)
  const newDir = scratch('live-rollback')
  const clients = [kafkajs, ...(versionOf('kcat', '-V') === undefined ? [] : ['range', 'cooperative-sticky'].map(kcat))]

  let cluster: LocalCluster | undefined
  before(async () => {
    cluster = await startRollbackCluster(newDir())
  })
  after(async () => {
    cluster?.killAll()
    await cluster?.close()
  })

  for (const [title, scenario] of Object.entries(SCENARIOS))
    it(title, () => checkRollback(cluster!, clients, scenario, newDir))
})
