// The producer ids that succeed a Publish token's ids when its epochs run out. They are derived instead of allocated, so
// that a partition can tell from two ids alone that one has replaced the other.
//
// An allocated id is generation 0 of its family, which is the id's low 34 bits. Later generations start at 2^52, far
// above any id that a controller allocates.

const DERIVED_FROM = 2 ** 52
const FAMILIES = 2 ** 34
/** The generations wrap around after 8 billion calls. By then, the first ones have expired in every partition. */
const GENERATIONS = 250_000

export function isDerived(id: number): boolean {
  return id >= DERIVED_FROM
}

export function familyOf(id: number): number {
  return id % FAMILIES
}

function generationOf(id: number): number {
  return isDerived(id) ? 1 + Math.floor((id - DERIVED_FROM) / FAMILIES) : 0
}

export function nextGeneration(id: number): number {
  return DERIVED_FROM + (generationOf(id) % GENERATIONS) * FAMILIES + familyOf(id)
}

/** Compares two ids of one family. */
export function isLaterGeneration(id: number, other: number): boolean {
  if (!isDerived(id) || !isDerived(other)) return isDerived(id)
  const distance = (generationOf(id) - generationOf(other) + GENERATIONS) % GENERATIONS
  return distance > 0 && distance < GENERATIONS / 2
}
