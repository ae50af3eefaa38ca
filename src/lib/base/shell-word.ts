// Quotes text for a command line that is printed for the user to run.

/** Returns `value` as one word of a POSIX shell. */
export function shellWord(value: string): string {
  return /^[\w./:,@%+=-]+$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`
}

/** Returns a `weir` command in backticks. `name` comes from a user, so it is quoted and cannot act as an option. */
export function command(words: string, name: string, options = ''): string {
  const parts = name.startsWith('-') ? [options, '--', shellWord(name)] : [shellWord(name), options]
  return `\`${['weir', words, ...parts].filter((part) => part !== '').join(' ')}\``
}
