// Tests how the SDK's methods for verifications and topic restores fail.

import { expect } from 'chai'

import { fill, restoreScenario } from './restore-scenario.ts'

describe('the SDK methods for verifying and restoring', () => {
  it('reject invalid arguments without starting anything', () =>
    restoreScenario({ brokers: 1 }, async ({ backUp, weir: { admin } }) => {
      await admin.createTopic({ name: 't', partitions: 1 })
      await backUp()
      for (const [options, message] of [
        [{ dryRun: true }, /dryRun/],
        [{ acceptLoss: 'false' }, /acceptLoss/],
        [{ atMs: NaN }, /atMs/],
        [{ atMs: -1 }, /oldest restore point/],
        [{ newName: '' }, /name/]
      ] as const) {
        expect(await admin.restoreTopic('t', { newName: 'copy', ...options } as never).catch(String)).to.match(message)
      }
      for (const [options, message] of [
        [{ content: true }, /content/],
        [{ depth: 'deep' }, /depth/],
        [{ from: '' }, /URL/],
        [{ archiveId: '../a' }, /archive id/],
        [{ topics: ['unknown'] }, /no topic unknown/],
        [{ timeoutMs: -1 }, /timeoutMs/]
      ] as const) {
        expect(await admin.verifyBackup(options as never).catch(String)).to.match(message)
      }
      expect((await admin.listTopics()).map(({ name }) => name)).to.deep.equal(['t'])
    }))

  it('stop waiting for a slow verification, and for the restore of a topic that is deleted', () =>
    restoreScenario({ brokers: 1 }, async ({ backUp, store, weir }) => {
      const { admin } = weir
      await admin.createTopic({ name: 't', partitions: 1 })
      await fill(weir, 't', 3)
      await backUp()
      store.latencyMs = 900
      expect(await admin.verifyBackup({ timeoutMs: 0 }).catch(String)).to.match(/did not finish within 0 ms/)
      await admin.restoreTopic('t', { newName: 'copy' })
      const waiting = admin.waitForRestore({ topic: 'copy', timeoutMs: 60_000 }).catch(String)
      await admin.deleteTopic('copy')
      expect(await waiting).to.match(/topic copy has been deleted/)
    }))
})
