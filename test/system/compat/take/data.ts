// Fills a cluster of a given release with every kind of stored data, and archives its data directories.

import { spawnSync } from 'node:child_process'
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import type { CodecName, NewTopic, OutgoingRecord, Producer, Weir } from '../../../../src/client/types.ts'
import { makeTempDir } from '../../../support/paths.ts'
import { PUBLISHED_TOPIC, publishSample, TOKEN_LINE } from '../published.ts'
import { storedLines, topicLines } from '../stored.ts'
import { fillAcls, fillCoordinated } from './coordinated-data.ts'
import { fillHolds } from './hold-data.ts'
import { fillJobs } from './job-data.ts'
import { startMirrorSource } from './mirror-source.ts'
import { fillQueue } from './queue-data.ts'
import { acceptCorruption, CORRUPT_TOPIC, corruptFirstBatch, fillRestored } from './recovered-data.ts'
import { stopProcess, type Release, type UpDocument } from './release.ts'
import { fillContracts, fillSchemas } from './schema-data.ts'
import { until } from './until.ts'

const CODECS: readonly CodecName[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']
const SMALL = { 'retention.ms': '-1', 'segment.bytes': '2048', 'index.interval.bytes': '128' }
const EPOCH_MS = Date.UTC(2026, 0, 1)
/**
 * Files left out of the archive. Each start re-creates them, and they hold machine-specific addresses, paths or pids.
 */
const EXCLUDED_FILES = /^(config\.json|log|LOG|LOG\.old|LOCK|lock|\.lock|compile-cache)$/
/** The number of records per codec and topic, which is enough for several segments per partition. */
const RECORDS = 36
const WAIT_MS = 30_000

const TOPICS: readonly NewTopic[] = [
  { name: 'rich', partitions: 3, replicationFactor: 3, configs: { ...SMALL, 'min.insync.replicas': '2' } },
  { name: 'single', partitions: 2, replicationFactor: 1, configs: SMALL },
  {
    name: 'stamped',
    partitions: 1,
    replicationFactor: 3,
    configs: { ...SMALL, 'message.timestamp.type': 'LogAppendTime' }
  },
  { name: 'page-cache', partitions: 1, replicationFactor: 3, configs: { ...SMALL, 'flush.mode': 'replicated' } },
  // Broker 3 is killed last, which makes it an eligible leader replica.
  { name: 'strict', assignment: [[1, 3]], configs: { ...SMALL, 'min.insync.replicas': '2' } },
  { name: 'lost', assignment: [[1]], configs: SMALL },
  { name: CORRUPT_TOPIC, assignment: [[1]], configs: SMALL },
  {
    name: 'tiered',
    partitions: 1,
    replicationFactor: 3,
    configs: { ...SMALL, 'remote.storage.enable': 'true', 'local.retention.bytes': '2048' }
  },
  { name: 'trimmed', partitions: 1, replicationFactor: 3, configs: SMALL },
  { name: 'again', partitions: 2, replicationFactor: 3, configs: SMALL },
  { name: 'gone', partitions: 2, replicationFactor: 3, configs: SMALL },
  {
    name: 'empty',
    partitions: 1,
    replicationFactor: 2,
    configs: {
      'max.message.bytes': '100000',
      'retention.bytes': '1000000',
      'segment.ms': '3600000',
      'cleanup.policy': 'delete',
      preallocate: 'false',
      'unclean.leader.election.enable': 'true'
    }
  }
]

/** Writes the archive `data.tar.gz` and its expected listing `data.txt` to the directory `into`. */
export async function recordData(release: Release, port: number, into: string): Promise<void> {
  const dir = makeTempDir('compat-data')
  // The metadata names the bucket's first location, which must not be the data directory.
  const bucket = makeTempDir('compat-bucket')
  try {
    const lines = await filled(release, port, dir.path, bucket.path)
    cpSync(bucket.path, join(dir.path, 'bucket'), { recursive: true })
    clean(dir.path)
    const packed = spawnSync('tar', [
      '--sort=name',
      '--mtime=@0',
      '--owner=0',
      '--group=0',
      '--numeric-owner',
      '--mode=u=rwX,go=rX',
      '--use-compress-program=gzip -9n',
      '-cf',
      join(into, 'data.tar.gz'),
      '-C',
      dir.path,
      '.'
    ])
    if (packed.status !== 0) throw new Error(`tar: ${packed.stderr.toString()}`)
    writeFileSync(join(into, 'data.txt'), `${lines.join('\n')}\n`)
  } finally {
    dir.remove()
    bucket.remove()
  }
}

/**
 * Fills the cluster with data. The cluster is started three times, so that the controllers' metadata ends up in
 * snapshots, LevelDB tables and logs.
 */
async function filled(release: Release, port: number, data: string, bucket: string): Promise<string[]> {
  const settings = ['--data', data, '--port', String(port), '--bucket', bucket]
  const token = await onCluster(release, [...settings, '--brokers', '4'], fill)
  rmSync(join(data, 'broker-4'), { recursive: true })
  // The cluster records this as a data loss.
  rmSync(join(data, 'broker-1', 'lost-0'), { recursive: true })
  corruptFirstBatch(data)
  // ACLs can be created and listed only in a secure cluster. Its certificates and keys are not archived.
  const acls = await onCluster(release, [...settings, '--secure'], fillAcls)
  rmSync(join(data, 'secure'), { recursive: true })
  return [token, ...acls, ...(await onCluster(release, settings, (weir, document) => crash(weir, document, release)))]
}

async function onCluster<T>(
  release: Release,
  args: readonly string[],
  run: (weir: Weir, document: UpDocument) => Promise<T>
): Promise<T> {
  const up = await release.up(args, {
    WEIR_RAFT_SNAPSHOT_ENTRIES: '30',
    WEIR_LOG_RETENTION_CHECK_INTERVAL_MS: '1000',
    WEIR_REMOTE_UPLOAD_INTERVAL_MS: '5000',
    WEIR_LOG_CLEANER_BACKOFF_MS: '100',
    ...(args.includes('--secure') ? { WEIR_SUPER_USERS: 'User:admin' } : {})
  })
  const { connect, readClientFile } = await release.sdk()
  try {
    const { brokers, client } = up.document
    const weir = await connect(
      client === undefined ? { bootstrap: brokers.slice(0, 3).map(({ grpc }) => grpc) } : readClientFile(client)
    )
    try {
      return await run(weir, up.document)
    } finally {
      await weir.close()
    }
  } finally {
    await stopProcess(up.process, 'SIGINT')
  }
}

/** Returns the line of `data.txt` that has a producer token. */
async function fill(weir: Weir, document: UpDocument): Promise<string> {
  await until('broker 4 is empty', async () => (await weir.admin.decommissionBroker(4)).remaining === 0)
  kill(document, 4, 'SIGTERM')
  await until('broker 4 is unregistered', async () => (await weir.admin.decommissionBroker(4)).forgotten)
  for (const topic of TOPICS) {
    await weir.admin.createTopic(topic)
    await weir.admin.waitForTopic(topic.name, WAIT_MS)
  }
  await weir.admin.alterConfigs({ scope: 'broker', name: '' }, { set: { 'delete.topic.enable': 'true' } })
  await weir.admin.alterConfigs({ scope: 'broker', name: '2' }, { set: { 'log.cleanup.policy': 'delete' } })
  await fillMirrored(weir)
  await produceAll(weir)
  await weir.admin.deleteTopic('gone')
  await weir.admin.deleteTopic('again')
  await weir.admin.createTopic({ name: 'again', partitions: 1, replicationFactor: 3, configs: SMALL })
  await weir.admin.waitForTopic('again', WAIT_MS)
  await weir.admin.trimPartition({ topic: 'trimmed', partition: 0 }, 100)
  await fillCoordinated(weir)
  await fillQueue(weir)
  await fillJobs(weir)
  await fillHolds(weir)
  await fillSchemas(weir)
  await fillContracts(weir)
  const token = await fillPublished(weir, document.brokers[0]!.grpc)
  await until(
    'records are only in the bucket',
    async () => (await weir.admin.describeTier('tiered'))[0]!.localStartOffset > 0
  )
  await until('the backup is current', async () => (await weir.admin.describeBackup()).current)
  await fillRestored(weir, 'stamped')
  return token
}

async function fillPublished({ admin }: Weir, address: string): Promise<string> {
  await admin.createTopic({ name: PUBLISHED_TOPIC, partitions: 2, replicationFactor: 3, configs: SMALL })
  await admin.waitForTopic(PUBLISHED_TOPIC, WAIT_MS)
  const { producerToken } = await publishSample(address)
  await publishSample(address, producerToken)
  return `${TOKEN_LINE}${Buffer.from(producerToken).toString('hex')}`
}

/** The mirror is deleted, because a cluster that opens the sample would otherwise connect to the source's old port. */
async function fillMirrored({ admin }: Weir): Promise<void> {
  await using source = await startMirrorSource()
  await admin.createMirror({ name: 'old', source: { bootstrap: source.kafkaBootstrap } })
  await admin.waitForMirror('old', { timeoutMs: WAIT_MS })
  await until('the mirror is promoted', async () => (await admin.promoteMirror('old')).promoted)
  await admin.deleteMirror('old')
}

/**
 * Kills brokers while producing. Returns the expected output of `storedLines`, which every later release must match.
 */
async function crash(weir: Weir, document: UpDocument, release: Release): Promise<string[]> {
  await acceptCorruption(weir)
  const producer = weir.producer({ lingerMs: 0 })
  await send(producer, 'again', 5, 'made again')
  await send(producer, 'rich', 9, 'before the crash')
  // Killing broker 2 moves its leaderships to other replicas, which raises the leader epochs.
  kill(document, 2, 'SIGKILL')
  await send(producer, 'rich', 9, 'after the crash')
  const { dir } = document.brokers.find(({ id }) => id === 2)!
  const second = release.start(['broker', '--config', join(dir, 'config.json')])
  try {
    await until('all replicas are in sync', async () => (await weir.admin.listPartitions([], true)).length === 0)
    const before = await storedLines(weir)
    // Kill broker 3, so that it has no clean shutdown marker and runs log recovery at its next start.
    kill(document, 3, 'SIGKILL')
    await send(producer, 'rich', 6, 'without broker 3')
    await producer.close()
    await until(
      'broker 3 is eligible',
      async () => (await weir.admin.listPartitions(['strict']))[0]!.eligible?.includes(3) === true
    )
    return [...before.filter((line) => !isOf(line, 'rich')), ...(await topicLines(weir, 'rich'))].sort()
  } finally {
    await stopProcess(second, 'SIGTERM')
  }
}

function isOf(line: string, topic: string): boolean {
  return new RegExp(`^(topic|partition|producer|batch) ${topic}[ :]|^record \\{"topic":"${topic}"`).test(line)
}

function kill({ brokers }: UpDocument, id: number, signal: NodeJS.Signals): void {
  process.kill(brokers.find((broker) => broker.id === id)!.pid, signal)
}

// ---- records ----------------------------------------------------------------------------------------------

async function produceAll(weir: Weir): Promise<void> {
  for (const compression of CODECS) {
    const producer = weir.producer({ compression, lingerMs: 20 })
    const targets = TOPICS.filter(({ name }) => name !== 'empty')
    await Promise.all(targets.map(({ name }) => send(producer, name, RECORDS, compression)))
    await producer.close()
  }
  const plain = weir.producer({ acks: 1 })
  await send(plain, 'single', RECORDS, 'not idempotent')
  await plain.close()
}

/**
 * Sends `count - 1` records together and one record separately, so that the log contains both multi-record and
 * single-record batches.
 */
async function send(producer: Producer, topic: string, count: number, text: string): Promise<void> {
  const records = Array.from({ length: count }, (_unset, index) => recordOf(topic, index, text))
  await Promise.all(records.slice(1).map((record) => producer.send(record)))
  await producer.send(records[0]!)
}

function recordOf(topic: string, index: number, text: string): OutgoingRecord {
  const timestamp = EPOCH_MS + index * 1000
  const kinds: readonly Omit<OutgoingRecord, 'topic'>[] = [
    { key: `key ${index}`, value: `${text} ${index} `.repeat(10) },
    { key: null, value: `${text}: no key`, headers: { codec: text, none: null, bytes: new Uint8Array([0, 255, 128]) } },
    { key: `key ${index}`, value: null },
    { key: new Uint8Array([0xff, 0xfe, index]), value: new Uint8Array([0, 1, 2, 0xff]) },
    {
      key: '',
      value: '',
      headers: [
        { key: 'twice', value: 'a' },
        { key: 'twice', value: 'b' }
      ]
    },
    { value: 'žluťoučký kůň 🐎' }
  ]
  return { topic, timestamp, ...kinds[index % kinds.length] }
}

// ---- files ------------------------------------------------------------------------------------------------

function clean(data: string): void {
  for (const entry of readdirSync(data, { recursive: true, withFileTypes: true })) {
    if (EXCLUDED_FILES.test(entry.name)) rmSync(join(entry.parentPath, entry.name), { recursive: true, force: true })
  }
  for (const entry of readdirSync(data, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    if (entry.isFile() && readFileSync(path).includes(data))
      throw new Error(`${path} contains the absolute path of the data directory`)
  }
}
