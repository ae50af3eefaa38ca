// Tests the active controller on a simulated Raft log. Each test controls what is committed and which node leads.

import { expect } from 'chai'

import { ActiveController, OutcomeUnknown, type CommittedEntry } from '../../../controller/active-controller.ts'
import type { Command } from '../../../controller/state/commands.ts'
import { deferred, type Deferred } from '../../../src/lib/base/async.ts'
import { WeirError } from '../../../src/lib/base/error-code.ts'
import { encodeRecord, joinRecords } from '../../../src/lib/metadata/codec.ts'
import { recordsOf, topicByName, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import { NEWEST_FEATURE_LEVEL } from '../../../src/lib/metadata/feature-level.ts'
import { failureOf, throwing } from '../../support/failures.ts'
import { FakeLogger, noMetrics } from '../../support/fake-ports.ts'
import { creation, newTopic, registration } from './state/cluster.ts'

const ADDRESSES: Readonly<Record<number, string>> = { 1: 'c1:1', 2: 'c2:1', 3: 'c3:1' }

/** A test fixture with controller 1 and a simulated Raft log. */
class ActiveControllerFixture {
  readonly events: string[] = []
  readonly log: CommittedEntry[] = []
  readonly reads: Deferred<void>[] = []
  readonly images: MetadataImage[] = []
  term = 0
  leads = false
  keptAlive = 0
  readonly controller: ActiveController
  #committed = 0

  constructor(queueMax = 100) {
    this.controller = new ActiveController({
      wallMs: () => 1_000,
      nodeId: 1,
      logger: new FakeLogger(),
      metrics: noMetrics,
      queueMax,
      keepAlive: () => {
        this.keptAlive++
      },
      propose: (data) => {
        if (this.leads) this.append(data)
        return this.leads
      },
      lastIndex: () => this.log.length,
      readBarrier: () => {
        const read = deferred<void>()
        this.reads.push(read)
        return read.promise
      },
      addressOf: (id) => ADDRESSES[id] ?? '',
      activated: (term) => {
        this.events.push(`activated ${term}`)
      },
      deactivated: () => {
        this.events.push('deactivated')
      },
      applied: (_data, _delta, image) => {
        this.images.push(image)
      },
      restored: () => {
        this.events.push('restored')
      }
    })
  }

  append(data: Uint8Array): void {
    this.log.push({ index: this.log.length + 1, term: this.term, data })
  }

  /** Commits the log up to `index`. */
  commit(index = this.log.length): void {
    const entries = this.log.slice(this.#committed, index)
    this.#committed = index
    this.controller.committed(entries)
  }

  /** Wins the election for the next term. The controller becomes active on the next `commit`. */
  elect(): this {
    this.term++
    this.leads = true
    this.controller.leadershipChanged({ leaderId: 1, term: this.term })
    this.append(new Uint8Array(0))
    return this
  }

  active(): this {
    this.elect().commit()
    void this.controller.submit({ kind: 'formCluster', clusterId: 'c', featureLevel: NEWEST_FEATURE_LEVEL })
    this.commit()
    for (const id of [1, 2, 3]) {
      void this.controller
        .submit(registration(id))
        .then(({ brokerEpoch }) => this.controller.submit({ kind: 'unfenceBroker', brokerId: id, brokerEpoch }))
    }
    return this
  }

  /** Loses leadership to another controller, which truncates the uncommitted entries. */
  depose(leaderId: number): void {
    this.term++
    this.leads = false
    this.controller.leadershipChanged({ leaderId, term: this.term })
  }

  cut(): void {
    this.log.length = this.#committed
  }

  /** Creates a follower that starts from a snapshot. */
  restore(index: number, data: Uint8Array): void {
    for (let at = 1; at <= index; at++) this.log.push({ index: at, term: 0, data: new Uint8Array(0) })
    this.#committed = index
    this.controller.restore(index, data)
  }
}

/** Returns an active controller with brokers 1 to 3 registered and unfenced. */
async function activeFixture(queueMax?: number): Promise<ActiveControllerFixture> {
  const fixture = new ActiveControllerFixture(queueMax).active()
  fixture.commit()
  await Promise.resolve()
  fixture.commit()
  await new Promise<void>((resolve) => {
    setImmediate(resolve)
  })
  fixture.commit()
  expect([...fixture.controller.image.brokers.values()].every(({ fenced }) => !fenced)).to.equal(true)
  return fixture
}

/** Wraps a promise so that a test can check whether it has settled without awaiting it. */
function watched<T>(promise: Promise<T>): { state: string; readonly promise: Promise<T> } {
  const watch = { state: 'waits', promise }
  promise.then(
    () => {
      watch.state = 'resolved'
    },
    () => {
      watch.state = 'rejected'
    }
  )
  return watch
}

const turn = () =>
  new Promise<void>((resolve) => {
    setImmediate(resolve)
  })
const create = (name: string) => creation([{ ...newTopic(name), topicId: name.padEnd(32, '-') }])

describe('active controller at feature level 1', () => {
  it('proposes no record of a higher level, even if a command does not check the level', async () => {
    const fixture = new ActiveControllerFixture()
    // No command writes this record at level 1. It makes unregisterBroker produce another one, which removes it.
    fixture.append(joinRecords([encodeRecord({ kind: 'brokerFile', brokerId: 1, key: 'k', value: 'v' })]))
    fixture.elect().commit()
    const { controller, log } = fixture
    void controller.submit({ kind: 'formCluster', clusterId: 'c', featureLevel: 1 })
    void controller.submit(registration(1))
    fixture.commit()
    const entries = log.length
    const error = await controller.submit({ kind: 'unregisterBroker', brokerId: 1 }).catch(String)
    expect(error).to.include('needs feature level 2, but the cluster is at level 1')
    expect(log).to.have.length(entries)
  })
})

describe('active controller', () => {
  describe('commands', () => {
    it('replies only after the entry is committed', async () => {
      const fixture = await activeFixture()
      const reply = watched(fixture.controller.submit(create('a')))
      await turn()
      expect(reply.state).to.equal('waits')
      expect(topicByName(fixture.controller.image, 'a')).to.equal(undefined)
      fixture.commit()
      expect((await reply.promise)[0]).to.include({ name: 'a', partitions: 1, replicationFactor: 3, fault: undefined })
      expect(topicByName(fixture.controller.image, 'a')).to.not.equal(undefined)
    })

    it('replies only after the entry is committed, even when Raft appends no-op entries', async () => {
      const fixture = await activeFixture()
      fixture.append(new Uint8Array(0))
      const first = watched(fixture.controller.submit(create('a')))
      fixture.append(new Uint8Array(0))
      const second = watched(fixture.controller.submit({ ...registration(1), incarnationId: 'next' }))
      for (const states of ['waits waits', 'resolved waits', 'resolved waits', 'resolved resolved']) {
        fixture.commit(fixture.controller.image.offset + 1)
        await turn()
        expect(`${first.state} ${second.state}`).to.equal(states)
      }
      expect((await second.promise).brokerEpoch).to.equal(fixture.log.length)
      expect(fixture.controller.image.brokers.get(1)!.epoch).to.equal(fixture.log.length)
    })

    it('rejects a duplicate topic name even if the first creation is not committed yet', async () => {
      const fixture = await activeFixture()
      const replies = [fixture.controller.submit(create('a')), fixture.controller.submit(create('a'))]
      fixture.commit()
      const [first, second] = await Promise.all(replies)
      expect(first![0]!.fault).to.equal(undefined)
      expect(second![0]!.fault!.message).to.equal('topic a already exists')
    })

    it('defers an error until the entries that caused it are committed', async () => {
      const fixture = await activeFixture()
      const epoch = fixture.controller.image.brokers.get(1)!.epoch
      void fixture.controller.submit({ ...registration(1), incarnationId: 'next' })
      const rejected = watched(
        failureOf(fixture.controller.submit({ kind: 'fenceBroker', brokerId: 1, brokerEpoch: epoch }))
      )
      await turn()
      expect(rejected.state).to.equal('waits')
      fixture.commit()
      expect(await rejected.promise).to.include({ name: 'STALE_BROKER_EPOCH' })
    })

    it('does not return an error that was caused by a lost entry', async () => {
      const fixture = await activeFixture()
      const epoch = fixture.controller.image.brokers.get(1)!.epoch
      const lost = failureOf(fixture.controller.submit({ ...registration(1), incarnationId: 'next' }))
      const rejected = failureOf(fixture.controller.submit({ kind: 'fenceBroker', brokerId: 1, brokerEpoch: epoch }))
      fixture.depose(2)
      expect(await lost).to.include({ name: 'NOT_CONTROLLER' })
      expect(await rejected).to.include({ name: 'NOT_CONTROLLER' })
    })

    it('replies immediately to a command without records when nothing is pending', async () => {
      const fixture = await activeFixture()
      const { length } = fixture.log
      const epoch = fixture.controller.image.brokers.get(1)!.epoch
      expect(await fixture.controller.submit({ ...registration(1), incarnationId: 'i1' })).to.deep.equal({
        brokerEpoch: epoch
      })
      expect(fixture.log.length).to.equal(length)
    })

    it('replies in the order in which commands were submitted', async () => {
      const fixture = await activeFixture()
      const order: string[] = []
      for (const name of ['a', 'b', 'a', 'c']) {
        void fixture.controller
          .submit(create(name))
          .then(([result]) => order.push(`${name}${result!.fault === undefined ? '' : ' rejected'}`))
      }
      fixture.commit()
      await turn()
      expect(order).to.deep.equal(['a', 'b', 'a rejected', 'c'])
    })

    it('rejects commands while the queue is full, and accepts them again later', async () => {
      const fixture = await activeFixture(3)
      const replies = ['a', 'b', 'c'].map((name) => fixture.controller.submit(create(name)))
      const { length } = fixture.log
      expect(await failureOf(fixture.controller.submit(create('d')))).to.include({
        name: 'THROTTLING_QUOTA_EXCEEDED',
        message: 'the queue is full: 3 commands are waiting to be committed (see controller.queue.max)'
      })
      expect(fixture.log.length).to.equal(length)
      expect(fixture.controller.pendingCommands).to.equal(3)
      fixture.commit()
      await Promise.all(replies)
      const last = fixture.controller.submit(create('d'))
      fixture.commit()
      expect((await last)[0]!.fault).to.equal(undefined)
    })

    it('fences, registers and unfences a broker whose partitions do not fit in one entry @slow', async () => {
      const fixture = await activeFixture()
      const { controller } = fixture
      const run = <C extends Command>(command: C) => {
        const reply = controller.submit(command)
        fixture.commit()
        return reply
      }
      // These topic ids are so long that 600 partitions take as much space as 400,000 partitions normally would.
      for (const name of ['a', 'b', 'c']) {
        const assignment = Array.from({ length: 200 }, () => [1])
        await run(creation([{ ...newTopic(name), topicId: name.padEnd(30_000, 'x'), assignment }]))
      }
      const leaders = (image = controller.image) => [
        ...new Set([...image.topics.values()].flatMap(({ partitions }) => partitions.map(({ leader }) => leader)))
      ]
      const { brokerEpoch } = await run({ ...registration(1), incarnationId: 'again' })
      expect([brokerEpoch, leaders()]).to.deep.equal([controller.image.offset, [-1]])
      await run({ kind: 'unfenceBroker', brokerId: 1, brokerEpoch })
      expect([controller.image.brokers.get(1)!.fenced, leaders()]).to.deep.equal([false, [1]])
      const before = fixture.images.length
      await run({ kind: 'fenceBroker', brokerId: 1, brokerEpoch })
      expect(fixture.images.slice(before).map((image) => [image.brokers.get(1)!.fenced, leaders(image)])).to.deep.equal(
        [
          [true, [-1, 1]],
          [true, [-1, 1]],
          [true, [-1]]
        ]
      )
      expect(Math.max(...fixture.log.map(({ data }) => data.length))).to.be.at.most(7 * 1024 * 1024)
    })

    it('rejects a command whose entry is too large, without changing any state', async () => {
      const fixture = await activeFixture()
      const topics = Array.from({ length: 150 }, (_unset, at) => newTopic(`t${at}`))
      const endless = topics.map((topic) => ({ ...topic, topicId: topic.topicId.padEnd(30_000, 'x') }))
      const { length } = fixture.log
      const failure = await failureOf(fixture.controller.submit(creation(endless)))
      expect(failure).to.include({ name: 'INVALID_REQUEST', hint: 'split it into smaller requests' })
      expect(fixture.log.length).to.equal(length)
      const reply = fixture.controller.submit(creation(topics))
      fixture.commit()
      expect((await reply).every(({ fault }) => fault === undefined)).to.equal(true)
    })

    it('rejects a command after Raft leadership is lost, without changing any state', async () => {
      const fixture = await activeFixture()
      fixture.leads = false
      expect(await failureOf(fixture.controller.submit(create('a')))).to.include({ name: 'NOT_CONTROLLER' })
      fixture.leads = true
      const reply = fixture.controller.submit(create('a'))
      fixture.commit()
      expect((await reply)[0]!.fault).to.equal(undefined)
    })

    it('increments the image offset for every entry, regardless of who proposed it', async () => {
      const fixture = await activeFixture()
      void fixture.controller.submit(create('a'))
      fixture.commit()
      const replayed = new ActiveControllerFixture()
      replayed.controller.committed(fixture.log)
      expect(recordsOf(replayed.controller.image)).to.deep.equal(recordsOf(fixture.controller.image))
      expect(replayed.images.map(({ offset }) => offset)).to.deep.equal(fixture.log.map(({ index }) => index))
    })
  })

  describe('requests with an id', () => {
    const topicIdOf = (reply: readonly { readonly topicId: string }[]) => reply[0]!.topicId
    /** Returns the command for a retried topic creation, which has a different topic id than the first attempt. */
    const retry = (name: string) => creation([{ ...newTopic(name), topicId: 'r'.repeat(32) }])

    it('are executed once if retried while pending, and both attempts get the reply after the commit', async () => {
      const fixture = await activeFixture()
      const { length } = fixture.log
      const first = watched(fixture.controller.submit(create('a'), 'q1'))
      const second = watched(fixture.controller.submit(retry('a'), 'q1'))
      await turn()
      expect([first.state, second.state]).to.deep.equal(['waits', 'waits'])
      expect(fixture.log.length).to.equal(length + 1)
      fixture.commit()
      expect(await second.promise).to.deep.equal(JSON.parse(JSON.stringify(await first.promise)))
      expect(topicIdOf(await second.promise)).to.equal('a'.padEnd(32, '-'))
    })

    it('get the original reply even after the topic was deleted', async () => {
      const fixture = await activeFixture()
      void fixture.controller.submit(create('a'), 'q1')
      void fixture.controller.submit({ kind: 'deleteTopics', names: ['a'] }, 'q2')
      fixture.commit()
      const { length } = fixture.log
      expect((await fixture.controller.submit(retry('a'), 'q1'))[0]).to.include({ name: 'a', partitions: 1 })
      expect((await fixture.controller.submit({ kind: 'deleteTopics', names: ['a'] }, 'q2'))[0]).to.deep.equal({
        name: 'a'
      })
      expect(fixture.log.length).to.equal(length)
      expect(topicByName(fixture.controller.image, 'a')).to.equal(undefined)
    })

    it('are deduplicated by the next active controller, from the log or from a snapshot', async () => {
      const fixture = await activeFixture()
      const lost = failureOf(fixture.controller.submit(create('a'), 'q1'))
      fixture.depose(2)
      expect(await lost).to.be.instanceOf(OutcomeUnknown)
      const fromLog = new ActiveControllerFixture()
      fromLog.log.push(...fixture.log)
      fromLog.term = 7
      fromLog.elect().commit()
      expect(topicIdOf(await fromLog.controller.submit(retry('a'), 'q1'))).to.equal('a'.padEnd(32, '-'))

      const { index, data } = fromLog.controller.takeSnapshot()
      const fromSnapshot = new ActiveControllerFixture()
      fromSnapshot.restore(index, data)
      fromSnapshot.elect().commit()
      expect(topicIdOf(await fromSnapshot.controller.submit(retry('a'), 'q1'))).to.equal('a'.padEnd(32, '-'))
    })

    it('are executed again if their entry was lost in a failover', async () => {
      const fixture = await activeFixture()
      const lost = failureOf(fixture.controller.submit(create('a'), 'q1'))
      fixture.depose(2)
      await lost
      fixture.cut()
      fixture.elect().commit()
      const reply = fixture.controller.submit(retry('a'), 'q1')
      fixture.commit()
      expect(topicIdOf(await reply)).to.equal('r'.repeat(32))
    })

    it('are evaluated again if they changed nothing', async () => {
      const fixture = await activeFixture()
      void fixture.controller.submit(create('a'))
      fixture.commit()
      expect((await fixture.controller.submit(retry('a'), 'q1'))[0]!.fault!.message).to.equal('topic a already exists')
      void fixture.controller.submit({ kind: 'deleteTopics', names: ['a'] })
      const again = fixture.controller.submit(retry('a'), 'q1')
      fixture.commit()
      expect((await again)[0]!.fault).to.equal(undefined)
    })

    it('are rejected if the id was used for a different kind of command', async () => {
      const fixture = await activeFixture()
      void fixture.controller.submit(create('a'), 'q1')
      fixture.commit()
      expect(await failureOf(fixture.controller.submit({ kind: 'deleteTopics', names: ['a'] }, 'q1'))).to.include({
        name: 'INVALID_REQUEST',
        message: 'request id q1 was already used for createTopics and cannot be reused for deleteTopics'
      })
    })

    it('are deduplicated even if they have no reply value', async () => {
      const fixture = await activeFixture()
      void fixture.controller.submit({ kind: 'drainBroker', brokerId: 1 }, 'q1')
      void fixture.controller.submit({ kind: 'resumeBroker', brokerId: 1 }, 'q2')
      void fixture.controller.submit({ kind: 'drainBroker', brokerId: 1 }, 'q3')
      fixture.commit()
      const { length } = fixture.log
      expect(await fixture.controller.submit({ kind: 'resumeBroker', brokerId: 1 }, 'q2')).to.equal(undefined)
      expect(fixture.controller.image.brokers.get(1)!.draining).to.equal(true)
      expect(fixture.log.length).to.equal(length)
    })
  })

  describe('leadership', () => {
    it('becomes active only after an entry of its own term is applied', async () => {
      const fixture = new ActiveControllerFixture().elect()
      expect(fixture.controller.isActive).to.equal(false)
      expect(await failureOf(fixture.controller.submit(create('a')))).to.include({ name: 'NOT_CONTROLLER' })
      fixture.commit()
      expect(fixture.controller.isActive).to.equal(true)
      expect(fixture.events).to.deep.equal(['activated 1'])
    })

    it('applies the entries of earlier terms before it becomes active', async () => {
      const fixture = await activeFixture()
      const lost = failureOf(fixture.controller.submit(create('a')))
      fixture.depose(2)
      expect(await lost).to.include({ name: 'NOT_CONTROLLER' })
      // The entry was already replicated. This node wins the next election and commits the entry in the new term.
      fixture.elect()
      fixture.commit(fixture.log.length - 1)
      expect(topicByName(fixture.controller.image, 'a')).to.not.equal(undefined)
      expect(fixture.controller.isActive).to.equal(false)
      fixture.commit()
      expect(fixture.controller.isActive).to.equal(true)
      const again = fixture.controller.submit(create('a'))
      expect((await again)[0]!.fault!.message).to.equal('topic a already exists')
    })

    it('drops entries that were proposed and then truncated', async () => {
      const fixture = await activeFixture()
      const lost = failureOf(fixture.controller.submit(create('a')))
      fixture.depose(2)
      await lost
      fixture.cut()
      fixture.elect().commit()
      const reply = fixture.controller.submit(create('a'))
      fixture.commit()
      expect((await reply)[0]!.fault).to.equal(undefined)
    })

    it('rejects pending commands with OutcomeUnknown and the new leader when leadership is lost', async () => {
      const fixture = await activeFixture()
      const failures = ['a', 'b'].map((name) => failureOf(fixture.controller.submit(create(name))))
      fixture.depose(3)
      for (const failure of await Promise.all(failures)) {
        expect(failure).to.be.instanceOf(OutcomeUnknown)
        expect((failure as WeirError).fault()).to.deep.equal({
          code: 41,
          message: 'controller 1 is not the active controller',
          hint: 'send the request to controller 3',
          leader: { id: 3, address: 'c3:1', leaderEpoch: 2 }
        })
      }
      expect(fixture.events).to.deep.equal(['activated 1', 'deactivated'])
      expect(fixture.controller.pendingCommands).to.equal(0)
    })

    it('rejects commands with a definite NOT_CONTROLLER while it is not active', async () => {
      const fixture = new ActiveControllerFixture()
      fixture.controller.leadershipChanged({ leaderId: -1, term: 4 })
      const failure = await failureOf(fixture.controller.submit(create('a')))
      expect(failure).to.be.instanceOf(WeirError).and.not.instanceOf(OutcomeUnknown)
      expect((failure as WeirError).fault()).to.deep.include({
        hint: 'an election is in progress; retry shortly',
        leader: { id: -1, address: '', leaderEpoch: 4 }
      })
    })

    it('deactivates and reactivates when leadership is lost and immediately regained', async () => {
      const fixture = await activeFixture()
      const lost = failureOf(fixture.controller.submit(create('a')))
      fixture.cut()
      fixture.elect()
      expect(await lost).to.be.instanceOf(OutcomeUnknown)
      expect(fixture.controller.isActive).to.equal(false)
      fixture.commit()
      expect(fixture.events).to.deep.equal(['activated 1', 'deactivated', 'activated 2'])
    })

    it('ignores a repeated notification', async () => {
      const fixture = await activeFixture()
      const reply = watched(fixture.controller.submit(create('a')))
      fixture.controller.leadershipChanged({ leaderId: 1, term: 1 })
      fixture.commit()
      await reply.promise
      expect(fixture.events).to.deep.equal(['activated 1'])
    })

    it('reports nothing if leadership is lost before the controller became active', () => {
      const fixture = new ActiveControllerFixture().elect()
      fixture.depose(2)
      expect(fixture.events).to.deep.equal([])
    })

    it('rejects pending commands on close, which does nothing on a standby', async () => {
      const fixture = await activeFixture()
      const lost = failureOf(fixture.controller.submit(create('a')))
      fixture.controller.close()
      expect(await lost).to.be.instanceOf(OutcomeUnknown)
      expect(fixture.events).to.deep.equal(['activated 1', 'deactivated'])
      const standby = new ActiveControllerFixture()
      standby.depose(2)
      standby.controller.close()
      expect(standby.events).to.deep.equal([])
      expect(standby.controller.notController().leader).to.include({ id: 2 })
    })
  })

  describe('reads', () => {
    it('wait until a majority confirms that this controller is the leader', async () => {
      const fixture = await activeFixture()
      const read = watched(fixture.controller.read())
      await turn()
      expect(read.state).to.equal('waits')
      void fixture.controller.submit(create('a'))
      fixture.commit()
      fixture.reads[0]!.resolve()
      expect(topicByName(await read.promise, 'a')).to.not.equal(undefined)
    })

    it('are rejected on a standby, and when leadership is lost while they wait', async () => {
      expect(await failureOf(new ActiveControllerFixture().controller.read())).to.include({ name: 'NOT_CONTROLLER' })
      const fixture = await activeFixture()
      const read = failureOf(fixture.controller.read())
      fixture.depose(2)
      fixture.reads[0]!.resolve()
      expect(await read).to.include({ name: 'NOT_CONTROLLER' })
    })
  })

  describe('snapshots', () => {
    it('restore the same state, byte for byte', async () => {
      const fixture = await activeFixture()
      void fixture.controller.submit(create('a'))
      fixture.commit()
      const { index, data } = fixture.controller.takeSnapshot()
      expect(index).to.equal(fixture.log.length)
      const other = new ActiveControllerFixture()
      other.controller.restore(index, data)
      expect(other.controller.image.offset).to.equal(index)
      expect(recordsOf(other.controller.image)).to.deep.equal(recordsOf(fixture.controller.image))
      expect(other.controller.takeSnapshot().data).to.deep.equal(data)
      expect(other.events).to.deep.equal(['restored'])
    })

    it('are followed by the entries after the snapshot index', async () => {
      const fixture = await activeFixture()
      const { index, data } = fixture.controller.takeSnapshot()
      void fixture.controller.submit(create('a'))
      fixture.commit()
      const other = new ActiveControllerFixture()
      other.controller.restore(index, data)
      other.controller.committed(fixture.log.slice(index))
      expect(recordsOf(other.controller.image)).to.deep.equal(recordsOf(fixture.controller.image))
    })

    it('never replace newer state, nor the state of an active controller', async () => {
      const fixture = await activeFixture()
      const { index, data } = fixture.controller.takeSnapshot()
      expect(
        throwing(() => {
          fixture.controller.restore(index + 1, data)
        })
      ).to.include({ name: 'AssertionError' })
      fixture.depose(2)
      expect(
        throwing(() => {
          fixture.controller.restore(index, data)
        })
      ).to.include({ name: 'AssertionError' })
    })
  })

  it('rejects a gap in the log', () => {
    const data = joinRecords([encodeRecord({ kind: 'clusterId', clusterId: 'c' })])
    expect(
      throwing(() => {
        new ActiveControllerFixture().controller.committed([{ index: 2, term: 1, data }])
      })
    ).to.include({ name: 'AssertionError' })
  })
})

describe('a command that changes many partitions', () => {
  it('keeps sending heartbeats while the command is evaluated, replayed, encoded and applied', async () => {
    const fixture = await activeFixture()
    void fixture.controller.submit(creation([{ ...newTopic('many'), partitions: 500 }]))
    fixture.commit()
    fixture.keptAlive = 0
    const brokerEpoch = fixture.controller.image.brokers.get(1)!.epoch
    void fixture.controller.submit({ kind: 'fenceBroker', brokerId: 1, brokerEpoch })
    // Evaluating, replaying and encoding each pass over the partitions once.
    expect(fixture.keptAlive).to.be.at.least(3 * 500)
    const standby = new ActiveControllerFixture()
    standby.controller.committed(fixture.log)
    expect(standby.keptAlive).to.be.at.least(2 * 500)
  })
})
