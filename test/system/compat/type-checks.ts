// Generates compile-time assertions that this build's types are compatible with those of an earlier release.

import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import { builtPath } from '../../support/paths.ts'
import type { CompilerError } from './compile.ts'
import { TYPE_ENTRIES } from './take/types.ts'

/** Union types that occur only in results, so later releases may add values to them. */
const GROWING = /: (ErrorName|NodeState);/g
/** Union types whose documentation announces more values. They may gain values, but must keep the earlier ones. */
const EXTENSIBLE = ['FindingCode', 'HealthNoticeCode', 'HealthProblemCode', 'HistoryCause', 'HistoryType']
/** Classes with private members, whose instances a custom `Network` receives and passes on but cannot create. */
const PASSED_ON = /^export declare class (ClientMemory|Lease|MemoryBudget|MemoryPool) /gm

const METHOD = /^( {4})(\w+)(?=[(<])/gm

/** Writes the assertions to `directory`, and returns a function that explains a compiler error in them. */
export function typeChecks(types: string, directory: string): (complaint: CompilerError) => string {
  for (const file of readdirSync(types, { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.d.ts')) continue
    mkdirSync(dirname(join(directory, 'then', file)), { recursive: true })
    writeFileSync(join(directory, 'then', file), comparable(file, readFileSync(join(types, file), 'utf8')))
  }
  const entries = Object.entries(TYPE_ENTRIES).filter(([, entry]) => existsSync(join(types, entry)))
  const checks = entries.flatMap(([name, entry], index) =>
    [...checksOf(types, entry, index)].map(([what, code]) => ({ what: `${what} of '${name}'`, code }))
  )
  const imports = entries.flatMap(([name, entry], index) => [
    `import * as now${index} from '${name}'`,
    `import type * as then${index} from ${JSON.stringify(`./then/${entry.replace('.d.ts', '.js')}`)}`
  ])
  const prelude = [
    ...imports,
    'type All<Lost extends never> = Lost',
    'type Fits<Then, Now> = Now extends Then ? never : Then extends Now ? never : Now'
  ]
  writeFileSync(join(directory, 'checks.ts'), [...prelude, ...checks.map(({ code }) => code), ''].join('\n'))
  return ({ line, message }) => `${checks[line - prelude.length - 1]?.what ?? 'the test itself'}: ${message}`
}

/**
 * Rewrites declarations for structural comparison. Methods become function properties, because TypeScript checks method
 * parameters bivariantly. Private members are removed, because they make each class a distinct type. An
 * instance of a `PASSED_ON` class belongs to the current class, and must still have its earlier members.
 */
function comparable(file: string, declarations: string): string {
  // Up to release 0.4, the libraries were directly in `src`.
  const source = file.replace(/^base\//, 'lib/base/').replace('.d.ts', '.js')
  const current = JSON.stringify(builtPath(`module/src/${source}`))
  let text = declarations
    .replaceAll(/^ +#private;\n/gm, '')
    .replace(PASSED_ON, `export type $1 = import(${current}).$1 & Earlier$1;\ndeclare class Earlier$1 `)
    .replace(GROWING, ': string;')
    .replace(new RegExp(`^export type (${EXTENSIBLE.join('|')}) = `, 'gm'), "$&import('weir').$1 | ")
  for (const { index, 0: head, 1: indent, 2: name } of [...text.matchAll(METHOD)].toReversed()) {
    if (name === 'constructor') continue
    const from = index + head.length
    const end = endOfParameters(text, from)
    text = `${text.slice(0, index)}${indent}${name}: ${text.slice(from, end)} =>${text.slice(end + 1)}`
  }
  return text
}

function endOfParameters(text: string, from: number): number {
  let depth = 0
  for (let at = text.indexOf('(', from); ; at++) {
    if (text[at] === '(') depth++
    if (text[at] === ')' && --depth === 0) return at + 1
  }
}

/**
 * Yields compile-time checks for one entry point. Each exported function must stay compatible. Each exported type must
 * keep its members and stay assignable.
 */
function* checksOf(types: string, entry: string, index: number): Generator<readonly [what: string, code: string]> {
  const text = readFileSync(join(types, entry), 'utf8')
  const now = `now${index}`
  const then = `then${index}`
  const declared = [...text.matchAll(/^export declare function (\w+)/gm)].map(([, name]) => name!)
  for (const name of [...declared, ...reexported(text).filter(isFunction)]) {
    yield [`function ${name}`, `export const ${name}: typeof ${then}.${name} = ${now}.${name}`]
  }
  for (const name of exportedTypes(types, entry)) {
    const plain = name.replace(/<.*/, '')
    yield [
      `a member of ${plain}`,
      `export type Keys${index}${plain} = All<Exclude<keyof ${then}.${name}, keyof ${now}.${name}>>`
    ]
    if (EXTENSIBLE.includes(name)) {
      yield [`a value of ${name}`, `export type Values${name} = All<Exclude<${then}.${name}, ${now}.${name}>>`]
    }
    yield [`type ${plain}`, `export type Fits${index}${plain} = All<Fits<${then}.${name}, ${now}.${name}>>`]
  }
}

function exportedTypes(types: string, entry: string): string[] {
  const text = readFileSync(join(types, entry), 'utf8')
  const own = [...text.matchAll(/^export (?:interface|type) (\w+)(<)?/gm)].map(([, name, generic]) =>
    generic === undefined ? name! : `${name}<object>`
  )
  const named = reexported(text).filter((name) => !isFunction(name))
  const whole = [...text.matchAll(/^export type \* from '\.\/(.+)\.ts'/gm)].flatMap(([, file]) =>
    exportedTypes(types, join(dirname(entry), `${file}.d.ts`))
  )
  return [...own, ...named, ...whole]
}

function reexported(declarations: string): string[] {
  return [...declarations.matchAll(/^export (?:type )?\{ (.+) \} from/gm)].flatMap(([, names]) =>
    names!.replaceAll('type ', '').split(', ')
  )
}

function isFunction(name: string): boolean {
  return /^[a-z]/.test(name)
}
