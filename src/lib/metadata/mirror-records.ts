// Converts between mirrors and their metadata records.

import { assert } from '../base/assert.ts'
import { byText } from '../base/compare.ts'
import { getOrCreate } from '../base/maps.ts'
import { NO_SECRETS, type MirrorDefinition, type MirrorImage } from './mirror.ts'
import type { MetadataRecord, MirrorChangeRecord, MirrorRecord } from './records.ts'

type Mirrors = ReadonlyMap<string, MirrorImage>

const NO_MANAGER = { brokerId: -1, epoch: 0 }
const NO_ACLS: ReadonlySet<string> = new Set()

export function mirrorRecord(mirror: MirrorDefinition): MirrorRecord {
  const { awaitsSchemas, id, name, registry, settings, source, sourceClusterId, sourceVersion, state } = mirror
  const { extensions, ...secrets } = mirror.secrets
  return {
    kind: 'mirror',
    name,
    id,
    state,
    sourceClusterId,
    source,
    secrets,
    sourceVersion,
    settings,
    ...(registry && { registry }),
    ...(awaitsSchemas === true && { awaitsSchemas }),
    ...(mirror.mayCopyAllAcls === true && { mayCopyAllAcls: true }),
    ...(mirror.followsByDefault === true && { followsByDefault: true }),
    ...(mirror.checksRegistry === true && { checksRegistry: true }),
    ...(extensions && { saslExtensions: extensions })
  }
}

/** Yields the records that rebuild `mirrors`, in a deterministic order. */
export function* mirrorRecords(mirrors: Mirrors, orphanedAcls = NO_ACLS): Generator<MetadataRecord> {
  for (const aclKey of [...orphanedAcls].sort(byText)) yield { kind: 'copiedAcl', name: '', aclKey }
  for (const name of [...mirrors.keys()].sort(byText)) {
    const mirror = mirrors.get(name)!
    yield mirrorRecord(mirror)
    yield { kind: 'mirrorManager', name, ...mirror.manager }
    for (const topic of [...mirror.promotedNames].sort(byText)) yield { kind: 'promotedName', name, topic }
    for (const aclKey of [...mirror.copiedAcls].sort(byText)) yield { kind: 'copiedAcl', name, aclKey }
  }
}

/** Returns a record that may leave the cluster's nodes, as in a backup or a dump. */
export function withoutMirrorSecrets(record: MetadataRecord): MetadataRecord {
  if (record.kind !== 'mirror') return record
  const { registry } = record
  const { saslExtensions: _extensions, ...rest } = record
  return { ...rest, secrets: NO_SECRETS, ...(registry && { registry: { ...registry, secrets: NO_SECRETS } }) }
}

/** The mirrors of a `MetadataDelta`. The map and each set are copied at most once, when they first change. */
export class MirrorsDraft {
  readonly #base: Mirrors
  #changed: Map<string, MirrorImage> | undefined
  #copies: Map<ReadonlySet<string>, Set<string>> | undefined
  readonly #baseOrphans: ReadonlySet<string>
  #orphans: Set<string> | undefined

  constructor(base: Mirrors, orphanedAcls = NO_ACLS) {
    this.#base = base
    this.#baseOrphans = orphanedAcls
  }

  get orphanedAcls(): ReadonlySet<string> {
    return this.#orphans ?? this.#baseOrphans
  }

  get mirrors(): Mirrors {
    return this.#changed ?? this.#base
  }

  replay(record: MirrorChangeRecord): void {
    const { name } = record
    const old = this.mirrors.get(name)
    if (record.kind === 'mirror') {
      const { kind: _kind, saslExtensions: extensions, ...definition } = record
      const secrets = { ...definition.secrets, ...(extensions && { extensions }) }
      const { copiedAcls = new Set<string>(), manager = NO_MANAGER, promotedNames = new Set<string>() } = old ?? {}
      this.#writable().set(name, { manager, promotedNames, copiedAcls, ...definition, secrets })
      return
    }
    if (record.kind === 'copiedAcl') {
      if (name === '') return void this.#writableOrphans().add(record.aclKey)
      this.#forgetOrphan(record.aclKey)
    }
    assert(old !== undefined, () => `mirror ${name} does not exist`)
    if (record.kind === 'removeMirror') {
      for (const key of record.orphansAcls === true ? old.copiedAcls : []) this.#writableOrphans().add(key)
      this.#writable().delete(name)
    } else if (record.kind === 'promotedName') this.#writableSet(old, 'promotedNames').add(record.topic)
    else if (record.kind === 'copiedAcl') this.#writableSet(old, 'copiedAcls').add(record.aclKey)
    else this.#writable().set(name, { ...old, manager: { brokerId: record.brokerId, epoch: record.epoch } })
  }

  /** An ACL that is removed, or added again, no longer belongs to a mirror. */
  forgetAcl(key: string): void {
    this.#forgetOrphan(key)
    for (const mirror of this.mirrors.values()) {
      if (mirror.copiedAcls.has(key)) this.#writableSet(mirror, 'copiedAcls').delete(key)
    }
  }

  #forgetOrphan(key: string): void {
    if (this.orphanedAcls.has(key)) this.#writableOrphans().delete(key)
  }

  #writableOrphans(): Set<string> {
    this.#orphans ??= new Set(this.#baseOrphans)
    return this.#orphans
  }

  #writable(): Map<string, MirrorImage> {
    this.#changed ??= new Map(this.#base)
    return this.#changed
  }

  #writableSet(mirror: MirrorImage, field: 'promotedNames' | 'copiedAcls'): Set<string> {
    this.#copies ??= new Map()
    const copy = getOrCreate(this.#copies, mirror[field], () => new Set(mirror[field]))
    this.#copies.set(copy, copy)
    if (copy !== mirror[field]) this.#writable().set(mirror.name, { ...mirror, [field]: copy })
    return copy
  }
}
