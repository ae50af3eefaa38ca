// Lists partition moves page by page. One response with a long queue of moves would block the active controller for
// longer than its election timeout.

import type { TopicPartition } from './topic-partition.ts'

interface PageRequest {
  readonly topics: readonly string[]
  readonly paged: true
  readonly afterTopic?: string
  readonly afterPartition?: number
}

/** Returns the moves of `topics`, or of all topics if the list is empty. */
export async function listAllMoves<Move extends TopicPartition>(
  fetchPage: (
    request: PageRequest
  ) => Promise<{ readonly moves: readonly Move[]; readonly more?: boolean | undefined }>,
  topics: readonly string[]
): Promise<readonly Move[]> {
  // A node of release 0.2 ignores the position and returns all moves, so a response can repeat earlier pages.
  const byPartition = new Map<string, Move>()
  for (let request: PageRequest = { topics, paged: true }; ;) {
    const { more, moves } = await fetchPage(request)
    for (const move of moves) byPartition.set(`${move.topic}:${move.partition}`, move)
    const last = moves.at(-1)
    if (more !== true || last === undefined) return [...byPartition.values()]
    request = { ...request, afterTopic: last.topic, afterPartition: last.partition }
  }
}
