// Mutants of mirrors, which the simulator must detect in swarm mode.

import type { Mutant } from './mutant.ts'

export const MIRROR_MUTANTS: readonly Mutant[] = [
  {
    id: 700,
    title: 'local producers inherit the sequence numbers of copied batches',
    breaks: 'W1, X8',
    tool: 'swarm',
    budget: 100,
    features: 'only mirrors',
    edits: [
      {
        file: 'broker/log/producer/producer-state.ts',
        find: 'if (this.#isCopy(bytes, at, marker)) return',
        replace: 'if (this.#isCopy(bytes, at, marker) && isTransactional(bytes, at)) return'
      }
    ]
  },
  {
    id: 701,
    title: 'a copied group offset has a leader epoch that the copy has not reached',
    breaks: 'X6',
    tool: 'swarm',
    budget: 100,
    features: 'only mirrors',
    edits: [{ file: 'broker/group/offsets/mirrored-offsets.ts', find: 'leaderEpoch: -1', replace: 'leaderEpoch: 3' }],
    note: "The source's epoch never reaches the coordinator, so a typical value stands for it."
  },
  {
    id: 702,
    title: 'a copied group offset may be ahead of the copied records',
    breaks: 'X6',
    tool: 'swarm',
    budget: 100,
    features: 'only mirrors',
    edits: [
      {
        file: 'broker/features/mirror/groups/group-plan.ts',
        find: 'Math.min(one.offset, end.offset)',
        replace: 'one.offset'
      }
    ]
  },
  {
    id: 703,
    title: 'a mirror overwrites the offsets of a group that has moved',
    breaks: 'X6',
    tool: 'swarm',
    budget: 100,
    features: 'only mirrors',
    edits: [
      {
        file: 'broker/group/offsets/mirrored-offsets.ts',
        find: 'this.#stored(groupId, topic).some(({ isCopied }) => isCopied !== true) ||',
        replace: ''
      }
    ]
  },
  {
    id: 704,
    title: 'a forced promotion leaves copied transactions open',
    breaks: 'X3',
    tool: 'swarm',
    budget: 100,
    features: 'only mirrors,old transactions,new transactions',
    edits: [
      {
        file: 'broker/replica/copy-writer.ts',
        find: 'if (!this.#mustAbort) return undefined',
        replace: 'if (!this.isMirrored || !this.#mustAbort) return undefined'
      }
    ]
  },
  {
    id: 705,
    title: 'a lagging mirror does not check for purged tombstones',
    breaks: 'X2, X9',
    tool: 'swarm',
    budget: 100,
    features: 'only mirrors,compaction,-retention,-trim,-re-created topic',
    edits: [
      {
        file: 'broker/features/mirror/fetch/source-link.ts',
        find: 'batches.hasHoles && this.mayMissPurges',
        replace: 'false'
      }
    ]
  },
  {
    id: 706,
    title: 'a copy stops because the source has compacted its last batch',
    breaks: 'X4',
    tool: 'swarm',
    budget: 100,
    features: 'only mirrors,compaction',
    edits: [
      {
        file: 'broker/features/mirror/fetch/source-link.ts',
        find: "if (result === 'different')",
        replace: "if (result !== 'same')"
      }
    ]
  },
  {
    id: 707,
    title: 'a copy does not follow the log start of its source',
    breaks: 'X9',
    tool: 'swarm',
    budget: 100,
    features: 'only mirrors,trim',
    edits: [
      {
        file: 'broker/features/mirror/fetch/source-link.ts',
        find: 'this.#deps.spawn(this.copy.leader.copies.followSourceStart(this.#sourceStart))',
        replace: ''
      }
    ]
  },
  {
    id: 708,
    title: 'a standby does not copy the states of jobs',
    breaks: 'F4',
    tool: 'swarm',
    budget: 10,
    features: 'only failback',
    edits: [
      {
        file: 'broker/features/mirror/queues/job-copier.ts',
        find: "return supports(image, 'queueHolds') && (await source.isWeir())",
        replace: 'return false'
      }
    ]
  },
  {
    id: 709,
    title: "a standby neither follows nor compares its source's schemas",
    breaks: 'F3',
    tool: 'swarm',
    budget: 10,
    features: 'only failback',
    edits: [
      {
        file: 'broker/features/mirror/schemas/preview-schemas.ts',
        find: 'if ((schemaMirrorOf(deps.image())?.name ?? name) !== name) return NOT_FOLLOWED if ((await readRevision',
        replace: 'return NOT_FOLLOWED; if ((await readRevision'
      },
      { file: 'broker/features/mirror/compare/comparison.ts', find: 'schemas: compareSchemas', replace: '' }
    ],
    note: 'With the comparison, the promotion is refused, which violates F6.'
  },
  {
    id: 710,
    title: 'a promotion ignores that a group has committed in both clusters',
    breaks: 'F2',
    tool: 'swarm',
    budget: 10,
    features: 'only failback',
    edits: [
      {
        file: 'broker/features/mirror/compare/groups.ts',
        find: 'if (!hasMoved) return undefined',
        replace: 'return undefined'
      }
    ]
  }
]
