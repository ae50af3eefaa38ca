// Tests that recovery does not rely on changes that are visible in the page cache but were never made durable.

import { expect } from 'chai'

import { encodePartitionMetadata } from '../../../../src/lib/storage/properties.ts'
import { World } from '../../../tools/sim/world.ts'
import { Machine, type Broker, type Fault } from './journal-machine.ts'
import { DIR } from './samples.ts'

const CONFIGS = [{ flushMode: 'sync' }] as const
const SEEDS = [1, 2, 3]

/** Runs `script` once per disk operation with a fault at that operation, and then calls `verify`. */
async function sweep(
  fault: Fault,
  script: (broker: Broker) => Promise<void>,
  verify: (machine: Machine, where: string) => Promise<void>
) {
  for (const seed of SEEDS) {
    for (let at = 0, operations = 1; at <= operations; at++) {
      const machine = new Machine(new World(seed), CONFIGS, fault, at)
      await machine.world.run(async () => {
        await machine.run(script)
        operations = machine.operations.length
        machine.heal()
        await verify(machine, `seed ${seed}, ${fault} at ${machine.operations[at]}`)
      })
    }
  }
}

const start = (broker: Broker) => broker.start()

describe('a power loss after a restart', () => {
  it('keeps the topic id if the previous process was killed while it created the partition', () =>
    sweep('kill', start, async (machine, where) => {
      await machine.run(async (broker) => {
        await broker.start()
        await broker.append(0)
      })
      machine.disk.losePower()
      const stored = Buffer.from(machine.disk.peek(`${DIR}/partition.metadata`)?.copy() ?? [])
      expect(stored.toString(), where).to.equal(encodePartitionMetadata(machine.models[0]!.topicId))
    }))

  it('does not undo a truncation that was interrupted by an I/O error @slow', () =>
    sweep(
      'I/O error',
      async (broker) => {
        await broker.start()
        for (let count = 0; count < 3; count++) await broker.append(0)
        await broker.saveRecoveryPoints()
        await broker.truncate(0, 2)
      },
      async (machine, where) => {
        await machine.run(start)
        const { values } = machine.models[0]!
        machine.disk.losePower()
        await machine.run(start)
        expect(machine.models[0]!.values, where).to.deep.equal(values)
      }
    ))
})
