// Lists the versions of a registry. It keeps a digest of each schema instead of the text.

import { createHash } from 'node:crypto'

import { weirError } from '../../../lib/base/error-code.ts'
import type { RegisteredSchema, SchemaRegistry, SchemaVersion, SubjectVersion } from '../registry-types.ts'
import { hasRules, needsKeys } from './copy-contracts.ts'
import { unlessMissing, visitAll, type CopyRun } from './copy-run.ts'

const VERSIONS_MAX = 500_000
/** Limits the memory for names and references. */
const KEY_CHARS_MAX = 64 * 1024 * 1024
export const SUBJECT_CHARS_MAX = 1_024
/** Some registries have no route that lists all schemas, or reserve it for administrators. */
const NO_LISTING = [403, 404, 405]

export interface ListedVersion extends SubjectVersion {
  readonly key: string
  readonly id: number
  readonly digest: string
  readonly guid: string | undefined
  /** A digest of the metadata and the rules, if there are any. */
  readonly contract: string | undefined
  readonly hasRules: boolean
  readonly needsKeys: boolean
  /** The keys of the referenced versions. */
  readonly references: readonly string[]
  readonly unsupported: readonly string[]
  readonly isDeleted: boolean
}

/** A listing is not a snapshot: while the registry changes, it may omit a version, or take it for deleted. */
export type Inventory = Map<string, ListedVersion>

export function keyOf({ subject, version }: SubjectVersion): string {
  return `${version} ${subject}`
}

export function digestOf({ references, schema, type }: RegisteredSchema): string {
  const header = JSON.stringify([type, references.map((reference) => [reference.name, keyOf(reference)])])
  return createHash('sha256').update(header).update(schema).digest('base64')
}

export function contractDigest({ metadata, ruleSet }: RegisteredSchema): string | undefined {
  return (
    (metadata ?? ruleSet) &&
    createHash('sha256')
      .update(JSON.stringify([metadata, ruleSet]))
      .digest('base64')
  )
}

export function subjectsOf(inventory: Inventory): Set<string> {
  return new Set(Array.from(inventory.values(), ({ subject }) => subject))
}

export async function readInventory(run: CopyRun, registry: SchemaRegistry): Promise<Inventory> {
  const inventory: Inventory = new Map()
  const subjects = await registry.listSubjects({ deleted: true })
  let chars = 0
  const add = (found: SchemaVersion, isDeleted: boolean) => {
    const { guid, id, ruleSet, subject, unsupported = [], version } = found
    const key = keyOf(found)
    const references = found.references.map(keyOf)
    if (!inventory.has(key)) chars += key.length + references.join().length
    if (chars > KEY_CHARS_MAX) throw tooLarge(`${KEY_CHARS_MAX} characters in subject names and references`)
    if (inventory.size > VERSIONS_MAX) throw tooLarge(`${VERSIONS_MAX} versions`)
    if (obstacleOf(subject) !== undefined) return
    inventory.set(key, {
      key,
      subject,
      version,
      id,
      digest: digestOf(found),
      guid,
      contract: contractDigest(found),
      hasRules: hasRules(ruleSet),
      needsKeys: needsKeys(ruleSet),
      references,
      unsupported,
      isDeleted
    })
  }
  const scan = async () => {
    // An external registry may not mark its soft-deleted versions, so they are those that a second listing lacks.
    const isExternal = registry.url !== undefined
    for (const deleted of isExternal ? [true, false] : [true]) {
      for await (const found of registry.scanSchemas({ deleted })) {
        run.options.signal?.throwIfAborted()
        add(found, isExternal ? deleted : found.deleted === true)
      }
    }
    return true
  }
  if ((await unlessMissing(scan(), NO_LISTING)) === undefined) inventory.clear()
  const listed = subjectsOf(inventory)
  await visitAll(
    subjects.filter((subject) => !listed.has(subject)),
    async (subject) => {
      const obstacle = obstacleOf(subject)
      if (obstacle !== undefined) {
        if (registry === run.options.source) run.fail('unsupported', { subject }, obstacle)
        return
      }
      await run.attempt('unreadable', { subject }, async () => {
        const all = await unlessMissing(registry.listVersions(subject, { deleted: true }))
        const live = new Set(await unlessMissing(registry.listVersions(subject)))
        for (const version of all ?? [])
          add(await registry.getVersion(subject, version, { deleted: true }), !live.has(version))
      })
    }
  )
  return inventory
}

function obstacleOf(subject: string): string | undefined {
  if (subject.startsWith(':.')) return 'it belongs to a context, which has its own ids; contexts are not supported'
  if (subject.length <= SUBJECT_CHARS_MAX) return undefined
  return `its name has ${subject.length} characters, the limit is ${SUBJECT_CHARS_MAX}`
}

function tooLarge(limit: string): Error {
  return weirError('POLICY_VIOLATION', `the registry exceeds an import's limit of ${limit}`)
}

/** Orders `versions` so that each follows those that it references. It tolerates long chains and cycles. */
export function inReferenceOrder(versions: readonly ListedVersion[]): ListedVersion[] {
  const unvisited = new Map(versions.map((one) => [one.key, one]))
  const ordered: ListedVersion[] = []
  for (const root of versions) {
    const path = unvisited.delete(root.key) ? [root] : []
    while (path.length > 0) {
      const next = path.at(-1)!.references.find((key) => unvisited.has(key))
      if (next === undefined) ordered.push(path.pop()!)
      else {
        path.push(unvisited.get(next)!)
        unvisited.delete(next)
      }
    }
  }
  return ordered
}
