// Forces an unclean election of a tiered partition while its old leader is still uploading. The records that were tiered
// before the election must survive, and no later upload of the old leader may replace those of the new one (O4).

import type { Weir } from '../../../../../src/client/types.ts'
import { topicByName } from '../../../../../src/lib/metadata/image.ts'
import { tierHeadOf } from '../../../../../src/lib/metadata/remote.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import { pick } from '../swarm-plan.ts'
import type { Swarm } from '../swarm.ts'

const TOPIC = 'branched'
const WITHIN_MS = 20_000
const CONFIGS = {
  'cleanup.policy': 'delete',
  'compression.type': 'producer',
  'local.retention.bytes': '0',
  'min.insync.replicas': '1',
  'remote.storage.enable': 'true',
  'retention.bytes': '-1',
  'retention.ms': '-1',
  'segment.bytes': '1024',
  'unclean.leader.election.enable': 'true'
}

/** The cluster must be idle and without faults. */
export async function runDeadBranch(swarm: Swarm, random: Random): Promise<void> {
  const { cluster, world } = swarm
  const store = cluster.network.objectStore
  const weir = await cluster.connect({ name: 'brancher' })
  const expect = (goal: string, holds: () => boolean) =>
    swarm.expectNo(goal, WITHIN_MS + cluster.recoveryTimeoutMs, () => (holds() ? undefined : TOPIC))
  await weir.admin.alterConfigs({ scope: 'broker', name: '' }, { unset: ['balance.mode'] })
  await weir.admin.createTopic({ name: TOPIC, partitions: 1, replicationFactor: 2, configs: CONFIGS })
  await weir.admin.waitForTopic(TOPIC, WITHIN_MS)
  const state = () => topicByName(cluster.image!, TOPIC)!.partitions[0]!
  const tierEnd = () => tierHeadOf(cluster.image!, cluster.image!.topicIdByName.get(TOPIC)!, 0).endOffset
  const values: string[] = []
  await write(weir, values, 'shared', 1 + random.below(8))
  const old = cluster.leaderOf(TOPIC)
  const next = cluster.node(`b${state().replicas.find((id) => id !== old.id)}`)
  next.kill()
  await write(weir, values, 'lonely', 1 + random.below(8))
  await world.sleep(pick(random, [0, 2_000]))
  const resumeOld = store.inject({ kind: 'unavailable', affects: ({ host }) => host === old.name })
  await write(weir, values, 'dead', 4 + random.below(8))
  const others = cluster.nodes.map(({ name }) => name)
  // The old leader's requests arrive before it can learn of the election.
  const healOut = cluster.split([old.name], others, 'out')
  const healIn = cluster.split([old.name], others, 'in')
  resumeOld()
  const resumeNext = store.inject({
    kind: 'unavailable',
    affects: ({ host, operation }) => host === next.name && operation === 'put'
  })
  next.start()
  await expect('the stale replica leads', () => state().leader === next.id)
  const finalEnd = tierEnd()
  await weir.close()
  const client = await cluster.connect({ name: 'brancher2' })
  const reconnect = cluster.split([old.name], ['brancher2'])
  const firstOffset = await write(client, values, 'alive', 1 + random.below(16))
  if (firstOffset < finalEnd) swarm.fail(`O4: a new leader writes at ${firstOffset}, but the tier ends at ${finalEnd}`)
  healOut()
  await world.sleep(1_000)
  for (const heal of [healIn, resumeNext, reconnect]) heal()
  await expect('the old leader is in sync', () => state().isr.length === 2)
  const lastOffset = await write(client, values, 'last', 6)
  await expect('the new branch is tiered', () => tierEnd() >= lastOffset)
  for (const _ of [old, next]) {
    const found: string[] = []
    for await (const { offset, value } of client.consumer({ topics: [TOPIC], from: 'start', until: 'end' }))
      found[offset] = Buffer.from(value!).toString().trim()
    if (found.join() !== values.join())
      swarm.fail(`O4: expected ${values.join()} after an unclean election, but read ${found.join()}`)
    const leader = cluster.leaderOf(TOPIC)
    leader.kill()
    await expect('the other replica leads', () => state().leader !== leader.id)
    leader.start()
    await expect('both replicas are in sync', () => state().isr.length === 2)
  }
  world.coverage.reached('bucket: a tiered partition has a dead branch')
  await client.close()
}

/** Replaces the end of `values`, which is indexed by offset, with the new records. Returns the offset of the first. */
async function write(weir: Weir, values: string[], prefix: string, count: number): Promise<number> {
  const producer = weir.producer()
  for (let index = 0; index < count; index++) {
    const { offset } = await producer.send({ topic: TOPIC, value: `${prefix}${index}`.padEnd(250) })
    values.length = offset
    values.push(`${prefix}${index}`)
  }
  await producer.close()
  return values.length - count
}
