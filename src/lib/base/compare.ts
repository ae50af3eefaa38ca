// Comparisons for sorting and equality.

export function byNumber(a: number, b: number): number {
  return a - b
}

export function byText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}

export function isSameList<T>(one: readonly T[] | undefined, other: readonly T[]): boolean {
  return one?.length === other.length && one.every((item, index) => item === other[index])
}
