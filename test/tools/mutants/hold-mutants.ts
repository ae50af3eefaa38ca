// Mutants of the hold and the delivery order of queues, which the simulator must detect in swarm mode.

import type { Mutant, SourceEdit } from './mutant.ts'

const HOLDS = 'broker/share/hold/queue-holds.ts'
const STATES = 'broker/share/record-states.ts'

function mutant(id: number, title: string, breaks: string, feature: string, edit: SourceEdit): Mutant {
  const features = `only queues,-finalized upgrade,-retention,-trim,${feature}`
  return { id, title, breaks, tool: 'swarm', budget: 30, features, edits: [edit] }
}

export const HOLD_MUTANTS: readonly Mutant[] = [
  mutant(140, 'a follower applies retention without waiting for its leader', 'Q11', 'retention', {
    file: HOLDS,
    find: 'return [AWAITS_LEADER, {',
    replace: 'return [{'
  }),
  mutant(141, "a queue's hold does not stop compaction", 'Q1', 'compaction', {
    file: HOLDS,
    find: "kind: 'queue', name, offset, blocks: RECORD_REMOVAL",
    replace: "kind: 'queue', name, offset, blocks: ['logStart']"
  }),
  mutant(142, 'trimmed jobs are not recorded as lost', 'V5', 'trim', {
    file: STATES,
    find: 'this.losses = withLoss(',
    replace: 'withLoss('
  }),
  mutant(143, 'the deletion of finished jobs is recorded as a loss', 'V6', 'retention', {
    file: STATES,
    find: 'if (logStartOffset <= (this.#runs[0]?.first ?? this.#endOffset)) return 0',
    replace: `if (logStartOffset > 0 && !this.hasNoted) {
        this.hasNoted = true
        this.noteLost('deleted', { first: 0, last: logStartOffset - 1 })
      }
      if (logStartOffset <= (this.#runs[0]?.first ?? this.#endOffset)) return 0`
  }),
  mutant(144, 'a deferred job goes before the jobs that were ready earlier', 'Q12', '', {
    file: 'broker/share/schedule/ready-order.ts',
    find: 'backlogEnd: this.#arrivals.endAt(readyMs)',
    replace: 'backlogEnd: 0'
  }),
  mutant(145, "a queue's hold does not advance while the leader stays the same", 'Q13', 'retention', {
    file: HOLDS,
    find: 'led.report = report',
    replace: 'led.report = report && { ...report, holds: led.report?.holds ?? report.holds }'
  }),
  mutant(146, 'a dead job does not block its key', 'Q6', '', {
    file: 'broker/share/dead/blocked-keys.ts',
    find: 'this.size === 0 ? Infinity : this.#byKey.firstOf(keyHash)',
    replace: 'Infinity'
  })
]
