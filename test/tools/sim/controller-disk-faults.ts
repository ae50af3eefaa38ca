// Damages the disk of a controller, and acts as the operator who empties a data directory that the controller rejects.

import type { Random } from '../../../src/lib/ports.ts'
import type { SimCluster } from './cluster.ts'
import { damageFiles, FILE_FAULTS, takeSnapshot, type DirectorySnapshot } from './file-faults.ts'
import { STORE_FAULTS, type StoreSnapshot } from './sim-kv.ts'
import type { SimNode } from './sim-node.ts'

export const CONTROLLER_DISK_FAULTS = [...FILE_FAULTS, ...STORE_FAULTS] as const
export type ControllerDiskFault = (typeof CONTROLLER_DISK_FAULTS)[number]

/** The errors for which the manual prescribes an empty data directory. */
const REJECTED = /cannot be trusted|is not a valid version 1 identity file|was removed or replaced|\b(EIO|ENOENT)\b/

/** A controller's disk, together with a snapshot from the moment at which this object was created. */
export class ControllerDisk {
  readonly #cluster: SimCluster
  readonly #node: SimNode
  readonly #files: DirectorySnapshot
  readonly #store: StoreSnapshot

  constructor(cluster: SimCluster, node: SimNode) {
    this.#cluster = cluster
    this.#node = node
    this.#files = takeSnapshot(node.disk, node.dir)
    this.#store = node.stores.snapshot(`${node.dir}/meta`)
  }

  /** LevelDB is read only at startup, so a fault that involves it also cuts the power. The caller restarts the node. */
  damage(fault: ControllerDiskFault, random: Random): void {
    const cluster = this.#cluster
    const node = this.#node
    if (fault === 'wipeDisk') return cluster.wipeController(node)
    node.wasWiped = true
    const storeFault = fault === 'rollBackDisk' ? 'rollBackStore' : STORE_FAULTS.find((one) => one === fault)
    if (storeFault !== undefined) {
      node.losePower()
      node.stores.damage(`${node.dir}/meta`, storeFault, this.#store, random)
    }
    const fileFault = FILE_FAULTS.find((one) => one === fault)
    const damage = fileFault && damageFiles(node.disk, node.dir, { fault: fileFault, snapshot: this.#files, random })
    cluster.world.note(node.name, 'DISK FAULT', damage?.detail ?? fault)
    if (fault === 'rollBackDisk') {
      node.wasRolledBack = true
      cluster.world.coverage.reached("a controller's whole disk is rolled back")
      return
    }
    node.excusesFailure = (reason) => {
      if (!REJECTED.test(reason)) return false
      node.excusesFailure = undefined
      cluster.world.coverage.reached('a controller rejects its damaged data directory')
      cluster.wipeController(node)
      node.start()
      return true
    }
  }
}
