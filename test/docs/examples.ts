// Finds the command lines in examples of the manual, and those of their commands and options that do not exist.

import type { Command } from 'commander'

import { tree } from './command-line.ts'
import { codeBlocks } from './markdown.ts'

/** The words behind `weir` in each command of the blocks marked `sh`. */
export function commandLines(text: string): readonly (readonly string[])[] {
  return codeBlocks(text, 'sh')
    .flatMap((block) => block.replaceAll('\\\n', ' ').split('\n'))
    .flatMap((line) => line.replace(/(^|\s)#.*/, '').split(/[|;&>]+/))
    .flatMap((part) => {
      const words = /(?:^|\s)weir\s+(.+)$/.exec(part)?.[1]
      return words === undefined ? [] : [words.trim().split(/\s+/)]
    })
}

export function unknownIn(words: readonly string[]): readonly string[] {
  const path: Command[] = [tree]
  for (const word of words) {
    const nouns = path.at(-1)!.commands
    if (nouns.length === 0 || word.startsWith('-')) break
    const next = nouns.find((command) => command.name() === word)
    if (next === undefined) return [words.slice(0, path.length).join(' ')]
    path.push(next)
  }
  const flags = new Set(path.flatMap(({ options }) => options.flatMap(({ short, long }) => [short, long])))
  return words
    .filter((word) => /^--?[a-z]/.test(word))
    .map((word) => word.split('=')[0]!)
    .filter((flag) => !flags.has(flag) && !['--help', '--version'].includes(flag))
}
