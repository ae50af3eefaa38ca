// Gives the target the source's versions under the same ids and numbers. Every pass compares the two registries, so it
// continues wherever an earlier one stopped.

import { contractOf } from '../../../lib/schema/contract.ts'
import { SchemaRegistryError } from '../registry-error.ts'
import type { SchemaVersion } from '../registry-types.ts'
import { hasRules, NO_KEYS, storesContracts, UNTIL_FINALIZED } from './copy-contracts.ts'
import { unlessMissing, type CopyRun } from './copy-run.ts'
import {
  contractDigest,
  digestOf,
  inReferenceOrder,
  keyOf,
  readInventory,
  SUBJECT_CHARS_MAX,
  subjectsOf,
  type Inventory,
  type ListedVersion
} from './inventory.ts'

const INVALID_SCHEMA = 42201
const STILL_REFERENCED = 42206
const VERSIONS_PER_PAUSE = 1_000
const REPLACED_SUFFIX = '~replaced'

export interface CopiedVersions {
  /** The source's subjects that have no problem. */
  readonly subjects: ReadonlySet<string>
  /** The highest id at the source, or 0. */
  readonly lastId: number
  /** The live versions that only the target had. */
  readonly local: readonly ListedVersion[]
}

export async function copyVersions(run: CopyRun): Promise<CopiedVersions> {
  const { isReplica, onProgress, pause, source, target } = run.options
  const originals = await readInventory(run, source)
  const copies = await readInventory(run, target)
  await pause?.()
  const copier = new VersionCopier(run, originals, copies, await storesContracts(target))
  const local = [...copies.values()].filter(({ id, isDeleted, key }) => !isDeleted && originals.get(key)?.id !== id)
  // A soft deletion keeps the ids of copied records readable, and can be undone if the source has only lost its data.
  if (isReplica) await copier.softDelete(local)
  await pause?.()
  const byId = [...originals.values()].sort((a, b) => a.id - b.id || a.version - b.version)
  // The highest id comes first, so that the target assigns none of the source's ids if the pass is interrupted.
  const ordered = inReferenceOrder([...byId.slice(-1), ...byId.slice(0, -1)])
  for (const [index, original] of ordered.entries()) {
    if (index % VERSIONS_PER_PAUSE === 0) await pause?.()
    await run.attempt('rejected', original, () => copier.copy(original))
    onProgress?.(index + 1, ordered.length)
  }
  await copier.softDelete(ordered.filter(({ isDeleted, key }) => isDeleted && copier.copied.has(key)))
  const subjects = subjectsOf(originals)
  run.result.subjects = subjects.size
  for (const { subject } of run.result.problems) subjects.delete(subject)
  // These subjects are copied, and need their configurations too.
  const encrypted = new Set(byId.filter(({ needsKeys }) => needsKeys).map(({ subject }) => subject))
  for (const subject of run.options.isPeer === true ? [] : encrypted) run.fail('unsupported', { subject }, NO_KEYS)
  for (const latest of isReplica ? [] : findUnruled(originals, copies)) {
    run.failRules('local', latest, "only the target has it, and it lacks the source's rules; register them there")
  }
  return { subjects, lastId: byId.at(-1)?.id ?? 0, local }
}

/** Returns the latest versions that were added after an import that left out the rules, and so inherited none. */
function findUnruled(originals: Inventory, copies: Inventory): ListedVersion[] {
  const ruled = latestVersions(originals)
  return [...latestVersions(copies).values()].filter(({ contract, subject, version }) => {
    const original = ruled.get(subject)
    return original?.hasRules === true && version > original.version && contract === undefined
  })
}

function latestVersions(inventory: Inventory): Map<string, ListedVersion> {
  const latest = new Map<string, ListedVersion>()
  for (const one of inventory.values())
    if (!one.isDeleted && one.version > (latest.get(one.subject)?.version ?? 0)) latest.set(one.subject, one)
  return latest
}

function lackedBy(
  copy: Pick<ListedVersion, 'contract' | 'guid'>,
  { contract, guid }: ListedVersion
): string | undefined {
  if (copy.contract !== contract) return 'metadata'
  return guid === undefined || guid === copy.guid ? undefined : 'GUID'
}

class VersionCopier {
  /** The keys of the versions that are known to be the same in both registries. */
  readonly copied = new Set<string>()
  readonly #run: CopyRun
  readonly #copies: Inventory
  /** For each id that the target had before this pass, one version with that id. */
  readonly #holders: Map<number, ListedVersion>
  readonly #equivalents: Map<string, string>
  readonly #hasContracts: boolean

  constructor(run: CopyRun, originals: Inventory, copies: Inventory, hasContracts: boolean) {
    this.#hasContracts = hasContracts
    this.#run = run
    this.#copies = copies
    this.#holders = new Map(Array.from(copies.values(), (copy) => [copy.id, copy]))
    this.#equivalents = run.options.equivalents ?? new Map<string, string>()
    if (this.#equivalents.size > 2 * originals.size) this.#equivalents.clear()
  }

  async copy(original: ListedVersion): Promise<void> {
    const run = this.#run
    const { id, isDeleted, key, references, unsupported } = original
    const existing = this.#copies.get(key)
    // A soft-deleted version can outlive what it references.
    const missing = isDeleted && existing?.id === id ? undefined : references.find((one) => !this.copied.has(one))
    if (missing !== undefined) {
      return run.fail(
        'reference',
        original,
        `it references version ${missing.replace(' ', ' of ')}, which was not copied`
      )
    }
    const conflict = await this.#findConflict(original, existing)
    if (conflict !== undefined) return run.fail('conflict', original, conflict)
    if (unsupported.includes('ruleSet')) return run.failRules('unsupported', original, 'its rules have an unknown form')
    if (original.hasRules && !this.#hasContracts)
      return run.failRules('unsupported', original, `its rules cannot be copied ${UNTIL_FINALIZED}`)
    const isHidden = existing?.isDeleted === true && !isDeleted
    const staysHidden = isHidden && !run.options.isReplica
    if (staysHidden) run.warn('local', original, 'it stays soft-deleted in the target')
    else if (isHidden && existing.id === id) run.revivedSubjects.add(original.subject)
    // Release 0.4 imported neither contracts nor GUIDs.
    const lacking = existing?.id === id ? lackedBy(existing, original) : undefined
    if (existing?.id === id && isHidden === staysHidden && (lacking === undefined || !this.#hasContracts)) {
      this.#warnOfLack(original, lacking)
      run.result.unchanged++
    } else {
      if (run.options.dryRun === true) this.#postpone(original, existing?.id === id ? existing : undefined)
      else {
        const failure = await this.#register(original, existing)
        if (failure !== undefined) return run.fail('conflict', original, failure)
        if (staysHidden) await run.options.target.deleteVersion(original.subject, original.version)
      }
      this.#copies.set(key, { ...original, isDeleted: staysHidden })
      run.result.imported++
    }
    this.copied.add(key)
    if (unsupported.length > 0) run.warn('unsupported', original, `the copy has no ${unsupported.join(' or ')}`)
  }

  #postpone(original: ListedVersion, copy: ListedVersion | undefined): void {
    const run = this.#run
    if (copy === undefined)
      run.postpone('version', original, `it is missing here, and records may have its id, ${original.id}`)
    else if (original.hasRules && !copy.hasRules) run.postpone('rules', original, 'it lacks its rules here')
    else run.postpone('version', original, `it lacks its ${lackedBy(copy, original) ?? 'live copy'} here`)
  }

  #warnOfLack(original: ListedVersion, lacking: string | undefined): void {
    if (lacking === undefined) return
    this.#run.warn(
      'unsupported',
      original,
      `the copy lacks its ${lacking}${this.#hasContracts ? '' : ` ${UNTIL_FINALIZED}`}`
    )
  }

  /** Deletes each of `versions` in the target, once the source has confirmed that it is not live there. */
  async softDelete(versions: readonly ListedVersion[]): Promise<void> {
    const { dryRun = false, source, target } = this.#run.options
    for (const listed of inReferenceOrder(versions).toReversed()) {
      const { id, key, subject, version } = listed
      if (this.#copies.get(key)!.isDeleted) continue
      await this.#run.attempt('rejected', listed, async () => {
        if ((await unlessMissing(source.getVersion(subject, version)))?.id === id) return
        try {
          if (dryRun) this.#run.postpone('deletion', listed, 'it is live here, but not at the source')
          else await target.deleteVersion(subject, version)
        } catch (error) {
          if (!(error instanceof SchemaRegistryError && error.errorCode === STILL_REFERENCED)) throw error
          // In other registries, a live version can reference a soft-deleted one.
          return this.#run.warn(
            'reference',
            listed,
            'it is deleted at the source, but stays because a live version references it'
          )
        }
        this.#copies.set(key, { ...listed, isDeleted: true })
        this.#run.result.deleted++
      })
    }
  }

  async #findConflict(original: ListedVersion, existing: ListedVersion | undefined): Promise<string | undefined> {
    const { id } = original
    if (existing !== undefined && existing.id !== id && !this.#run.options.isReplica) {
      return `it has id ${id} at the source, but id ${existing.id} in the target`
    }
    const holder = existing?.id === id ? existing : this.#holders.get(id)
    if (holder === undefined || (await this.#isSameSchema(original, holder))) return undefined
    return `id ${id} is a different schema in the target, under subject ${JSON.stringify(holder.subject)}`
  }

  /** Two registries may print a schema differently, and then only the target can tell. */
  async #isSameSchema(
    original: ListedVersion,
    { contract, digest, subject, version }: ListedVersion
  ): Promise<boolean> {
    if (contract !== undefined && contract !== original.contract) return false
    if (original.digest === digest || this.#equivalents.get(original.digest) === digest) return true
    const { target } = this.#run.options
    const holder = await target.getVersion(subject, version, { deleted: true })
    const find = ({ references, schema, type }: SchemaVersion) =>
      unlessMissing(target.lookup(subject, { type, schema, references, ...contractOf(holder) }, { deleted: true }))
    const found = await find(await this.#read(original))
    if (found === undefined) return false
    // If the target normalizes, a lookup can lead to another version that is equivalent.
    const held = digestOf(found) === digest ? found : await find(holder)
    if (held?.id !== found.id) return false
    this.#equivalents.set(original.digest, digest)
    return true
  }

  /** Resolves with the reason if the version was not copied. */
  async #register(original: ListedVersion, existing: ListedVersion | undefined): Promise<string | undefined> {
    const { prepareTarget, target } = this.#run.options
    const { id, subject, version } = original
    const { guid, id: currentId, references, schema, type, ...rest } = await this.#read(original)
    if (currentId !== id) return 'it was replaced at the source during the import'
    await prepareTarget?.()
    // The source has used the number again, after it has deleted the version permanently or never received it.
    if (existing !== undefined && existing.id !== id) await this.#purge(existing)
    const definition = { type, schema, references, ...(this.#hasContracts && contractOf(rest)) }
    const copy = await target.register(subject, definition, { guid, id, version }).catch(async (error: unknown) => {
      if (!(error instanceof SchemaRegistryError && error.errorCode === INVALID_SCHEMA)) throw error
      // Records carry the id, and their consumers have parsers of their own.
      const stored = await target.register(subject, definition, { guid, id, version, verbatim: true })
      this.#run.warn(
        'unsupported',
        original,
        `it is copied verbatim, and Weir cannot decode its records: ${error.message}`
      )
      return stored
    })
    if (copy.id !== id || copy.version !== version) {
      return `the target has this schema as version ${copy.version} with id ${copy.id}`
    }
    if (hasRules(rest.ruleSet) && !hasRules(copy.ruleSet)) return 'the target has discarded its rules'
    this.#warnOfLack(original, lackedBy({ contract: contractDigest(copy), guid: copy.guid }, original))
    this.#equivalents.set(original.digest, digestOf(copy))
    return undefined
  }

  /** Permanently deletes a soft-deleted version of the target, after those that depend on it. */
  async #purge(replaced: ListedVersion): Promise<void> {
    if (this.#run.options.isPeer === true) await this.#preserve(replaced)
    const purged = new Map([[replaced.key, replaced]])
    const referrers = [...this.#copies.values()].filter(
      ({ isDeleted, references }) => isDeleted && references.length > 0
    )
    for (const one of inReferenceOrder(referrers))
      if (one.references.some((key) => purged.has(key))) purged.set(one.key, one)
    for (const { id, key, subject, version } of [...purged.values()].toReversed()) {
      await this.#run.options.target.deleteVersion(subject, version, { permanent: true })
      this.#copies.delete(key)
      this.copied.delete(key)
      if (this.#holders.get(id)?.key === key) this.#holders.delete(id)
    }
  }

  /** Keeps an id readable under another subject. After a failover, the target may have the only copy of its schema. */
  async #preserve(replaced: ListedVersion): Promise<void> {
    const { target } = this.#run.options
    const { id } = replaced
    if ((await target.listUsages(id, { deleted: true })).length > 1) return
    const subject = replaced.subject.slice(0, SUBJECT_CHARS_MAX - REPLACED_SUFFIX.length) + REPLACED_SUFFIX
    const found = await target.getVersion(replaced.subject, replaced.version, { deleted: true })
    const options = { id, version: Math.max(id, 1), guid: found.guid }
    const { version } = await target.register(subject, found, options).catch((error: unknown) => {
      if (!(error instanceof SchemaRegistryError && error.errorCode === INVALID_SCHEMA)) throw error
      return target.register(subject, found, { ...options, verbatim: true })
    })
    await target.deleteVersion(subject, version)
    const key = keyOf({ subject, version })
    this.#copies.set(key, { ...replaced, key, subject, version, isDeleted: true })
    this.#holders.set(id, this.#copies.get(key)!)
  }

  #read({ subject, version }: ListedVersion): Promise<SchemaVersion> {
    return this.#run.options.source.getVersion(subject, version, { deleted: true })
  }
}
