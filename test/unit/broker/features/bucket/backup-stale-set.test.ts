// Tests which partitions a partial point repeats from the previous point.

import { expect } from 'chai'

import { UNKNOWN_CHANGE } from '../../../../../broker/features/bucket/backup/log-changes.ts'
import { findStale, type PartitionFacts } from '../../../../../broker/features/bucket/backup/stale-set.ts'
import type { LogChange } from '../../../../../src/lib/rpc/messages.ts'

function facts(
  name: string,
  change: Partial<LogChange> = {},
  role: PartitionFacts['role'] = 'records'
): PartitionFacts {
  return { name, role, hasFailed: name === 'failed', mirror: undefined, change: { ...UNKNOWN_CHANGE, ...change } }
}

function log(name: string, ...commits: string[][]): PartitionFacts {
  return facts(name, { hasAllCommits: true, commits: commits.map((partitions) => ({ partitions })) }, 'transactions')
}

const OTHERS = [facts('a'), facts('b'), facts('plain', { lacksMarkers: true }), facts('idle', { isUnchanged: true })]

function staleOf(...partitions: PartitionFacts[]): string[] {
  return [...findStale([...OTHERS, ...partitions], true)].sort()
}

describe('the stale partitions of a partial point', () => {
  it('follow commits across transaction logs, but not through excluded topics', () => {
    const first = log('x', ['failed', 'a', 'excluded'])
    expect(staleOf(facts('failed'), log('y', ['b', 'a']), first)).to.deep.equal(['a', 'b', 'failed', 'x', 'y'])
    expect(staleOf(facts('failed'), log('y', ['b', 'excluded']), first)).to.deep.equal(['a', 'failed', 'x'])
  })

  it('include all with markers if the commits are unknown, unless the failed one has none', () => {
    const compacted = facts('x', {}, 'transactions')
    expect(staleOf(facts('failed'), compacted)).to.deep.equal(['a', 'b', 'failed', 'x'])
    expect(staleOf(facts('failed', { lacksMarkers: true }), compacted)).to.deep.equal(['failed', 'x'])
  })

  it('include the groups and their transactions if dead jobs are missing', () => {
    const rest = [facts('groups', {}, 'groups'), log('x', ['groups', 'a'])]
    expect(staleOf(facts('failed', {}, 'dead-jobs'), ...rest)).to.deep.equal(['a', 'failed', 'groups', 'x'])
    expect(staleOf(facts('failed', { isUnchanged: true }, 'dead-jobs'), ...rest)).to.deep.equal(['failed'])
  })
})
