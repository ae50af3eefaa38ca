// Decides which Raft stores may vote.
//
// A controller whose data directory was emptied has lost its votes and acknowledgments. If it continued as a voter, a
// term could have two leaders and a committed entry could be lost. A new store therefore starts as NON-VOTING: it
// grants no votes and does not campaign, and leaders do not count its replies for commits, reads or CheckQuorum. It
// accepts entries and snapshots like any other follower. Each store has a random id, generated when its directory is
// created, which distinguishes it from earlier stores of the same node.
//
// Whether a store may vote is independent of the membership (see membership.ts), which says whose votes count. In this
// file, a voter is a store that may vote. A store becomes one in one of two ways.
//
// (1) Bootstrap of a new cluster
//
// Only the n configured initial voters take part, and only if they were not told to join and have seen no membership
// in the log. Any other store waits for a leader, and so can never start a cluster of its own.
//
// Non-voting stores exchange their ids in `bootstrap-probe` messages. A store that knows all n ids freezes that list as
// its VOTER SET: it persists the list, sends it to the others, and never adopts a different one. A list is COMPLETE
// once all n stores have frozen it. A store becomes a voter when it learns that its list is complete, either from all
// the other stores or from one store that is already a voter and has the same list.
//
// Each store freezes only one list, so two different complete lists have no store in common. Unless every directory is
// emptied in between, there is only one bootstrap, and its members were empty and had cast no votes when they froze the
// list. A store that is created later cannot be in a complete list, because the other stores have frozen a different
// list and reply with it. Hence the first start needs all voters, while later starts need only a majority. The list
// survives a power loss at any point of the bootstrap.
//
// (2) Promotion by the leader of an existing cluster
//
// When leader L of term t receives a reply from non-voting store b, it appends an empty entry e. Committing e takes a
// majority without b. Once e is committed and b has durably acknowledged e, L sends an append that
// carries the id of b. From then on b is a voter in term t, and it records L as its vote for t.
//
// To see why this is safe, let w be the store that was lost. Messages from w may still arrive, but w cast all its votes
// and sent all its acknowledgments before e existed. Until b is promoted, the cluster behaves as if w had merely
// stopped, so Raft's guarantees hold, across membership changes too. In particular, e is committed in term t, and hence
// every leader of a later term has e when it is elected.
// - The vote of w cannot elect a leader in a term T > t. A candidate that has this vote requested it before e existed,
//   so its log lacks e, whichever membership it uses. So w and b never both count in the same term: the votes of w
//   count only up to term t, and b votes only in later terms.
// - An acknowledgment from w can help to commit an entry in term t or earlier, even if it arrives late. Every such
//   entry precedes e in the log of L. Store b holds the entire log of L up to e, so it has all of these entries.
// - Store w acknowledged nothing in a term above t, because no leader of such a term was elected before e existed.
// - Leaders of terms below t did not count any acknowledgments from b, because b was non-voting when it sent them.
// From then on, b keeps every promise of w that can still matter, so the argument applies again to the next lost store.
//
// A late acknowledgment from w carries the id of w. When the store id of a follower changes, L resets the progress of
// that follower, so each store is credited only with its own acknowledgments. A store that was lost before it became a
// voter never counted toward a majority.
//
// Learners are promoted in the same way, before the membership makes them count. This covers an id that is removed and
// added again with a new disk: a node with an outdated membership may take b for w, but b votes for no log that lacks
// e. If w is still running at its old address, only nodes that lack e ask for its vote, and they cannot win.
//
// Limitations
// - A majority of voting stores must remain. In a cluster of two voters, neither store can be replaced. In a cluster of
//   three, only one store can be replaced at a time.
// - A directory restored from a backup keeps its old id and may vote. survey.ts covers that case.
// - Once the membership has changed, the cluster can outlive the stores of all its initial voters. If those nodes all
//   restart empty and are not told to join, they bootstrap a second cluster. Its ORIGIN, the first store id of its voter
//   set, differs from the one recorded in the membership, which lets the transport keep the two clusters apart.
// - If a store is emptied after all stores have exchanged ids but before all have frozen the voter set (a window of
//   milliseconds during the very first start), the lists differ permanently and no store becomes a voter. The status
//   field `replaced` names that store. Such a cluster never had a leader, so all its directories can safely be emptied.

import { becomeVoter, send, votersOf, type RaftState } from './state.ts'
import type { LogEntry, InitialVoter, Message } from './types.ts'

const NO_DATA = new Uint8Array()

/** Completes the bootstrap immediately in a single-node cluster, which has no peers to probe. */
export function beginBootstrap(state: RaftState): void {
  if (isBootstrapping(state) && initialPeers(state).length === 0) freezeVoterSet(state)
}

/** Returns the origin of this node's cluster, or 0 if this node does not know it. */
export function originOf({ log, voterState }: RaftState): number {
  const recorded = log.membership?.origin ?? 0
  return recorded === 0 && voterState.canVote ? (voterState.initialVoters[0]?.storeId ?? 0) : recorded
}

function isBootstrapping({ log, settings, voterState }: RaftState): boolean {
  if (voterState.canVote || settings.join || log.membership !== undefined) return false
  return votersOf(settings.initialMembership).includes(settings.id)
}

function initialPeers({ settings }: RaftState): number[] {
  return votersOf(settings.initialMembership).filter((id) => id !== settings.id)
}

/** Probes all peers once per heartbeat interval while this node is non-voting. */
export function tickBootstrap(state: RaftState): void {
  const { bootstrap, settings } = state
  if (!isBootstrapping(state) || ++bootstrap.elapsed < settings.heartbeatTicks) return
  sendProbes(state)
}

export function handleBootstrapProbe(state: RaftState, message: Message): void {
  const { bootstrap } = state
  const { from, storeId, nonVoting } = message
  const peers = initialPeers(state)
  if (!peers.includes(from)) return
  if (isBootstrapping(state)) {
    bootstrap.storeIds.set(from, storeId)
    const allKnown = bootstrap.storeIds.size === peers.length
    if (state.voterState.initialVoters.length === 0 && allKnown) freezeVoterSet(state)
    if (hasSameVoterSet(state, message)) {
      bootstrap.agreed.add(from)
      const allAgree = bootstrap.agreed.size === peers.length
      if (!nonVoting || allAgree) becomeVoter(state, state.voterState.initialVoters)
    }
  }
  // A voter never starts an exchange of store ids. It sends its own id only in response to a non-voting peer.
  if (nonVoting && state.voterState.canVote) sendProbe(state, from)
}

/** Returns the peers that block the bootstrap: those that have sent no probe, and those whose store was replaced. */
export function missingVoters(state: RaftState): Record<'unheard' | 'replaced', readonly number[]> {
  const { voterState, bootstrap } = state
  if (!isBootstrapping(state)) return { unheard: [], replaced: [] }
  const isReplaced = ({ id, storeId }: InitialVoter) =>
    bootstrap.storeIds.has(id) && bootstrap.storeIds.get(id) !== storeId
  return {
    unheard: initialPeers(state).filter((id) => !bootstrap.storeIds.has(id)),
    replaced: voterState.initialVoters.filter(isReplaced).map(({ id }) => id)
  }
}

function freezeVoterSet(state: RaftState): void {
  const { bootstrap, settings, voterState } = state
  const stores = [...bootstrap.storeIds, [settings.id, voterState.storeId] as const]
  const initialVoters = stores
    .map(([id, storeId]): InitialVoter => ({ id, storeId }))
    .sort((left, right) => left.id - right.id)
  state.voterState = { ...voterState, initialVoters }
  if (initialPeers(state).length === 0) becomeVoter(state, initialVoters)
  else sendProbes(state)
}

/** True if the probe's sender has persisted the same initial voter set as this node. */
function hasSameVoterSet({ voterState: { initialVoters } }: RaftState, { entries }: Message): boolean {
  return (
    initialVoters.length > 0 &&
    initialVoters.length === entries.length &&
    initialVoters.every(({ id, storeId }, at) => entries[at]!.index === id && entries[at]!.term === storeId)
  )
}

function sendProbes(state: RaftState): void {
  state.bootstrap.elapsed = 0
  for (const peer of initialPeers(state)) sendProbe(state, peer)
}

function sendProbe(state: RaftState, to: number): void {
  const { storeId, canVote, initialVoters } = state.voterState
  const entries = initialVoters.map((voter): LogEntry => ({ index: voter.id, term: voter.storeId, data: NO_DATA }))
  send(state, 'bootstrap-probe', to, { storeId, nonVoting: !canVote, entries })
}
