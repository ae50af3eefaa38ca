// The error for a record batch that exceeds a limit on its decompressed size.

export function tooLarge(codec: string, maxBytes: number): RangeError {
  return new RangeError(`${codec} data expands to more than ${maxBytes} bytes`)
}
