// Puts items into a random order that depends only on the seed.

import type { Random } from '../../lib/ports.ts'

export function shuffled<T>(items: Iterable<T>, random: Random): T[] {
  const result: T[] = []
  for (const item of items) result.splice(random.below(result.length + 1), 0, item)
  return result
}
