// Tests the streams between controllers: rejected peers, lost streams, backpressure, and the time of last contact.

import { expect } from 'chai'

import { votersHash } from '../../../controller/quorum/raft-handshake.ts'
import { RaftTransport, type RaftTransportDependencies } from '../../../controller/quorum/raft-transport.ts'
import { plainMessage, snapshotMessage, type Message } from '../../../controller/raft/types.ts'
import { raftService } from '../../../controller/service/raft-service.ts'
import type { Listener } from '../../../src/lib/ports.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { initialMembership } from './initial-membership.ts'
import { FakeNetwork } from '../../support/fake-network.ts'
import { FakeLogger } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'

interface TransportSide {
  readonly transport: RaftTransport
  readonly received: Message[]
  readonly events: string[]
  readonly logger: FakeLogger
  readonly listener: Listener
}

describe('raft transport', () => {
  let time: FakeTime
  let network: FakeNetwork
  let sides: TransportSide[]
  beforeEach(() => {
    time = new FakeTime()
    network = new FakeNetwork(time)
    sides = []
  })
  afterEach(async () => {
    for (const side of sides) {
      side.transport.close()
      await time.result(side.listener.close(0))
    }
    await time.advance(0)
    expect(time.pending).to.equal(0)
    expect(network.open).to.equal(0)
  })

  const side = async (nodeId: number, more: Partial<RaftTransportDependencies> = {}): Promise<TransportSide> => {
    const received: Message[] = []
    const events: string[] = []
    const logger = new FakeLogger()
    const transport = new RaftTransport({
      nodeId,
      clusterId: 'c',
      voters: [1, 2, 3],
      clock: time,
      network: network.node(`c${nodeId}`),
      logger,
      addressOf: (id) => `c${id}:1`,
      raft: () => ({ membership: initialMembership([1, 2, 3]), origin: 0 }),
      die: (reason) => {
        events.push(`died: ${reason}`)
      },
      isNearlyFull: () => false,
      receive: (messages) => {
        received.push(...messages)
      },
      unreachable: (id) => {
        events.push(`unreachable ${id}`)
      },
      connectionLost: (id) => {
        events.push(`lost ${id}`)
      },
      snapshotSent: (id, ok) => {
        events.push(`snapshot ${id} ${ok}`)
      },
      ...more
    })
    const listener = await network.node(`c${nodeId}`).listen(`c${nodeId}:1`, raftService(transport))
    const made = { transport, received, events, logger, listener }
    sides.push(made)
    return made
  }
  const heartbeat = (from: number, to: number, term = 1) => plainMessage('heartbeat', from, to, term)
  const terms = ({ received }: TransportSide) => received.map(({ term }) => term)

  it('counts a restarted controller as a follower only after it has replied to replication again', async () => {
    const leader = await side(1)
    const deliver = async (from: TransportSide, kind: 'bootstrap-probe' | 'heartbeat-reply') => {
      from.transport.send([plainMessage(kind, 2, 1, 1)])
      await time.advance(10)
      expect(leader.received.at(-1)?.kind).to.equal(kind)
      return leader.transport.isFollowing(2)
    }
    const before = await side(2)
    expect(await deliver(before, 'heartbeat-reply')).to.equal(true)
    // The outgoing stream of the old process stays open, as it does after a power loss.
    await time.result(before.listener.close(0))
    const after = await side(2)
    expect(await deliver(after, 'bootstrap-probe')).to.equal(false)
    expect(await deliver(after, 'heartbeat-reply')).to.equal(true)
    after.transport.close()
    await time.advance(10)
    expect(leader.transport.isFollowing(2)).to.equal(false)
  })

  it('delivers messages in order to their receivers', async () => {
    const a = await side(1)
    const b = await side(2)
    const c = await side(3)
    a.transport.send([1, 2, 3].flatMap((term) => [heartbeat(1, 2, term), heartbeat(1, 3, term + 10)]))
    await time.settle()
    expect(terms(b)).to.deep.equal([1, 2, 3])
    expect(terms(c)).to.deep.equal([11, 12, 13])
    expect(a.events).to.deep.equal([])
  })

  it('reports the time of the last message from each controller', async () => {
    const a = await side(1)
    const b = await side(2)
    expect(b.transport.lastContactMs(1)).to.equal(undefined)
    await time.advance(500)
    a.transport.send([heartbeat(1, 2)])
    await time.settle()
    expect(b.transport.lastContactMs(1)).to.equal(time.monotonicMs())
    const contactMs = time.monotonicMs()
    await time.advance(500)
    expect(b.transport.lastContactMs(1)).to.equal(contactMs)
    expect(b.transport.lastContactMs(3)).to.equal(undefined)
  })

  it('logs an unreachable controller every 30 s', async () => {
    const a = await side(1, { addressOf: () => 'mistyped:1' })
    for (let second = 0; second < 40; second++) {
      a.transport.send([heartbeat(1, 2)])
      await time.advance(1_000)
    }
    expect(a.logger.lines.map(({ text, fields }) => `${text} ${String(fields['address'])}`)).to.deep.equal(
      Array.from({ length: 2 }, () => 'cannot reach controller, retrying mistyped:1')
    )
  })

  describe('rejects', () => {
    const rejections: readonly [string, Partial<RaftTransportDependencies>, string][] = [
      [
        'a controller from another cluster',
        { clusterId: 'x' },
        'the connecting controller has cluster.id x, expected c'
      ],
      [
        'a controller with different voters',
        { voters: [1, 2] },
        'the connecting controller has a different list of controllers: check the `controllers` setting'
      ],
      ['a controller that is not a voter', { nodeId: 4, voters: [1, 2, 3] }, 'controller 4 is not a voter'],
      [
        'a controller that meant to reach a different node',
        { addressOf: () => 'c2:1', voters: [1, 3, 2] },
        'the connecting controller expected node 3 but reached node 2: check the `controllers` setting'
      ]
    ]
    for (const [what, more, reason] of rejections) {
      it(what, async () => {
        const b = await side(2)
        const from = more.nodeId ?? 1
        const a = await side(from, more)
        const to = what.includes('different node') ? 3 : 2
        a.transport.send([heartbeat(from, to)])
        await time.settle()
        expect(b.received).to.deep.equal([])
        expect(b.logger.lines).to.deep.equal([
          { level: 'error', text: 'rejected connection from controller', fields: { from, reason } }
        ])
        expect(b.transport.lastContactMs(from)).to.equal(undefined)
        expect(a.events).to.deep.equal([`unreachable ${to}`])
      })
    }

    it('a stream that does not begin with a hello', async () => {
      const b = await side(2)
      const stream = network.node('x').dial('c2:1').open(methods.raft.exchange)
      let closed = false
      stream.handle({
        message: () => {},
        close: () => {
          closed = true
        }
      })
      stream.send({ hello: null, messages: [], nearlyFull: false })
      await time.settle()
      expect(closed).to.equal(true)
      expect(b.logger.lines[0]!.fields).to.deep.equal({ from: undefined, reason: 'no hello' })
    })

    it('messages with the id of another node', async () => {
      const a = await side(1)
      const b = await side(2)
      a.transport.send([heartbeat(3, 2, 7), heartbeat(1, 2, 8)])
      await time.settle()
      expect(terms(b)).to.deep.equal([8])
    })

    it('logs a repeated rejection only once every ten seconds', async () => {
      const b = await side(2)
      const a = await side(1, { clusterId: 'x' })
      for (let at = 0; at < 100; at++) {
        a.transport.send([heartbeat(1, 2)])
        await time.advance(50)
      }
      expect(b.logger.lines.length).to.equal(1)
      await time.advance(6_000)
      a.transport.send([heartbeat(1, 2)])
      await time.settle()
      expect(b.logger.lines.length).to.equal(2)
    })
  })

  describe('a broken stream', () => {
    it('is reopened by the next message after a backoff, during which messages are dropped', async () => {
      const a = await side(1)
      const b = await side(2)
      a.transport.send([heartbeat(1, 2, 1)])
      await time.settle()
      network.reset('c1', 'c2')
      await time.settle()
      expect(a.events).to.deep.equal(['unreachable 2'])
      await time.advance(29)
      a.transport.send([heartbeat(1, 2, 2)])
      expect(a.events).to.deep.equal(['unreachable 2', 'unreachable 2'])
      await time.advance(1)
      a.transport.send([heartbeat(1, 2, 3)])
      await time.settle()
      expect(terms(b)).to.deep.equal([1, 3])
    })

    it('is retried while the peer is down, and works once the peer is up', async () => {
      const a = await side(1)
      for (let at = 0; at < 10; at++) {
        a.transport.send([heartbeat(1, 2)])
        await time.advance(50)
      }
      expect(a.events.length).to.equal(10)
      const b = await side(2)
      a.transport.send([heartbeat(1, 2, 9)])
      await time.settle()
      expect(terms(b)).to.deep.equal([9])
    })

    it('reports a pending snapshot as failed, but not a heartbeat', async () => {
      const a = await side(1)
      await side(2)
      a.transport.send([snapshotMessage(1, 2, 1, { index: 5, term: 1, data: new Uint8Array(10) })])
      await time.settle()
      network.reset('c1', 'c2')
      await time.settle()
      expect(a.events).to.deep.equal(['unreachable 2', 'snapshot 2 false'])
      await time.advance(50)
      a.transport.send([heartbeat(1, 2)])
      await time.settle()
      network.reset('c1', 'c2')
      await time.settle()
      expect(a.events).to.deep.equal(['unreachable 2', 'snapshot 2 false', 'unreachable 2'])
    })

    it('reports a snapshot as failed if it cannot be sent immediately', async () => {
      const a = await side(1, { addressOf: () => '' })
      a.transport.send([snapshotMessage(1, 2, 1, { index: 5, term: 1, data: new Uint8Array(10) })])
      expect(a.events).to.deep.equal(['unreachable 2', 'snapshot 2 false'])
    })

    it("is opened to the peer's new address", async () => {
      const b = await side(2)
      let address = 'nowhere:1'
      const a = await side(1, { addressOf: () => address })
      a.transport.send([heartbeat(1, 2, 1)])
      await time.advance(100)
      address = 'c2:1'
      a.transport.send([heartbeat(1, 2, 2)])
      await time.settle()
      expect(terms(b)).to.deep.equal([2])
    })
  })

  describe('a full stream', () => {
    const big = (term: number) =>
      plainMessage('append', 1, 2, term, {
        entries: [{ index: term, term, data: new Uint8Array(900_000) }]
      })

    it('drops messages until it has drained', async () => {
      const a = await side(1)
      const b = await side(2)
      a.transport.send([heartbeat(1, 2, 1)])
      await time.settle()
      network.cut('c1', 'c2')
      a.transport.send([big(2)])
      a.transport.send([big(3)])
      expect(a.events).to.deep.equal([])
      a.transport.send([heartbeat(1, 2, 4)])
      a.transport.send([snapshotMessage(1, 2, 5, { index: 5, term: 1, data: new Uint8Array(10) })])
      expect(a.events).to.deep.equal(['unreachable 2', 'unreachable 2', 'snapshot 2 false'])
      await time.settle()
      network.healAll()
      await time.settle()
      expect(a.events.slice(3)).to.deep.equal(['unreachable 2'])
      await time.advance(50)
      a.transport.send([heartbeat(1, 2, 6)])
      await time.settle()
      expect(terms(b)).to.deep.equal([1, 6])
    })

    it('is usable again after it has drained', async () => {
      const a = await side(1)
      const b = await side(2)
      a.transport.send([big(2), big(3)])
      a.transport.send([heartbeat(1, 2, 4)])
      expect(a.events).to.deep.equal(['unreachable 2'])
      await time.settle()
      a.transport.send([heartbeat(1, 2, 5)])
      await time.settle()
      expect(terms(b)).to.deep.equal([2, 3, 5])
    })

    it('carries a large snapshot in chunks, with heartbeats in between', async () => {
      const a = await side(1)
      const b = await side(2)
      const data = new Uint8Array(8 * 1024 * 1024).map((_, at) => at * 7)
      let waitingMax = 0
      let waiting = 0
      network.onSent = ({ message }) => {
        const { messages } = message as { messages: { snapshot: { data: Uint8Array } | null }[] }
        waiting += messages.reduce((sum, { snapshot }) => sum + (snapshot?.data.length ?? 0), 0)
        waitingMax = Math.max(waitingMax, waiting)
      }
      a.transport.send([snapshotMessage(1, 2, 5, { index: 5, term: 1, data })])
      expect(waitingMax).to.be.below(2 * 1024 * 1024)
      a.transport.send([heartbeat(1, 2, 6)])
      await time.settle()
      expect(b.received.map(({ kind }) => kind)).to.deep.equal(['heartbeat', 'snapshot'])
      const [, snapshot] = b.received
      expect(Buffer.compare(snapshot!.snapshot!.data, data)).to.equal(0)
      expect(a.events).to.deep.equal([])
    })

    it('splits messages so that no envelope exceeds the size limit', async () => {
      const a = await side(1)
      const b = await side(2)
      network.highWaterBytes = 1e9
      const sizes: number[] = []
      network.onSent = ({ message }) => {
        const { messages } = message as { messages: { entries: { data: Uint8Array }[] }[] }
        const entries = messages.flatMap((one) => one.entries)
        sizes.push(entries.reduce((sum, { data }) => sum + data.length, 0))
      }
      a.transport.send(Array.from({ length: 64 }, (_unset, at) => big(at + 1)))
      await time.settle()
      expect(b.received.length).to.equal(64)
      expect(Math.max(...sizes)).to.equal(900_000)
      sizes.length = 0
      a.transport.send(Array.from({ length: 1_000 }, (_unset, at) => heartbeat(1, 2, at)))
      expect(sizes.length).to.equal(1)
    })
  })

  it('sends nothing after close, and closes the streams from its peers', async () => {
    const a = await side(1)
    const b = await side(2)
    a.transport.send([heartbeat(1, 2, 1)])
    await time.settle()
    b.transport.close()
    await time.settle()
    expect(network.open).to.equal(0)
    a.transport.close()
    a.transport.send([heartbeat(1, 2, 2)])
    await time.settle()
    expect(terms(b)).to.deep.equal([1])
  })

  it('votersHash does not depend on the order of the voters', () => {
    expect(votersHash([3, 1, 2])).to.equal(votersHash([1, 2, 3]))
    expect(votersHash([1, 23])).to.not.equal(votersHash([12, 3]))
    expect(votersHash([2, 10])).to.equal('2,10')
  })
})
