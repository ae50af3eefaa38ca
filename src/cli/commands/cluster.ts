// `weir cluster`: what the cluster is made of, and how it is.

import type { Command } from 'commander'

import type { Admin, ClusterDescription, ClusterHealth } from '../../client/types.ts'
import { OFFSETS_TOPIC } from '../../metadata/topic-name.ts'
import type { CommandRun, CommandLine } from '../command-run.ts'
import { facts, table } from '../table.ts'

export function addCluster(program: Command, cli: CommandLine): void {
  const cluster = program.command('cluster').description('the cluster as a whole')
  cluster.command('info').description('id, controllers, brokers').action(cli.action(info))
  cluster.command('health').description('partitions without a leader or with too few replicas in sync, damage')
    .action(cli.action(health))
}

async function info(run: CommandRun): Promise<void> {
  const { admin } = await run.connect()
  const cluster = await admin.describeCluster()
  await run.print(cluster, () => facts([
    ['cluster id', cluster.clusterId], ['active controller', nodeText(cluster.controllerId)],
    ['controller epoch', cluster.controllerEpoch], ['metadata offset', cluster.metadataOffset],
    ['topics', cluster.health.topics], ['partitions', cluster.health.partitions]]) + '\n'
    + table(['node', 'address', 'kafka', 'http', 'state'], [
      ...cluster.controllers.map(({ id, address, active }) =>
        [`controller ${id}`, address, '', '', active ? 'active' : 'standby']),
      ...cluster.brokers.map(({ id, address, kafkaAddress, httpAddress, state }) => (
        [`broker ${id}`, address, kafkaAddress, httpAddress, state]))]))
}

async function health(run: CommandRun): Promise<void> {
  const { admin } = await run.connect()
  const { brokers, controllers, health: found, controllerId } = await admin.describeCluster()
  const inactive = brokers.filter(({ state }) => state !== 'active').map(({ id, state }) => ({ id, state }))
  const full = brokers.filter((broker) => broker.full).map(({ id }) => id)
  const failed = brokers.filter(({ failedReplicas }) => failedReplicas > 0)
    .map(({ id, failedReplicas }) => ({ id, replicas: failedReplicas }))
  const nearlyFull = controllers.filter((controller) => controller.nearlyFull).map(({ id }) => id)
  const damaged = brokers.flatMap(({ id, damaged: ranges = [] }) => ranges.map((range) => ({ broker: id, ...range })))
  const healthy = inactive.length + full.length + failed.length + damaged.length === 0
    && isHealthy(found) && controllerId !== -1
  const few = await offsetsReplicas(admin, brokers)
  const told = {
    healthy, controllerId, ...found, brokers: brokers.length, inactive, full, failed, nearlyFull, damaged,
    ...few === undefined ? {} : { offsetsReplicas: few } }
  await run.print(told, () => facts([
    ['health', healthy ? 'good' : 'not good'], ['active controller', nodeText(controllerId)],
    ['brokers', `${brokers.length - inactive.length} of ${brokers.length} active`
      + inactive.map(({ id, state }) => `, ${id} is ${state}`).join('')
      + full.map((id) => `, ${id} has a full volume and takes no records`).join('')
      + failed.map(({ id, replicas }) => (
        `, ${id} cannot use the files of ${replicas} ${replicas === 1 ? 'replica' : 'replicas'}: see its log`
      )).join('')],
    ['partitions', found.partitions], ['  without a leader', found.leaderless],
    ['  with replicas out of sync', found.underReplicated], ['  below min.insync.replicas', found.underMinIsr]])
    + damaged.map(({ broker, firstOffset, lastOffset, noGoodCopy, partition, topic }) => (
      `damaged: offsets ${firstOffset} to ${lastOffset} of ${topic}-${partition} on broker ${broker}: `
      + `${noGoodCopy ? 'no replica has a good copy' : 'they are being fetched from another replica'}\n`)).join('')
    + nearlyFull.map((id) => `warning: the volume of controller ${id} is nearly full: free space there\n`).join('')
    + (found.open !== true ? ''
      : 'warning: everybody who reaches these nodes may do everything: set tls.mode=required\n')
    + (few === undefined ? '' : `warning: ${OFFSETS_TOPIC} has ${few.now} of ${few.wanted} replicas `
      + '(offsets.topic.replication.factor): it gets the others when there are more brokers\n')
    + (healthy ? '' : 'more: `weir partition list --unhealthy`, `weir node list`\n'))
}

/** The replicas of committed offsets, while they are fewer than the brokers want; undefined otherwise. */
async function offsetsReplicas(admin: Admin, brokers: ClusterDescription['brokers']):
  Promise<{ readonly now: number; readonly wanted: number } | undefined> {
  const topic = (await admin.listTopics()).find(({ name }) => name === OFFSETS_TOPIC)
  const broker = brokers.find(({ state }) => state === 'active')
  if (topic === undefined || broker === undefined) return undefined
  const config = await admin.describeConfigs({ scope: 'broker', name: String(broker.id) })
  const wanted = Number(config.find(({ key }) => key === 'offsets.topic.replication.factor')?.value ?? 0)
  return topic.replicationFactor < wanted ? { now: topic.replicationFactor, wanted } : undefined
}

function isHealthy({ leaderless, underReplicated, underMinIsr }: ClusterHealth): boolean {
  return leaderless + underReplicated + underMinIsr === 0
}

function nodeText(id: number): string { return id === -1 ? 'none' : String(id) }
