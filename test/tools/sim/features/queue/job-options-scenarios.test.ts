// Tests the worker options that configure a whole queue, and the changes that ordering forbids, on virtual time.

import { expect } from 'chai'

import type { WeirError } from '../../../../../src/lib/base/error-code.ts'
import type { Weir } from '../../../../../src/client/types.ts'
import { failureOf, throwing } from '../../../../support/failures.ts'
import { hang, jobScenario } from './job-scenario.ts'

const ATTEMPTS = 'share.delivery.count.limit'

async function settingsOf({ admin }: Weir): Promise<Record<string, string>> {
  const values = await admin.describeConfigs({ scope: 'group', name: 'q' })
  const set = values.filter(({ key, source }) => source === 'group' && key !== 'share.worker.options')
  return Object.fromEntries(set.map(({ key, value }) => [key, value]))
}

async function errorText(promise: Promise<unknown>): Promise<string> {
  const { hint, message, name } = (await failureOf(promise)) as WeirError
  return `${name}: ${message}; ${hint}`
}

describe('the queue options of a worker @slow', () => {
  for (const attempts of [1, 12]) {
    it(`apply to its first job, with ${attempts} attempts`, () =>
      jobScenario(1, async ({ send, starts, weir, work, world }) => {
        await send(1)
        const backoff = { delayMs: 10, maxDelayMs: 10 }
        work({ attempts, backoff, deadLetterTopic: 't' }, () => Promise.reject(new Error('failed')))
        await world.sleep(4_000)
        expect(starts).to.have.length(attempts)
        expect(await weir.admin.describeQueue('q')).to.include({ dead: 1, deadLetterTopic: 't' })
      }))
  }

  it('are validated, also against the limits that an operator has set', () =>
    jobScenario(1, async ({ weir, work }) => {
      for (const [options, text] of [
        [{ attempts: 0 }, 'attempts'],
        [{ backoff: { delayMs: 10, maxDelayMs: 9 } }, 'backoff.maxDelayMs'],
        [{ rateLimit: { max: 1.5, durationMs: 1 } }, 'rateLimit.max'],
        [{ rateLimit: { max: 1, duration: 1 } }, 'durationMs'],
        [{ ordering: 'fifo' }, 'ordering']
      ] as const) {
        expect(String(throwing(() => work(options as never)))).to.include(text)
      }
      const limit = 'group.share.max.delivery.count.limit'
      await weir.admin.alterConfigs({ scope: 'broker', name: '' }, { set: { [limit]: '10' } })
      expect(await errorText(work({ attempts: 11 }).closed)).to.include(limit)
      expect(await errorText(work({ deadLetterTopic: 'a b' }).closed)).to.include('a valid topic name')
    }))

  it("keep an operator's change, beside other workers and alone, until a deploy changes that option", () =>
    jobScenario(1, async ({ alter, weir, work, world }) => {
      const warnings: string[] = []
      const start = async (attempts: number, deadLetterTopic = 't') => {
        const worker = work({ attempts, deadLetterTopic, onWarning: ({ message }) => void warnings.push(message) })
        await Promise.race([world.sleep(2_000), worker.closed])
        return worker
      }
      const first = await start(3)
      await alter({ [ATTEMPTS]: '7' })
      await (await start(3)).close()
      await first.close()
      await start(3)
      const kept = `the worker's options ask for ${ATTEMPTS}=3, but queue q keeps ${ATTEMPTS}=7`
      expect(warnings).to.deep.equal([kept, kept])
      await start(3, '')
      expect(await settingsOf(weir)).to.deep.equal({ [ATTEMPTS]: '7', 'errors.deadletterqueue.topic.name': '' })
      await start(4, '')
      expect(await settingsOf(weir)).to.include({ [ATTEMPTS]: '4' })
      expect(warnings.at(-1)).to.equal(`the worker's options set ${ATTEMPTS}=4, but queue q had ${ATTEMPTS}=7`)
      await weir.admin.alterConfigs({ scope: 'group', name: 'q' }, { unset: [ATTEMPTS] })
      await start(4, '')
      expect(await settingsOf(weir)).not.to.have.property(ATTEMPTS)
    }))

  it("keep an operator's change beside other workers at feature level 3", () =>
    jobScenario(
      1,
      async ({ alter, weir, work, world }) => {
        work({ attempts: 3 })
        await world.sleep(2_000)
        await alter({ [ATTEMPTS]: '7' })
        work({ attempts: 3 })
        await world.sleep(500)
        expect(await weir.admin.describeQueue('q')).to.include({ workerCount: 2 })
        expect(await settingsOf(weir)).to.deep.equal({ [ATTEMPTS]: '7' })
      },
      3
    ))

  it('need no controller if they are in force', () =>
    jobScenario(1, async ({ alter, cluster, send, untilStarted, work }) => {
      await alter({ [ATTEMPTS]: '3' })
      const first = work()
      await send(1)
      await untilStarted(1)
      await first.close()
      await send(1)
      for (const controller of cluster.controllers) controller.kill()
      work({ attempts: 3 })
      await untilStarted(2)
    }))

  it('change when no other worker is active, and can be added beside others', () =>
    jobScenario(1, async ({ weir, work, world }) => {
      const first = work({ attempts: 3 })
      await world.sleep(2_000)
      await first.close()
      work({ attempts: 4 })
      await world.sleep(500)
      work({ attempts: 4, deadLetterTopic: 't' })
      await world.sleep(500)
      expect(await settingsOf(weir)).to.deep.equal({ [ATTEMPTS]: '4', 'errors.deadletterqueue.topic.name': 't' })
    }))

  it('warn when a new option replaces a stored value', () =>
    jobScenario(1, async ({ alter, work, world }) => {
      const warnings: string[] = []
      await alter({ [ATTEMPTS]: '7' })
      work({ attempts: 3, deadLetterTopic: 't', onWarning: ({ message }) => void warnings.push(message) })
      await world.sleep(2_000)
      expect(warnings).to.deep.equal([`the worker's options set ${ATTEMPTS}=3, but queue q had ${ATTEMPTS}=7`])
    }))

  it('warn of a dead-letter topic that does not exist', () =>
    jobScenario(1, async ({ work, world }) => {
      const warnings: string[] = []
      work({ deadLetterTopic: 'typo', onWarning: ({ message }) => void warnings.push(message) })
      await world.sleep(5_000)
      expect(warnings).to.deep.equal(['topic "typo" does not exist'])
    }))

  it("do not revert an operator's change when the worker reconnects", () =>
    jobScenario(1, async ({ alter, cluster, send, untilStarted, weir, work, world }) => {
      work({ attempts: 3 })
      await world.sleep(2_000)
      await alter({ [ATTEMPTS]: '7' })
      for (const broker of cluster.brokers) broker.kill()
      for (const broker of cluster.brokers) broker.start()
      await world.until(() => cluster.isFullyUp, 20_000)
      await send(1)
      await untilStarted(1)
      expect(await settingsOf(weir)).to.deep.equal({ [ATTEMPTS]: '7' })
    }))
})

describe('the ordering of a queue', () => {
  it('changes only while the queue has no members', () =>
    jobScenario(1, async ({ alter, weir, work, world }) => {
      const refusal = /^POLICY_VIOLATION: .*share.ordering/
      const unordered = work()
      await world.sleep(2_000)
      expect(await errorText(alter({ 'share.ordering': ' key' }))).to.match(refusal)
      expect(await errorText(work({ ordering: 'key' }).closed)).to.match(refusal)
      await alter({ 'share.ordering': 'none' })
      await unordered.close()
      for (let index = 0; index < 3; index++) work({ ordering: 'key' })
      await world.sleep(1_000)
      expect((await weir.admin.describeQueue('q')).workerCount).to.equal(3)
      const unset = weir.admin.alterConfigs({ scope: 'group', name: 'q' }, { unset: ['share.ordering'] })
      expect(await errorText(unset)).to.match(refusal)
    }))

  it('allows more partitions only by force, because producers may be writing to a drained queue', () =>
    jobScenario(1, async ({ send, untilStarted, weir: { admin }, work, world }) => {
      work({ ordering: 'key' }, ({ offset }) => (offset === 0 ? undefined : hang()))
      await send(1, 'k')
      await untilStarted(1)
      await world.sleep(500)
      expect(await errorText(admin.addPartitions('jobs', 2))).to.match(/^POLICY_VIOLATION: .*stop the producers/)
      await send(2, 'k')
      expect(await errorText(admin.addPartitions('jobs', 3))).to.match(
        /^POLICY_VIOLATION: .*queue q .*unfinished.*--force/
      )
      await admin.addPartitions('t', 2)
      await admin.addPartitions('jobs', 3, { force: true })
    }))
})
