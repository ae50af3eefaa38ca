// Tests how `explain` attributes the lag of a consumer group to its members.

import { expect } from 'chai'

import { assessGroup } from '../../../../src/client/diagnosis/group-assessment.ts'
import type { Progress } from '../../../../src/client/diagnosis/group-observer.ts'
import type { Finding, GroupDescription, GroupLag } from '../../../../src/client/types.ts'

const WATCHED_MS = 12_000
const HELD = 'weir~held-a'

/** A partition that lagged when the watch began. `committed` is the number of records committed since then. */
type Watched = Partial<GroupLag> & { readonly client: string; readonly committed?: number }

function findingsOf(watched: readonly Watched[], changes: Partial<GroupDescription> = {}): readonly Finding[] {
  const progress = new Map<string, Progress>()
  const partitions = watched.map(({ client, committed = 0, ...lag }, partition) => {
    const { offset = 200, records = 5_000 } = lag
    const highWatermark = offset + records
    const first = { atMs: 0, offset: offset - committed, highWatermark }
    const commit = { atMs: WATCHED_MS, offset, highWatermark }
    progress.set(`t:${partition}`, committed === 0 ? { first } : { first, firstCommit: commit, lastCommit: commit })
    const position = { offset, records, highWatermark, logStartOffset: 0, behindMs: 60_000 }
    return { topic: 't', partition, memberId: `id of ${client}`, error: undefined, ...position, ...lag }
  })
  const members = [...new Set(watched.map(({ client }) => client))].map((clientId) => {
    const memberId = `id of ${clientId}`
    const owned = partitions.filter((lag) => lag.memberId === memberId)
    return { memberId, clientId, instanceId: '', host: 'h', topics: ['t'], partitions: owned }
  })
  const listing = { group: 'g', state: 'Stable', type: 'consumer', protocolType: 'consumer', coordinator: 1 }
  const description = { ...listing, assignor: 'uniform', members, partitions, rebalances: [], ...changes }
  const unused = { stableOffsets: new Map(), health: undefined, skipped: [] }
  return assessGroup({ group: 'g', nowMs: 60_000, watchedMs: WATCHED_MS, description, progress, ...unused }).findings
}

const causesOf = (findings: readonly Finding[]) =>
  findings.map(({ code, partitions }) => `${code} ${partitions!.join()}`)

describe('the assessment of a group', () => {
  for (const offset of [200, -1]) {
    it(`says why the partitions of a held member wait at offset ${offset}, and for how long`, () => {
      const findings = findingsOf([0, 1].map(() => ({ client: HELD, offset })))
      expect(findings[0]!.message)
        .to.contain('held since a broker shutdown')
        .and.contain(`"id of ${HELD}"`)
        .and.contain('`previous_member_id`')
        .and.contain('`ack_timeout_ms`')
      expect(causesOf(findings)).to.deep.equal(['consumer-stuck 0,1'])
    })

    it(`calls a member slow in a partition that waits at offset ${offset} while it reads another`, () => {
      const waiting = { client: 'a', offset }
      const findings = findingsOf([waiting, { client: 'a', committed: 120 }, waiting, { client: 'b' }])
      expect(causesOf(findings)).to.deep.equal(['consumer-stuck 3', 'consumer-slow 0,2', 'consumer-catching-up 1'])
      expect(findings[1]!.message).to.contain('not stuck but slow').and.contain('backlog of t:1')
    })
  }

  it('calls a member stuck that has finished its other partitions', () => {
    const findings = findingsOf([{ client: 'a' }, { client: 'a', committed: 120, records: 0, behindMs: 0 }])
    expect(causesOf(findings)).to.deep.equal(['consumer-stuck 0'])
  })

  it('reports each stalled member with its own partitions', () => {
    const findings = findingsOf(['a', 'b', 'a', 'b'].map((client) => ({ client })))
    expect(causesOf(findings)).to.deep.equal(['consumer-stuck 0,2', 'consumer-stuck 1,3'])
    expect(findings[1]!.message).to.contain('member "b"').and.contain('applies to partition 3.')
  })

  it('reports a cause that concerns no member once', () => {
    const findings = findingsOf(['a', 'b'].map((client) => ({ client, logStartOffset: 300, behindMs: 0 })))
    expect(causesOf(findings)).to.deep.equal(['offset-out-of-range 0,1'])
  })

  it('names the settings of Subscribe for a rebalance that is stuck', () => {
    const rebalances = [{ started: 0, durationMs: -1, cause: 'joined', memberId: 'new', members: 2 }]
    const [finding] = findingsOf([{ client: 'weir~subscribe-a', behindMs: 0 }], { state: 'Reconciling', rebalances })
    expect(finding!.code).to.equal('rebalance-stuck')
    expect(finding!.nextStep).to.contain('`ack_timeout_ms`').and.contain('`paced`')
  })
})
