// Measures `weir cluster restore` of topics that are not tiered from a directory into one broker, with and without `--tiered`.

import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'

import type { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../../src/client/index.ts'
import { repoPath } from '../../../support/paths.ts'
import type { Row } from '../comparison.ts'
import { countFromEnvironment } from '../environment.ts'
import type { KafkaClients } from '../peers/kafka/clients.ts'
import { reduced } from '../peers/kafka/options.ts'
import { createTopic, RECORDS_OF_1_KIB, withBucket, withWeir } from './sides.ts'

const RECORDS_PER_TOPIC = reduced(Math.ceil(1e9 / 1024))
const BACKUP = { 'remote.upload.interval.ms': '5000' }
const TIMEOUT_MS = 1_800_000
const POLL_MS = 100

export function restoreFromBackup(clients: KafkaClients): Promise<Row[]> {
  const topics = Array.from({ length: countFromEnvironment('RESTORE_GB', 1) }, (_, index) => `gigabyte${index}`)
  const size = `${Number(((topics.length * RECORDS_PER_TOPIC * 1024) / 1e9).toFixed(2))} GB`
  return withBucket('directory', async ({ brokerConfig, url }) => {
    const writeSeconds = await withWeir(clients, 1, { ...brokerConfig, ...BACKUP }, async (side, cluster) => {
      const startMs = performance.now()
      for (const topic of topics) {
        await createTopic(side, topic, { partitions: 6, replicas: 1 })
        await clients.client('fill', side.bootstrap, topic, String(RECORDS_PER_TOPIC), ...RECORDS_OF_1_KIB)
      }
      await runCli(cluster, 'cluster', 'backup', 'status', '--wait', '20m')
      return (performance.now() - startMs) / 1_000
    })
    // With a bucket of its own, this cluster does not look like the successor of the first.
    const tiered = await withBucket('directory', (own) =>
      withWeir(clients, 1, own.brokerConfig, async (_side, cluster) => {
        const { seconds } = await timeRestore(cluster, url, '--tiered')
        await checkRestored(cluster, topics)
        return seconds
      })
    )
    return withWeir(clients, 1, brokerConfig, async (_side, cluster): Promise<Row[]> => {
      const idleMib = peakRssMib(cluster)
      const { firstSeconds, seconds } = await timeRestore(cluster, url)
      await checkRestored(cluster, topics)
      return [
        { label: `restore of ${size}, s`, value: seconds, against: ['produce and back up', writeSeconds] },
        { label: 'until the first partition serves, s', value: firstSeconds, against: ['whole restore', seconds] },
        { label: 'until all serve with --tiered, s', value: tiered, against: ['whole restore', seconds] },
        { label: 'peak RSS of its broker, MiB', value: peakRssMib(cluster), against: ['before', idleMib] }
      ]
    })
  })
}

/** Both times include the command's verification. */
async function timeRestore(cluster: LocalCluster, url: string, ...flags: string[]) {
  const weir = await connect({ bootstrap: cluster.bootstrap })
  const startMs = performance.now()
  const elapsed = () => (performance.now() - startMs) / 1_000
  const awaitFirst = async () => {
    while ((await weir.admin.describeRestore()).restoredPartitions === 0) await sleep(POLL_MS)
  }
  try {
    const restored = runCli(cluster, 'cluster', 'restore', '--from', url, '--yes', ...flags).then(elapsed)
    return { firstSeconds: await Promise.race([awaitFirst().then(elapsed), restored]), seconds: await restored }
  } finally {
    await weir.close()
  }
}

async function runCli({ bootstrap }: LocalCluster, ...args: string[]): Promise<void> {
  const command = [repoPath('dist/src/cli/main.js'), ...args, '--bootstrap', String(bootstrap)]
  await promisify(execFile)(process.execPath, command, { timeout: TIMEOUT_MS })
}

function peakRssMib({ brokers }: LocalCluster): number {
  return Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${brokers[0]!.pid}/status`, 'utf8'))![1]) / 1024
}

async function checkRestored({ bootstrap }: LocalCluster, topics: readonly string[]): Promise<void> {
  const weir = await connect({ bootstrap })
  try {
    for (const topic of topics) {
      const sumAt = async (position: 'start' | 'end') =>
        (await weir.admin.offsets(topic, position)).reduce((sum, { offset }) => sum + offset, 0)
      const records = (await sumAt('end')) - (await sumAt('start'))
      if (records !== RECORDS_PER_TOPIC) throw new Error(`${topic} has ${records} of ${RECORDS_PER_TOPIC} records`)
    }
  } finally {
    await weir.close()
  }
}
