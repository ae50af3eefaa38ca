// Splits a list into consecutive parts of a limited size.

/** An item that exceeds `sizeMax` gets a part of its own. Every size must be positive. */
export function splitBySize<T>(items: readonly T[], sizeOf: (item: T) => number, sizeMax: number): T[][] {
  const parts: T[][] = []
  let room = 0
  for (const item of items) {
    const size = sizeOf(item)
    if (size > room) {
      parts.push([])
      room = sizeMax
    }
    parts.at(-1)!.push(item)
    room -= size
  }
  return parts
}
