// Evaluates the ACLs of both clusters on one resource, for every user, host and operation that they tell apart.

import { AclIndex } from '../../../../src/lib/access/acl-index.ts'
import { findDecidingAcl, REPORTED_OPERATIONS } from '../../../../src/lib/access/authorizer.ts'
import type { ProtectedResource } from '../../../../src/lib/access/actions.ts'
import { getOrCreate, groupByKey } from '../../../../src/lib/base/maps.ts'
import type { MapPaced } from '../../../../src/lib/base/pacer.ts'
import { canonicalHost } from '../../../../src/lib/base/principal.ts'
import { StringMap } from '../../../../src/lib/base/string-map.ts'
import { WILDCARD, type Acl, type Operation } from '../../../../src/lib/metadata/acl.ts'
import { localPrincipalsOf } from '../manager/certificate-names.ts'
import type { AccessSettings } from '../manager/managed-mirror.ts'
import { isSupported, type SourceAcl } from '../manager/source-acls.ts'
import type { SourceAccess } from './source-access.ts'

/** Stands for all users that no ACL of the resource names. */
export const OTHERS = `User:${WILDCARD}`
/** The number of ACLs that one comparison may examine, which takes a few seconds. */
const STEPS_MAX = 20_000_000
/** The pacer yields after 1,000 items. */
const STEPS_PER_ITEM = 20

const OPERATIONS_ON: Readonly<Record<ProtectedResource, readonly Operation[]>> = {
  ...REPORTED_OPERATIONS,
  SUBJECT: ['READ', 'WRITE', 'DELETE', 'DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS']
}

/** One client, with its principal in each cluster. `here` is undefined if it cannot authenticate here. */
export interface Client {
  readonly source: string
  readonly here: string | undefined
}

export interface Mismatch extends Client {
  readonly host: string
  readonly operation: Operation
  readonly isAllowedHere: boolean
  readonly cause: 'acls' | 'certificates' | 'default'
}

/** Has one mismatch for each operation, direction and cause, or the reason why the verdicts are unknown. */
export type Outcome = readonly Mismatch[] | 'unsupported' | 'default' | 'limit'

interface Rules {
  readonly byPrincipal: ReadonlyMap<string, readonly Acl[]>
  /** The verdict if no ACL decides. */
  readonly otherwise: boolean
}

export class Verdicts {
  /** The source's certificate users who have other principals here. */
  readonly renamed = new Map<string, readonly string[]>()
  readonly #renamedTo: ReadonlySet<string>
  /** True if certificates that the source tells apart are known to share names here. */
  readonly #hasNamesakes: boolean
  readonly #source: SourceAccess
  readonly #here: AccessSettings
  readonly #mapPaced: MapPaced
  readonly #indexes = { source: new AclIndex(), here: new AclIndex() }
  readonly #unsupported = new Set<SourceAcl>()
  /** ACLs have the same number if they differ only in their resource. */
  readonly #ruleIds = new Map<Acl, number>()
  readonly #rules = new Map<string, number>()
  readonly #outcomes = new StringMap<Outcome>()
  #steps = 0

  constructor(
    source: SourceAccess & { readonly acls: readonly SourceAcl[] },
    here: AccessSettings & { readonly acls: Iterable<Acl> },
    mapPaced: MapPaced
  ) {
    this.#source = source
    this.#here = here
    this.#mapPaced = mapPaced
    const indexed = source.acls.map((acl) => {
      if (isSupported(acl)) return acl
      // A pattern of an unknown type may cover any name.
      const isKnown = ['LITERAL', 'PREFIXED'].includes(acl.patternType)
      const placed = { ...acl, ...(!isKnown && { patternType: 'LITERAL', resourceName: WILDCARD }) }
      this.#unsupported.add(placed)
      return placed as Acl
    })
    this.#indexes.source.update([], indexed)
    this.#indexes.here.update([], here.acls)
    const localPrincipals = localPrincipalsOf(here.mappingRules)
    for (const principal of hasSameNames(source, here) ? [] : new Set(source.acls.map((acl) => acl.principal))) {
      const local = localPrincipals(principal)
      if (local.length !== 1 || local[0] !== principal) this.renamed.set(principal, local)
    }
    this.#renamedTo = new Set([...this.renamed.values()].flat())
    // Other rules than the default may give the same names as this cluster's, although their text differs.
    const usesSubjects =
      source.mappingRules?.every((rules) => rules === 'DEFAULT') === true && !hasSameNames(source, here)
    this.#hasNamesakes =
      here.acceptsCertificates && (this.renamed.size > 0 || (usesSubjects && here.mappingRules === ''))
  }

  async compare(type: ProtectedResource, name: string): Promise<Outcome> {
    if (this.#steps > STEPS_MAX) return 'limit'
    const source = this.#indexes.source.matching(type, name)
    const here = this.#indexes.here.matching(type, name)
    await this.#spend(source.length + here.length)
    if (source.some((acl) => this.#unsupported.has(acl))) return 'unsupported'
    if (source.length === 0 && this.#source.allowsIfNoAclFound === undefined) return 'default'
    const sourceKey = this.#keyOf(source)
    const hereKey = this.#keyOf(here)
    if (
      sourceKey === hereKey &&
      source.length > 0 &&
      this.renamed.size === 0 &&
      !this.#hasNamesakes &&
      this.#isEnforced
    )
      return []
    const key = `${type} ${sourceKey} ${hereKey}`
    const outcome = this.#outcomes.get(key) ?? (await this.#evaluate(type, source, here))
    this.#outcomes.set(key, outcome)
    return outcome
  }

  /** Returns the ACL of this cluster that decides a mismatch, if one does. */
  explain(type: ProtectedResource, name: string, { here, host, operation }: Mismatch): Acl | undefined {
    if (here === undefined || !this.#isEnforced) return undefined
    return findDecidingAcl(this.#indexes.here.matching(type, name), userOf(here, host), operation)
  }

  get #isEnforced(): boolean {
    return this.#here.superUsers.size > 0
  }

  async #evaluate(type: ProtectedResource, sourceAcls: readonly Acl[], hereAcls: readonly Acl[]): Promise<Outcome> {
    const atSource = rulesOf(sourceAcls, this.#source.allowsIfNoAclFound === true)
    const atHome = this.#isEnforced ? rulesOf(hereAcls, this.#here.allowsIfNoAclFound) : rulesOf([], true)
    const isByDefault = sourceAcls.length + hereAcls.length === 0
    const mismatches = new Map<string, Mismatch>()
    for (const client of this.#clientsOf([...atSource.byPrincipal.keys(), ...atHome.byPrincipal.keys()])) {
      const source = aclsOf(atSource, client.source)
      const here = aclsOf(atHome, client.here)
      const isSuperUser = this.#here.superUsers.has(client.here ?? '')
      const isRenamed = client.source !== client.here || this.#renamedTo.has(client.source)
      const cause = isByDefault && !isSuperUser ? 'default' : isRenamed ? 'certificates' : 'acls'
      for (const host of new Set([WILDCARD, ...[...source, ...here].map((acl) => canonicalHost(acl.host))])) {
        if (this.#steps > STEPS_MAX) return 'limit'
        await this.#spend((source.length + here.length + 2) * OPERATIONS_ON[type].length)
        for (const operation of OPERATIONS_ON[type]) {
          const isAllowed = (acls: readonly Acl[], principal: string, { otherwise }: Rules) => {
            const by = findDecidingAcl(acls, userOf(principal, host), operation)
            return by === undefined ? otherwise : by.permission === 'ALLOW'
          }
          const isAllowedHere = client.here !== undefined && (isSuperUser || isAllowed(here, client.here, atHome))
          if (isAllowedHere === isAllowed(source, client.source, atSource)) continue
          const mismatch = { ...client, host, operation, isAllowedHere, cause } as const
          getOrCreate(mismatches, `${operation} ${isAllowedHere} ${cause}`, () => mismatch)
        }
      }
    }
    return [...mismatches.values()]
  }

  /** Leaves out the super users of both clusters, unless a certificate user of the source would become one here. */
  #clientsOf(named: readonly string[]): Client[] {
    const isSuperUser = (principal: string) => this.#here.superUsers.has(principal)
    const promoted = [...this.renamed].filter(([, local]) => local.some(isSuperUser)).map(([principal]) => principal)
    const principals = [...new Set([...named, ...promoted, OTHERS])].filter(
      (principal) => principal.startsWith('User:') && this.#source.superUsers?.has(principal) !== true
    )
    const clients = principals.flatMap((source): Client[] => {
      const local = this.renamed.get(source)
      if (local === undefined) return isSuperUser(source) ? [] : [{ source, here: source }]
      return local.length === 0 ? [{ source, here: undefined }] : local.map((here) => ({ source, here }))
    })
    if (!this.#hasNamesakes) return clients
    // The source may have certificates that its ACLs do not name, and any of them may have a named user's name here.
    const namesakes = clients.filter(({ here, source }) => here === source && source !== OTHERS)
    return [...clients, ...namesakes.map(({ here }) => ({ source: OTHERS, here }))]
  }

  #keyOf(acls: readonly Acl[]): string {
    const idOf = ({ host, operation, permission, principal }: Acl) =>
      getOrCreate(this.#rules, JSON.stringify([principal, host, operation, permission]), () => this.#rules.size)
    const ids = new Set(acls.map((acl) => getOrCreate(this.#ruleIds, acl, () => idOf(acl))))
    return Uint32Array.from(ids).sort().join()
  }

  async #spend(steps: number): Promise<void> {
    this.#steps += steps
    await this.#mapPaced([steps], () => undefined, Math.ceil((steps + 1) / STEPS_PER_ITEM))
  }
}

/** True if both clusters are known to derive the same user name from every certificate. */
export function hasSameNames({ mappingRules }: SourceAccess, here: AccessSettings): boolean {
  return mappingRules?.every((rules) => rules.trim() === here.mappingRules.trim()) === true
}

function rulesOf(acls: readonly Acl[], allowsIfNoAclFound: boolean): Rules {
  return { byPrincipal: groupByKey(acls, (acl) => acl.principal), otherwise: acls.length === 0 && allowsIfNoAclFound }
}

function aclsOf({ byPrincipal }: Rules, principal: string | undefined): readonly Acl[] {
  const own = principal === undefined || principal === OTHERS ? [] : (byPrincipal.get(principal) ?? [])
  return [...own, ...(byPrincipal.get(OTHERS) ?? [])]
}

function userOf(principal: string, host: string) {
  return { type: 'User', name: principal.slice('User:'.length), host }
}
