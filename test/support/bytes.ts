// Converts between strings and UTF-8 bytes, so that tests can use readable keys and values.

export function bytes(content: string): Uint8Array {
  return new TextEncoder().encode(content)
}

export function text(content: Uint8Array): string {
  return new TextDecoder().decode(content)
}
