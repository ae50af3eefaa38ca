// Conversations with the group and transaction coordinators.

import type { Conversation, Generator } from '../conversation.ts'
import { ClassicMembers } from './classic-members.ts'
import { ConsumerMembers } from './consumer-members.ts'
import { GroupScene, NO_MEMBER, type Action, type Identity } from './group-scene.ts'
import { TransactionalProducer } from './transactional-producer.ts'

/**
 * Returns the offset and group administration actions. Half of the conversations also commit offsets in transactions.
 */
async function groupActions(scene: GroupScene, sender: () => Identity): Promise<Action[]> {
  const actions = [...scene.offsetActions(sender), ...scene.adminActions()]
  if (scene.conversation.dice.chance(0.5)) return actions
  const producer = new TransactionalProducer(scene)
  await producer.initialize()
  return [...actions, ...producer.offsetActions(sender)]
}

function instanceIds({ dice }: Conversation): (string | null)[] {
  return dice.times(1, 3, (index) => (dice.chance(0.35) ? `instance-${index}` : null))
}

export const COORDINATORS: readonly Generator[] = [
  {
    name: 'offsets',
    weight: 1,
    async run(conversation) {
      const scene = await GroupScene.create(conversation)
      await conversation.repeat(15, 35, [
        ...(await groupActions(scene, () => scene.mistaken(NO_MEMBER, []))),
        [0.7, () => scene.changeTopic()]
      ])
    }
  },
  {
    name: 'classic-groups',
    weight: 2.5,
    async run(conversation) {
      const scene = await GroupScene.create(conversation)
      const members = new ClassicMembers(scene, instanceIds(conversation))
      await conversation.repeat(15, 35, [...members.actions(), ...(await groupActions(scene, () => members.sender()))])
    }
  },
  {
    name: 'consumer-groups',
    weight: 2.5,
    async run(conversation) {
      const scene = await GroupScene.create(conversation)
      const members = new ConsumerMembers(scene, instanceIds(conversation))
      await conversation.repeat(25, 60, [
        ...members.actions(),
        ...(await groupActions(scene, () => members.sender())),
        [0.5, () => scene.changeTopic().then(() => members.notice())]
      ])
    }
  },
  {
    name: 'group-migration',
    weight: 1,
    async run(conversation) {
      const { dice } = conversation
      const scene = await GroupScene.create(conversation)
      // The range assignor sorts by member id, so at most one id may be random.
      const classic = new ClassicMembers(scene, dice.some([null, 'classic-1', 'classic-2'], 1, 2))
      const consumers = new ConsumerMembers(scene, dice.some([null, 'consumer-1']), false)
      await classic.rebalance()
      await classic.rebalance()
      await conversation.repeat(15, 35, [
        ...consumers.actions(),
        ...classic.actions().map(([weight, run]): Action => [weight, () => run().then(() => consumers.notice())]),
        ...(await groupActions(scene, () => dice.pick([classic, consumers]).sender()))
      ])
    }
  },
  {
    name: 'transactions',
    weight: 3,
    async run(conversation) {
      const scene = await GroupScene.create(conversation)
      const producer = new TransactionalProducer(scene)
      const sender = () => scene.mistaken(NO_MEMBER, [])
      if (conversation.dice.chance(0.95)) await producer.initialize()
      await conversation.repeat(20, 50, [
        ...producer.recordActions(),
        ...producer.offsetActions(sender),
        ...scene.offsetActions(sender),
        [0.4, () => scene.changeTopic()]
      ])
    }
  }
]
