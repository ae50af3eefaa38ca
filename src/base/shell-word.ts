// Quotes text for a command line that is printed for the user to run.

/** Returns `value` as one word of a POSIX shell. */
export function shellWord(value: string): string {
  return /^[\w./:,@%+=-]+$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`
}
