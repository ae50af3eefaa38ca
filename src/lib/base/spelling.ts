// Finds the closest match for a misspelled name, for "did you mean" hints.

/** Returns the most similar name, or undefined if its edit distance exceeds `maxDistance`. */
export function nearest(names: readonly string[], name: string, maxDistance = 3): string | undefined {
  if (name.length > 100) return undefined
  const ranked = names
    .filter((candidate) => Math.abs(candidate.length - name.length) <= maxDistance)
    .map((candidate) => ({ candidate, distance: editDistance(candidate, name, maxDistance) }))
    .sort((a, b) => a.distance - b.distance || (a.candidate < b.candidate ? -1 : 1))
  const best = ranked[0]
  return best !== undefined && best.distance <= maxDistance ? best.candidate : undefined
}

/** True if at most `edits` edits turn `a`, from index `i`, into `b`, from index `j`. Fast if `edits` is 1 or 2. */
export function isNear(a: string, b: string, edits: number, i = 0, j = 0): boolean {
  if (Math.abs(a.length - i - (b.length - j)) > edits) return false
  if (i >= a.length || j >= b.length) return true
  if (a[i] === b[j]) return isNear(a, b, edits, i + 1, j + 1)
  return (
    edits > 0 &&
    (isNear(a, b, edits - 1, i + 1, j + 1) ||
      isNear(a, b, edits - 1, i + 1, j) ||
      isNear(a, b, edits - 1, i, j + 1) ||
      (a[i] === b[j + 1] && a[i + 1] === b[j] && isNear(a, b, edits - 1, i + 2, j + 2)))
  )
}

/**
 * Counts insertions, deletions, substitutions, and swaps of adjacent characters. Stops early with `max + 1` once the
 * distance must exceed `max`, because one request can ask for a thousand hints.
 */
function editDistance(a: string, b: string, max: number): number {
  let beforePrevious: number[] = []
  let previous = Array.from({ length: b.length + 1 }, (_, index) => index)
  for (let row = 1; row <= a.length; row++) {
    const current = [row]
    for (let column = 1; column <= b.length; column++) {
      const substitution = previous[column - 1]! + (a[row - 1] === b[column - 1] ? 0 : 1)
      const isSwap = row > 1 && column > 1 && a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1]
      current.push(
        Math.min(
          previous[column]! + 1,
          current[column - 1]! + 1,
          substitution,
          isSwap ? beforePrevious[column - 2]! + 1 : Infinity
        )
      )
    }
    if (Math.min(...current) > max) return max + 1
    beforePrevious = previous
    previous = current
  }
  return previous[b.length]!
}
