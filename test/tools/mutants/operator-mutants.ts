// Mutants that lose data or availability when an operator restores, clones, unmounts or copies data directories.

import type { Mutant } from './mutant.ts'

export const OPERATOR_MUTANTS: readonly Mutant[] = [
  {
    id: 620,
    title: 'two brokers on one host count as two witnesses',
    breaks: 'D1',
    tool: 'cluster',
    budget: 200,
    edits: [
      {
        file: 'controller/state/log-comparison.ts',
        find: '(spansHosts(image, ids) || !spansHosts(image, replicas))',
        replace: 'true'
      }
    ]
  },
  {
    id: 621,
    title: 'every copy of a data directory counts as a restart of its broker',
    breaks: 'V1, V4',
    tool: 'cluster',
    budget: 50,
    edits: [
      {
        file: 'controller/state/directory-lineage.ts',
        find: 'if (directoryEpoch === undefined || before.directoryEpoch === undefined) return true',
        replace: 'return true'
      },
      {
        file: 'controller/state/directory-lineage.ts',
        find: 'const isRestart =',
        replace: 'if (isCurrent) return undefined\nconst isRestart ='
      }
    ]
  },
  {
    id: 622,
    title: 'a returning volume does not regain its eligibility',
    breaks: 'V3',
    tool: 'cluster',
    budget: 200,
    edits: [
      {
        file: 'controller/state/leaders/displaced-replicas.ts',
        find: ', entry]',
        replace: ']'
      }
    ]
  },
  {
    id: 623,
    title: 'segments that the layout does not list are loaded',
    breaks: 'V2, S12',
    tool: 'cluster',
    budget: 300,
    edits: [
      {
        file: 'src/lib/storage/leftover-files.ts',
        find: 'base < completeBefore',
        replace: 'false'
      }
    ]
  }
]
