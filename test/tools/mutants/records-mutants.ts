// Mutants of Publish and Subscribe, which the simulator must detect in swarm mode.

import type { Mutant, SourceEdit } from './mutant.ts'

const CALL_BATCHES = 'broker/features/records/publish/call-batches.ts'
const SUBSCRIPTION = 'broker/features/records/subscribe/subscription.ts'

function mutant(id: number, title: string, breaks: string, ...edits: readonly SourceEdit[]): Mutant {
  return { id, title, breaks, tool: 'swarm', budget: 50, features: 'only thin clients', edits }
}

export const RECORDS_MUTANTS: readonly Mutant[] = [
  mutant(
    760,
    'a stale token with other records is dropped as a duplicate',
    'N1',
    { file: CALL_BATCHES, find: 'crc32c(records.bytes) >>> 1', replace: '0' },
    {
      file: 'broker/features/records/publish/stored-duplicate.ts',
      find: 'containsRecords(batch, stored)',
      replace: 'true'
    }
  ),
  mutant(761, 'a subscription commits responses that are not acknowledged', 'N6, W4', {
    file: 'broker/features/records/subscribe/subscriber-member.ts',
    find: 'this.window.acknowledge(ack)',
    replace: 'this.window.acknowledge(this.#deliveredNumber)'
  }),
  mutant(762, 'a subscription passes over deleted records without a notice', 'N5', {
    file: SUBSCRIPTION,
    find: 'noticeOf(chunk)',
    replace: 'null'
  }),
  mutant(763, 'a closed subscription keeps its memory lease', 'N8', {
    file: SUBSCRIPTION,
    find: 'this.#lease?.release() }',
    replace: '}'
  }),
  mutant(764, 'a discard commits the skipped records', 'N6, W4', {
    file: 'broker/features/records/subscribe/subscriber-member.ts',
    find: 'this.window.acknowledge(ack)',
    replace: 'this.window.acknowledge(Math.max(ack, discard))'
  }),
  mutant(780, 'the producer ids that follow the last epoch do not fence an abandoned call', 'N2', {
    file: 'broker/features/records/publish/call-order.ts',
    find: 'producers.latestGenerationOf(fencingId)',
    replace: 'fencingId'
  })
]
