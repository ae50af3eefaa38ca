// Tests that real controllers deliver metadata of any size to a broker in small messages.

import { expect } from 'chai'

import { MetadataLoader } from '../../../../broker/cluster/metadata-loader.ts'
import { deferred } from '../../../../src/lib/base/async.ts'
import { imageHash } from '../../../../src/lib/metadata/image.ts'
import type { WatchResponse } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { ControllerFixture } from '../../controller/controller-fixture.ts'
import { FakeLogger } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'

const MESSAGE_BYTES_MAX = 300_000

describe('metadata split into parts', () => {
  let fixture: ControllerFixture
  /** The hash of the topic metadata that a broker receives when the metadata is not split into parts. */
  let expectedHash = ''
  let wholeBytes = 0
  /**
   * `deltas` holds the responses to a broker that was running when the topics were created. `image` holds the responses
   * to a broker that started later.
   */
  let deltas: readonly WatchResponse[]
  let image: readonly WatchResponse[]

  const bytesOf = (response: WatchResponse) => methods.brokerLink.watch.encodeResponse(response).length

  /**
   * Opens a metadata stream, acting as a broker that has no metadata yet. Returns the array that collects the
   * responses.
   */
  function watch(brokerEpoch: number): WatchResponse[] {
    const responses: WatchResponse[] = []
    const stream = fixture.network.node('new').dial(fixture.activeNode!.address).open(methods.brokerLink.watch)
    stream.handle({
      message: (response) => {
        responses.push(response)
      },
      end: () => {
        stream.end()
      },
      close: () => {}
    })
    stream.send({
      brokerId: 1,
      brokerEpoch,
      metadataOffset: -1,
      wantShutdown: false,
      wantFence: false,
      unreachable: [],
      full: false,
      replicasMax: 0,
      failedReplicas: 0,
      damaged: [],
      disconnected: [],
      acceptsParts: true,
      missesResponses: false
    })
    return responses
  }

  async function load(
    responses: readonly WatchResponse[],
    loader = new MetadataLoader(new FakeLogger(), new FakeTime(), { soon: setImmediate })
  ) {
    const isAccepted = responses.every((response) => loader.accept(response))
    await loader.idle()
    return { isAccepted, loader }
  }

  before(async () => {
    fixture = await new ControllerFixture(1).start()
    const old = await fixture.registered(1)
    old.open()
    await fixture.time.advance(500)
    deltas = watch(old.epoch)
    await fixture.time.advance(100)
    for (const name of ['a', 'b']) {
      await fixture.call(methods.admin.createTopics, {
        validateOnly: false,
        requestId: '',
        topics: [{ name, partitions: 10_000, replicationFactor: 1, configs: [], assignment: [] }]
      })
    }
    image = watch(old.epoch)
    await fixture.time.advance(100)
    expectedHash = imageHash(old.image)
    wholeBytes = Math.max(...old.responses.map(bytesOf))
  })

  after(() => fixture.stop())

  it('reports how long the current change has been applying', async () => {
    const time = new FakeTime()
    const loader = new MetadataLoader(new FakeLogger(), time, { soon: queueMicrotask })
    const applied = deferred<void>()
    loader.subscribe(() => applied.promise)
    const loading = load(image, loader)
    await time.settle()
    await time.advance(3_000)
    expect(loader.publishingMs).to.equal(3_000)
    applied.resolve()
    await loading
    expect(loader.publishingMs).to.equal(0)
  })

  it('yields after every 10,000 records, without exposing a partial image', async () => {
    const topicsAtYield: number[] = []
    const loader: MetadataLoader = new MetadataLoader(new FakeLogger(), new FakeTime(), {
      soon: (run) => {
        topicsAtYield.push(loader.image.topics.size)
        run()
      }
    })
    await load(image, loader)
    expect([...topicsAtYield, loader.image.topics.size]).to.deep.equal([0, 0, 2])
  })

  it('sends the image to a starting broker in bounded messages', async () => {
    expect(Math.max(...image.map(bytesOf))).to.be.below(MESSAGE_BYTES_MAX)
    expect(imageHash((await load(image)).loader.image)).to.equal(expectedHash)
  })

  it('sends a large change to a running broker in bounded messages', async () => {
    expect(Math.max(...deltas.map(bytesOf))).to.be.below(MESSAGE_BYTES_MAX)
    expect(imageHash((await load(deltas)).loader.image)).to.equal(expectedHash)
  })

  it('sends each change in one message to a broker of an earlier release', () => {
    expect(wholeBytes).to.be.above(MESSAGE_BYTES_MAX)
  })

  it('publishes nothing before the last part, and starts over on a new stream', async () => {
    const { loader } = await load(image.slice(0, 2))
    expect([loader.receivedOffset, loader.publishedOffset]).to.deep.equal([-1, -1])
    await load(image, loader)
    expect(imageHash(loader.image)).to.equal(expectedHash)
  })

  it('treats a missing part as a gap', async () => {
    for (const missing of [0, 1]) {
      const { isAccepted, loader } = await load(image.filter((_, index) => index !== missing))
      expect([isAccepted, loader.publishedOffset]).to.deep.equal([false, -1])
    }
  })
})
