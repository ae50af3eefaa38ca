// Recorded requests and Kafka's responses to them. The recordings are kept in the repository, so that Weir's responses
// can be compared with Kafka's without running Java.

import { readFileSync, writeFileSync } from 'node:fs'
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib'

import { repoPath } from '../../support/paths.ts'
import { cellsOf } from './coverage.ts'
import { structsIn } from './difference-patterns.ts'
import { fromJson, toJson, type Exchange } from './script.ts'

/**
 * `random` holds generated conversations that were selected for coverage. `regressions` holds conversations that
 * exposed a bug.
 */
export type CorpusName = 'random' | 'regressions'

export interface StoredConversation {
  readonly title: string
  readonly exchanges: readonly Exchange[]
}

const pathOf = (name: CorpusName) => repoPath(`test/tools/differential/corpus/${name}.json.br`)

export function readCorpus(name: CorpusName): readonly StoredConversation[] {
  return fromJson(brotliDecompressSync(readFileSync(pathOf(name))).toString()) as StoredConversation[]
}

export function writeCorpus(name: CorpusName, conversations: readonly StoredConversation[]): void {
  writeFileSync(pathOf(name), brotliCompressSync(toJson(conversations)))
}

/**
 * Returns the coverage goals that a conversation reaches. There is one goal for each pair of API and error code, one
 * for each API version that succeeded, two for each topic setting that was accepted (with 0, which often disables it, and
 * with another value), and one for each delivery count in a share group.
 */
function goalsOf({ exchanges }: StoredConversation): Set<string> {
  const structs = structsIn(exchanges.map(({ outcome }) => outcome))
  const settings = structs.filter((one) => one['configSource'] === 1)
  return new Set([
    ...settings.map(({ name, value }) => `${String(name)} ${value === '0' ? 'zero' : 'nonzero'}`),
    ...structs.filter((one) => 'deliveryCount' in one).map(({ deliveryCount }) => `delivery ${String(deliveryCount)}`),
    ...cellsOf(exchanges).map(({ api, version, error }) => `${api} ${error === 'NONE' ? version : error}`)
  ])
}

/** Greedily selects a small subset of `all` that reaches the same coverage goals. */
export function selectCovering(all: readonly StoredConversation[]): StoredConversation[] {
  const candidates = all.map((stored) => ({ stored, goals: goalsOf(stored) }))
  const chosen: StoredConversation[] = []
  for (;;) {
    const [best] = candidates.sort((a, b) => b.goals.size - a.goals.size)
    if (best === undefined || best.goals.size === 0) return chosen
    chosen.push(best.stored)
    for (const goal of [...best.goals]) for (const { goals } of candidates) goals.delete(goal)
  }
}
