// Runs the OpenTelemetry example with OpenTelemetry's SDK, in a producer process and a worker process.

import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

import { expect } from 'chai'

import { useCluster } from '../../../../support/cluster-fixture.ts'
import { useQueues } from './queue-fixture.ts'

const ROOT = new URL('../../../../../../', import.meta.url)
const STATUS_ERROR = 2

interface Span {
  readonly name: string
  readonly traceId: string
  readonly spanId: string
  readonly parent?: string
  readonly code: number
}

describe('the OpenTelemetry example', function () {
  this.timeout(120_000)
  const fixture = useCluster({ controllers: 1, brokers: 1 })
  const createQueue = useQueues(() => fixture.weir)

  /** Runs a program, and resolves with its spans in the order in which they ended. */
  async function spansOf(program: string): Promise<readonly Span[]> {
    const source = `
      import { trace } from '@opentelemetry/api'
      import { NodeTracerProvider } from '@opentelemetry/sdk-trace-node'
      import { connect } from 'weir'
      const spans = []
      const onEnd = (span) =>
        spans.push({ name: span.name, parent: span.parentSpanContext?.spanId, ...span.spanContext(), ...span.status })
      new NodeTracerProvider({ spanProcessors: [{ onStart() {}, onEnd }] }).register()
      await import('./examples/opentelemetry/tracing.mjs')
      const tracer = trace.getTracer('test')
      const weir = await connect({ bootstrap: ${JSON.stringify(fixture.cluster.bootstrap)} })
      ${program}
      await weir.close()
      console.log(JSON.stringify(spans))`
    const args = ['--input-type=module', '--eval', source]
    const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: ROOT, env: {}, timeout: 50_000 })
    return JSON.parse(stdout) as Span[]
  }

  it('carries a trace from the producer into every attempt of the handler', async () => {
    const { name } = await createQueue({ settings: { 'share.retry.backoff.ms': '0' } })
    const sent = await spansOf(`
      await tracer.startActiveSpan('request', async (span) => {
        await weir.producer().send(Object.freeze({ topic: '${name}', value: 'a', headers: { traceparent: 'stale' } }))
        span.end()
      })`)
    const handled = await spansOf(`
      await new Promise((resolve) => weir.worker({ group: '${name}', topics: ['${name}'] }, (job) => {
        if (job.attempt === 1) throw new Error('down')
        return new Promise(setImmediate).then(() => resolve(tracer.startSpan('query').end()))
      }))`)
    const spans = [...sent, ...handled]
    const nameOf = (id?: string) => spans.find(({ spanId }) => spanId === id)?.name
    expect(spans.map((span) => [span.name, nameOf(span.parent), span.code])).to.deep.equal([
      [`send ${name}`, 'request', 0],
      ['request', undefined, 0],
      [`process ${name}`, `send ${name}`, STATUS_ERROR],
      ['query', `process ${name}`, 0],
      [`process ${name}`, `send ${name}`, 0]
    ])
    expect(new Set(spans.map(({ traceId }) => traceId)).size).to.equal(1)
  })
})
