// Markdown as the manual uses it: tables written, and headings, links and blocks of code found.

export function table(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
  return [line(heads), `|${':--|'.repeat(heads.length)}`, ...rows.map(line)].join('\n')
}

export function code(text: string): string {
  return text === '' ? '' : `\`${text}\``
}

/** Lines outside of fenced code, where `#` is a heading and `[…](…)` a link. */
function prose(text: string): readonly string[] {
  let fenced = false
  return text.split('\n').filter((line) => {
    const isFence = line.trimStart().startsWith('```')
    if (isFence) fenced = !fenced
    return !fenced && !isFence
  })
}

/** The names by which GitHub links to the headings of a page. */
export function anchors(text: string): ReadonlySet<string> {
  const found = new Set<string>()
  for (const line of prose(text)) {
    const heading = /^#{1,6} (.+)$/.exec(line)?.[1]
    if (heading === undefined) continue
    const name = heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\p{M}_ -]/gu, '')
      .replaceAll(' ', '-')
    let unique = name
    for (let copy = 1; found.has(unique); copy++) unique = `${name}-${copy}`
    found.add(unique)
  }
  return found
}

/** Targets of all links that lead to no other site. */
export function localLinks(text: string): readonly string[] {
  const withoutCode = prose(text).map((line) => line.replaceAll(/`[^`]*`/g, ''))
  return withoutCode
    .flatMap((line) => [...line.matchAll(/\]\(([^)\s]+)\)/g)].map((match) => match[1]!))
    .filter((target) => !/^[a-z]+:/.test(target))
}

/** The contents of fenced blocks in one language. */
export function codeBlocks(text: string, language: string): readonly string[] {
  return [...text.matchAll(/^```(\S*)\n(.*?)^```$/gms)]
    .filter((match) => match[1] === language)
    .map((match) => match[2]!)
}
