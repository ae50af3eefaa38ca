// Measures the cost of security: TLS compared with plaintext, many ACLs, and a high rate of authentications.

import { spawn } from 'node:child_process'
import { dirname } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'

import type { BenchContext, Load } from '../../../src/cli/bench/context.ts'
import { fetchBySdk } from '../../../src/cli/bench/fetch.ts'
import { benchLatency } from '../../../src/cli/bench/latency.ts'
import { benchProduce } from '../../../src/cli/bench/produce.ts'
import { withTopic } from '../../../src/cli/bench/topic.ts'
import { writeClientFiles } from '../../../src/cli/secure/client-files.ts'
import type { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import type { NewAcl } from '../../../src/client/admin/access-types.ts'
import { connect, readClientFile, type Weir } from '../../../src/client/index.ts'
import { median } from '../../support/numbers.ts'
import type { Measurement } from './measurement.ts'
import { AUTHENTICATION_LOAD, type ConnectionMode, type AuthenticationReport } from './authentication-load.ts'
import { cpuSeconds } from './process-usage.ts'
import type { Harness } from './harness.ts'

const ROUNDS = 5
const RUN_MS = 2_000
const FETCH_RECORDS = 200_000
const ACLS = 1_000
const AUTHENTICATIONS_PER_SECOND = 500
const RATE = 1_000
const LATENCY_MS = 6_000
const USER = 'alice'
/** The name prefix of all benchmark topics. */
const TOPICS = 'weir-bench-'
/** The time allowed for new ACLs to reach all brokers. */
const SETTLE_MS = 500

const LOAD: Load = {
  topic: undefined,
  partitions: 6,
  replicationFactor: 3,
  flushMode: 'sync',
  records: Infinity,
  durationMs: RUN_MS,
  recordBytes: 1_024,
  batchBytes: 131_072,
  acks: 'all',
  compression: 'none',
  lingerMs: 5
}

export function securityRow(harness: Harness): Promise<readonly Measurement[]> {
  return onSecureCluster(harness, async (secure, cluster, ca) => [
    ...(await compareTls({ ...(await harness.context()), nodes: [] }, secure)),
    await withAcls(secure, cluster.bootstrap, ca)
  ])
}

/** `mainFile` is the entry point, which is started again as the authentication load generator. */
export function authenticationRow(harness: Harness, mainFile: string): Promise<readonly Measurement[]> {
  return onSecureCluster(harness, async (secure, { bootstrap, brokers, clientFile, kafkaBootstrap }, ca) => {
    await secure.weir.admin.setUser(USER, USER)
    const file = writeClientFiles(dirname(clientFile!), USER, {
      bootstrap,
      kafkaBootstrap,
      tls: { ca },
      user: USER,
      password: USER
    })
    const command = [mainFile, AUTHENTICATION_LOAD, file, kafkaBootstrap.join(','), String(AUTHENTICATIONS_PER_SECOND)]
    const p99 = async () =>
      (await benchLatency(secure, { ...LOAD, batchBytes: 65_536, lingerMs: 2, durationMs: LATENCY_MS }, RATE)).produceMs
        .p99
    const brokerCpuMs = () => brokers.reduce((sum, { pid }) => sum + (cpuSeconds(pid) ?? NaN) * 1000, 0)
    // Discard the first run, because the cluster is still cold.
    await p99()
    const lines: Measurement[] = []
    for (const connections of ['open', 'new'] as const) {
      lines.push(
        ...(await latencyUnderAuthentication(p99, command, connections)),
        await authenticationCost(brokerCpuMs, command, connections)
      )
    }
    return lines
  })
}

async function onSecureCluster(
  harness: Harness,
  run: (secure: BenchContext, cluster: LocalCluster, ca: string) => Promise<readonly Measurement[]>
): Promise<readonly Measurement[]> {
  const plain = await harness.context()
  const cluster = await harness.newCluster({}, true)
  const file = readClientFile(cluster.clientFile!)
  const admin = await connect(file)
  try {
    return await run({ ...plain, nodes: [], weir: admin }, cluster, file.tls!.ca!)
  } finally {
    await admin.close()
    cluster.killAll()
    await cluster.close()
  }
}

/** Runs both measurements for several rounds after a warm-up, and returns the median ratio of `second` to `first`. */
async function ratio(first: () => Promise<number>, second: () => Promise<number>): Promise<number> {
  const ratios: number[] = []
  await first()
  await second()
  for (let round = 0; round < ROUNDS; round++) {
    // Alternate the order, so that neither measurement always runs right after the other.
    const [one, other] = round % 2 === 0 ? [first, second] : [second, first]
    const a = await one()
    const b = await other()
    ratios.push(round % 2 === 0 ? b / a : a / b)
  }
  return median(ratios)
}

async function compareTls(plain: BenchContext, secure: BenchContext): Promise<readonly Measurement[]> {
  const produce =
    (context: BenchContext, load: Partial<Load> = {}) =>
    async () =>
      (await benchProduce(context, { ...LOAD, ...load })).mbPerSecond
  const cached = { flushMode: 'replicated' } as const
  return [
    {
      figure: 'produce, TLS ÷ plaintext, flush before ack',
      value: await ratio(produce(plain), produce(secure)),
      unit: '×',
      aim: { least: 0.7 }
    },
    {
      figure: '  page cache',
      value: await ratio(produce(plain, cached), produce(secure, cached)),
      unit: '×',
      aim: { least: 0.7 }
    },
    { figure: 'consume, TLS ÷ plaintext', value: await fetchRatio(plain, secure), unit: '×', aim: { least: 0.6 } }
  ]
}

function fetchRatio(plain: BenchContext, secure: BenchContext): Promise<number> {
  const load = { ...LOAD, partitions: 1, records: FETCH_RECORDS, durationMs: 30_000 }
  return withTopic(plain, load, (inPlain) =>
    withTopic(secure, load, async (inSecure) => {
      for (const [context, topic] of [
        [plain, inPlain],
        [secure, inSecure]
      ] as const) {
        await benchProduce(context, { ...load, topic: topic.name })
      }
      return ratio(
        async () => (await fetchBySdk(plain, load, inPlain)).mbPerSecond,
        async () => (await fetchBySdk(secure, load, inSecure)).mbPerSecond
      )
    })
  )
}

/** Measures how 1,000 ACLs for other users affect the produce throughput of a user who has one ACL. */
async function withAcls(context: BenchContext, bootstrap: readonly string[], ca: string): Promise<Measurement> {
  const { admin } = context.weir
  const rule = (user: string, resourceName: string, operation: string): NewAcl => ({
    principal: `User:${user}`,
    resourceType: 'TOPIC',
    resourceName,
    patternType: 'PREFIXED',
    operation
  })
  // Half of the ACLs match the benchmark topics.
  const others = Array.from({ length: ACLS }, (_, index) =>
    rule(`user-${index}`, index % 2 === 0 ? TOPICS : `topic-${index}`, 'READ')
  )
  await admin.setUser('writer', 'writer')
  await admin.addAcls([rule('writer', TOPICS, 'ALL')])
  const weir: Weir = await connect({ bootstrap, tls: { ca }, user: 'writer', password: 'writer' })
  const produce = async () => (await benchProduce({ ...context, weir }, LOAD)).mbPerSecond
  try {
    const value = await ratio(produce, async () => {
      await admin.addAcls(others)
      await sleep(SETTLE_MS)
      const rate = await produce()
      await admin.removeAcls({ operation: 'READ' })
      return rate
    })
    return { figure: `produce, ${ACLS.toLocaleString('en-US')} ACLs ÷ 1 ACL`, value, unit: '×', aim: { least: 0.97 } }
  } finally {
    await weir.close()
  }
}

/** Calls `measure` while another process generates authentication load. */
async function withAuthenticationLoad(
  command: readonly string[],
  connections: ConnectionMode,
  measure: () => Promise<number>
): Promise<AuthenticationReport & { readonly measured: number }> {
  const child = spawn(process.execPath, [...command, connections], { stdio: ['pipe', 'pipe', 'inherit'] })
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  if ((await lines.next()).done === true) throw new Error('the authentication load generator exited early')
  const measured = await measure().finally(() => {
    child.stdin.end()
  })
  return { ...(JSON.parse((await lines.next()).value as string) as AuthenticationReport), measured }
}

async function latencyUnderAuthentication(
  p99: () => Promise<number>,
  command: readonly string[],
  connections: ConnectionMode
): Promise<readonly Measurement[]> {
  const before = await p99()
  const { failed, measured, ms, succeeded } = await withAuthenticationLoad(command, connections, p99)
  const alone = (before + (await p99())) / 2
  return [
    {
      figure: `produce p99 with ÷ without authentication load on ${connections} connections`,
      value: measured / alone,
      unit: '×',
      aim: { most: 2 },
      note: `${alone.toFixed(1)} ms without`
    },
    {
      figure: '  authentications',
      value: (succeeded / ms) * 1000,
      unit: 'per second',
      aim: { least: 0.98 * AUTHENTICATIONS_PER_SECOND },
      note: `${failed} failed`
    }
  ]
}

/** Measures the CPU time per authentication, which shows whether the brokers or the client limit the rate. */
async function authenticationCost(
  cpuMs: () => number,
  command: readonly string[],
  connections: ConnectionMode
): Promise<Measurement> {
  const {
    cpuMs: clientMs,
    measured,
    ms,
    succeeded
  } = await withAuthenticationLoad(command, connections, async () => {
    const beforeMs = cpuMs()
    await sleep(RUN_MS)
    return cpuMs() - beforeMs
  })
  return {
    figure: '  broker CPU per authentication, without other load',
    value: measured / succeeded,
    unit: 'ms',
    note: `client ${(clientMs / succeeded).toFixed(2)} ms, at ${Math.round((succeeded / ms) * 1000)} per second`
  }
}
