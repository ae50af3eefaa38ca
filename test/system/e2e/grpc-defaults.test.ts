// Tests the Data service as a generated client uses it: with omitted fields, the default limits of its gRPC library, and
// mistakes on streams.

import { Client, credentials, status, type ServiceError, type StatusObject } from '@grpc/grpc-js'
import { expect } from 'chai'

import { noop } from '../../../src/lib/base/async.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import type { Method } from '../../../src/lib/ports.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { recordsIn } from '../../../src/lib/records/record.ts'
import type { FetchResult, FetchStreamResponse, ProducePartition } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { useCluster } from '../../support/cluster-fixture.ts'

const MIB = 1024 * 1024
const FORMS = { RECORDS: 0, BATCHES: 1 } as const

const range = (length: number) => Array.from({ length }, (_, index) => index)

/** A grpc-js client with default options, so it rejects a message of more than 4 MiB. */
function plainClient(address: string) {
  const client = new Client(address, credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 })
  const codec = <Req, Res>(method: Method<Req, Res>) =>
    [
      method.path,
      (request: Partial<Req> | Buffer) =>
        Buffer.from(Buffer.isBuffer(request) ? request : method.encodeRequest(request as Req)),
      (bytes: Buffer) => method.decodeResponse(bytes)
    ] as const
  return {
    call: <Req, Res>(method: Method<Req, Res>, request: Partial<NoInfer<Req>>) =>
      new Promise<Res>((resolve, reject) => {
        client.makeUnaryRequest(...codec(method), request, (error: ServiceError | null, response?: Res) =>
          error === null ? resolve(response!) : reject(error)
        )
      }),
    open: <Req, Res>(method: Method<Req, Res>) => client.makeBidiStreamRequest(...codec(method)).on('error', noop),
    [Symbol.dispose]: () => client.close()
  }
}

function recordsOf(values: readonly Uint8Array[]): Pick<ProducePartition, 'records'> {
  return {
    records: { compression: '', records: values.map((value) => ({ value, headers: [], timestamp: 0, offset: 0 })) }
  }
}

describe('Data.Produce without acks', () => {
  it('returns no offset for a record that is lost when the followers are paused and the leader is killed', async () => {
    const cluster = await LocalCluster.start({ controllers: 1, brokers: 3, port: 'free', logLevel: 'warn' })
    try {
      await using weir = await connect({ bootstrap: cluster.bootstrap })
      await weir.admin.createTopic({
        name: 't',
        partitions: 1,
        replicationFactor: 3,
        configs: { 'min.insync.replicas': '2' }
      })
      await using producer = weir.producer()
      await producer.send({ topic: 't', value: 'first' })
      const leaderId = (await weir.admin.describeTopic('t')).partitions[0]!.leader
      const leader = cluster.brokers.find(({ id }) => id === leaderId)!
      const followers = cluster.brokers.filter((broker) => broker !== leader)
      using client = plainClient(leader.grpc)
      const requestOf = (content: Partial<ProducePartition>, timeoutMs: number) => ({
        timeoutMs,
        partitions: [{ topic: 't', partition: 0, ...content }]
      })
      const safe = await client.call(methods.data.produce, requestOf(recordsOf([Buffer.from('safe')]), 0))
      expect(safe.partitions[0]!.baseOffset).to.equal(1)

      for (const follower of followers) follower.kill('SIGSTOP')
      const value = Buffer.from('at risk')
      const batch = buildBatch([{ key: null, value, headers: [], timestamp: Date.now() }])
      const stream = client.open(methods.data.produceStream)
      const responses = []
      for (const content of [{ batch }, recordsOf([value])]) {
        stream.write(requestOf(content, 200))
        responses.push(await client.call(methods.data.produce, requestOf(content, 200)))
      }
      for await (const response of stream.end()) responses.push(response as typeof safe)
      const results = responses.map(({ partitions }) => partitions[0]!)
      expect(results.map(({ baseOffset }) => baseOffset)).to.deep.equal([-1, -1, -1, -1])
      // A batch keeps the meaning that the SDK's `acks: 0` relies on: it does not wait.
      expect(results.map((result) => result.status!.code === 0)).to.deep.equal([true, false, true, false])

      leader.expectExit()
      leader.kill('SIGKILL')
      await leader.exited
      for (const follower of followers) follower.kill('SIGCONT')
      await producer.send({ topic: 't', value: 'last' })
      await using consumer = weir.consumer({ topics: ['t'], from: 'start', until: 'end' })
      const stored = new Map<number, string>()
      for await (const record of consumer) stored.set(record.offset, Buffer.from(record.value!).toString())
      expect(stored.get(1)).to.equal('safe')
    } finally {
      cluster.killAll()
      await cluster.close()
    }
  })
})

describe('a gRPC client with default options', () => {
  const fixture = useCluster({ controllers: 1, brokers: 1 })
  const connectPlain = () => plainClient(fixture.cluster.broker(1).address)
  const PARTITIONS = 6
  const RECORDS = 1_000
  const VALUE_BYTES = 1_024
  const topic = 'backlog'.padEnd(200, '-')
  const offsetsOf = ({ batches, records }: FetchResult) =>
    [...records, ...recordsIn(batches)].map(({ offset }) => offset)

  before(async () => {
    await fixture.weir.admin.createTopic({ name: topic, partitions: PARTITIONS, replicationFactor: 1 })
    using client = connectPlain()
    const content = recordsOf(range(10).map(() => new Uint8Array(VALUE_BYTES)))
    const partitions = range((PARTITIONS * RECORDS) / 10).map((at) => ({
      topic,
      partition: at % PARTITIONS,
      ...content
    }))
    const response = await client.call(methods.data.produce, { partitions })
    expect(response.partitions.filter(({ baseOffset }) => baseOffset < 0)).to.deep.equal([])
  })

  for (const [name, form] of Object.entries(FORMS)) {
    for (const [maxBytes, unknown] of [
      [0, 0],
      [4 * MIB, 0],
      [4 * MIB, 3_000]
    ] as const) {
      it(`fetches 6 MB as ${name} with max_bytes=${maxBytes} and ${unknown} partition errors`, async () => {
        using client = connectPlain()
        const read = range(PARTITIONS).map((): number[] => [])
        let partitions = range(PARTITIONS + unknown).map((partition) => ({ topic, partition, offset: 0, maxBytes }))
        for (let call = 0; call < 6; call++) {
          const response = await client.call(methods.data.fetch, { form, maxBytes, partitions })
          for (const [index, offsets] of read.entries()) offsets.push(...offsetsOf(response.partitions[index]!))
          partitions = response.partitions.map(({ nextOffset, partition }) => ({
            topic,
            partition,
            offset: nextOffset,
            maxBytes
          }))
        }
        expect(read).to.deep.equal(read.map(() => range(RECORDS)))
      })
    }

    for (const creditBytes of [1_024, 64 * MIB]) {
      it(`streams 6 MB as ${name} with ${creditBytes} bytes of credit, which it returns by payload`, async () => {
        using client = connectPlain()
        const stream = client.open(methods.data.fetchStream)
        stream.write({ open: { form, creditBytes } })
        for (const partition of range(PARTITIONS)) {
          stream.write({
            subscribe: { subscription: partition, partition: { topic, partition, offset: 0, maxBytes: 0 } }
          })
        }
        const read = range(PARTITIONS).map((): number[] => [])
        let left = PARTITIONS * RECORDS
        for await (const { partitions } of stream as AsyncIterable<FetchStreamResponse>) {
          for (const result of partitions) {
            const offsets = offsetsOf(result)
            read[result.partition]!.push(...offsets)
            left -= offsets.length
            if (left > 0) stream.write({ creditBytes: result.batches.length + result.records.length * VALUE_BYTES })
          }
          if (left <= 0) stream.end()
        }
        expect(read).to.deep.equal(read.map(() => range(RECORDS)))
      })
    }
  }

  const TRUNCATED = Buffer.of(0x0a, 0x7f)
  const EMPTY = Buffer.alloc(0)
  const { fetchStream, produceStream } = methods.data
  const MISTAKES: readonly (readonly [Method<unknown, unknown>, string, ...object[]])[] = [
    ...[produceStream, fetchStream, methods.groups.join, methods.queues.work].flatMap((method) => [
      [method, 'a truncated message', TRUNCATED] as const,
      [method, 'an empty first message', EMPTY] as const
    ]),
    [fetchStream, 'too little credit', { open: { creditBytes: 1 } }],
    [fetchStream, 'a subscription without a partition', { open: { creditBytes: MIB } }, { subscribe: {} }],
    [
      methods.queues.work,
      'a settlement without an outcome',
      { open: { group: 'g', topics: ['none'] } },
      { settle: [{ id: 1 }] }
    ]
  ]
  for (const [method, mistake, ...messages] of MISTAKES) {
    it(`gets INVALID_ARGUMENT from ${method.path} for ${mistake}`, async () => {
      using client = connectPlain()
      const stream = client.open(method).resume()
      for (const message of messages) stream.write(message)
      const { code } = await new Promise<StatusObject>((resolve) => {
        stream.on('status', resolve)
      })
      expect(code).to.equal(status.INVALID_ARGUMENT)
    })
  }
})
