// Sends invalid requests to the gRPC listener of a real cluster. Each must fail with a typed error that names the
// value, the limit and the setting, and the cluster must keep serving.

import { expect } from 'chai'

import { ErrorCode, errorName, WeirError } from '../../../src/lib/base/error-code.ts'
import { writeInt32 } from '../../../src/lib/base/int64.ts'
import { NetworkError, type Peer } from '../../../src/lib/ports.ts'
import { BATCH_HEADER_BYTES } from '../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { codecByName } from '../../../src/lib/records/compression.ts'
import { crc32c } from '../../../src/lib/records/crc32c.ts'
import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import type { NewTopic, ProducePartition, Status } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'

const TIMEOUT_MS = 5_000
const TOPIC = 'strict'

function batch(values: readonly (string | Uint8Array)[], codec = 'none'): Uint8Array {
  return buildBatch(
    values.map((value) => ({
      key: null,
      value: typeof value === 'string' ? Buffer.from(value) : value,
      headers: [],
      timestamp: Date.now()
    })),
    { codec: codecByName(codec)! }
  )
}

/** Returns a copy of the batch with `change` applied and the CRC recomputed. */
function withValidCrc(bytes: Uint8Array, change: (bytes: Uint8Array) => void): Uint8Array {
  const copy = Uint8Array.from(bytes)
  change(copy)
  writeInt32(copy, crc32c(copy.subarray(21)), 17)
  return copy
}

/** Returns a batch that is marked as snappy-compressed and has `payload` as its records. */
function asSnappyBatch(payload: Uint8Array): Uint8Array {
  const bytes = Buffer.concat([batch(['x']).subarray(0, BATCH_HEADER_BYTES), payload])
  return withValidCrc(bytes, (copy) => {
    writeInt32(copy, copy.length - 12, 8)
    copy[22] = 2
  })
}

describe('invalid input on the gRPC listener', () => {
  let cluster: Cluster
  let peers: Map<number, Peer>
  let leader: Peer
  let follower: Peer
  let leaderAddress: string
  const network = grpcNetwork()

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 3, brokerConfig: { 'max.request.bytes': String(2 ** 20) } })
    peers = new Map(cluster.brokers.map(({ id, address }) => [id, network.dial(address)]))
    // Delete and re-create the topic. Its leader epoch then starts above 0, so the tests can send a stale epoch.
    const { admin } = await cluster.connect()
    await admin.createTopic({ name: TOPIC, partitions: 1 })
    await admin.deleteTopic(TOPIC)
    const created = await create({ name: TOPIC, partitions: 1, replicationFactor: 2 })
    expect(created.code).to.equal(0)
    const leaderId = await cluster.leaderOf(TOPIC, 0)
    leader = peers.get(leaderId)!
    leaderAddress = cluster.broker(leaderId).address
    follower = [...peers].find(([id]) => id !== leaderId)![1]
  })

  after(async () => {
    for (const peer of peers.values()) peer.close()
    await cluster.close()
  })

  afterEach('the cluster still serves', async () => {
    expect((await produce(leader, { batch: batch(['fine']) })).code).to.equal(0)
  })

  async function create(topic: Partial<NewTopic>): Promise<Status> {
    const peer = [...peers.values()][0]!
    const response = await peer.call(
      methods.admin.createTopics,
      {
        requestId: '',
        validateOnly: false,
        topics: [{ name: '', partitions: 1, replicationFactor: 1, configs: [], assignment: [], ...topic }]
      },
      TIMEOUT_MS
    )
    return response.topics[0]!.status!
  }

  async function produce(to: Peer, partition: Partial<ProducePartition>, acks = -1): Promise<Status> {
    const response = await to.call(
      methods.data.produce,
      {
        acks,
        timeoutMs: 2_000,
        partitions: [{ topic: TOPIC, partition: 0, ...partition }]
      },
      TIMEOUT_MS
    )
    return response.partitions[0]!.status!
  }

  async function fetchAt(offset: number): Promise<Status> {
    const response = await leader.call(
      methods.data.fetch,
      {
        maxWaitMs: 0,
        minBytes: 0,
        maxBytes: 0,
        form: 1,
        partitions: [{ topic: TOPIC, partition: 0, offset, maxBytes: 0 }]
      },
      TIMEOUT_MS
    )
    return response.partitions[0]!.status!
  }

  function expectError(status: Status, code: number, ...parts: readonly string[]): void {
    expect(errorName(status.code), status.message).to.equal(errorName(code))
    expect(status.name).to.equal(errorName(code))
    for (const part of parts) expect(status.message).to.contain(part)
  }

  async function expectRejection(call: Promise<unknown>): Promise<WeirError> {
    try {
      await call
    } catch (error) {
      if (error instanceof WeirError) return error
      throw error
    }
    throw new Error('expected the call to be rejected')
  }

  it('rejects an unknown topic and an unknown partition', async () => {
    expectError(
      await produce(leader, { topic: 'nope', batch: batch(['x']) }),
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      'nope'
    )
    expectError(
      await produce(leader, { partition: 7, batch: batch(['x']) }),
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      '0 to 0',
      '7'
    )
    expectError(
      await produce(leader, { partition: -1, batch: batch(['x']) }),
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      '-1'
    )
  })

  it("returns the leader's address from a broker that is not the leader", async () => {
    const status = await produce(follower, { batch: batch(['x']) })
    expectError(status, ErrorCode.NOT_LEADER_OR_FOLLOWER, `${TOPIC}-0`)
    expect(status.leader?.address).to.equal(leaderAddress)
  })

  it('rejects a stale leader epoch as fenced and a future one as unknown', async () => {
    const status = await produce(leader, { leaderEpoch: 999_999, batch: batch(['x']) })
    expectError(status, ErrorCode.UNKNOWN_LEADER_EPOCH, '999999')
    const epoch = status.leader!.leaderEpoch
    expectError(await produce(leader, { leaderEpoch: epoch - 1, batch: batch(['x']) }), ErrorCode.FENCED_LEADER_EPOCH)
  })

  it('treats offsets and timestamps of 2^53 and above as beyond the end of the log', async () => {
    for (const far of [2 ** 53, 2 ** 62]) {
      expectError(await fetchAt(far), ErrorCode.OFFSET_OUT_OF_RANGE)
      const listed = await leader.call(
        methods.data.listOffsets,
        {
          partitions: [{ topic: TOPIC, partition: 0, timestamp: far }]
        },
        TIMEOUT_MS
      )
      expect(listed.partitions[0]).to.deep.include({ offset: -1, timestamp: -1 })
      expect(listed.partitions[0]!.status!.code).to.equal(0)
      const trimmed = await leader.call(
        methods.data.trimPartition,
        {
          topic: TOPIC,
          partition: 0,
          beforeOffset: far
        },
        TIMEOUT_MS
      )
      expectError(trimmed.status!, ErrorCode.OFFSET_OUT_OF_RANGE)
    }
  })

  it('rejects a record with an invalid timestamp without failing the rest of the request', async () => {
    for (const timestamp of [-2, -(2 ** 62), 2 ** 53, 2 ** 62]) {
      const records = (time: number) => ({
        records: {
          compression: '',
          records: [{ value: Buffer.from('x'), headers: [], timestamp: time, offset: 0 }]
        }
      })
      const { partitions } = await leader.call(
        methods.data.produce,
        {
          acks: -1,
          timeoutMs: 2_000,
          partitions: [
            { topic: TOPIC, partition: 0, ...records(timestamp) },
            { topic: TOPIC, partition: 0, ...records(0) }
          ]
        },
        TIMEOUT_MS
      )
      expectError(partitions[0]!.status!, ErrorCode.INVALID_TIMESTAMP, 'expected a value from -1 to')
      expect(partitions[1]!.status!.code).to.equal(0)
    }
  })

  it('rejects a batch larger than max.message.bytes', async () => {
    const configs = [{ key: 'max.message.bytes', value: '1000' }]
    expect((await create({ name: 'small', replicationFactor: 3, configs })).code).to.equal(0)
    const to = peers.get(await cluster.leaderOf('small', 0))!
    expectError(
      await produce(to, { topic: 'small', batch: batch(['x'.repeat(2_000)]) }),
      ErrorCode.MESSAGE_TOO_LARGE,
      '1000',
      'max.message.bytes'
    )
  })

  it('rejects a request larger than max.request.bytes', async () => {
    const call = leader.call(
      methods.data.produce,
      {
        acks: 1,
        timeoutMs: 1_000,
        partitions: [{ topic: TOPIC, partition: 0, batch: new Uint8Array(3 * 2 ** 20) }]
      },
      TIMEOUT_MS
    )
    const error = await call.then(
      () => undefined,
      (reason: unknown) => reason
    )
    expect(error instanceof WeirError || error instanceof NetworkError, String(error)).to.equal(true)
    expect((error as Error).message).to.match(/max\.request\.bytes|larger than max/)
  })

  it('closes a produce stream on a request larger than max.request.bytes', async () => {
    const end = leader.open(methods.data.produceStream)
    const closed = new Promise<NetworkError | undefined>((resolve) => {
      end.handle({ message: () => {}, close: resolve })
    })
    end.send({
      acks: 1,
      timeoutMs: 1_000,
      partitions: [{ topic: TOPIC, partition: 0, batch: new Uint8Array(3 * 2 ** 20) }]
    })
    const error = await closed
    expect(error?.code, error?.message).to.equal('OVERSIZE')
    expect(error!.message).to.contain('max.request.bytes')
  })

  it('stops reading requests from a client that does not read its responses', async () => {
    const end = leader.open(methods.data.produceStream)
    let drained = () => {}
    let readsResponses = false
    end.handle({
      message: () => {
        if (!readsResponses) end.pause()
      },
      drain: () => {
        drained()
      },
      close: () => {}
    })
    const drain = () =>
      new Promise<void>((resolve) => {
        drained = resolve
      })
    // Sends 500 unrelated requests. By the time they complete, the broker has had enough time to read the stream.
    const servesOtherRequests = async (signal: AbortSignal) => {
      for (let call = 0; call < 500 && !signal.aborted; call++) {
        await leader.call(methods.data.getMetadata, { topics: ['.'] }, TIMEOUT_MS)
      }
    }
    const partitions = Array.from({ length: 100 }, () => ({ topic: 'nope'.repeat(50), partition: 0 }))
    const enoughBytes = 64 * 2 ** 20
    let bytes = 0
    for (let stuck = false; !stuck && bytes < enoughBytes; bytes += 100 * 200) {
      if (end.send({ acks: 1, timeoutMs: 1_000, partitions })) continue
      const read = new AbortController()
      stuck = await Promise.race([drain().then(() => false), servesOtherRequests(read.signal).then(() => true)])
      read.abort()
    }
    expect(bytes).to.be.below(enoughBytes)
    const readAgain = drain()
    readsResponses = true
    end.resume()
    await readAgain
    end.destroy('test finished')
  })

  it('rejects a batch with a bad CRC or inconsistent fields', async () => {
    const good = batch(['one', 'two'])
    const flipped = Uint8Array.from(good)
    flipped[good.length - 1]! ^= 1
    expectError(await produce(leader, { batch: flipped }), ErrorCode.CORRUPT_MESSAGE)
    const invalidBatches: [string, Uint8Array, number][] = [
      [
        'record count',
        withValidCrc(good, (bytes) => {
          writeInt32(bytes, 3, 57)
        }),
        ErrorCode.INVALID_RECORD
      ],
      [
        'last offset delta',
        withValidCrc(good, (bytes) => {
          writeInt32(bytes, 9, 23)
        }),
        ErrorCode.INVALID_RECORD
      ],
      [
        'count and delta',
        withValidCrc(good, (bytes) => {
          writeInt32(bytes, 1_000_000, 57)
          writeInt32(bytes, 999_999, 23)
        }),
        ErrorCode.INVALID_RECORD
      ],
      [
        'record length',
        withValidCrc(good, (bytes) => {
          bytes[61] = 0x7e
        }),
        ErrorCode.INVALID_RECORD
      ],
      [
        'control bit',
        withValidCrc(good, (bytes) => {
          bytes[22]! |= 0x20
        }),
        ErrorCode.INVALID_RECORD
      ],
      [
        'base offset',
        withValidCrc(good, (bytes) => {
          bytes[7] = 5
        }),
        ErrorCode.INVALID_RECORD
      ],
      ['truncated', good.subarray(0, good.length - 3), ErrorCode.INVALID_RECORD],
      ['two batches', Buffer.concat([good, good]), ErrorCode.INVALID_RECORD],
      ['empty', new Uint8Array(0), ErrorCode.INVALID_RECORD]
    ]
    for (const [what, bytes, code] of invalidBatches) {
      const status = await produce(leader, { batch: bytes })
      expect(errorName(status.code), `${what}: ${status.message}`).to.equal(errorName(code))
    }
  })

  for (const codec of ['gzip', 'snappy', 'lz4', 'zstd']) {
    it(`rejects a decompression bomb (${codec})`, async () => {
      // Snappy compresses zeros only about 20:1, so use a forged block that declares 1 GiB but contains four bytes.
      const bomb =
        codec === 'snappy'
          ? asSnappyBatch(Uint8Array.of(0x80, 0x80, 0x80, 0x80, 0x04, 0x0c, 1, 2, 3, 4))
          : batch([new Uint8Array(200 * 2 ** 20)], codec)
      const status = await produce(leader, { batch: bomb })
      expect(status.code, status.message).to.be.oneOf([
        ErrorCode.INVALID_RECORD,
        ErrorCode.MESSAGE_TOO_LARGE,
        ErrorCode.CORRUPT_MESSAGE
      ])
    })
  }

  it('rejects an offset that is out of range', async () => {
    expectError(await fetchAt(1_000_000), ErrorCode.OFFSET_OUT_OF_RANGE, '1000000')
    expectError(await fetchAt(-5), ErrorCode.OFFSET_OUT_OF_RANGE, '-5')
  })

  it('rejects invalid topic names', async () => {
    for (const name of ['', '.', '..', '../etc/passwd', 'a/b', 'nul\0byte', 'x'.repeat(250), 'emoji😀']) {
      expectError(await create({ name }), ErrorCode.INVALID_TOPIC_EXCEPTION)
    }
  })

  it('accepts topic names that are Object.prototype properties', async () => {
    for (const name of ['__proto__', 'constructor', 'toString']) {
      expect((await create({ name })).code).to.equal(0)
      expect((await create({ name })).code).to.equal(ErrorCode.TOPIC_ALREADY_EXISTS)
    }
  })

  it('rejects an invalid replication factor or partition count', async () => {
    expectError(await create({ name: 'rf', replicationFactor: 4 }), ErrorCode.INVALID_REPLICATION_FACTOR, '4', '3')
    expectError(await create({ name: 'rf', replicationFactor: -2 }), ErrorCode.INVALID_REPLICATION_FACTOR, '-2')
    expectError(await create({ name: 'many', partitions: -1 }), ErrorCode.INVALID_PARTITIONS, '-1')
    expectError(await create({ name: 'many', partitions: 2_000_000 }), ErrorCode.INVALID_PARTITIONS, '2000000')
  })

  it('rejects unknown, malformed and contradictory topic settings', async () => {
    const config = (key: string, value: string) => create({ name: 'conf', configs: [{ key, value }] })
    expectError(await config('retention.mss', '1'), ErrorCode.INVALID_CONFIG, 'retention.mss')
    expectError(await config('__proto__', '1'), ErrorCode.INVALID_CONFIG, '__proto__')
    expectError(await config('retention.ms', 'soon'), ErrorCode.INVALID_CONFIG, 'soon')
    expectError(await config('min.insync.replicas', '0'), ErrorCode.INVALID_CONFIG, '0')
    expectError(await config('flush.mode', 'never'), ErrorCode.INVALID_CONFIG, 'never', 'sync')
    expectError(
      await create({
        name: 'conf',
        configs: [
          { key: 'max.compaction.lag.ms', value: '2000' },
          { key: 'min.compaction.lag.ms', value: '3000' }
        ]
      }),
      ErrorCode.INVALID_CONFIG,
      '3000',
      '2000'
    )
  })

  it('rejects invalid acks, an empty partition list and an excessive fetch wait', async () => {
    expectError(await produce(leader, { batch: batch(['x']) }, 7), ErrorCode.INVALID_REQUIRED_ACKS, '7')
    const empty = await expectRejection(
      leader.call(methods.data.produce, { acks: 1, timeoutMs: 0, partitions: [] }, TIMEOUT_MS)
    )
    expect(empty.name).to.equal('INVALID_REQUEST')
    const wait = await expectRejection(
      leader.call(
        methods.data.fetch,
        {
          maxWaitMs: 999_999_999,
          minBytes: 0,
          maxBytes: 0,
          form: 1,
          partitions: []
        },
        TIMEOUT_MS
      )
    )
    expect(wait.message).to.contain('fetch.max.wait.ms')
  })
})
