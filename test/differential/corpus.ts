// Conversations with Kafka that are kept in the repository, so that Weir can be compared with them without Java.

import { readFileSync, writeFileSync } from 'node:fs'
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib'

import { repoPath } from '../support/paths.ts'
import { cellsOf } from './coverage.ts'
import { fromJson, toJson, type Exchange } from './script.ts'

/** `random`: generated conversations, chosen for their coverage. `regressions`: those that once showed a difference. */
export type CorpusName = 'random' | 'regressions'

export interface Stored { readonly title: string; readonly exchanges: readonly Exchange[] }

const pathOf = (name: CorpusName) => repoPath(`test/differential/corpus/${name}.json.br`)

export function readCorpus(name: CorpusName): readonly Stored[] {
  return fromJson(brotliDecompressSync(readFileSync(pathOf(name))).toString()) as Stored[]
}

export function writeCorpus(name: CorpusName, conversations: readonly Stored[]): void {
  writeFileSync(pathOf(name), brotliCompressSync(toJson(conversations)))
}

/** A few of `all` that between them have every error of every API, and a success in every version that had one. */
export function covering(all: readonly Stored[]): Stored[] {
  const candidates = all.map((stored) => ({
    stored, goals: new Set(cellsOf(stored.exchanges).map(({ api, version, error }) => (
      `${api} ${error === 'NONE' ? version : error}`))) }))
  const chosen: Stored[] = []
  for (;;) {
    const [best] = candidates.sort((a, b) => b.goals.size - a.goals.size)
    if (best === undefined || best.goals.size === 0) return chosen
    chosen.push(best.stored)
    for (const goal of [...best.goals]) for (const { goals } of candidates) goals.delete(goal)
  }
}
