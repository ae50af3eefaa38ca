// Mutants of the three rules in docs/internals/fault-model.md, and of retention.

import type { Mutant } from './mutant.ts'

export const DISK_FAULT_MUTANTS: readonly Mutant[] = [
  {
    id: 600,
    title: 'a follower erases committed records to settle a conflict',
    breaks: 'D2 (rule 1)',
    tool: 'cluster',
    budget: 300,
    note: 'The loss is still reported, so only a conflict after a clean election reveals this mutant.',
    edits: [
      {
        file: 'controller/state/missing-records.ts',
        find: 'if (isOverruled) return',
        replace: 'return'
      }
    ]
  },
  {
    id: 601,
    title: 'after an outage, the first eligible replica leads without a comparison',
    breaks: 'D1 (rule 2)',
    tool: 'cluster',
    budget: 200,
    edits: [
      {
        file: 'controller/state/leaders/recovery-elections.ts',
        find: 'const hasWaited =',
        replace: `const first = logs.find(({ brokerId }) => eligibleOf(old).includes(brokerId))
          if (first !== undefined) return { leader: first.brokerId, isr: [first.brokerId] }
          const hasWaited =`
      }
    ]
  },
  {
    id: 602,
    title: 'the base offset and the leader epoch of a stored batch are not verified',
    breaks: 'S9, D4 (rule 3)',
    tool: 'cluster',
    budget: 200,
    edits: [
      { file: 'broker/log/segment/corruption.ts', find: 'return epoch === known ||', replace: 'return true ||' },
      {
        file: 'broker/log/segment/corruption.ts',
        find: 'const base = baseOffsetAfter(before.offset, expected.gaps)',
        replace: 'const base = baseOffset(bytes, at)'
      }
    ]
  },
  {
    id: 603,
    title: 'retention judges the age of a segment by its first record',
    breaks: 'P15',
    tool: 'swarm',
    budget: 40,
    edits: [
      {
        file: 'broker/log/retention.ts',
        find: 'isExpired(input, segment.newestMs,',
        replace: 'isExpired(input, segment.firstTimestamp ?? segment.newestMs,'
      }
    ]
  },
  {
    id: 604,
    title: 'a corrupt range is marked as repaired without being overwritten',
    breaks: 'D4, D5',
    tool: 'cluster',
    budget: 100,
    edits: [
      {
        file: 'broker/log/repair/segment-repair.ts',
        find: 'segment.overwrite(range, position, bytes)',
        replace: 'return'
      }
    ]
  }
]
