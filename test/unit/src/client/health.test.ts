// Tests the rules that the SDK uses to assess cluster health.

import { expect } from 'chai'

import { assessHealth, type HealthProblemCode } from '../../../../src/client/index.ts'
import { read } from '../../../system/docs/pages.ts'
import { observation, type ObservationOverrides } from './observations.ts'

const RANGE = { topic: 't', partition: 0, firstOffset: 1, lastOffset: 2, noGoodCopy: true }
const LOST = { topic: 't', partition: 0, brokerId: 2, fromOffset: 1, toOffset: 3 }
const LOSS = { ...LOST, topicId: 'id', leaderEpoch: 4, cause: 'disk-fault', acknowledged: false }

const CASES: Readonly<Record<Exclude<HealthProblemCode, 'no-quorum' | 'no-brokers'>, readonly ObservationOverrides[]>> =
  {
    'controller-down': [{ voter: { role: 'unknown', lastContactMs: 900 } }],
    'controller-behind': [{ voter: { matchIndex: 8 } }, { voter: { nonVoting: true } }],
    'broker-inactive': [
      { broker: { state: 'fenced' }, probe: { error: 'timed out' } },
      { node: { state: 'disconnected' } },
      { broker: { state: 'fenced' }, otherNode: { disconnectedBrokers: [2] } }
    ],
    'broker-unreachable': [{ probe: { error: 'timed out' } }],
    'brokers-disconnected': [{ node: { disconnectedBrokers: [1] }, otherNode: { disconnectedBrokers: [2] } }],
    'metadata-stalled': [{ node: { metadataStalled: true } }],
    'disk-hung': [{ broker: { diskHung: true } }],
    'time-not-agreed': [{ health: { clocks: { agreed: false, skewed: [] } } }],
    'disk-full': [{ broker: { full: true } }],
    'replicas-failed': [{ broker: { failedReplicas: 1 } }],
    'records-corrupt': [{ broker: { damaged: [RANGE] } }],
    // A list is empty if the caller may not describe the topic.
    'data-loss': [[LOSS], []].map((losses) => ({ health: { dataLosses: { losses, total: 1 } } })),
    'log-conflict': [[{ ...LOST, leader: 1 }], []].map((conflicts) => ({
      health: { logConflicts: { conflicts, total: 1 } }
    })),
    leaderless: [{ health: { leaderless: 1 } }],
    'under-min-isr': [{ health: { underMinIsr: 1 } }],
    'under-replicated': [{ health: { underReplicated: 1 } }],
    'partitions-stalled': [{ node: { stalledPartitions: 1 } }],
    'coordinators-unavailable': [{ node: { unavailableCoordinators: 1 } }],
    'internal-topic-unavailable': [{ health: { unavailableInternalTopics: ['__transaction_state'] } }]
  }

describe('assessHealth', () => {
  it('reports no problems for a healthy cluster, even when followers lack the latest entry', () => {
    expect(assessHealth(observation())).to.deep.include({ healthy: true, problems: [], warnings: [] })
  })

  it('warns about open access without marking the cluster unhealthy', () => {
    const { healthy, warnings } = assessHealth(observation({ health: { open: true } }))
    expect([healthy, warnings.length]).to.deep.equal([true, 1])
  })

  it('accepts brokers of an earlier release that do not support DescribeNode', () => {
    const { probes, ...rest } = observation()
    const bare = probes.map(({ kind, id, address }) => ({ kind, id, address }))
    expect(assessHealth({ ...rest, probes: bare }).healthy).to.equal(true)
  })

  for (const [code, cases] of Object.entries(CASES)) {
    it(`reports only ${code}`, () => {
      for (const changes of cases) {
        const { healthy, problems } = assessHealth(observation(changes))
        expect([healthy, problems.map((problem) => problem.code)]).to.deep.equal([false, [code]])
      }
    })
  }

  it('reports no-quorum along with the unreachable nodes', () => {
    const { problems } = assessHealth({
      probes: [
        { kind: 'controller', id: 1, address: 'c1:1' },
        { kind: 'controller', id: 2, address: 'c2:1', error: 'timed out' },
        { kind: 'broker', id: 1, address: 'b1:1', error: 'ECONNREFUSED' }
      ]
    })
    expect(problems.map(({ code }) => code)).to.deep.equal(['no-quorum', 'controller-down', 'broker-unreachable'])
    expect(problems[0]!.message).to.contain('1 of 2 controllers are reachable, and a quorum needs 2')
  })

  it('documents every code in the manual', () => {
    const manual = read('docs/reference/health.md')
    for (const code of ['no-quorum', 'no-brokers', ...Object.keys(CASES)]) {
      expect(manual).to.contain(`\`${code}\``)
    }
  })
})
