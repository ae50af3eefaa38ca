// Runs the examples against a scripted server, for sequences that a real broker produces only by chance.

import {
  Server,
  ServerCredentials,
  status,
  type ServerDuplexStream,
  type handleUnaryCall,
  type UntypedHandleCall
} from '@grpc/grpc-js'
import { expect } from 'chai'
import { promisify } from 'node:util'

import { PortReservations } from '../../../../src/lib/os/port-reservations.ts'
import { JobOutcome } from '../../../../src/lib/rpc/work-protocol.ts'
import { parseProtos } from '../../../../src/lib/rpc/proto-files.ts'
import { scratch } from '../../../support/scratch.ts'
import { buildExamples, ExampleProcesses, LANGUAGES } from './example-programs.ts'

/** A message with only the fields that were set. Bytes are in base64. */
type Fields = Readonly<Record<string, unknown>>

const PROTOS = parseProtos()
const PARTITION = [{ topic: 'orders', partition: 0 }]
const RECORDS = [0, 1, 2].map((offset) => ({ offset, value: btoa('update') }))
const JOB = { id: 7, topic: 'orders', offset: 3, attempt: 1, value: btoa('job'), lockId: 9 }

for (const language of LANGUAGES) {
  describe(`the examples in ${language}, with a scripted broker`, function () {
    this.timeout(600_000)
    const newDir = scratch('scripted-broker')
    const ports = new PortReservations()
    let builtDir: string
    let processes: ExampleProcesses
    let server: Server
    let args: readonly string[]
    let streams: { readonly call: ServerDuplexStream<Fields, Fields>; readonly requests: Fields[] }[]

    function register(path: string, handler: UntypedHandleCall, kind: string): void {
      const [request, response] = ['Request', 'Response'].map((end) => PROTOS.lookupType(path.split('/')[1]! + end))
      const encode = (fields: unknown) => Buffer.from(response!.encode(response!.fromObject(fields as Fields)).finish())
      const decode = (bytes: Buffer): Fields =>
        request!.toObject(request!.decode(bytes), { longs: Number, bytes: String })
      server.register(`/weir.v1.${path}`, handler, encode, decode, kind)
    }

    async function waitForStream(index: number) {
      await processes.waitFor(`stream ${index}`, () => streams[index]?.requests[0] !== undefined)
      return streams[index]!
    }

    async function waitForRequest(index: number, field: string): Promise<Fields> {
      const find = () => streams[index]?.requests.find((request) => field in request)
      await processes.waitFor(`a request with ${field}`, () => find() !== undefined)
      return find()!
    }

    /** Returns a stream whose subscriber is processing the first of three records. */
    async function startBusySubscriber() {
      const subscriber = processes.start('subscribe', args, 2_000)
      const { call } = await waitForStream(0)
      call.write({ number: 1, assignment: { memberId: 'first', assigned: PARTITION } })
      call.write({ number: 2, topic: 'orders', records: RECORDS })
      await processes.waitFor('the first record', () => subscriber.count('start') > 0)
      return call
    }

    before(async () => {
      builtDir = await buildExamples(language)
    })

    beforeEach(async () => {
      processes = new ExampleProcesses(language, builtDir, newDir())
      server = new Server()
      streams = []
      const accept = (call: ServerDuplexStream<Fields, Fields>) => {
        const requests: Fields[] = []
        streams.push({ call: call.on('data', (request: Fields) => requests.push(request)), requests })
      }
      register('Records/Subscribe', accept, 'bidi')
      register('Queues/Work', accept, 'bidi')
      args = [`127.0.0.1:${await ports.reserve()}`, 'group', 'orders']
      await promisify(server.bindAsync.bind(server))(args[0]!, ServerCredentials.createInsecure())
    })

    afterEach(() => {
      processes.killAll()
      server.forceShutdown()
    })

    after(() => ports.release())

    it('abandons a failed call by renewing its token', async () => {
      const calls: string[] = []
      const publish: handleUnaryCall<{ producerToken?: string; records?: { value: string }[] }, Fields> = (
        { request: { producerToken = '', records = [] } },
        respond
      ) => {
        const values = records.map(({ value }) => atob(value)).join()
        calls.push(`${atob(producerToken)}:${values}`)
        if (values === 'paid') respond({ code: status.DEADLINE_EXCEEDED })
        else respond(null, { producerToken: btoa(`token${calls.length}`), positions: records.map(() => ({})) })
      }
      register('Records/Publish', publish, 'unary')
      const publisher = processes.start('publish', [args[0]!, 'orders', 'alice', 'created', 'paid', 'refunded'])
      expect(await publisher.exitCode()).to.equal(1)
      expect(calls).to.deep.equal([':', 'token1:created', 'token2:paid', 'token2:', 'token4:refunded'])
      expect(processes.stdout).to.equal('0 0 created\n0 0 refunded\n')
    })

    it('discards the records after the running one if partitions are revoked', async () => {
      const call = await startBusySubscriber()
      call.write({ number: 3, assignment: { memberId: 'first', revoked: PARTITION } })
      expect(await waitForRequest(0, 'discard')).to.include({ ack: 1, ackOffset: 1, discard: 3 })
      expect(processes.events('start')).to.have.length(1)
    })

    it('starts no record of a lost partition, and reconnects after the running one @slow', async () => {
      const call = await startBusySubscriber()
      call.write({ number: 2, assignment: { memberId: 'first', lost: PARTITION } })
      call.emit('error', { code: status.FAILED_PRECONDITION, details: 'ack_timeout_ms has passed' })
      expect((await waitForRequest(1, 'open'))['open']).to.include({ previousMemberId: 'first' })
      expect(processes.stdout).to.equal('subscribe-1 start 0 0 update\nsubscribe-1 end 0 0 update\n')
    })

    for (const [state, response] of Object.entries({
      lost: { jobs: [JOB], lost: [JOB.id] },
      canceled: { jobs: [JOB], canceled: [JOB.id] },
      expired: { jobs: [{ ...JOB, lockedUntilMs: 1 }] }
    })) {
      it(`returns a job that is ${state} without starting it`, async () => {
        processes.start('work', args)
        const { call } = await waitForStream(0)
        call.write(response)
        expect((await waitForRequest(0, 'settle'))['settle']).to.deep.equal([{ id: 7, outcome: JobOutcome.RETURN }])
        expect(processes.stdout).to.equal('')
      })
    }

    it('gives up a silent stream, and repeats its unconfirmed settlement on the next @slow', async () => {
      processes.start('work', args)
      const { call, requests } = await waitForStream(0)
      call.write({ jobs: [JOB] })
      const { open, settle } = await waitForRequest(1, 'open')
      expect(open).to.deep.equal({
        ...(requests[0]!['open'] as Fields),
        streamNumber: 2,
        claims: [{ id: 7, topic: 'orders', offset: 3, lockId: 9 }]
      })
      expect(settle).to.deep.equal([{ id: 7, outcome: JobOutcome.ACCEPT }])
      expect(processes.events('start')).to.have.length(1)
    })
  })
}
