// Tests that this build can read all data stored by earlier releases, and can continue writing to it.

import { expect } from 'chai'
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { partitionDirs, verifyPartition } from '../../../src/cli/log/log-verify.ts'
import { connect, readClientFile } from '../../../src/client/index.ts'
import type { Weir } from '../../../src/client/types.ts'
import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { readWithKafkajs } from '../../support/compacted-topics.ts'
import { repoPath } from '../../support/paths.ts'
import { scratch } from '../../support/scratch.ts'
import { publishSample, PUBLISHED_TOPIC, TOKEN_LINE } from './published.ts'
import { aclLines, callLeader, storedBatches, storedLines, type StoredBatch } from './stored.ts'

const SAMPLES = 'test/fixtures/compat'
/**
 * Disables expiration. Otherwise the producers, offsets and transactional ids in the old archived data would expire.
 */
const KEEP_EVERYTHING = {
  'producer.id.expiration.ms': String(Number.MAX_SAFE_INTEGER),
  'offsets.retention.minutes': String(2 ** 31 - 1),
  'transactional.id.expiration.ms': String(2 ** 31 - 1),
  'log.cleaner.backoff.ms': '86400000'
}
const WITH_ACLS = { 'super.users': 'User:admin' }
/** The topic `empty` enables unclean elections, so it has one if its out-of-sync replica happens to start first. */
const STARTUP_ELECTION = /^loss \{"topic":"empty",.*"cause":"unclean-election"/
const TIMEOUT_MS = 60_000
const RICH = { topic: 'rich', partition: 0 }

describe('data stored by earlier releases', () => {
  const directory = scratch('compat')

  for (const version of readdirSync(repoPath(SAMPLES))) {
    describe(`format ${version}`, () => {
      let cluster: LocalCluster
      let weir: Weir
      let problems: readonly string[]
      const stored = readFileSync(repoPath(SAMPLES, version, 'data.txt'), 'utf8')
        .trimEnd()
        .split('\n')
      const isAcl = (line: string) => line.startsWith('acl ')
      const tokenLine = stored.find((line) => line.startsWith(TOKEN_LINE))

      before(async () => {
        const data = directory()
        execFileSync('tar', ['-xzf', repoPath(SAMPLES, version, 'data.tar.gz'), '-C', data])
        problems = partitionDirs(data).flatMap((dir) => verifyPartition(dir).problems)
        cluster = await LocalCluster.start({
          controllers: 3,
          brokers: 3,
          data,
          bucket: bucketIn(data),
          schemaRegistry: true,
          port: 'free',
          brokerConfig: KEEP_EVERYTHING
        })
        weir = await connect({ bootstrap: cluster.bootstrap })
      })
      after(async () => {
        await weir?.close()
        cluster?.killAll()
        await cluster?.close()
      })

      it('passes `weir log verify`', () => {
        expect(problems).to.deep.equal([])
      })

      it('returns every record, batch, producer, replica assignment and setting', async () => {
        const then = stored.filter((line) => !isAcl(line) && line !== tokenLine)
        const now = (await storedLines(weir)).filter((line) => then.includes(line) || !STARTUP_ELECTION.test(line))
        expect(
          then.filter((line) => !now.includes(line)),
          'lost or changed'
        ).to.deep.equal([])
        expect(
          now.filter((line) => !then.includes(line)),
          'unexpected lines'
        ).to.deep.equal([])
        expect(now.length, 'number of lines, including duplicates').to.equal(then.length)
      })

      it('brings every replica back in sync, including those of the killed broker', async () => {
        const deadlineMs = performance.now() + TIMEOUT_MS
        while ((await weir.admin.listPartitions([], true)).length > 0 && performance.now() < deadlineMs) {
          await new Promise((resolve) => {
            setTimeout(resolve, 20)
          })
        }
        expect(await weir.admin.listPartitions([], true)).to.deep.equal([])
      })

      if (version === 'v2')
        it('returns the committed records to a Kafka client from a log that lost an abort marker', async () => {
          expect(await readWithKafkajs(cluster.kafkaBootstrap, weir, 'ledger')).to.deep.equal(
            Array.from({ length: 11 }, (_unset, index) => `k${index}=committed`)
          )
        })

      it('restores the state of an idempotent producer, and accepts its next batch', async () => {
        const before = await storedBatches(weir, 'rich', 0)
        const last = before.at(-1)!
        expect(last.producerId, 'the sample ends with an idempotent batch').to.be.greaterThan(-1)
        const end = last.offset + last.records
        const next = { ...last, sequence: last.sequence + last.records }
        expect(await produced(weir, last), 'a duplicate batch').to.deep.equal({ code: 0, offset: last.offset })
        expect((await produced(weir, { ...next, sequence: next.sequence + 1 })).code, 'a sequence gap').to.equal(
          ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER
        )
        expect(await produced(weir, next), 'the next batch').to.deep.equal({ code: 0, offset: end })
        const after = await storedBatches(weir, 'rich', 0)
        expect(after.slice(0, -1), 'the existing batches').to.deep.equal(before)
        expect(after.at(-1)!.leaderEpoch, 'the leader epoch of the new batch').to.be.greaterThan(last.leaderEpoch)
      })

      if (tokenLine !== undefined)
        it('stores a repeated Publish call once, and accepts the token of its response', async () => {
          const count = async () =>
            (await weir.admin.offsets(PUBLISHED_TOPIC, 'end')).reduce((sum, { offset }) => sum + offset, 0)
          const before = await count()
          const token = Buffer.from(tokenLine.slice(TOKEN_LINE.length), 'hex')
          const repeated = await publishSample(cluster.bootstrap[0]!, token)
          expect([repeated.positions.length, await count()]).to.deep.equal([before, before])
          await publishSample(cluster.bootstrap[1]!, repeated.producerToken)
          expect(await count()).to.equal(2 * before)
        })

      it('appends new records after the existing ones in every topic', async () => {
        const producer = weir.producer()
        for (const { name } of (await weir.admin.listTopics()).filter(({ internal }) => !internal)) {
          const [end] = await weir.admin.offsets(name, 'end', [0])
          const { offset } = await producer.send({ topic: name, partition: 0, key: 'new', value: 'new' })
          expect(offset, name).to.equal(end!.offset)
        }
        await producer.close()
        await weir.admin.createTopic({ name: 'gone', partitions: 1, replicationFactor: 3 })
        await weir.admin.waitForTopic('gone', TIMEOUT_MS)
        expect(await weir.admin.offsets('gone', 'end')).to.deep.equal([{ partition: 0, offset: 0, timestamp: -1 }])
      })

      it('keeps its ACLs when it is restarted with security enabled', async () => {
        await weir.close()
        await cluster.close()
        cluster = await LocalCluster.start({
          controllers: 3,
          brokers: 3,
          data: cluster.data,
          bucket: bucketIn(cluster.data),
          port: 'free',
          secure: true,
          brokerConfig: WITH_ACLS,
          controllerConfig: WITH_ACLS
        })
        weir = await connect(readClientFile(cluster.clientFile!))
        expect(await aclLines(weir)).to.deep.equal(stored.filter(isAcl))
      })
    })
  }
})

function bucketIn(data: string): { readonly url: string } | undefined {
  return existsSync(`${data}/bucket`) ? { url: `file://${data}/bucket` } : undefined
}

/**
 * Sends a batch to partition 0 of topic `rich`. The producer id, epoch, sequence and record count are copied from the
 * `like` argument.
 */
async function produced(weir: Weir, like: StoredBatch): Promise<{ readonly code: number; readonly offset: number }> {
  const record = { key: null, value: new Uint8Array([1]), headers: [], timestamp: 1 }
  const batch = buildBatch(
    Array.from({ length: like.records }, () => record),
    {
      producerId: like.producerId,
      producerEpoch: like.producerEpoch,
      baseSequence: like.sequence
    }
  )
  const request = { acks: -1, timeoutMs: TIMEOUT_MS, partitions: [{ ...RICH, leaderEpoch: -1, batch }] }
  const { baseOffset, status } = await callLeader(
    weir,
    RICH,
    async (leader) => (await leader.call(methods.data.produce, request, TIMEOUT_MS)).partitions[0]!
  )
  return { code: status?.code ?? 0, offset: baseOffset }
}
