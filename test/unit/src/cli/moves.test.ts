// Tests how `weir partition move`, `weir node decommission` and `weir node drain` poll the cluster until completion.

import { expect } from 'chai'

import { weirError } from '../../../../src/lib/base/error-code.ts'
import { addNode } from '../../../../src/cli/commands/node.ts'
import { addPartition } from '../../../../src/cli/commands/partition.ts'
import type { Admin, BrokerDescription, ClusterDescription, PartitionMove } from '../../../../src/client/types.ts'
import { FakeWeir, run } from './fake-process.ts'

const MOVE: PartitionMove = {
  topic: 'a',
  partition: 1,
  replicas: [4, 2, 1],
  adding: [4],
  removing: [1],
  isr: [1, 2]
}

/**
 * Returns a fake cluster in which partition 1 of topic `a` is moving to brokers 4 and 2. Each poll returns the next
 * item of `polls`.
 */
function cluster(polls: readonly PartitionMove[]) {
  const requests: Parameters<Admin['movePartitions']>[0][number][] = []
  const left = [...polls]
  const weir = new FakeWeir({
    movePartitions: (moves) => {
      requests.push(...moves)
      return Promise.resolve(moves.map(({ topic, partition }) => ({ topic, partition, error: undefined })))
    },
    listMoves: () => Promise.resolve(left.splice(0, 1)),
    describeConfigs: () => Promise.resolve([{ key: 'min.insync.replicas', value: '2' }] as never),
    listPartitions: () =>
      Promise.resolve([
        { topic: 'a', partition: 1, leader: 4, leaderEpoch: 1, partitionEpoch: 3, replicas: [4, 2], isr: [4, 2] }
      ])
  })
  return { weir, requests }
}

function virtualTime() {
  let nowMs = 0
  return { nowMs: () => nowMs, sleep: (ms: number) => Promise.resolve(void (nowMs += ms)) }
}

describe('weir partition move', () => {
  // A node of release 0.2 reports no level.
  for (const featureLevel of [undefined, 1, 2]) {
    it(`${featureLevel === 2 ? 'accepts' : 'rejects'} --queue at feature level ${featureLevel}`, async () => {
      let requests = 0
      const weir = new FakeWeir({
        listPartitions: () => Promise.resolve([]),
        describeCluster: () => Promise.resolve({ featureLevel } as ClusterDescription),
        movePartitions: () => Promise.resolve([{ topic: 'a', partition: requests++, error: undefined }])
      })
      const ran = await run([addPartition], ['partition', 'move', 'a:0', '--to', '4,2', '--queue'], { weir })
      expect([ran.code, requests]).to.deep.equal(featureLevel === 2 ? [0, 1] : [1, 0])
      expect(ran.out + ran.err).to.contain(featureLevel === 2 ? 'queued the move of a:0' : 'needs feature level 2')
    })
  }

  it('waits for the reassignment to complete and reports its progress', async () => {
    const { weir, requests } = cluster([MOVE, MOVE, { ...MOVE, isr: [1, 2, 4] }])
    const ran = await run([addPartition], ['partition', 'move', 'a:1', '--to', '4,2', '--format', 'json'], { weir })
    expect(requests).to.deep.equal([{ topic: 'a', partition: 1, replicas: [4, 2] }])
    expect(ran.err).to.equal('a:1: replicas 4,2,1, in sync 1,2\na:1: replicas 4,2,1, in sync 1,2,4\n')
    expect(ran.json()).to.deep.equal({ topic: 'a', partition: 1, leader: 4, replicas: [4, 2] })
  })

  it('warns if the target has fewer replicas, not counting those that are being added', async () => {
    const args = ['partition', 'move', 'a:1', '--to', '2']
    const reduced = await run([addPartition], args, { weir: cluster([]).weir })
    expect(reduced.err).to.contain('from 2 replicas to 1').and.contain('`weir partition move a:1 --to 4,2`')
    expect((await run([addPartition], args, { weir: cluster([MOVE]).weir })).err).to.equal('')
  })

  it('asks on a terminal before it leaves fewer replicas than min.insync.replicas, and warns a script', async () => {
    for (const [terminal, flags, moves] of [
      [{ answer: 'n' }, [], 0],
      [{ answer: 'y' }, [], 1],
      [{ answer: 'n' }, ['--yes'], 1],
      [{}, [], 1]
    ] as const) {
      const { weir, requests } = cluster([])
      const ran = await run([addPartition], ['partition', 'move', 'a:1', '--to', '2', ...flags], { weir, ...terminal })
      expect(requests).to.have.length(moves)
      if (!('answer' in terminal)) expect(ran.err).to.contain('fewer replicas (1) than min.insync.replicas=2')
    }
  })

  it('stops waiting at the timeout without canceling the reassignment', async () => {
    const { weir } = cluster(Array.from({ length: 100 }, () => MOVE))
    let nowMs = 0
    const io = { nowMs: () => nowMs, sleep: (ms: number) => Promise.resolve(void (nowMs += ms)) }
    const ran = await run([addPartition], ['partition', 'move', 'a:1', '--to', '4,2', '--timeout', '1s'], { weir, io })
    expect(ran.code).to.equal(3)
    expect(ran.err).to.contain('is still in progress')
  })

  it('names the flag instead of the SDK option after a timeout', async () => {
    const error = weirError('REQUEST_TIMED_OUT', 'timed out', 'retry, or increase timeoutMs')
    const weir = new FakeWeir({ movePartitions: () => Promise.reject(error) })
    expect((await run([addPartition], ['partition', 'move', 'a:1', '--cancel'], { weir })).err).to.contain(
      'increase --timeout'
    )
  })

  it('cancels a reassignment, and requires exactly one of --to and --cancel', async () => {
    const { weir, requests } = cluster([])
    await run([addPartition], ['partition', 'move', 'a:1', '--cancel'], { weir })
    expect(requests).to.deep.equal([{ topic: 'a', partition: 1, replicas: [] }])
    for (const args of [[], ['--cancel', '--to', '1']]) {
      expect((await run([addPartition], ['partition', 'move', 'a:1', ...args], { weir })).code).to.equal(2)
    }
  })
})

describe('weir partition moves', () => {
  const progress = { totalBytes: 4096, remainingBytes: 3072, bytesPerSecond: 1024, inflowBytesPerSecond: 0 }
  const running = { ...MOVE, progress: { ...progress, etaMs: 3000 } }
  const queued = { ...MOVE, partition: 2, queued: true }
  const stalled = { ...MOVE, progress, stall: { reason: 'target-disk-full', message: 'broker 4 is full' } }

  it('lists each move with its progress, and estimates the time for all of them', async () => {
    const weir = new FakeWeir({ listMoves: () => Promise.resolve([running, queued]) })
    const { out } = await run([addPartition], ['partition', 'moves'], { weir })
    expect(out).to.match(/running +1.0 KiB of 4.0 KiB +1.0 KiB\/s +3 s\n.* queued/)
    expect(out).to.contain('1 running, 1 queued; 3.0 KiB left at 1.0 KiB/s, ETA 7 s')
  })

  it('waits beyond the timeout while data is copied, but not while the moves are stalled', async () => {
    const wait = (move: PartitionMove) =>
      run([addPartition], ['partition', 'moves', '--wait'], {
        weir: cluster(Array.from({ length: 100 }, () => move)).weir,
        io: virtualTime()
      })
    const completed = await wait(running)
    expect(completed.code).to.equal(0)
    expect(completed.err).to.contain('ETA 3 s')
    const timedOut = await wait(stalled)
    expect(timedOut.code).to.equal(3)
    expect(timedOut.err).to.contain('a:1 is stalled: broker 4 is full')
  })

  it('waits for a topic whose moves are queued behind the running moves of other topics', async () => {
    const io = virtualTime()
    const all = [{ ...running, topic: 'b' }, queued]
    const weir = new FakeWeir({
      listMoves: (topics = []) =>
        Promise.resolve(
          all.filter(({ topic }) => io.nowMs() < 200_000 && (topics.length === 0 || topics.includes(topic)))
        )
    })
    const ran = await run([addPartition], ['partition', 'moves', '--wait', '--topic', 'a'], { weir, io })
    expect([ran.code, io.nowMs()]).to.deep.equal([0, 200_000])
  })

  it('cancels all moves after a confirmation, starting with the queued ones', async () => {
    const canceled: number[] = []
    const weir = new FakeWeir({
      describeCluster: () =>
        Promise.resolve({ brokers: [1, 2].map((id) => ({ id, state: 'draining' })) } as unknown as ClusterDescription),
      listMoves: () => Promise.resolve([running, queued]),
      movePartitions: (moves) => {
        canceled.push(...moves.map(({ partition }) => partition))
        return Promise.resolve(moves.map((move) => ({ ...move, error: undefined })))
      }
    })
    expect((await run([addPartition], ['partition', 'moves', '--cancel'], { weir })).code).to.equal(2)
    const { err, out } = await run([addPartition], ['partition', 'moves', '--cancel', '-y'], { weir })
    expect(out).to.contain('2 moves')
    expect(err).to.contain('`weir node resume 1`').and.not.contain('broker 2')
    expect(canceled).to.deep.equal([2, 1])
  })
})

describe('weir node decommission', () => {
  it('requires confirmation, then polls until no replicas remain', async () => {
    const responses = [2, 2, 0]
    const requests: number[] = []
    const weir = new FakeWeir({
      describeCluster: () =>
        Promise.resolve({ brokers: [{ id: 3, replicas: 2 } as BrokerDescription] } as unknown as ClusterDescription),
      listMoves: () => Promise.resolve([]),
      decommissionBroker: (id) => {
        requests.push(id)
        return Promise.resolve({ remaining: responses.shift()!, forgotten: false, leaderless: 0, firstLeaderless: [] })
      }
    })
    const rejected = await run([addNode], ['node', 'decommission', '3'], { weir })
    expect([rejected.code, requests]).to.deep.equal([2, []])
    expect(rejected.err).to.contain('2 replicas')
    const ran = await run([addNode], ['node', 'decommission', '3', '--yes', '--format', 'json'], { weir })
    expect(ran.json()).to.deep.equal({ id: 3, remaining: 0, forgotten: false })
    expect(requests).to.deep.equal([3, 3, 3])
  })

  it('empties several brokers together, and says why their moves are stalled', async () => {
    const remaining = new Map([
      [1, [2, 1, 0]],
      [5, [1, 0]]
    ])
    const requests: number[] = []
    const stall = { reason: 'target-disk-full', message: 'broker 4 is full' }
    const weir = new FakeWeir({
      describeCluster: () => Promise.resolve({ brokers: [] } as unknown as ClusterDescription),
      listMoves: () => Promise.resolve([{ ...MOVE, stall }]),
      decommissionBroker: (id) => {
        requests.push(id)
        return Promise.resolve({
          remaining: remaining.get(id)!.shift()!,
          forgotten: false,
          leaderless: 0,
          firstLeaderless: []
        })
      }
    })
    const ran = await run([addNode], ['node', 'decommission', '1,5', '--yes', '--format', 'json'], { weir })
    expect(requests).to.deep.equal([1, 5, 1, 5, 1])
    expect(ran.json()).to.deep.equal({ brokers: [1, 5].map((id) => ({ id, remaining: 0, forgotten: false })) })
    const stalled = await run([addNode], ['node', 'decommission', '1', '--yes'], {
      weir: new FakeWeir({
        describeCluster: () => Promise.resolve({ brokers: [] } as unknown as ClusterDescription),
        listMoves: () => Promise.resolve([{ ...MOVE, stall }]),
        decommissionBroker: () =>
          Promise.resolve({ remaining: 1, forgotten: false, leaderless: 0, firstLeaderless: [] })
      }),
      io: virtualTime()
    })
    expect(stalled.code).to.equal(3)
    expect(stalled.err).to.contain('a:1 is stalled: broker 4 is full')
  })

  it('fails as soon as only leaderless partitions remain, and lists them', async () => {
    const left = [
      { remaining: 2, leaderless: 1 },
      { remaining: 1, leaderless: 1 }
    ]
    const weir = new FakeWeir({
      describeCluster: () =>
        Promise.resolve({ brokers: [{ id: 3, replicas: 2 } as BrokerDescription] } as unknown as ClusterDescription),
      listMoves: () => Promise.resolve([]),
      decommissionBroker: () =>
        Promise.resolve({
          ...left.shift()!,
          forgotten: false,
          firstLeaderless: [{ topic: 'alone', partition: 4, isr: [3] }]
        })
    })
    const ran = await run([addNode], ['node', 'decommission', '3', '--yes'], { weir })
    expect(left).to.deep.equal([])
    expect(ran.code).to.equal(1)
    const [first, second, third] = ran.err.split('\n')
    expect(first).to.equal(
      'cannot move alone:4 off broker 3: all in-sync replicas are offline; continuing with the other partitions'
    )
    expect(second).to.equal('error: cannot move alone:4 off broker 3: all in-sync replicas are offline')
    expect(third)
      .to.contain('start the brokers that have the in-sync replicas (ids: 3)')
      .and.to.contain('--unclean')
      .and.to.contain('weir topic delete')
  })
})

describe('weir node drain', () => {
  it('fails immediately if the remaining partitions have no other replica, and lists them', async () => {
    const partition = (topic: string, leader: number, replicas: readonly number[]) => ({
      topic,
      partition: 0,
      leader,
      leaderEpoch: 1,
      partitionEpoch: 1,
      replicas,
      isr: replicas
    })
    const weir = new FakeWeir({
      canStop: () => Promise.resolve({ safe: true, reasons: [], warnings: [] }),
      drainBroker: () => Promise.resolve({ moved: 1, remaining: 1 }),
      listPartitions: () => Promise.resolve([partition('alone', 3, [3]), partition('moved', 2, [3, 2])])
    })
    const ran = await run([addNode], ['node', 'drain', '3', '--force'], { weir })
    expect(ran.code).to.equal(1)
    expect(ran.err).to.contain(
      'cannot finish draining broker 3: it has the only replica of alone:0; the leadership of 1 partition was moved to other brokers'
    )
  })
})
