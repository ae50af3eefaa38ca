// Formats conversations and differences as readable text.

import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import { decodeBatches } from './batches.ts'
import type { Difference, Divergence } from './compare.ts'
import { identityOf, NOW } from './fields.ts'
import {
  apiNamed,
  inVersion,
  isStruct,
  OWN,
  requestOf,
  type Exchange,
  type StepOutcome,
  type RequestStep
} from './script.ts'

const CONTEXT_CHARS = 400
const LINE_CHARS = 1_500
const TEXT_CHARS = 60
const DIFFERENCES_MAX = 8
const ERROR_NAMES = new Map<number, string>(Object.entries(ErrorCode).map(([name, code]) => [code, name]))

export function errorText(code: number): string {
  return ERROR_NAMES.get(code) ?? `error ${code}`
}

export function printDivergence({ exchanges, weir, differences }: Divergence): string {
  const last = requestOf(
    exchanges.at(-1)!.step,
    exchanges.map(({ step }) => step)
  )!
  const more = differences.length - DIFFERENCES_MAX
  return [
    printExchanges(exchanges),
    `      Weir:  ${cut(outcomeText(weir, last), LINE_CHARS)}`,
    ...differences.slice(0, DIFFERENCES_MAX).map(differenceText),
    ...(more > 0 ? [`  and ${more} more`] : [])
  ].join('\n')
}

export function printExchanges(exchanges: readonly Exchange[]): string {
  const steps = exchanges.map(({ step }) => step)
  return exchanges
    .flatMap(({ step, outcome }, index) => {
      const request = requestOf(step, steps)
      const limit = index === exchanges.length - 1 ? LINE_CHARS : CONTEXT_CHARS
      const action =
        step.kind === 'sleep'
          ? `sleep ${step.ms} ms`
          : step.kind === 'receive'
            ? `response to ${step.of}`
            : step.kind === 'close'
              ? `${step.connection} disconnects`
              : `${step.connection} ${step.kind === 'retry' ? 'retries' : `${step.kind}s`} ` +
                `${step.api} v${step.version} ` +
                text(inVersion(step.request, apiNamed(step.api).request, step.version))
      return [
        `${String(step.id).padStart(4)}. ${cut(action, LINE_CHARS)}`,
        ...(outcome === null || request === undefined
          ? []
          : [`      Kafka: ${cut(outcomeText(outcome, request), limit)}`])
      ]
    })
    .join('\n')
}

function differenceText({ path, kafka, weir, kafkaParents }: Difference): string {
  const field = path.split('.').at(-1)!
  const where = kafkaParents
    .toReversed()
    .flatMap((parent) => identityOf(parent).slice(0, 2))
    .map((one) => text(one))
  const side = (value: unknown) => (value === undefined ? 'nothing' : cut(text(value, field), CONTEXT_CHARS))
  return (
    `  ≠ ${path === '' ? 'outcome' : path}${where.length > 0 ? ` of ${where.join(' ')}` : ''}: ` +
    `Kafka ${side(kafka)}, Weir ${side(weir)}`
  )
}

function outcomeText(outcome: StepOutcome, { api, version }: RequestStep): string {
  return isStruct(outcome) ? text(inVersion(outcome, apiNamed(api).response, version)) : String(outcome)
}

function text(value: unknown, field = ''): string {
  if (value instanceof Uint8Array) {
    if (field === 'records') return `${value.length} bytes ${text(decodeBatches(value))}`
    const bytes = Buffer.from(value)
    return /^[ -~]*$/.test(bytes.toString('latin1')) ? text(bytes.toString()) : cut(bytes.toString('hex'), TEXT_CHARS)
  }
  if (Array.isArray(value)) return `[${value.map((one) => text(one, field)).join(', ')}]`
  if (isStruct(value)) {
    return `{${Object.entries(value)
      .filter(([, one]) => one !== undefined)
      .map(([name, one]) => `${name}=${text(one, name)}`)
      .join(' ')}}`
  }
  if (typeof value === 'string') {
    if (/^[0-9a-f]{32}$/.test(value)) return /^0+$/.test(value) ? 'no-id' : value.replace(/^f+/, 'id-')
    return JSON.stringify(cut(value.replaceAll(OWN, '~'), TEXT_CHARS))
  }
  if (value === NOW) return 'now'
  return /errorCode$/i.test(field) ? errorText(value as number) : String(value)
}

function cut(whole: string, limit: number): string {
  return whole.length > limit ? `${whole.slice(0, limit)}… (${whole.length} characters)` : whole
}
