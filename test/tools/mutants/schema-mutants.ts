// Mutants of the schema registry, which the simulator must detect in swarm mode.

import type { Mutant, SourceEdit } from './mutant.ts'

const SHARD = 'broker/features/schema/registry-shard.ts'

function mutant(id: number, title: string, breaks: string, edit: SourceEdit, features = 'only schemas'): Mutant {
  return { id, title, breaks, tool: 'swarm', budget: 100, features, edits: [edit] }
}

export const SCHEMA_MUTANTS: readonly Mutant[] = [
  mutant(740, 'the registry acknowledges a change before it is committed', 'Y1, Y3', {
    file: SHARD,
    find: 'const replayed = this.#replayed',
    replace: 'if (writes.length > 0 && writes.every((one) => one.isAppended)) return; const replayed = this.#replayed'
  }),
  mutant(741, 'the registry reads without confirming its leadership', 'Y3, Y4', {
    file: SHARD,
    find: ': this.#log.readBarrier()',
    replace: ': this.#log.awaitReplication()'
  }),
  mutant(742, 'a new coordinator derives the next schema id from the ids in use', 'Y1', {
    file: SHARD,
    find: 'const lost = this.state.dropOrphans()',
    replace: `this.state.highestId = Math.max(0, ...[...this.state.schemas.keys()].filter((id) => this.state.hasText(id)))
      const lost = this.state.dropOrphans()`
  }),
  mutant(743, 'a registration does not check its references again at the append', 'Y7', {
    file: 'broker/features/schema/registration.ts',
    find: 'checkPreconditions() const version =',
    replace: 'const version ='
  }),
  mutant(744, 'registrations under one subject run concurrently', 'Y3, Y6', {
    file: SHARD,
    find: 'lock.queue.run(task)',
    replace: 'task()'
  }),
  mutant(
    745,
    'a restored registry continues with the next schema id',
    'Y1',
    { file: 'broker/features/schema/id-assignment.ts', find: 'image.schemaIdSkips ?? 0', replace: '0' },
    'only schemas,bucket restore'
  )
]
