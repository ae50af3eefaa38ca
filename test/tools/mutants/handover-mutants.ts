// Mutants of the flow control and the handovers of Subscribe, which the simulator must detect in handover seeds.

import type { Mutant, SourceEdit } from './mutant.ts'

const MEMBER = 'broker/features/records/subscribe/subscriber-member.ts'

const LEAVE_AT_ONCE: SourceEdit = {
  file: 'broker/features/records/feature.ts',
  find: 'duringDrain: (drained, timeoutMs) => subscriptions.handOver(drained, timeoutMs),',
  replace: ''
}
const NO_PACING: SourceEdit = {
  file: 'broker/features/records/subscribe/ack-window.ts',
  find: 'isPaced ? new Pace() : undefined',
  replace: 'undefined'
}

function mutant(id: number, title: string, breaks: string, ...edits: readonly SourceEdit[]): Mutant {
  return { id, title, breaks, tool: 'swarm', budget: 30, features: 'only handovers', edits }
}

export const HANDOVER_MUTANTS: readonly Mutant[] = [
  mutant(790, 'members are not paced, and leave their group at once at a shutdown', 'H1', LEAVE_AT_ONCE, NO_PACING),
  mutant(791, 'members leave their group at once at a shutdown', 'H1', LEAVE_AT_ONCE),
  mutant(792, 'members are not paced', 'H4', NO_PACING),
  mutant(793, 'the partitions of a busy member are not held after a shutdown', 'H1', {
    file: 'broker/features/records/subscribe/subscriptions.ts',
    find: "supports(this.#deps.image(), 'subscriberHandover')",
    replace: 'false'
  }),
  mutant(794, 'an ack does not restart the ack timeout', 'H1, H3', {
    file: MEMBER,
    find: 'this.#progressMs = this.#stream.clock.monotonicMs() if (partition === undefined) return',
    replace: 'if (partition === undefined) return'
  }),
  mutant(795, 'discarded records are not delivered again', 'H2', {
    file: MEMBER,
    find: 'this.#member.rewind()',
    replace: ''
  })
]
