// The Admin RPCs that check whether a node can stop safely.
//
// Two nodes may each be safe to stop, but not both. A reservation covers the time from a check until the stop is
// visible. It is kept in memory, and there is only one, so the active controller is not cleared to stop meanwhile.

import { weirError } from '../../src/lib/base/error-code.ts'
import { NODE, type Principal } from '../../src/lib/base/principal.ts'
import {
  brokerStopReasons,
  controllerStopReasons,
  stopReason,
  stopVerdict,
  unknownNodeReasons,
  type StopCheck,
  type StopReason
} from '../../src/lib/base/stop-check.ts'
import { unknownController } from '../../src/lib/base/unknown-node.ts'
import type { ErrorBoundary } from '../../src/lib/error-boundary.ts'
import { hostOfController } from '../../src/lib/metadata/broker-host.ts'
import { canJoinIsr } from '../../src/lib/metadata/image.ts'
import type { Handler } from '../../src/lib/ports.ts'
import type { CheckStopRequest } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { partitionsOn, selectBrokers } from '../state/commands.ts'
import { withAudit } from './admin-audit.ts'
import { describeQuorum, type ClusterServiceDependencies } from './cluster-service.ts'

const RESERVATION_MS = 60_000
/** How long a check waits for the voters to respond and to reach the commit index. */
const VOTERS_WAIT_MS = 500
const POLL_MS = 25

interface StopReservation {
  readonly node: CheckStopRequest
  readonly incarnations: readonly number[]
  untilMs: number
}

const RESERVE_STOP = withAudit(methods.admin.reserveStop, ({ controller, host, id }, response) =>
  response?.safe === false
    ? []
    : [{ resource: host === undefined ? `${controller ? 'CONTROLLER' : 'BROKER'}:${id}` : `HOST:${host}` }]
)

export class StopService {
  readonly #deps: ClusterServiceDependencies
  readonly #boundary: ErrorBoundary
  #reservation: StopReservation | undefined

  constructor(deps: ClusterServiceDependencies, boundary: ErrorBoundary) {
    this.#deps = deps
    this.#boundary = boundary
  }

  handlers(): readonly Handler[] {
    const { forwarder } = this.#deps
    return [
      forwarder.active(methods.admin.checkStop, (node, { principal }) => this.#check(node, principal, false)),
      forwarder.active(RESERVE_STOP, (node, { principal }) => this.#check(node, principal, true))
    ]
  }

  /** Asks the active controller whether this controller can stop. */
  checkSelf(allowDowntime: boolean, timeoutMs: number): Promise<StopCheck> {
    const { forwarder, nodeId } = this.#deps
    const request = { id: nodeId, controller: true, allowDowntime, allowUnknown: true }
    return forwarder.callAsNode(methods.admin.checkStop, (node) => this.#check(node, NODE, false), request, timeoutMs)
  }

  async #check(node: CheckStopRequest, principal: Principal, reserves: boolean): Promise<StopCheck> {
    const { clock, controller, delays, quorum } = this.#deps
    if (node.host !== undefined && (node.controller || node.allowUnknown === true)) {
      throw weirError('INVALID_REQUEST', 'a host cannot be combined with controller or allow_unknown')
    }
    const startMs = clock.monotonicMs()
    const { commit } = quorum.status()
    await controller.read()
    const awaitsVoters = () => this.#controllerReasons(node, commit, startMs).some(({ permanent }) => !permanent)
    while (!delays.closed && clock.monotonicMs() < startMs + VOTERS_WAIT_MS && awaitsVoters()) {
      await delays.for(POLL_MS)
      await controller.read()
    }
    // Nothing below may wait, or two callers could both get the reservation.
    const found = [
      ...(node.controller ? [] : this.#brokerReasons(node, principal)),
      ...this.#controllerReasons(node, commit, startMs)
    ]
    const incarnations = this.#incarnationsOf(node)
    if (incarnations.length === 0) return stopVerdict(found, node.allowDowntime)
    const held = this.#held()
    if (held !== undefined && nodeName(held.node) !== nodeName(node)) {
      const seconds = Math.ceil((held.untilMs - clock.monotonicMs()) / 1_000)
      found.push(
        stopReason('reserved', `${nodeName(held.node)} is about to stop; its reservation expires in ${seconds} s`)
      )
    }
    const verdict = stopVerdict(found, node.allowDowntime)
    if (verdict.safe && reserves) {
      const untilMs = clock.monotonicMs() + RESERVATION_MS
      if (held === undefined) this.#boundary.spawn(this.#hold({ node, incarnations, untilMs }))
      else held.untilMs = untilMs
    }
    return verdict
  }

  /** A broker that has just failed is still in the ISRs, so its session decides whether it is healthy. */
  #brokerReasons({ allowUnknown, host, id: brokerId }: CheckStopRequest, principal: Principal): StopReason[] {
    const { access, controller, sessions } = this.#deps
    const { image } = controller
    const brokers = selectBrokers(image, { brokerId, host })
    if (!brokers.ok) return unknownNodeReasons(brokers.fault, allowUnknown)
    const ids = brokers.value.map(({ id }) => id)
    const faulty = new Set([...sessions.fullFor(0), ...sessions.suspectDisks()])
    const reasons = brokerStopReasons(ids, {
      canJoinIsr: (id) => canJoinIsr(image.brokers.get(id)!),
      healthy: new Set(
        sessions.responsive().filter((id) => image.brokers.get(id)?.fenced === false && !faulty.has(id))
      ),
      partitions: partitionsOn(image, ids),
      isVisible: (topic) => access.isAuthorized(principal, 'describeTopic', topic)
    })
    const { hostId } = brokers.value[0]!
    const siblings = [...image.brokers.values()].filter((one) => one.hostId === hostId && !ids.includes(one.id))
    if (hostId === undefined || siblings.every(({ fenced }) => fenced)) return reasons
    const message = `its host runs other brokers; before stopping them too, run \`weir node can-stop --host ${hostId}\``
    return [...reasons, stopReason('shared-host', message)]
  }

  /** A host stops with its controllers. A controller whose host is unknown causes a warning at most. */
  #controllerReasons(
    { allowUnknown, controller, host, id: controllerId }: CheckStopRequest,
    commit: number,
    sinceMs: number
  ): StopReason[] {
    const deps = this.#deps
    if (!controller && host === undefined) return []
    if (controller && !deps.controllers().some(({ id }) => id === controllerId)) {
      return unknownNodeReasons(unknownController(controllerId), allowUnknown)
    }
    const hasResponded = (id: number) => id === deps.nodeId || (deps.lastContactMs(id) ?? -Infinity) >= sinceMs
    const voters = describeQuorum(deps).voters.map((one) => (hasResponded(one.id) ? one : { ...one, role: 'unknown' }))
    if (controller) return controllerStopReasons([controllerId], voters, commit)
    const votersOn = (name: string | undefined) =>
      voters.filter(({ address }) => hostOfController(deps.controller.image, address) === name).map(({ id }) => id)
    const local = votersOn(host)
    if (local.length > 0) return controllerStopReasons(local, voters, commit)
    return votersOn(undefined).flatMap((id) =>
      controllerStopReasons([id], voters, commit).map(({ message, permanent }) =>
        stopReason('shared-host', `if controller ${id} runs on this host, ${message}`, permanent)
      )
    )
  }

  /** Returns the epoch of each selected broker that is running, or 0 for a running controller. */
  #incarnationsOf({ controller, host, id }: CheckStopRequest): number[] {
    if (controller) return id === this.#deps.nodeId || this.#deps.isFollowing(id) ? [0] : []
    const brokers = selectBrokers(this.#deps.controller.image, { brokerId: id, host })
    return brokers.ok ? brokers.value.filter(({ fenced }) => !fenced).map(({ epoch }) => epoch) : []
  }

  /** Returns the reservation, unless it has expired or all of its nodes have stopped. */
  #held(): StopReservation | undefined {
    const held = this.#reservation
    if (held === undefined) return undefined
    const isExpired = this.#deps.clock.monotonicMs() >= held.untilMs
    const isRunning = this.#incarnationsOf(held.node).some((one) => held.incarnations.includes(one))
    if (isExpired || !isRunning) this.#reservation = undefined
    return this.#reservation
  }

  /** Polls, because the restart of a controller leaves no trace that a later check could find. */
  async #hold(reservation: StopReservation): Promise<void> {
    const { delays } = this.#deps
    this.#reservation = reservation
    while (!delays.closed && this.#held() === reservation) await delays.for(POLL_MS)
  }
}

function nodeName({ controller, host, id }: CheckStopRequest): string {
  if (host !== undefined) return `host ${host}`
  return `${controller ? 'controller' : 'broker'} ${id}`
}
