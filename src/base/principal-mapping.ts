// Kafka's `ssl.principal.mapping.rules`: turns the distinguished name of a certificate into a user name.

import { weirError } from './error-code.ts'

/** Returns undefined when no rule matches. */
export type PrincipalMapping = (distinguishedName: string) => string | undefined

/** One rule, or none, and the comma after it. */
const RULE = /^\s*(?:(DEFAULT)|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?))?\s*(?:,|$)/
const IGNORE_CASE = '(?i)'

/** Throws WeirError INVALID_CONFIG. */
export function parsePrincipalMapping(text: string): PrincipalMapping {
  const rules: PrincipalMapping[] = []
  for (let rest = text; rest !== ''; ) {
    const match = RULE.exec(rest)
    if (match === null) throw invalidRule(rest, 'expected DEFAULT or RULE:pattern/replacement/[LU]')
    const [whole, isDefault, pattern, replacement = '', letterCase = ''] = match
    if (isDefault !== undefined) rules.push((name) => name)
    if (pattern !== undefined) rules.push(createRule(pattern, replacement, letterCase))
    rest = rest.slice(whole.length)
  }
  return (name) => {
    for (const rule of rules) {
      const user = rule(name)
      if (user !== undefined) return user
    }
    return undefined
  }
}

function createRule(pattern: string, replacement: string, letterCase: string): PrincipalMapping {
  const everywhere = compile(pattern)
  const whole = new RegExp(`^(?:${everywhere.source})$`, everywhere.flags.replace('g', ''))
  return (name) => {
    if (!whole.test(name)) return undefined
    // As in Kafka, the whole name must match, and then every match within it is replaced.
    let user = ''
    let end = 0
    for (const match of name.matchAll(everywhere)) {
      user += name.slice(end, match.index) + expand(replacement, match)
      end = match.index + match[0].length
    }
    user += name.slice(end)
    return letterCase === 'L' ? user.toLowerCase() : letterCase === 'U' ? user.toUpperCase() : user
  }
}

/**
 * The flag `u` rejects syntax that only Java has, such as `\Q`, which would otherwise match something else. It also
 * rejects escaped punctuation, so that is written as code points.
 */
function compile(pattern: string): RegExp {
  const ignoresCase = pattern.startsWith(IGNORE_CASE)
  const source = pattern
    .slice(ignoresCase ? IGNORE_CASE.length : 0)
    .replaceAll(/\\(.)/gu, (escape, char: string) =>
      /[A-Za-z0-9]/.test(char) ? escape : `\\u{${char.codePointAt(0)!.toString(16)}}`
    )
  try {
    return new RegExp(source, ignoresCase ? 'giu' : 'gu')
  } catch (error) {
    throw invalidRule(pattern, (error as Error).message)
  }
}

/** Java's replacement syntax: `$1`, `${name}` and backslash escapes. A reference to a missing group stays as it is. */
function expand(replacement: string, match: RegExpMatchArray): string {
  return replacement.replaceAll(/\\(.)|\$\{(\w+)\}|\$\d+/g, (text, char?: string, name?: string) => {
    if (char !== undefined) return char
    if (name !== undefined)
      return match.groups !== undefined && name in match.groups ? (match.groups[name] ?? '') : text
    const digits = text.slice(1)
    for (let length = digits.length; length > 0; length--) {
      const group = Number(digits.slice(0, length))
      if (group < match.length) return (match[group] ?? '') + digits.slice(length)
    }
    return text
  })
}

function invalidRule(rule: string, why: string): Error {
  return weirError(
    'INVALID_CONFIG',
    `invalid rule ${JSON.stringify(rule)} in ssl.principal.mapping.rules: ${why}`,
    'an example: RULE:^CN=(.*?),OU=Services.*$/$1/L,DEFAULT'
  )
}
