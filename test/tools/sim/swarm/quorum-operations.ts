// The operations of a swarm simulation on the controller quorum: adding and removing members, and taking backups.

import { decodeBackup } from '../../../../controller/quorum/quorum-restore.ts'
import { SerialQueue } from '../../../../src/lib/base/async.ts'
import { imageHash } from '../../../../src/lib/metadata/image.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import type { SimNode } from '../sim-node.ts'
import { ignoring, type Operation, type OperationGroup, type OperationStep, type Operator } from './operator.ts'
import { loseAndRestoreQuorum } from './restore.ts'
import { pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

const VOTERS_MAX = 5
/** The number of controllers after which no more are created, except to replace all of them. */
const CONTROLLERS_MAX = 7
const SETTLED_WITHIN_MS = 5_000

export class QuorumOperations implements OperationGroup {
  readonly operations: readonly Operation[] = [
    ['added controller', 5_000, (step) => this.#change(() => this.#grow(step))],
    ['removed controller', 5_000, (step) => this.#change(() => this.#shrink(step))],
    ['replaced controllers', 5_000, (step) => this.#change(() => this.#replaceAll(step))],
    ['backup', 3_000, () => this.#backUp()]
  ]
  readonly #operator: Operator
  readonly #swarm: Swarm
  readonly #changes = new SerialQueue()
  /** The voters according to the commands that have succeeded. */
  readonly #voters: Set<SimNode>
  /** For each node, the number of attempts to add it that failed for the client, and may still take effect. */
  readonly #failedAdditions = new Map<SimNode, number>()
  #hasReplacedAll = false

  constructor(operator: Operator) {
    this.#operator = operator
    this.#swarm = operator.swarm
    this.#voters = new Set(operator.swarm.cluster.controllers)
  }

  async afterFaults(): Promise<void> {
    const { script } = this.#swarm.plan
    if (!this.#swarm.has('restore') || !script.take('restore 0')) return
    const voter = await loseAndRestoreQuorum(this.#operator, script.randomFor('restore'))
    this.#voters.clear()
    this.#voters.add(voter)
  }

  /** Checks that the quorum has exactly the voters that were added and not removed (M14). */
  checkAtEnd(): Promise<void> {
    const expected = [...this.#voters].map(({ id }) => id).join()
    return this.#swarm.expectNo(`the voters are ${expected}`, SETTLED_WITHIN_MS, async () => {
      const found = (await this.#operator.admin.describeQuorum()).voters.filter(({ nonVoting }) => nonVoting !== true)
      const ids = found.map(({ id }) => id).join()
      return ids === expected ? undefined : `they are ${ids}`
    })
  }

  /** Runs one operation at a time, because each relies on the number of voters that the previous one has left. */
  #change(operate: () => Promise<void>): Promise<void> {
    return this.#changes.run(async () => {
      if (this.#swarm.isRunning) await operate()
    })
  }

  /** Adds a voter, or lets a learner join and removes it again. */
  async #grow(step: OperationStep): Promise<void> {
    const { cluster, world } = this.#swarm
    if (this.#voters.size >= VOTERS_MAX || cluster.observed.controllers.length >= CONTROLLERS_MAX) return
    if (step.random.below(4) > 0) {
      await this.#add(step)
      return this.#swarm.used('added controller')
    }
    const learner = cluster.addController({ join: true })
    learner.start()
    await world.sleep(step.random.below(4_000))
    await this.#remove(learner, step)
  }

  /** Removes the leader, any voter, or a voter that has been shut down for good. */
  async #shrink(step: OperationStep): Promise<void> {
    const { random } = step
    const { cluster, plan, world } = this.#swarm
    // A quorum of fewer than three voters does not survive the loss of a disk.
    const votersMin = plan.weights.some(([fault]) => fault === 'controllerDiskFault') ? 3 : 1
    if (this.#voters.size <= votersMin) await this.#add(step)
    const node = this.#pickVoter([...this.#voters], random)
    // A voter that is down prevents the finalization that its removal needs.
    const canLoseOne =
      this.#voters.size >= 3 && cluster.image!.featureLevel > 1 && !cluster.controllers.some(({ wasWiped }) => wasWiped)
    if (canLoseOne && random.below(3) === 0) {
      cluster.retire(node)
      await world.sleep(random.below(1_000))
    }
    await this.#remove(node, step)
    this.#swarm.used('removed controller')
  }

  /** Replaces every voter, so that no seed in the configuration files of the brokers is left. */
  async #replaceAll(step: OperationStep): Promise<void> {
    if (this.#hasReplacedAll) return
    this.#hasReplacedAll = true
    for (let old = [...this.#voters]; old.length > 0; old = old.filter((node) => this.#voters.has(node))) {
      await this.#add(step)
      await this.#remove(this.#pickVoter(old, step.random), step)
    }
    this.#swarm.used('replaced controllers')
  }

  #pickVoter(among: readonly SimNode[], random: Random): SimNode {
    const leader = among.find((node) => node === this.#swarm.cluster.activeController)
    return pick(random, [leader, undefined]) ?? pick(random, among)
  }

  async #add({ trace }: OperationStep): Promise<void> {
    const { cluster } = this.#swarm
    const node = cluster.addController({ join: true })
    trace(`add ${node.name}`)
    node.start()
    await this.#operator.retryUntilSuccess(() =>
      this.#operator.admin.addController({ id: node.id, address: node.address }).catch((error: unknown) => {
        this.#failedAdditions.set(node, (this.#failedAdditions.get(node) ?? 0) + 1)
        throw error
      })
    )
    this.#voters.add(node)
    this.#expectVoter(node, true)
  }

  /** Removes a member. It is shut down a little later, and must not disturb the quorum until then. */
  async #remove(node: SimNode, step: OperationStep): Promise<void> {
    const { random, trace } = step
    const { cluster, world } = this.#swarm
    trace(`remove ${node.name}`)
    await this.#operator.retryUntilSuccess(() =>
      this.#operator.admin.removeController(node.id).catch(ignoring('VOTER_NOT_FOUND'))
    )
    this.#voters.delete(node)
    this.#expectVoter(node, false)
    // A broker that has never registered can find the quorum only through its seeds.
    for (const broker of cluster.brokers.filter(({ id }) => !cluster.image!.brokers.has(id))) {
      broker.reconfigure({ controllers: cluster.voters })
      if (!broker.isUp) continue
      broker.kill()
      broker.start()
    }
    await world.sleep(pick(random, [0, 0, 300, 2_000]))
    const failedAdditions = this.#failedAdditions.get(node) ?? 0
    if (failedAdditions > 0 && cluster.voterSets.flat().includes(node.name)) {
      this.#failedAdditions.set(node, failedAdditions - 1)
      await this.#remove(node, step)
    } else if (!node.isRetired) cluster.retire(node)
  }

  #expectVoter({ id, name }: SimNode, isVoter: boolean): void {
    const { voters } = this.#swarm.cluster
    if (voters.some((voter) => voter.id === id) === isVoter) return
    this.#swarm.fail(
      `M14: a change of the quorum is reported before it is committed: ${name} was ${isVoter ? 'added' : 'removed'}, ` +
        `but the voters are ${voters.map((voter) => voter.id).join()}`
    )
  }

  /** Checks that a backup holds the metadata that was committed at some moment of the call (M12). */
  async #backUp(): Promise<void> {
    const swarm = this.#swarm
    const earliest = swarm.cluster.image!.offset
    const { image } = decodeBackup((await this.#operator.admin.backupQuorum()).data, 'the backup')
    const committed = swarm.images.get(image.offset)
    if (image.offset < earliest || image.offset > swarm.cluster.image!.offset) {
      swarm.fail(`M12: a backup that was requested at offset ${earliest} has offset ${image.offset}`)
    } else if (committed !== undefined && imageHash(committed) !== imageHash(image)) {
      swarm.fail(`M12: a backup differs from the committed metadata at offset ${image.offset}`)
    }
    swarm.used('backup')
  }
}
