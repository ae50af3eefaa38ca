// Tests that the settings of a dead-letter topic do not keep letters from being written.

import { expect } from 'chai'

import { jobScenario } from './job-scenario.ts'

describe('a simulated dead-letter topic', () => {
  it('takes letters that are larger than its segment.bytes, unlike records from clients', () =>
    jobScenario(1, async ({ alter, weir, work, world }) => {
      await weir.admin.createTopic({ name: 'dead', partitions: 1, configs: { 'segment.bytes': '1024' } })
      await alter({ 'errors.deadletterqueue.topic.name': 'dead' })
      const [producer, value] = [weir.producer(), 'x'.repeat(5_000)]
      work({}, (job) => job.reject())
      for (let sent = 0; sent < 2; sent++) {
        await producer.send({ topic: 'jobs', value })
        await world.sleep(3_000)
      }
      const sizes = []
      for await (const letter of weir.consumer({ topics: ['dead'], from: 'start', until: 'end' })) {
        sizes.push(letter.value?.length)
      }
      expect(sizes).to.deep.equal([5_000, 5_000])
      expect(await producer.send({ topic: 'dead', value }).catch(String)).to.contain('segment.bytes=1024')
    }))
})
