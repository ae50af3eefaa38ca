// Replays compatibility cases through a registry's REST API, and exits with 1 unless every verdict is the expected one.

import { randomUUID } from 'node:crypto'
import { parseArgs } from 'node:util'

import { externalRegistry } from '../../../src/client/schema/external-registry.ts'
import type { SchemaDefinition, SchemaReference, SchemaRegistry } from '../../../src/client/schema/registry-types.ts'
import type { SchemaSource } from '../../../src/lib/schema/types.ts'
import { startCluster } from '../../../src/testing/cluster.ts'
import { readCases, type CompatibilityCase } from './cases.ts'

/** Resolves with a description of the disagreement, if there is one. Deletes the subjects that it creates. */
async function replay(
  registry: SchemaRegistry,
  prefix: string,
  example: CompatibilityCase
): Promise<string | undefined> {
  const subjects: string[] = []
  const register = async (definition: SchemaDefinition) => {
    const subject = `${prefix}${randomUUID()}`
    await registry.register(subject, definition)
    subjects.unshift(subject)
    return subject
  }
  const define = async ({ schemaType: type, schema, references: dependencies }: SchemaSource) => {
    const references: SchemaReference[] = []
    for (const dependency of dependencies) {
      references.push({
        name: dependency.name,
        subject: await register({ type, schema: dependency.schema }),
        version: 1
      })
    }
    return { type, schema, references }
  }
  try {
    const subject = await register(await define(example.original))
    await registry.setConfig({ compatibility: 'BACKWARD' }, { subject })
    const { isCompatible, messages } = await registry.checkCompatibility(subject, await define(example.update))
    if (isCompatible === example.isCompatible) return undefined
    return isCompatible ? 'unexpectedly compatible' : `unexpectedly incompatible: ${messages[0]}`
  } catch (error) {
    return String(error)
  } finally {
    for (const subject of subjects) {
      await registry.deleteSubject(subject)
      await registry.deleteSubject(subject, { permanent: true })
    }
  }
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    options: { registry: { type: 'string' }, prefix: { type: 'string', default: 'schema-verdicts-' } },
    allowPositionals: true
  })
  if (positionals.length === 0) {
    console.error('usage: make schema-verdicts CASES="FILE..." [REGISTRY=URL]')
    return 2
  }
  const files = positionals.map((path) => ({ path, cases: readCases(path) }))
  const cluster = values.registry === undefined ? await startCluster() : undefined
  const registry = externalRegistry({ url: values.registry ?? cluster!.schemaRegistry })
  let exitCode = 0
  try {
    for (const { path, cases } of files) {
      let agreed = 0
      for (const example of cases) {
        const disagreement = await replay(registry, values.prefix, example)
        if (disagreement === undefined) agreed++
        else console.log(`  ${example.description}: ${disagreement}`)
      }
      console.log(`${agreed} of ${cases.length} verdicts agree: ${path}`)
      if (agreed < cases.length) exitCode = 1
    }
  } finally {
    registry.close()
    await cluster?.close()
  }
  return exitCode
}

process.exitCode = await main()
