// Runs a manager for each mirror that the controller has assigned to this broker.

import { weirError } from '../../../../src/lib/base/error-code.ts'
import type { MetricSamples } from '../../../../src/lib/ports.ts'
import { AclSync } from './acl-sync.ts'
import type { MirrorDependencies } from './managed-mirror.ts'
import { MirrorManager } from './mirror-manager.ts'

export class MirrorManagers {
  readonly #deps: MirrorDependencies
  readonly #managers = new Map<string, MirrorManager>()
  /** By mirror id. They outlast a manager, so that a pause or an update does not clear their notices. */
  #aclSyncs = new Map<number, AclSync>()
  #isClosed = false

  constructor(deps: MirrorDependencies) {
    this.#deps = deps
  }

  /** Call it after every metadata change. */
  refresh(): void {
    if (this.#isClosed) return
    for (const [name, manager] of this.#managers) {
      if (manager.isCurrent) continue
      manager.close()
      this.#managers.delete(name)
    }
    const earlier = this.#aclSyncs
    this.#aclSyncs = new Map()
    for (const [name, mirror] of this.#deps.image().mirrors) {
      if (mirror.manager.brokerId !== this.#deps.brokerId || mirror.state === 'promoted') continue
      const acls = earlier.get(mirror.id) ?? new AclSync()
      this.#aclSyncs.set(mirror.id, acls)
      if (!this.#managers.has(name)) this.#managers.set(name, new MirrorManager(this.#deps, mirror, acls))
    }
  }

  /** Throws NOT_COORDINATOR if this broker does not manage the mirror. */
  get(name: string): MirrorManager {
    const manager = this.#managers.get(name)
    if (manager?.isCurrent === true) return manager
    throw weirError('NOT_COORDINATOR', `broker ${this.#deps.brokerId} does not manage mirror ${name}`, 'retry')
  }

  sample(samples: MetricSamples): void {
    for (const [mirror, { problemCounts, schemas }] of this.#managers) {
      const count = problemCounts.topics + problemCounts.groups + (schemas?.findings.problems.length ?? 0)
      samples.add('weir_mirror_problems', count, { mirror })
    }
  }

  close(): void {
    this.#isClosed = true
    for (const manager of this.#managers.values()) manager.close()
    this.#managers.clear()
  }
}
