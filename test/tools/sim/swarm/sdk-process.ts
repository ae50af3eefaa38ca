// Runs an SDK program repeatedly in a swarm simulation, each time as a new simulated process. The process may be slow,
// block its event loop, or be asked to close at any moment.

import { connect } from '../../../../src/client/index.ts'
import type { Weir } from '../../../../src/client/types.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import { ProcessLifetime } from '../process-lifetime.ts'
import { SimClock, timePorts } from '../sim-ports.ts'
import { pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

/** The minimum session timeout that the SDK allows. */
export const SESSION_TIMEOUT_MS = 6_000

export interface SdkProcess {
  readonly weir: Weir
  readonly random: Random
  /** True once the process has started closing. */
  readonly isClosing: boolean
  /** True while `work` blocks the event loop. */
  readonly isBlocked: boolean
  /**
   * Registers `resource` and returns it. On a simulated shutdown signal, the process closes one item, which it picks at
   * random from among its client and the registered resources.
   */
  own<T extends { close(): Promise<void> }>(resource: T): T
  /** Simulates record processing. It usually returns at once, but sometimes it waits or blocks the event loop. */
  work(): Promise<void>
  /** Kills the process. The program must return at once, because nothing that it waits for will happen. */
  kill(): void
}

/** Creates a lazy client, which does not contact any node until it is used. */
export function connectProcess(swarm: Swarm, lifetime: ProcessLifetime, timeoutMs = 8_000): Promise<Weir> {
  const {
    cluster: { network, nodes, prefix },
    world
  } = swarm
  const random = world.random.fork(`client ${prefix}${lifetime.node}`)
  const time = timePorts(world, lifetime, new SimClock(world, random))
  return connect({
    bootstrap: nodes.map(({ address }) => address).toReversed(),
    timeoutMs,
    lazy: true,
    ports: { ...time, random, network: network.port(lifetime.node, lifetime) }
  })
}

export async function runProcesses(
  swarm: Swarm,
  name: string,
  program: (process: SdkProcess) => Promise<void>
): Promise<void> {
  const {
    plan: { script },
    world
  } = swarm
  for (let incarnation = 0; !swarm.isStopping; incarnation++) {
    const step = `${name} ${incarnation}`
    const random = script.randomFor(step)
    const lifetime = new ProcessLifetime(`${name}.${incarnation}`)
    const weir = await connectProcess(swarm, lifetime)
    const resources: { close(): Promise<void> }[] = [weir]
    let closing: Promise<void> | undefined
    const close = () => (closing ??= pick(random, resources).close().catch(swarm.note))
    const signal = world.after(
      (pick(random, [2_000, 8_000, 40_000]) * (1 + random.below(100))) / 100,
      lifetime,
      'signal',
      () => {
        if (!swarm.isRunning) return
        script.trace(step, 'closes')
        void close()
      }
    )
    await program({
      weir,
      random,
      get isClosing() {
        return closing !== undefined || swarm.isStopping
      },
      get isBlocked() {
        return world.nowMs <= lifetime.pausedUntilMs
      },
      own: (resource) => {
        resources.push(resource)
        return resource
      },
      work: async () => {
        if (!swarm.isRunning || random.below(12) > 0) return
        const ms = random.below(pick(random, [300, 300, 2_000, 1.3 * SESSION_TIMEOUT_MS]))
        const isBlocking = random.below(2) === 0
        script.trace(step, `${isBlocking ? 'blocks' : 'works'} for ${ms} ms`)
        if (isBlocking) lifetime.pausedUntilMs = world.nowMs + ms
        await world.sleep(ms)
      },
      kill: () => {
        script.trace(step, 'is killed')
        swarm.cluster.network.kill(lifetime)
        lifetime.alive = false
      }
    }).catch((error: unknown) => {
      script.trace(step, `fails: ${String(error)}`)
      swarm.note(error)
    })
    signal.cancelled = true
    if (lifetime.alive) {
      await closing
      await weir.close().catch(swarm.note)
    }
    await world.sleep(300)
  }
}
